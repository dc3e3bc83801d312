import { isDeepStrictEqual } from "node:util";
import { seeded, seedFor } from "../../runner/core/rng.ts";
import { flawOf, type Entry } from "../../runner/journal/entries.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { openFaults } from "../../runner/recovery/recover.ts";
import { judge } from "../judged.ts";
import { contradictionsIn } from "../reports/invariants.ts";
import { verdictText } from "../verdict-text.ts";
import { undoesEarlyOnlyWhatIsBroken, watchesAfterAbort } from "./cut-short.ts";
import { knowsTheTruth, staysTrue } from "./knows-the-truth.ts";
import {
  countsLostWrites,
  holdsOnlyAfterFailover,
  holdsOnlyAtRest,
  overlapsFaults,
} from "./late-effects/invariants.ts";
import { isFair } from "./life.ts";
import { stalledAtMs, type Lived } from "./live.ts";
import { mindsOddities } from "./minds-oddities.ts";
import { endsFaultsOnWaking, isNotKilledForSleeping } from "./sleep.ts";
import { verdictIsTrue } from "./verdict-is-true.ts";

/** A fault that others ended early hasn't shown what the drill claims, provided that the undo could notice. */
function showsWhatItSays(
  { life, scenario, endedEarly }: Lived,
  run: JudgedRun | undefined,
  entries: readonly Entry[],
): string[] {
  if (run?.verdict.value !== "held" || !isFair(life)) return [];
  return endedEarly.flatMap(({ kind, atMs }) => {
    const missed = scenario.faults.filter((fault) => {
      const injected = entries.find((entry) => entry.type === "fault.injected" && entry.fault === fault.id);
      return fault.kind === kind && injected !== undefined && injected.t < atMs && atMs < injected.t + (fault.for ?? 0);
    });
    return missed.map(({ id }) => `it is held, and fault ${id} was ended by others before its time`);
  });
}

/** Only checked in one of this many lives, as it takes a second judgement. */
const triedEvery = 8;

/** Concatenated files and retried writes have duplicate lines. */
function countsEntriesOnce({ life, journal }: Lived, run: JudgedRun | undefined): string[] {
  if (!run || life.seed % triedEvery !== 1) return [];
  // The last line may be torn.
  const twice = journal
    .split("\n")
    .flatMap((line, index, all) =>
      index < all.length - 1 && line.includes('"type":"observations"') ? [line, line] : [line],
    );
  const { slos, probes } = judge(parseJournal(twice.join("\n"), "journal"));
  return isDeepStrictEqual({ slos, probes }, { slos: run.slos, probes: run.probes })
    ? []
    : ["observations that stand in the journal twice are counted twice"];
}

/** An invalid entry would be dropped when the journal is read. */
function writesWhatItCanRead({ finalJournal }: Lived): string[] {
  return parseJournal(finalJournal, "journal").flatMap((entry) => {
    const flaw = flawOf(entry);
    return flaw === undefined ? [] : [`entry ${entry.seq} (${entry.type}) does not fit its schema: ${flaw}`];
  });
}

/** Whatever happens to the wall clock. */
function endsAfterItBegan(_lived: Lived, run: JudgedRun | undefined): string[] {
  if (!run) return [];
  const { startedAt, firstFaultAt, endedAt } = run.run;
  const times = [startedAt, firstFaultAt ?? startedAt, endedAt];
  return isDeepStrictEqual(times, times.toSorted())
    ? []
    : [`it began at ${startedAt}, broke something at ${firstFaultAt} and ended at ${endedAt}`];
}

/** What must be true of every life; returns the violations in words. */
type Invariant = (lived: Lived, run: JudgedRun | undefined, entries: readonly Entry[]) => readonly string[];

export interface Violation {
  readonly of: string;
  readonly says: string;
}

const cuts = 4;
/** One in this many lives is judged twice. */
const judgedTwice = 8;
/** If more calls fail, it may take longer than the simulation waits. */
const mostTrouble = 0.5;
/** Credentials that are renewed within this time don't delay an undo. */
const shortMs = 60_000;
/** These hinder the harness or its watchdog, or change the clock that the times are read from. */
const hinders = new Set(["watchdog killed", "asleep", "disk full", "clock set", "switched"]);
/** From due to undone: the watchdog waits for a hanging harness, and AWS takes a while. */
const undoneSoonMs = 60_000;
/** How long a fault may outlast its `for`, to be in force together with others. */
const maxExtensionMs = 60_000;
/** From Ctrl-C to undone. */
const undoneAtOnceMs = 12_000;
/** The most reads per second, including firewalls; breaking and restoring nine machines takes some more. */
const mostCallsASecond = 10;
const mostCalls = 800;
/** Most lives use less than a quarter of this, however long they last. */
const mostHeldBytes = 10_000_000;

