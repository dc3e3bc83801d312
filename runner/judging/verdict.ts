import { definitionOf } from "../../scenarios/slo-forms.ts";
import { exitCodes, workOfCommand, type Bar, type ExitCode } from "../core/index.ts";
import { effectOf, healedAtMs, endedByOthers, isInDoubt, tookHold, unnoticed, untried } from "./effect.ts";
import type { CallersFacts } from "./facts/callers.ts";
import type { Breach, Doubt, VerdictBasis } from "./facts/run.ts";
import type { TargetFacts } from "./facts/targets.ts";
import { missedFailovers } from "./failovers.ts";
import { faultBar, hitBar } from "./fault-times.ts";
import type { JudgedProbe, SloFacts, VerdictFacts, VerdictValue } from "./judged-run.ts";
import { failedLogins } from "./logins.ts";
import { missedMoments } from "./moments.ts";
import { withoutGone } from "./observers.ts";
import { qualificationsOf, requiredRequests } from "./qualifications.ts";
import { unreachedOf } from "./reach.ts";
import { remediesOf } from "./remedies.ts";
import { idleResponses } from "./responses.ts";
import { isMeasured, measuredIn, type FaultHistory, type History, type ProbeHistory } from "./run-history.ts";
import { scaledByOthers } from "./scaling.ts";
import { windowOf, type Window } from "./slo/finding.ts";
import { recoveryOf, type ProbeRecovered } from "./slo/recovery.ts";
import { loadNotSent, shortPeaks } from "./surges.ts";
import { uncheckedOf } from "./unchecked.ts";
import { notTogether, tooShort } from "./timing.ts";
import { sloMet } from "./waterfall.ts";

/** The parts of a run that are judged before its verdict. */
interface Judged {
  readonly slos: readonly SloFacts[];
  readonly records: readonly TargetFacts[];
  readonly probes: readonly JudgedProbe[];
  readonly callers: CallersFacts | undefined;
}

/**
 * The worst SLO's verdict, but never `held` if the run was cut short, its journal has gaps, or there is a doubt.
 * Failures while nothing was hit say nothing about the drill. The exit code follows the verdict, unless the way the run
 * ended matters more.
 */
export function verdictOf(history: History, { slos, records, callers, probes: judgedProbes }: Judged): VerdictFacts {
  const outcome = history.ended?.outcome ?? null;
  const worst: VerdictValue =
    (["broken", "inconclusive"] as const).find((value) => slos.some((slo) => slo.verdict === value)) ?? "held";
  const all = withResponses(history);
  const restoreAll = !all.some(isOpen) && all.every((fault) => changedOf(fault).length === 0);
  const noEffect = all.flatMap((fault): Doubt[] =>
    isInDoubt(effectOf(fault)) ? [{ code: "no-effect", fault: fault.id }] : [],
  );
  const probes = history.probes.map((probe) => withoutGone(probe, slos, windowOf(history)));
  const logins = failedLogins(history);
  const unsent = loadNotSent(history);
  // Each explains those after it, so only the first kind is kept.
  const doubts =
    [
      logins,
      noEffect,
      unsent,
      untried(history),
      endedByOthers(history),
      unnoticed(history),
      idleResponses(history),
      worst === "broken" ? [] : leftMissing({ ...history, probes }, records),
      // An SLO that did not hold has its own reason.
      worst === "held" ? notTogether(history, records) : [],
      worst === "held" && outcome === "finished" ? missedMoments("during", history) : [],
      worst === "held" ? scaledByOthers(history) : [],
      worst === "held" ? shortPeaks(history) : [],
      worst === "held" ? tooShort(history) : [],
      worst === "held" && outcome === "finished" ? missedFailovers(history) : [],
      history.notes.flatMap(({ fact }): Doubt[] =>
        fact.code === "proxies-unchecked" ? [{ code: "return-unknown", why: fact.why }] : [],
      ),
      worst === "held" && outcome === "finished" ? requiredRequests(history, callers) : [],
    ].find(({ length }) => length > 0) ?? [];
  const complete = outcome === "finished" && restoreAll && history.gaps === 0 && doubts.length === 0;
  const neverInjected = history.rules >= 4 && all.length > 0 && all.every(({ failedMs }) => failedMs !== null);
  // Rejected requests may also show in other probes, such as an error rate.
  const canBreak =
    logins.length + unsent.length === 0 && !neverInjected && (noEffect.length === 0 || history.faults.some(tookHold));
  const bySlos = (complete && !neverInjected) || (worst === "broken" && canBreak) ? worst : "inconclusive";
  const byCallers = callers?.calls[0]?.verdict ?? "held";
  const callersDecide =
    bySlos === "held" ? byCallers !== "held" : bySlos !== "broken" && byCallers === "broken" && canBreak;
  const judged = callersDecide ? byCallers : bySlos;
  // A breach after the first fault breaks the drill; one before it makes the result inconclusive.
  const breach = breachesIn(history);
  const lostProxy = history.notes.some(({ fact }) => fact.code === "no-proxy");
  const notDrained = failedDrain(history);
  const value =
    breach?.afterFault || lostProxy || notDrained ? "broken" : breach && judged === "held" ? "inconclusive" : judged;
  const unreached = value === "held" ? unreachedOf(history, slos, records, judgedProbes) : undefined;
  const qualifications = unreached ? qualificationsOf(history, callers, unreached) : [];
  const keySlo = keySloOf(slos, value);
  const remedies = value === "broken" ? remediesOf(history, slos, callers) : [];
  return {
    value,
    exitCode: exitCodeOf(history, value),
    basis:
      endOf(history, records) ??
      (lostProxy ? { code: "no-proxy" } : undefined) ??
      notDrained ??
      (callersDecide ? { code: "callers" } : undefined) ??
      (judged === "held" ? heldWithin(history, records) : whyNotHeld(history, judged, slos, doubts)),
    doubts,
    ...(qualifications.length > 0 && { qualifications }),
    ...(breach && { breach }),
    ...(keySlo && { keySlo: keySlo.name }),
    ...(remedies.length > 0 && { remedies }),
    ...uncheckedOf(history, slos, records, callers, unreached),
  };
}

