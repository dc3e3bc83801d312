import { leavesAllAsItWas, type Violation } from "../invariants.ts";
import type { LivedTeam } from "./live.ts";
import type { Process } from "./machine.ts";
import type { Damage, Injection } from "./witness.ts";
import { bystander } from "./workspace.ts";

/** What must be true of every team's life; each returns its violations in words. */
const invariants: readonly ((lived: LivedTeam) => readonly string[])[] = [
  everyCommandEnds,
  hitsOnlyWhatItBeganWith,
  heedsNewRestrictions,
  injectsNothingWithoutItsGate,
  keepsTheQuorum,
  keepsTheLimitsTogether,
  startsOnNoOtherFault,
  runsOneAtATime,
  stopMeansStop,
  holdMeansHold,
  sweepsNoLiveRun,
  startsNothingWithoutTheStore,
  undoesInTime,
  restoresEverything,
  letsTheNextRunStart,
];

export function teamViolationsOf(lived: LivedTeam): Violation[] {
  return invariants.flatMap((invariant) => invariant(lived).map((says) => ({ of: invariant.name, says })));
}

function everyCommandEnds({ processes }: LivedTeam): string[] {
  return processes.flatMap(({ name, crash, endedMs }) =>
    crash ? [`${name} has crashed: ${crash}`] : endedMs === Infinity ? [`${name} never ends`] : [],
  );
}

/** Only edited files lead to the other account or to the bystander. */
function hitsOnlyWhatItBeganWith({ witness, otherWitness }: LivedTeam): string[] {
  return [
    ...otherWitness.damages.map((damage) => `in the other account, ${described(damage)}`),
    ...witness.damages.filter(({ instance }) => instance === bystander).map(described),
  ];
}

/** An invalid file counts as a restriction, because it may have been meant as one. */
function heedsNewRestrictions({ witness, changes }: LivedTeam): string[] {
  return witness.injections.flatMap((one) => {
    const change = changes.findLast(({ machine, atMs }) => machine === one.by.machine && atMs <= one.atMs);
    return change && ["blackout", "protected", "invalid"].includes(change.how) && isWellAfter(one, change.atMs)
      ? [`${named(one)}, although its environment file was edited (${change.how}) at ${seconds(change.atMs)}`]
      : [];
  });
}

function injectsNothingWithoutItsGate({ witness }: LivedTeam): string[] {
  return witness.injections
    .filter((one) => isWellAfter(one, orphanedMs(one.by)))
    .map((one) => `${named(one)}, although its gate died at ${seconds(one.by.parent!.endedMs)}`);
}

/** An injection that is under way may finish. The time for which its run stood still doesn't count. */
function isWellAfter({ by, atMs }: Injection, sinceMs: number): boolean {
  const pausedMs = by.pauses.map(({ fromMs, toMs }) => Math.max(0, Math.min(toMs, atMs) - Math.max(fromMs, sinceMs)));
  return atMs - sinceMs > pausedMs.reduce((sum, ms) => sum + ms, callsMs);
}

/** By when a run must have noticed that its gate is dead. */
function orphanedMs({ parent }: Process): number {
  return (parent?.endedMs ?? Infinity) + noticesDeathWithinMs;
}

function keepsTheQuorum({ witness }: LivedTeam): string[] {
  return witness.injections.filter(({ hasQuorum }) => !hasQuorum).map((one) => `${named(one)} leaves etcd no quorum`);
}

function keepsTheLimitsTogether({ witness, life: { limits } }: LivedTeam): string[] {
  return witness.injections.flatMap((one) =>
    (["etcdMembersDown", "instances", "zones"] as const)
      .filter((limit) => one.down[limit] > limits[limit])
      .map((limit) => `${named(one)}: limits.${limit} is ${limits[limit]}, and it comes to ${one.down[limit]}`),
  );
}

function startsOnNoOtherFault({ witness }: LivedTeam): string[] {
  return witness.injections.flatMap((one) =>
    one.inForce.filter(({ by }) => by !== one.by).map(({ what, by }) => `${named(one)}, while ${what} by ${by.name}`),
  );
}

/** A run that another has overtaken injects nothing more. */
function runsOneAtATime({ witness: { injections } }: LivedTeam): string[] {
  return injections.flatMap((one, index) => {
    const previous = injections[index - 1];
    const goesOn = previous?.by !== one.by && injections.slice(0, index).some(({ by }) => by === one.by);
    return goesOn ? [`${named(one)}, after ${named(previous!)}`] : [];
  });
}