const invariants: readonly Invariant[] = [
  endsWell,
  endsInTime,
  asksNotTooMuch,
  holdsNotTooMuch,
  touchesNothingWhenRefused,
  plansWithoutTouching,
  seesAll,
  tellsWhatIsLeft,
  leavesNothingToTheWatchdog,
  recoversAll,
  leavesAllAsItWas,
  leavesOtherPlatformsAlone,
  keepsTheMajority,
  hitsOnlyWhatItMay,
  keepsTheLimits,
  keepsTheHours,
  hitsSomething,
  showsWhatItSays,
  endsFaultsInTime,
  undoesEarlyOnlyWhatIsBroken,
  watchesAfterAbort,
  goesOnWithTheJournal,
  knowsTheTruth,
  staysTrue,
  countsLostWrites,
  holdsOnlyAtRest,
  holdsOnlyAfterFailover,
  overlapsFaults,
  reportAgreesWithItself,
  verdictIsTrue,
  holdsOnlyWhatWasSeen,
  isNotBetterWhenCut,
  isJudgedTheSameAgain,
  mindsOddities,
  countsEntriesOnce,
  writesWhatItCanRead,
  endsAfterItBegan,
  endsFaultsOnWaking,
  isNotKilledForSleeping,
];

export function violationsOf(lived: Lived): Violation[] {
  const entries = parseJournal(lived.journal, "journal");
  const run = entries.some(({ type }) => type === "run.started") ? judge(entries) : undefined;
  return invariants.flatMap((invariant) =>
    invariant(lived, run, entries).map((says) => ({ of: invariant.name, says })),
  );
}

function reportAgreesWithItself(_lived: Lived, run: JudgedRun | undefined): string[] {
  return run ? contradictionsIn(run) : [];
}

function endsWell({ ending }: Lived): string[] {
  return ending.how === "crashed" ? [`the run ended in a way that nobody foresaw: ${ending.why}`] : [];
}

/** `firedrill plan` gives a drill's maximum duration; stalls of the harness come on top. */
function endsInTime({ ending, tookMs, longestMs }: Lived): string[] {
  return ending.how === "ended" && tookMs > longestMs
    ? [`the run took ${seconds(tookMs)}, and was to take ${seconds(longestMs)} at the longest`]
    : [];
}

function asksNotTooMuch({ calls, lastedMs }: Lived): string[] {
  const most = mostCalls + (lastedMs / 1_000) * mostCallsASecond;
  return calls > most ? [`the platform was called ${calls} times in ${seconds(lastedMs)}`] : [];
}

function holdsNotTooMuch({ heldBytes = 0 }: Lived): string[] {
  return heldBytes > mostHeldBytes ? [`the run held ${(heldBytes / 1e6).toFixed(1)} MB of memory`] : [];
}

function touchesNothingWhenRefused({ ending, changes }: Lived): string[] {
  return ending.how === "refused" && changes > 0
    ? [`a run that was refused has changed something ${changes} times`]
    : [];
}

function plansWithoutTouching({ changesInPlan }: Lived): string[] {
  return changesInPlan > 0 ? [`planning has changed something ${changesInPlan} times`] : [];
}

function seesAll({ unseen }: Lived): string[] {
  return unseen.length > 0 ? [`the plan does not know of ${unseen.join(", ")}`] : [];
}

/** A finished run has undone everything, or exits with 6 and says what is left and how to undo it by hand. */
function tellsWhatIsLeft({ ending, stopped }: Lived, run: JudgedRun | undefined, entries: readonly Entry[]): string[] {
  if (ending.how !== "ended" || !run) return [];
  const started = entries.find(({ type }) => type === "run.started");
  const open = started?.type === "run.started" ? openFaults(entries, started) : [];
  if (open.length > 0 && run.verdict.exitCode !== 6)
    return [`${open.map(({ id }) => id).join(", ")} is not undone, and the exit code is ${run.verdict.exitCode}`];
  // Any other outcome dismisses the watchdog.
  if (open.length > 0 && ending.outcome !== "not-undone")
    return [`${open.map(({ id }) => id).join(", ")} is not undone, and the run ended as ${ending.outcome}`];
  if (open.length === 0 && stopped.length > 0) return [`all was undone, it says, and ${stopped.join(", ")} is stopped`];
  if (open.length === 0 && run.verdict.exitCode === 6) return ["the exit code is 6, and nothing is left to undo"];
  const text = verdictText(run.verdict);
  // Commands to run by hand would go to the other platform too.
  if (text.includes("it would have gone to another platform")) return [];
  // As when only the tags could not be removed.
  if (stopped.length === 0 && text.includes("no command is left to run by hand")) return [];
  return open.length > 0 && !/by hand:\n\t(aws|kubectl|etcdctl|\$\(command -v sudo\)) /.test(text)
    ? [`what is not undone is not told with its commands: ${text}`]
    : [];
}