/** A node that can't be drained can't be maintained, however well its services do meanwhile. */
function failedDrain({ faults }: History): VerdictBasis | undefined {
  const pods = faults.flatMap(({ blockers = [], targets, spared }) =>
    blockers.flatMap((blocker) => {
      const all = [...spared, ...targets.map((target) => ({ target, why: "" }))];
      return all.filter(({ target }) => target.id === blocker.id).map((pod) => ({ ...blocker, ...pod }));
    }),
  );
  return pods.length === 0 ? undefined : { code: "not-drained", pods };
}

/** A response has to be seen to take effect, and to be undone, just like a fault. */
function withResponses({ faults, responses }: History): readonly FaultHistory[] {
  return [...faults, ...responses];
}

/** The first that has a verdict other than held; otherwise the one that came closest to its limit. */
function keySloOf(slos: readonly SloFacts[], value: VerdictValue): SloFacts | undefined {
  const closest = slos
    .filter(({ used, times = [] }) => used !== null && times.length > 0)
    .toSorted((a, b) => b.used! - a.used!)[0];
  return slos.find(({ verdict }) => verdict === value && value !== "held") ?? closest;
}

/** Whether an undo record was written and no undo was verified: a fault may still be in force. */
export function isOpen(fault: FaultHistory): boolean {
  return fault.undoRecord !== null && fault.undone?.verified !== true;
}

function changedOf({ undone }: FaultHistory): readonly string[] {
  return undone?.notAsBefore ?? [];
}

function exitCodeOf(history: History, value: VerdictValue): ExitCode {
  const { ended } = history;
  const all = withResponses(history);
  if (all.some(isOpen) || ended?.outcome === "not-undone") return exitCodes.notUndone;
  if (history.returned?.absent?.some((one) => one.code === "recorded" && one.isUndoPending)) return exitCodes.notUndone;
  const leftUnproxied = history.notes.some(({ fact }) => fact.code === "no-proxy" && fact.byHand !== undefined);
  // In a measurement, firedrill has broken nothing itself.
  if (leftUnproxied && !history.faults.some(isMeasured)) return exitCodes.notUndone;
  if (ended?.outcome === "interrupted") return exitCodes.interrupted;
  if (ended?.because?.code === "refused" || ended?.because?.code === "no-observers") return exitCodes.refused;
  if (ended?.because?.code === "no-single-holder" && all.length === 0) return exitCodes.refused;
  // A failed injection stops the drill like a stop condition.
  const brokeOff = ended?.outcome === "failed" && all.some(({ failedMs }) => failedMs !== null);
  if (ended?.outcome === "aborted" || brokeOff) return exitCodes.aborted;
  return value === "held" && (measuredIn(history)?.exitCode ?? 0) !== 0 ? exitCodes.commandFailed : exitCodes[value];
}

