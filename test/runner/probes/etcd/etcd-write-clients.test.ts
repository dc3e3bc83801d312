import assert from "node:assert/strict";
import { untestedWaysInWords } from "../../../../reports/words/observers.ts";
import type { JudgedRun } from "../../../../runner/judging/index.ts";
import { defineProbe, type EtcdAbsence, type ProbeContext } from "../../../../runner/kinds/index.ts";
import { EtcdFailure, type EtcdFleet, type EtcdMemberClient } from "../../../../runner/platform/index.ts";
import etcdWrite from "../../../../runner/probes/etcd/etcd-write/etcd-write.ts";
import type { Scenario } from "../../../../scenarios/schema.ts";
import { judge } from "../../../judged.ts";
import { runDrill, Service, serviceKinds } from "../../engine.ts";
import { outagesOf } from "../../judging/partial/scene.ts";
import { verdictText } from "../../../verdict-text.ts";

type Trouble = "hangs" | "rejects writes" | "is killed" | "is on a dead machine" | "is starting";

const failures: Partial<Record<Trouble, EtcdFailure>> = {
  "rejects writes": new EtcdFailure("answered", "etcdserver: too many requests"),
  "is killed": new EtcdFailure("refused", "connection refused", { unsent: true }),
  "is starting": new EtcdFailure("silent", "no answer", { unsent: true }),
};

interface Circumstances {
  /** A fault that hits the second member as its troubles begin, and ends after `forMs`. */
  readonly absence?: Pick<EtcdAbsence, "isUndone" | "isUnsure"> & { readonly forMs: number };
  /** If not, its troubles begin with the run. */
  readonly wasHealthy?: boolean;
  readonly settings?: object;
}

/** The second of three members has each of these troubles for 15 s, while the others accept writes. */
async function watch(
  troubles: readonly (Trouble | undefined)[],
  drill: Partial<Scenario> = {},
  { absence, wasHealthy = true, settings = {} }: Circumstances = {},
): Promise<JudgedRun> {
  const service = new Service();
  const ping = defineProbe({
    ...serviceKinds(service).probes["ping"]!,
    open(_spec, context) {
      const { clock } = context;
      const fromMs = clock.now() + (wasHealthy ? 10_000 : 0);
      const member = (name: string): Partial<EtcdMemberClient> => {
        const trouble = () => (name === "m2" ? troubles[Math.floor((clock.now() - fromMs) / 15_000)] : undefined);
        return {
          name,
          host: name,
          async put(_key, _value, timeoutMs) {
            const now = trouble();
            await clock.sleep(now && !failures[now] ? timeoutMs : 2);
            if (now) throw failures[now] ?? new EtcdFailure("silent", "no answer");
          },
          takesConnections: async () => trouble() !== "is killed" && trouble() !== "is on a dead machine",
          deletePrefix: async () => {},
        };
      };
      const fleet = { members: ["m1", "m2", "m3"].map(member), warm: async () => {} } as unknown as EtcdFleet;
      const world = { ...context.world, environment: { etcd: { prefix: "/f/" } }, etcd: async () => fleet };
      const registerCleanup = async () => () => {};
      const etcdAbsences: ProbeContext["etcdAbsences"] = ({ host }) => {
        if (host !== "m2") return { wasHealthy: true, absences: [] };
        if (!absence || clock.now() < fromMs) return { wasHealthy, absences: [] };
        const endedMs = clock.now() < fromMs + absence.forMs ? undefined : fromMs + absence.forMs;
        return { wasHealthy, absences: [{ ...absence, fault: "f", beganMs: fromMs, endedMs }] };
      };
      return etcdWrite.open(
        { kind: "etcd-write", via: "any", ...settings },
        { ...context, registerCleanup, etcdAbsences, world: world as never },
      );
    },
  });
  const watching: Partial<Scenario> = {
    probes: { p: { kind: "ping", every: 100, timeout: 1_000 } },
    faults: [],
    observe: 50_000,
    slos: [{ name: "s", probe: "p", longestOutage: 10_000 }],
  };
  return judge((await runDrill(service, { ...watching, ...drill }, { probes: { ping } })).entries);
}

describe("etcd-write, while one member takes no writes", () => {
  for (const troubles of [["hangs"], ["rejects writes"], ["hangs", "is killed"]] as const)
    it(`reports an outage for the clients of a member that ${troubles.join(", until it ")}`, async () => {
      const run = await watch(troubles);
      const [outage, ...others] = outagesOf(run);
      assert.deepEqual([run.verdict.exitCode, outage!.partial?.clients, others], [1, ["member m2"], []]);
      const { min, max } = outage!.length;
      assert.ok(min <= 15_000 && max >= 15_000 && max - min < 4_000, `${min} to ${max} ms`);
    });

  for (const trouble of ["is killed", "is on a dead machine", "is starting"] as const)
    it(`fails over from a member that ${trouble}`, async () => {
      const run = await watch([trouble], { slos: [{ name: "s", probe: "p", always: true }] });
      assert.equal(run.verdict.exitCode, 0, verdictText(run.verdict));
    });

  const untested = ({ verdict }: JudgedRun) => verdict.unchecked?.filter(({ code }) => code === "ways") ?? [];
  const undone = { isUndone: true, forMs: 10_000 };
  const killed = { isUndone: false, forMs: 0 };

  for (const [what, troubles, absence] of [
    ["hangs beyond the undo of the fault that hit it", ["hangs"], undone],
    ["only hangs some time after a fault without an undo", [undefined, "hangs"], killed],
    ["was killed by the drill, and hangs while it starts", ["is killed", "hangs"], killed],
  ] as const)
    it(`fails over from a member that ${what}`, async () => {
      const run = await watch(troubles, {}, { absence });
      assert.deepEqual([run.verdict.exitCode, outagesOf(run), untested(run)], [0, [], []]);
    });

  for (const absence of [undone, killed])
    it(`reports a member that hangs after its return from ${absence.isUndone ? "an undone fault" : "a kill"}`, async () => {
      const run = await watch(["is killed", undefined, "hangs"], { observe: 65_000 }, { absence });
      assert.deepEqual([run.verdict.exitCode, outagesOf(run).map((one) => one.partial?.clients)], [1, [["member m2"]]]);
    });

  for (const [why, circumstances] of [
    [
      "it took no writes for a time, which may be an expected effect of fault f",
      { absence: { ...undone, isUnsure: true } },
    ],
    ["it took no writes, which is no outage with hedge", { settings: { hedge: 200 } }],
    ["no healthy voting member was identified there at the start", { wasHealthy: false }],
  ] as const)
    it(`lists a member as not checked if ${why}`, async () => {
      const run = await watch(["hangs"], {}, circumstances);
      assert.deepEqual([run.verdict.exitCode, outagesOf(run)], [0, []]);
      assert.deepEqual(untested(run).map(untestedWaysInWords), [`etcd via m2 (${why})`]);
    });
});