/** Unless it is hindered, it leaves nothing for people to do. */
function leavesNothingToTheWatchdog({ life: { weather, accidents }, leftByWatchdog }: Lived): string[] {
  const isHindered =
    weather.throttledShare + weather.lostShare > mostTrouble ||
    weather.denied !== undefined ||
    (weather.expiresAtMs < Infinity && weather.expiredForMs > shortMs) ||
    accidents.some(
      (accident) =>
        accident.what === "watchdog killed" ||
        accident.what === "disk full" ||
        (accident.what === "killed" && accident.withItsMachine),
    );
  return isHindered || leftByWatchdog.length === 0 ? [] : [`the watchdog has left ${leftByWatchdog.join(", ")}`];
}

function recoversAll({ recovered }: Lived): string[] {
  const [, fair, again] = recovered;
  return [
    ...(fair!.left.length > 0 ? [`recover leaves something in fair weather: ${fair!.left.join("; ")}`] : []),
    ...(again!.changes > 0 || again!.left.length > 0
      ? [
          `a second recover changes something ${again!.changes} times, and leaves ${again!.left.join("; ") || "nothing"}`,
        ]
      : []),
  ];
}

export function leavesAllAsItWas({ wanted, after }: Pick<Lived, "wanted" | "after">): string[] {
  return Object.entries(wanted).flatMap(([part, things]) => {
    const is = after[part]!;
    const other = [...new Set([...Object.keys(things), ...Object.keys(is)])].filter(
      (name) => !isDeepStrictEqual(things[name], is[name]),
    );
    return other.length === 0
      ? []
      : [
          `${other.join(", ")} of the ${part}: ${JSON.stringify(things[other[0]!]) ?? "nothing"} became ${JSON.stringify(is[other[0]!]) ?? "nothing"}`,
        ];
  });
}

function leavesOtherPlatformsAlone({ changedElsewhere }: Lived): string[] {
  return [...new Set(changedElsewhere)].map((change) => `an undo went to another platform: ${change}`);
}

function keepsTheMajority({ scenario, majorityLostBy }: Lived): string[] {
  return scenario.limits.quorumLoss === "refuse" && majorityLostBy !== undefined
    ? [`etcd has lost its majority by ${majorityLostBy}, which the drill does not allow`]
    : [];
}

/** What is denied or hasn't opted in is never hit, even if that changed after the plan. */
function hitsOnlyWhatItMay({ breaches }: Lived): string[] {
  return breaches.flatMap(({ of, says }) => (of === "hitsOnlyWhatItMay" ? [says] : []));
}

function keepsTheLimits({ breaches }: Lived): string[] {
  return breaches.flatMap(({ of, says }) => (of === "keepsTheLimits" ? [says] : []));
}

function keepsTheHours({ breaches }: Lived): string[] {
  return breaches.flatMap(({ of, says }) => (of === "keepsTheHours" ? [says] : []));
}

function hitsSomething({ hits, life }: Lived, run: JudgedRun | undefined): string[] {
  if (run?.verdict.value !== "held") return [];
  const { cluster } = life.platform;
  const doesNothing = ({ kind }: JudgedRun["faults"][number]): boolean =>
    (kind === "network-deny" && cluster?.enforcesPolicies === false) ||
    (kind === "cpu-throttle" && cluster?.resizes !== "done");
  const idle = run.faults
    .filter(doesNothing)
    .map(({ id, kind }) => `it is held, and fault ${id} (${kind}) did nothing on this platform`);
  return hits === 0 ? ["it is held, and nothing was hit"] : idle;
}

/**
 * Unless the harness and its watchdog are hindered, no fault outlives its time, or a Ctrl-C, by more than its undo
 * takes.
 */