/** How a run ended, unless it ended the ordinary way. */
function endOf(history: History, records: readonly TargetFacts[]): VerdictBasis | undefined {
  const { ended, started } = history;
  const all = withResponses(history);
  const wasUndone = all.some(({ undoRecord }) => undoRecord !== null);
  if (ended === null) return { code: "unfinished" };
  if (all.some(isOpen)) return { code: "not-undone" };
  if (ended.outcome === "not-undone") return { code: wasUndone ? "undone-later" : "not-undone" };
  if (ended.outcome === "finished") return undefined;
  const [first] = started.scenario.faults;
  const of = first === undefined ? "measurement" : first.kind === workOfCommand.kind ? "command" : "faults";
  if (ended.outcome !== "no-baseline")
    return {
      code: "ended-early",
      ...(of !== "faults" && { of }),
      wasUndone,
      notBack: notBackOf(records),
      stillBad: stillBad(history, windowOf(history).toMs).map(({ stream }) => stream),
      ...watchedAfterAbort(history),
    };
  return { code: "no-baseline", of };
}

function watchedAfterAbort(history: History): { watched?: Window & { back: Bar | null } } {
  const fromMs = history.notes.find(({ fact }) => fact.code === "watching")?.atMs;
  if (fromMs === undefined || history.faults.length === 0 || !history.phases.some(({ phase }) => phase === "recover"))
    return {};
  const { toMs } = windowOf(history);
  const bars = recoveriesOf(history, toMs).flatMap(({ wasBad, at }) => (wasBad ? at : []));
  // A breached wall stops a run in which no service was down.
  if (bars.length === 0) return {};
  const back = { min: Math.max(...bars.map(({ min }) => min)), max: Math.max(...bars.map(({ max }) => max)) };
  return { watched: { fromMs, toMs, back: back.max === Infinity ? null : back } };
}

/** The longest from a fault until it was undone, and its targets and the probes had recovered. */
function heldWithin(history: History, records: readonly TargetFacts[]): VerdictBasis {
  const ofProbes = history.faults.flatMap((fault) =>
    sloMet(fault, history).map(({ at, remark }) =>
      remark?.code === "never-bad" ? 0 : (at?.max ?? Infinity) - faultBar(fault).min,
    ),
  );
  // A probe without an SLO counts from the last fault before its recovery.
  const probes = history.probes.filter(
    ({ name }) => !history.started.scenario.slos.some(({ probe }) => probe === name),
  );
  const ofOthers = recoveriesOf({ ...history, probes }, windowOf(history).toMs).flatMap(({ wasBad, at }) => {
    const startsMs = history.faults.map((fault) => faultBar(fault).min).filter((ms) => ms <= at.min);
    return wasBad && at.max < Infinity ? at.max - Math.max(0, ...startsMs) : [];
  });
  const ofTargets = records.map(({ fault, id, state, back }) => {
    const hit = hitBar(
      history.faults.find((one) => one.id === fault)!,
      { id },
    );
    return state === "back" ? (back?.max ?? hit.min) - hit.min : Infinity;
  });
  // A fault that harmed nothing leaves nothing to get back to.
  const wasHarmed = [...ofProbes, ...ofOthers, ...ofTargets].some((ms) => ms > 0);
  const ofUndos = history.faults.map((fault) =>
    wasHarmed && fault.undone ? (healedAtMs(fault, history) ?? fault.undone.atMs) - faultBar(fault).min : 0,
  );
  const withinMs = Math.max(0, ...ofProbes, ...ofOthers, ...ofTargets, ...ofUndos);
  return { code: "held", ...(withinMs < Infinity && { withinMs }) };
}

