import type { Scenario, Slo } from "../../scenarios/schema.ts";
import { definitionOf } from "../../scenarios/slo-forms.ts";
import { outageLimitMs, type Clock, type Plan } from "../core/index.ts";
import { wallsOf } from "../environment/index.ts";
import { letterOf, type EarlyBreach, type Entry, type Journal } from "../journal/index.ts";
import { alreadyBroken } from "../judging/index.ts";
import { undoMs, type Kinds } from "../kinds/index.ts";
import { earlyUndoSlos, longestDrillMs, maxRecoveryMs, plannedStartMs, withLag } from "../planning/index.ts";
import type { World } from "../platform/index.ts";

/** Judging holds up the probes, so it gets a small share of the time. */
const judgingShare = 0.04;
/** The pause between two checks, which may prolong an outage: in shares of the time since the faults began. */
const pause = { minMs: 250, minShare: 0.01, maxShare: 0.1 };

interface EarlyUndoInput {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly lagMs?: number;
  readonly kinds: Kinds;
  readonly world: World;
  readonly journal: Journal;
  readonly clock: Clock;
  /** The run overloads the platform on purpose: any SLO counts, and no time is allowed for a slow recovery. */
  readonly isEager: boolean;
  onBroken(breach: EarlyBreach): void;
  onError(error: unknown): void;
}

/**
 * Judges the journal while the faults are in force, and reports the first SLO that is certain to be broken, for a probe
 * or for a real caller. Has to be called before the journal's first entry.
 */
export function watchSlos(input: EarlyUndoInput): void {
  const { journal, clock } = input;
  const slos = slosToWatch(input);
  if (slos.length === 0) return;
  const entries: Entry[] = [];
  const mayBreak = breachFilter(slos);
  const findBroken = () => alreadyBroken(entries, slos, (slo, soFarMs) => maxPartMs(slo, soFarMs, input));
  let [isInjecting, isSuspect, dueMs, beganMs] = [false, false, 0, 0];
  let cancel: (() => void) | undefined;

  const check = (): void => {
    cancel = undefined;
    const fromMs = clock.now();
    try {
      const breach = findBroken();
      if (breach) {
        stopListening();
        input.onBroken(breach);
      }
    } catch (error) {
      input.onError(error);
    }
    const elapsedMs = fromMs - beganMs;
    const forCostMs = Math.min((clock.now() - fromMs) / judgingShare, pause.maxShare * elapsedMs);
    dueMs = clock.now() + Math.max(pause.minMs, pause.minShare * elapsedMs, forCostMs);
  };

  const stopListening = journal.listen((entry) => {
    if (entry.type === "phase" && entry.phase !== "baseline") {
      isInjecting = entry.phase === "inject";
      beganMs = clock.now();
      cancel?.();
      if (!isInjecting) return stopListening();
    }
    if (entry.type === "load" || entry.type === "writes") return;
    if (entry.type === "observations" && !slos.some(({ probe }) => probe === entry.probe)) return;
    entries.push({ ...entry, seq: entries.length });
    // The first time is slow: get it over with before anything is measured.
    if (entry.type === "plan") findBroken();
    if (!isInjecting) return;
    // An SLO that broke before a fault was seen to take effect counts from then on.
    const isNews = mayBreak(entry) || (isSuspect && entry.type.startsWith("fault."));
    isSuspect ||= isNews;
    if (isNews) cancel ??= clock.schedule(Math.max(dueMs, clock.now()), check);
  });
}

function slosToWatch({ scenario, world, isEager }: EarlyUndoInput): Slo[] {
  if (!isEager) return earlyUndoSlos(scenario, world.environment);
  return [...scenario.slos, ...wallsOf(world.environment).slos].filter(({ during }) => during !== "recovery");
}

/** A cheap test for answers that could break an SLO, so that a failover within its limit is measured undisturbed. */
function breachFilter(slos: readonly Slo[]): (entry: Entry) => boolean {
  const firstBadMs = new Map<string, number>();
  let unanswered = 0;
  return (entry) => {
    if (entry.type === "callers") {
      for (const { pending } of entry.calls) unanswered += pending;
      return unanswered > 0 || entry.calls.some(({ failed }) => Object.keys(failed).length > 0);
    }
    if (entry.type === "events") return slos.some((slo) => slo.probe === entry.probe && isAboutEvents(slo));
    if (entry.type !== "observations") return false;
    const { probe, raw, t } = entry;
    const own = slos.filter((slo) => slo.probe === probe);
    if (own.map(definitionOf).some((form) => form.brokenByGoodAnswers || form.expectsBadAnswers)) return true;
    const bad = raw.find(([, , letter, , , requests]) => letter === letterOf.bad || requests?.followUps);
    if (!bad) return false;
    if (!firstBadMs.has(probe)) firstBadMs.set(probe, bad[0]);
    return own.some(
      (slo) => slo.recoversWithin !== undefined || t - firstBadMs.get(probe)! >= (outageLimitMs(slo) ?? 0),
    );
  };
}

/** Duplicates, their order and their latency show in the records of events, even while every answer is good. */
function isAboutEvents(slo: Slo): boolean {
  const { needs, detects, brokenByGoodAnswers } = definitionOf(slo);
  return (needs !== undefined && detects === undefined) || brokenByGoodAnswers === true;
}

/** The longest that an SLO's part of the run could become if the drill went on. */
function maxPartMs({ during }: Pick<Slo, "during">, soFarMs: number, input: EarlyUndoInput): number {
  const { scenario, plan, kinds, isEager } = input;
  // Repeats have no planned end.
  if (isEager && !plan.faults.some(({ repeat }) => repeat)) {
    const endsMs = scenario.faults.map(
      (one) => plannedStartMs(one, scenario.faults) + (one.for ?? one.minDuration ?? 0),
    );
    return Math.max(soFarMs, ...endsMs) + (during === "fault" ? 0 : scenario.recovery.stableFor);
  }
  const [first, ...others] = scenario.faults;
  // The judge leaves out such a fault's setup and cleanup.
  if (
    during === "fault" &&
    others.length === 0 &&
    first?.for &&
    !first.repeat &&
    kinds.faults[first.kind]!.traits?.hasSetup
  )
    return Math.max(soFarMs, first.for);
  const drill = withLag(scenario, input);
  const { undoTimeout } = drill.recovery;
  const recoveryMs = maxRecoveryMs(drill.recovery);
  const faultsMs = longestDrillMs(drill, plan.faults) - drill.baseline.within - recoveryMs;
  const undosMs = plan.faults.map(({ kind, undo }) => (undo ? (undoTimeout ?? undoMs(kinds.faults[kind], undo)) : 0));
  // A kill lasts until its targets are back.
  const endsWithUndo = during === "fault" && plan.faults.every(({ undo }) => undo);
  return Math.max(soFarMs, faultsMs) + Math.max(0, ...undosMs) + (endsWithUndo ? 0 : recoveryMs);
}