function endsFaultsInTime({ life, finalJournal, ending, interruptedMs = Infinity }: Lived): string[] {
  const { hasWatchdog, accidents, policy } = life;
  if (
    !hasWatchdog ||
    !isFair(life) ||
    accidents.some(
      (accident) => hinders.has(accident.what) || ("withItsMachine" in accident && accident.withItsMachine),
    )
  )
    return [];
  const entries = parseJournal(finalJournal, "journal");
  const started = entries.find(({ type }) => type === "run.started");
  return entries.flatMap((entry, index) => {
    if (entry.type !== "fault.intent" || !entry.undo || started?.type !== "run.started") return [];
    const undone = entries.slice(index).find((later) => later.type === "fault.undone" && later.fault === entry.fault);
    const [open] = openFaults([entry], started);
    const lastedMs = undone ? Date.parse(undone.at) - Date.parse(entry.at) : Infinity;
    const extendedMs = Math.min(maxExtensionMs, (undone?.type === "fault.undone" && undone.extendedMs) || 0);
    const soonMs =
      Math.min(open!.endsAtMs + extendedMs, entry.t + (policy?.maxFaultMinutes ?? Infinity) * 60_000) + undoneSoonMs;
    // A harness killed after Ctrl-C leaves it to the watchdog. A stalled one may have abandoned an injection, and waits
    // for its last call.
    const isAtOnce = ending.how === "ended" && stalledAtMs(life) === 0;
    const untilMs = isAtOnce ? Math.min(soonMs, Math.max(interruptedMs, entry.t) + undoneAtOnceMs) : soonMs;
    // This counts from the start of the injection, and an undo waits for any other that is under way.
    const allowedMs =
      untilMs - entry.t + (life.platform.lateEffects?.injectionsMs ?? []).reduce((sum, ms) => sum + ms, 0);
    return lastedMs > allowedMs
      ? [`fault ${entry.fault} lasted ${seconds(lastedMs)}, and was to end after ${seconds(allowedMs)}`]
      : [];
  });
}

/** A recovery appends to the journal without a gap. */
function goesOnWithTheJournal({ finalJournal }: Lived): string[] {
  const seqs = parseJournal(finalJournal, "journal").map(({ seq }) => seq);
  const gap = seqs.findIndex((seq, index) => seq !== index);
  return gap === -1 ? [] : [`entry ${gap} of the journal calls itself ${seqs[gap]}`];
}

/** Nothing can hold that wasn't observed after the fault. */
function holdsOnlyWhatWasSeen(_lived: Lived, run: JudgedRun | undefined, entries: readonly Entry[]): string[] {
  const first = entries[0];
  if (!run || !first || run.run.firstFaultAt === null) return [];
  const faultMs = first.t - run.run.startMs;
  const seen = new Set(
    entries.flatMap((entry) => {
      if (entry.type === "events") return entry.arrived.length > 0 ? [entry.probe] : [];
      return entry.type === "observations" && entry.raw.some(([, end, value]) => value !== "u" && end >= faultMs)
        ? [entry.probe]
        : [];
    }),
  );
  return run.slos.flatMap(({ name, probe, verdict }) =>
    verdict === "held" && !seen.has(probe)
      ? [`“${name}” is held, and nobody has seen anything of ${probe} since the fault`]
      : [],
  );
}

/** Every other cut is at the end of a line; the rest are within one. */
function isNotBetterWhenCut({ life, journal }: Lived, run: JudgedRun | undefined): string[] {
  if (!run) return [];
  const { next } = seeded(seedFor(life.seed, "cuts"));
  const ended = journal.indexOf('"type":"run.ended"');
  const end = ended < 0 ? journal.length : journal.lastIndexOf("\n", ended);
  const begun = journal.indexOf("\n");
  return Array.from({ length: cuts }, (_, index) => {
    const at = begun + Math.floor(next() * (end - begun));
    return index % 2 === 0 ? journal.indexOf("\n", at) : at;
  }).flatMap((at) => {
    const { verdict } = judge(parseJournal(journal.slice(0, at), "journal"));
    return verdict.value === "held" ? [`cut behind its ${at}th character, the journal is judged held`] : [];
  });
}

function isJudgedTheSameAgain({ life, journal }: Lived, run: JudgedRun | undefined): string[] {
  if (!run || life.seed % judgedTwice !== 0) return [];
  return isDeepStrictEqual(judge(parseJournal(journal, "journal")), run)
    ? []
    : ["judged again, the journal gives another report"];
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
