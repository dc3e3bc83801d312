// The proof that the faults had the times that the drill gives them: together, and long enough to test its SLOs.
import type { Slo } from "../../scenarios/schema.ts";
import {
  entryOf,
  faultTraits,
  isKill,
  isRepeat,
  overlapsOf,
  rollingSteps,
  shortfallOf,
  slotsOf,
  startsWithEffect,
  type Bar,
  type Probed,
  type Slot,
} from "../core/index.ts";
import { effectOf } from "./effect.ts";
import type { Doubt } from "./facts/run.ts";
import type { TargetFacts } from "./facts/targets.ts";
import type { FaultHistory, History } from "./run-history.ts";
import { undoBeganMs } from "./until-undo.ts";

/** No two injections are simultaneous: this much delay is part of any drill. */
const toleratedMs = 1_000;
/** The share of a planned overlap that may be missing, as a fault at its time limit can't be extended. */
const toleratedShare = 0.1;
/** A timer may fire this early by the journal's rounded times. */
const roundingMs = 5;

/** A fault as planned, and as it happened. */
interface Timed extends Slot {
  readonly ran: FaultHistory;
  readonly injectedMs: number;
  /** When it came into force on the last of its targets. */
  readonly from: Bar;
  readonly toMs: number;
  readonly isChore: boolean;
}

/** For each fault, the first other one that came too late to overlap with it as planned. */
export function notTogether(history: History, records: readonly TargetFacts[]): Doubt[] {
  const all = timedFaults(history);
  return all.flatMap((first, index) =>
    all
      .slice(index + 1)
      .flatMap((late): Doubt[] => {
        const plannedMs = overlapsOf(first, [late])[0]?.forMs;
        if (plannedMs === undefined) return [];
        const pair = { fault: first.spec.id, other: late.spec.id, lateMs: latenessOf(late, first) };
        if (first.toMs > late.from.max && mayBeBack(first, late, records)) return [{ code: "back-too-soon", ...pair }];
        if (isKill(first.fault)) return [];
        const togetherMs = Math.max(0, Math.min(first.toMs, late.toMs) - late.from.max);
        const slackMs = Math.max(toleratedShare * plannedMs, Math.min(toleratedMs, plannedMs / 2));
        const isEnough = first.toMs + roundingMs >= late.from.max && togetherMs >= plannedMs - slackMs;
        return isEnough ? [] : [{ code: "not-together", ...pair, plannedMs, togetherMs }];
      })
      .slice(0, 1),
  );
}

/** The faults that were undone before they could have broken an SLO. */
export function tooShort(history: History): Doubt[] {
  const { started, plan, probes } = history;
  return timedFaults(history).flatMap(({ fault, ran, injectedMs, from, toMs, isChore }): Doubt[] => {
    if (isChore) return [];
    const probedFor = (slo: Slo): Probed => {
      const probe = probes.find(({ name }) => name === slo.probe);
      // Monitoring reports later what it saw meanwhile.
      if (!probe || probe.delayMs !== undefined) return {};
      const wasChecked = probe.streams.some(({ observations }) =>
        observations.range(-Infinity, toMs).end.some((endMs) => endMs >= from.min),
      );
      const sawFailover = probe.streams.some(({ outages }) =>
        outages.some(({ end }) => end && end.max > injectedMs && end.max < toMs),
      );
      return wasChecked ? { sawFailover } : { missedIntervalMs: probe.everyMs + from.min - injectedMs };
    };
    const lastedMs = Math.max(0, toMs - injectedMs);
    const drill = { scenario: started.scenario, plan: plan! };
    const shortfall = shortfallOf(fault, lastedMs + roundingMs, drill, probedFor);
    return shortfall ? [{ code: "too-short", fault: ran.id, lastedMs, ...shortfall }] : [];
  });
}

/** In the order in which they came into force. Empty for a run that was cut short, or has older rules. */
function timedFaults(history: History): Timed[] {
  const { rules, started, ended, plan, faults } = history;
  if (rules < 4 || !plan || ended?.outcome !== "finished") return [];
  const slots = slotsOf(started.scenario, plan);
  return faults
    .flatMap((ran) => {
      const { id, kind, intentMs, injectedMs } = ran;
      const slot = isRepeat(ran, plan) ? slotOfRepeat(ran, history) : slots.find(({ spec }) => spec.id === id);
      if (!slot || injectedMs === null) return [];
      const seen = startsWithEffect(slot.fault) ? effectOf(ran)?.at : undefined;
      const isChore = faultTraits(kind, started).isChore === true;
      // A chore does its work during its injection.
      const from = isChore
        ? { min: intentMs, max: intentMs }
        : { min: Math.max(injectedMs, seen?.min ?? 0), max: Math.max(injectedMs, seen?.max ?? 0) };
      const toMs = isKill(slot.fault) ? Infinity : undoBeganMs(ran, history);
      return [{ ...slot, ran, injectedMs, from, toMs, isChore }];
    })
    .sort((a, b) => a.from.max - b.from.max);
}

/** Its times count from itself, so it is not meant to overlap with anything. */
function slotOfRepeat(ran: FaultHistory, { started, plan }: History): Slot {
  const [spec, fault] = [entryOf(ran, started.scenario.faults)!, entryOf(ran, plan!.faults)!];
  return { spec, fault, origin: ran.id, startMs: 0, endMs: spec.for ?? Infinity };
}

/** How much later than planned one fault followed another, at least. */
function latenessOf(late: Timed, first: Timed): number {
  return Math.max(0, late.from.min - first.from.max - (late.startMs - first.startMs));
}

/** Whether a delay of the later fault may have let a target come back first: after a kill, or by being replaced. */
function mayBeBack(first: Timed, late: Timed, records: readonly TargetFacts[]): boolean {
  const isAway = first.ran.awayAt?.get(late.spec.id);
  if (isAway || first.isChore || first.fault.movesTargets) return false;
  const delayMs = Math.max(0, late.startMs - first.startMs);
  const isLate = latenessOf(late, first) > Math.max(toleratedMs, delayMs);
  if (isAway === false) return isLate || delayMs === 0;
  if (first.fault.maySurvive) return isLate;
  return rollingSteps(first.ran).some(({ id, kind, survives, silenced }) => {
    // A rollout or a failover has no time away, and the tasks of a lost zone are meant to start elsewhere.
    if (["workload", "database", "cache"].includes(kind) || (kind === "task" && late.fault.hitsZone)) return false;
    const back = records.find((one) => one.fault === first.spec.id && one.id === id)?.back;
    // A survivor stays hit until its undo, however well it copes.
    if (survives && !isKill(first.fault) && !(silenced && back && back.max < first.toMs)) return false;
    if (!back || back.min >= late.from.min) return false;
    // What was back before the other fault was even due missed nothing.
    return delayMs === 0 ? isLate || back.max < late.from.min : isLate && back.max > first.from.max + delayMs;
  });
}