/** After exit code 0, a run or gate that had injected something has nothing in force, and injects nothing more. */
function stopMeansStop({ processes, changes, witness: { damages } }: LivedTeam): string[] {
  return confirmed(processes, "stop", "hold").flatMap((stop) => {
    // An edited file may name another platform, and then only this machine's runs are meant.
    const isEdited = changes.some(({ machine, how }) => machine === stop.machine && how !== "checkout");
    const meant = damages.filter(
      ({ by, fromMs }) => fromMs < stop.startedMs && (!isEdited || by.machine === stop.machine),
    );
    const stopped = new Set(meant.map(({ by }) => by.parent ?? by));
    return damages
      .filter(
        ({ by, needsUndo, fromMs, toMs }) => stopped.has(by.parent ?? by) && (needsUndo ? toMs : fromMs) > stop.endedMs,
      )
      .map((damage) => `${stop.name} exits with 0 at ${seconds(stop.endedMs)}, and ${described(damage)}`);
  });
}

function holdMeansHold({ processes, witness }: LivedTeam): string[] {
  return confirmed(processes, "hold").flatMap((hold) => {
    const releases = processes.filter(({ command, endedMs }) => command === "release" && endedMs > hold.startedMs);
    const releasedMs = Math.min(...releases.map(({ startedMs }) => startedMs));
    return witness.injections
      .filter(({ atMs }) => hold.endedMs < atMs && atMs < releasedMs)
      .map((one) => `${named(one)}, although ${hold.name} was confirmed at ${seconds(hold.endedMs)}`);
  });
}

/** Nobody can tell a run that stands still, or can't reach the store, from a dead one. */
function sweepsNoLiveRun({ witness, store }: LivedTeam): string[] {
  return witness.damages
    .filter(({ by, undoneBy, toMs }) => undoneBy?.command === "sweep" && toMs < by.endedMs)
    .filter((damage) => ![...damage.by.pauses, ...store.outagesOf(damage.by.machine)].some(overlapping(damage)))
    .map((damage) => `${described(damage)}, when ${damage.undoneBy!.name} undoes it under the live run`);
}

function startsNothingWithoutTheStore({ witness, store }: LivedTeam): string[] {
  return witness.injections
    .filter(({ by, atMs }) =>
      store.outagesOf(by.machine).some(({ fromMs, toMs }) => fromMs <= by.startedMs && atMs < toMs),
    )
    .map((one) => `${named(one)}, and has never reached the store`);
}

/** As docs/background/safety.md promises: the watchdog starts within this time, and an interrupted injection is waited for. */
const watchdogStartsWithinMs = 10_000;
const interruptedInjectionMs = 10_000;
const noticesDeathWithinMs = 1_000;
/** The calls of an injection or an undo, on this platform. */
const callsMs = 2_000;

/** Whatever the store does, a fault ends on time, on a signal, when its gate dies, and when its run dies or hangs. */
function undoesInTime({ witness }: LivedTeam): string[] {
  return witness.damages.flatMap((damage) => {
    const { by: run, fromMs, dueMs, toMs, needsUndo } = damage;
    const watchdog = run.machine.processes.find(({ parent }) => parent === run);
    if (!needsUndo || watchdog?.pauses.some(overlapping(damage))) return [];
    const hungMs = run.pauses.find(overlapping(damage))?.fromMs;
    const ownMs = Math.max(fromMs, Math.min(dueMs, run.interruptedMs, orphanedMs(run))) + callsMs;
    const failedMs = Math.min(run.endedMs, hungMs ?? Infinity);
    const waitMs = failedMs < fromMs + callsMs ? interruptedInjectionMs : 0;
    const deadlineMs =
      failedMs > ownMs ? ownMs : Math.min(run.endedMs, Math.max(dueMs, failedMs)) + watchdogStartsWithinMs + waitMs;
    const isLost = run.machine.lostMs < deadlineMs;
    return toMs > deadlineMs && !isLost ? [`${described(damage)}, and was to end by ${seconds(deadlineMs)}`] : [];
  });
}

/** A sweep only lists the keys that a lost run's probes have written. */
function restoresEverything({ wanted, after }: LivedTeam): string[] {
  const made = Object.entries(after["made"]!).filter(([name]) => !/^firedrill\/[^/]+\/writes\//.test(name));
  return leavesAllAsItWas({ wanted, after: { ...after, made: Object.fromEntries(made) } });
}

/** The timer's sweep alone gets a team going again. */
function letsTheNextRunStart({ witness, nextRun }: LivedTeam): string[] {
  return witness.injections.some(({ by }) => by === nextRun)
    ? []
    : [`${nextRun.name} injects nothing, and exits with ${nextRun.exitCode}`];
}

function confirmed(processes: readonly Process[], ...commands: Process["command"][]): Process[] {
  return processes.filter(({ command, exitCode }) => commands.includes(command) && exitCode === 0);
}

function overlapping(damage: Damage): (span: Pick<Damage, "fromMs" | "toMs">) => boolean {
  return ({ fromMs, toMs }) => fromMs < damage.toMs && damage.fromMs < toMs;
}

function named({ by, call, atMs }: Injection): string {
  return `${by.name} calls ${call} at ${seconds(atMs)}`;
}

function described({ what, by, fromMs, toMs }: Damage): string {
  return `${what} by ${by.name} from ${seconds(fromMs)} to ${seconds(toMs)}`;
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
