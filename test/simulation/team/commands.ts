// What the processes of a team's life run: the product's own commands.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runProcess } from "../../../cli/campaign/launcher.ts";
import { requireEnvironment } from "../../../cli/platform/environment-file.ts";
import { recoverCommand } from "../../../cli/recover/recover.ts";
import { watchdogCommand } from "../../../cli/recover/watchdog.ts";
import { thisHost } from "../../../cli/run/record.ts";
import { holdCommand, releaseCommand } from "../../../cli/stop/hold.ts";
import { stopCommand } from "../../../cli/stop/stop.ts";
import { ownerDeath, underOwner } from "../../../cli/terminal/owner.ts";
import { asBadFile, exitCodes } from "../../../runner/core/index.ts";
import { runDrill } from "../../../runner/execution/run-drill.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { lockStore, takeCampaignLock } from "../../../runner/recovery/index.ts";
import { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import { sizeLimitBytes } from "../../../scenarios/yaml-tree.ts";
import type { Job } from "./life.ts";
import { Process, type Machine } from "./machine.ts";
import { drillFileOf, environmentFileOf, type Workspaces } from "./workspace.ts";

const kinds = await loadKinds();
const betweenRunsMs = 10_000;

type Work = Pick<Job, "faults" | "isGate" | "lockTimeoutMs"> & { readonly seed: number };

interface RunInput extends Pick<Work, "seed" | "lockTimeoutMs"> {
  readonly id: string;
  /** Passed explicitly, because the simulated processes share a thread, which has only one active snapshot. */
  readonly snapshot: ConfigSnapshot;
  readonly interrupt: AbortSignal;
}

export function commandsFor(workspaces: Workspaces) {
  const named = (machine: Machine) => ({ env: environmentFileOf(machine) });
  return {
    job: (machine: Machine, work: Work) =>
      new Process(machine, work.isGate ? "gate" : "run", (own) => {
        // As in CI, each attempt begins with a checkout. No time passes until it has read the files.
        workspaces.checkOut(machine, work.faults);
        const input = { ...work, id: idOf(own), snapshot: new ConfigSnapshot(), interrupt: own.interrupt.signal };
        return (work.isGate ? gate : run)(own, input);
      }),
    sweep: (machine: Machine) =>
      new Process(machine, "sweep", () =>
        recoverCommand(undefined, { ...named(machine), out: runsOf(machine), sweep: true, expired: true }),
      ),
    stop: (machine: Machine) => new Process(machine, "stop", () => stopCommand(named(machine))),
    hold: (machine: Machine) => new Process(machine, "hold", () => holdCommand("an incident", named(machine))),
    release: (machine: Machine) => new Process(machine, "release", () => releaseCommand(named(machine))),
    child: (own: Process, args: readonly string[]) =>
      own.command === "run" ? runOfGate(own, args) : watchdogCommand(args.at(-1), named(own.machine)),
  };
}

function runsOf({ home }: Machine): string {
  return join(home, "runs");
}

function idOf({ name }: Process): string {
  return name.replaceAll(" ", "-");
}

async function readConfiguration({ machine }: Process, snapshot: ConfigSnapshot) {
  const { environment } = await requireEnvironment({ env: environmentFileOf(machine), snapshot }, "to drill");
  const drill = await snapshot.read(drillFileOf(machine), sizeLimitBytes).catch(asBadFile("the drill"));
  return { environment, scenario: loadScenario(drill.toString(), { file: "drawn.yaml", vocabulary: kinds }) };
}

/** Stands in for `firedrill gate`. It ignores stop requests and holds, so the lock alone has to keep its next run out. */
async function gate(own: Process, { id, snapshot, seed, lockTimeoutMs, interrupt }: RunInput): Promise<number> {
  const { environment } = await readConfiguration(own, snapshot);
  const {
    machine,
    life: { clock },
  } = own;
  const lock = await takeCampaignLock({
    kind: "gate",
    environment,
    store: lockStore(environment, machine.site.connect(environment, own), clock),
    run: id,
    folder: runsOf(machine),
    clock,
    words: thisHost().recoveryWords,
    timeoutMs: lockTimeoutMs,
    interrupt,
  });
  const out = runsOf(machine);
  const setup = { program: ["firedrill"], owner: `its gate ${id}`, out, logs: join(machine.home, "logs"), snapshot };
  let exitCode = 0;
  for (let runs = 1; runs <= 2 && exitCode <= 1 && !interrupt.aborted; runs += 1) {
    const ended = await runProcess(setup, ["--seed", String(seed)], { id: `${id}-run-${runs}`, signal: interrupt });
    exitCode = ended.killedBy ? exitCodes.notUndone : ended.exitCode;
    await clock.sleep(betweenRunsMs);
  }
  await lock.release(exitCode !== exitCodes.notUndone);
  return exitCode;
}

/** @param args as the launcher has written them */
function runOfGate(own: Process, args: readonly string[]): Promise<number> {
  const text = { type: "string" } as const;
  const options = { seed: text, id: text, "config-from": text, out: text, "error-file": text };
  const { values } = parseArgs({ args, options: { ...options, yes: { type: "boolean" } }, allowPositionals: true });
  return underOwner(true, () =>
    run(own, {
      id: values.id!,
      seed: Number(values.seed),
      snapshot: new ConfigSnapshot(values["config-from"]),
      // This has to be asked at once, before another simulated process has an owner.
      interrupt: AbortSignal.any([own.interrupt.signal, ownerDeath()]),
    }),
  );
}

async function run(own: Process, { id, snapshot, seed, lockTimeoutMs, interrupt }: RunInput): Promise<number> {
  const { environment, scenario } = await readConfiguration(own, snapshot);
  const { verdict } = await runDrill({
    scenario,
    source: "drawn.yaml",
    kinds,
    environment,
    seed,
    id,
    campaign: own.parent && idOf(own.parent),
    lockTimeoutMs,
    out: runsOf(own.machine),
    command: `firedrill run drawn.yaml --env ${environmentFileOf(own.machine)}`,
    by: { user: "ci", host: own.machine.name },
    drillFile: { path: "drawn.yaml", sha256: "0" },
    watchdog: ["firedrill", "watchdog"],
    interrupt,
    confirm: async () => own.say("starts"),
    onEntry(entry) {
      if (entry.type === "note") own.say(entry.text);
      const forMs = entry.type === "fault.intent" && scenario.faults.find((one) => one.id === entry.fault)!.for;
      if (forMs) own.dueMs = own.life.clock.now() + forMs;
    },
    say: (line) => own.say(line),
    host: thisHost(),
  });
  own.say(verdict.headline);
  return verdict.exitCode;
}
