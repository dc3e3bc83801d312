/** Drills on three database machines whose answers follow a script, in simulated time. */
import { z } from "zod";
import { inWords } from "../../reports/words/report.ts";
import { verdictText } from "../verdict-text.ts";
import { judge } from "../../runner/judging/index.ts";
import { machineSelects, machinesIn, matchMachines, targetOf, type Fault } from "../../runner/kinds/index.ts";
import type { AskCandidate, World } from "../../runner/platform/index.ts";
import roleHolders from "../../runner/probes/data/role-holders/role-holders.ts";
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import { planning, runDrill, Service, serviceKinds } from "./engine.ts";

/**
 * From when, in ms since the run began, db-1 to db-3 say yes, no, or nothing: `yn-`. The fault is at about 1.5 s, and
 * planning is at -1.
 */
type Script = Record<number, string>;
export const cut = { id: "cut", kind: "cut", for: 20_000, select: { role: "primary" } };

interface Options {
  /** Keys of the environment. */
  readonly more?: object;
  readonly clients?: Partial<World>;
  readonly latenciesMs?: readonly number[];
  /** The answers to a health check, which the environment only has if this is given. */
  readonly health?: Script;
  /** By default one that watches the role. A `ping` is always good, unless `failsAtOnce`. */
  readonly probes?: Scenario["probes"];
  readonly failsAtOnce?: boolean;
  readonly stableFor?: number;
}

function faultKinds(service: Service): Record<string, Fault> {
  const plain: Fault = {
    ...serviceKinds(service).faults["stop"]!,
    selects: machineSelects,
    traits: { wording: { participle: "cut off" } },
    pick: ({ select }, { inventory }) => ({
      targets: (select ? matchMachines(machinesIn(inventory), select) : []).map((one) => ({
        ...targetOf(one, inventory),
        survives: true,
      })),
      says: "cut it off",
    }),
    record: z.object({ service: z.string(), command: z.string() }),
    prepare: ({ id }) => ({ service: id, command: id }),
  };
  return {
    cut: plain,
    isolate: { ...plain, traits: { ...plain.traits, cutsOffPeers: true } },
    script: { ...plain, isActive: () => [{ id: "", active: true, says: "it ran" }] },
    demote: {
      ...planning(plain, { ports: { "db-1": [2888, 8008] } }),
      checkRecovery: async () => [{ id: "db-1", says: "nothing listens on port 2888", lacksSomePorts: true }],
    },
    "pause-agent": { ...planning(plain, { ports: { "db-1": [8008] } }), checkRecovery: async () => [] },
  };
}

export async function drill(script: Script, faults: FaultSpec[] = [cut], options: Options = {}) {
  const { more = {}, latenciesMs = [5, 5, 5], health, probes, stableFor } = options;
  const service = new Service();
  if (!options.failsAtOnce) service.answer = () => ({ value: "good" });
  const probe = { kind: "role-holders", role: "primary", every: 500, timeout: 5_000 };
  const lookup = { among: { role: "db" }, url: "http://{address}:8008/" };
  let startMs: number | undefined;
  const { entries } = await runDrill(
    service,
    { probes: { p: probe, ...probes }, faults, ...(stableFor && { recovery: { timeout: 60_000, stableFor } }) },
    {
      faults: faultKinds(service),
      probes: { "role-holders": roleHolders },
      environment: {
        machines: [1, 2, 3].map((n) => ({ name: `db-${n}`, roles: ["db"] })),
        reach: { local: {} },
        roleLookups: { primary: lookup },
        ...(health && { healthChecks: { db: lookup } }),
        ...more,
      },
      during: (clock) => (startMs = clock.now()),
      world(clock) {
        const following =
          (answers: Script, atFirst: string): AskCandidate =>
          async (candidate, timeoutMs, signal) => {
            const index = Number(candidate.name.at(-1)) - 1;
            if (startMs !== undefined) await clock.sleep(latenciesMs[index]!, signal);
            const sinceMs = startMs === undefined ? -1 : clock.now() - startMs;
            const says = (Object.entries(answers).findLast(([ms]) => Number(ms) <= sinceMs)?.[1] ?? atFirst)[index]!;
            if (says === "-") await clock.sleep(timeoutMs, signal);
            return { candidate, holds: says === "-" ? undefined : says === "y", says, atMs: clock.now() };
          };
        const open = async (_: unknown, purpose?: string) =>
          purpose === "health-check" ? following(health!, "yyy") : following(script, "ynn");
        return { ...options.clients, roles: async () => ({ open }) };
      },
    },
  );
  const run = inWords(judge(entries));
  return {
    run,
    ...run.verdict,
    text: verdictText(run.verdict),
    hit: run.faults.flatMap(({ targets }) => targets.map(({ name }) => name)),
  };
}