function whyNotHeld(
  history: History,
  value: VerdictValue,
  slos: readonly SloFacts[],
  doubts: readonly Doubt[],
): VerdictBasis {
  if (value === "inconclusive" && doubts.length > 0) return { code: "doubts" };
  const [first, ...others] = slos.filter((slo) => slo.verdict === value).toSorted((a, b) => weightOf(b) - weightOf(a));
  if (first) return { code: "slo", slo: first.name, others: others.length };
  if (history.gaps > 0) return { code: "journal-gaps", gaps: history.gaps };
  const changed = withResponses(history).flatMap(changedOf);
  return changed.length > 0 ? { code: "not-as-before", what: changed } : { code: "no-slo" };
}

/** By what matters most: lost data, doubled writes, something that is still down, failed requests, any other figure over its limit. */
function weightOf({ slo, measure, counts, verdict, noun }: SloFacts): number {
  if (definitionOf(slo).detects) return 4;
  if (noun !== undefined) return 3;
  if (measure.code === "no-recovery") return 2;
  return verdict === "broken" && counts === "requests" ? 1 : 0;
}

/** Breaches after the first fault take precedence. */
function breachesIn({ probes, faults }: Pick<History, "probes" | "faults">): Breach | undefined {
  const all = probes
    .filter(({ traits }) => traits.detectsBreaches)
    .flatMap(({ streams }) => streams)
    .flatMap(({ observations }) =>
      observations.toArray().flatMap(({ end, value, why }) => (value === "bad" ? [{ says: why, atMs: end }] : [])),
    )
    .sort((a, b) => a.atMs - b.atMs);
  const later = faults.length === 0 ? [] : all.filter(({ atMs }) => atMs >= 0);
  const counted = later.length > 0 ? later : all;
  return counted[0] && { ...counted[0], found: counted.length, afterFault: later.length > 0 };
}

/**
 * What was still missing when the run ended, whether or not an SLO covers it: targets that aren't back, and probes that
 * stayed bad. Empty for runs that couldn't check.
 */
function leftMissing(history: History, records: readonly TargetFacts[]): Doubt[] {
  const { rules, faults, returned, ended } = history;
  if (rules < 2 || faults.length === 0 || ended?.outcome !== "finished") return [];
  const { toMs } = windowOf(history);
  // `returned` sums up the records that were checked. Under older rules it was the only check. A measurement that is
  // stopped by hand doesn't wait for what others are doing.
  const isSummed = returned ? faults.every((fault) => !fault.records) : faults.some(isMeasured);
  const left = {
    missing: returned?.missing ?? [],
    notBack: isSummed ? [] : notBackOf(records.filter(({ absent }) => !absent || !returned)),
    stillBad: stillBad(history, toMs),
  };
  const unsteady = ended.because?.code === "recovery-timeout" ? unsteadyOf(history, toMs) : [];
  if ([...Object.values(left), unsteady].some(({ length }) => length > 0))
    return [
      {
        code: "left-missing",
        afterMs: toMs,
        ...left,
        ...(unsteady.length > 0 && { unsteady }),
        ...(returned?.absent && { absent: returned.absent }),
      },
    ];
  return returned?.unknown === undefined ? [] : [{ code: "return-unknown", why: returned.unknown }];
}

function notBackOf(records: readonly TargetFacts[]): string[] {
  return [...new Set(records.flatMap(({ name, state }) => (state === "not-proven" ? [name] : [])))];
}

function stillBad(history: History, toMs: number): { stream: string; why: string }[] {
  return recoveriesOf(history, toMs).flatMap(({ endsBad, stream, last }) =>
    endsBad ? [{ stream, why: last?.why ?? "" }] : [],
  );
}

/** A service that comes and goes until the timeout hasn't recovered, though its last answer may happen to be good. */
function unsteadyOf(history: History, toMs: number): string[] {
  return recoveriesOf(history, toMs).flatMap(({ endsBad, at, stream }) =>
    !endsBad && at.max === Infinity ? [stream] : [],
  );
}

/** Leaves out walls, and probes that an SLO requires to be bad. */
function recoveriesOf({ started: { scenario }, probes }: History, toMs: number): ProbeRecovered[] {
  const isMeant = ({ name, wall }: ProbeHistory): boolean =>
    wall === undefined && !scenario.slos.some(({ probe, never }) => probe === name && never);
  return probes
    .filter(isMeant)
    .flatMap((probe) => recoveryOf(probe, { fromMs: 0, toMs }, scenario.recovery.stableFor) ?? []);
}
