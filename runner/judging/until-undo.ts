import { toleranceOf } from "../../scenarios/slo-forms.ts";
import { limitsOutages, needsFailover, type FaultStep } from "../core/index.ts";
import { faultBar, planOf } from "./fault-times.ts";
import type { SloFacts } from "./judged-run.ts";
import type { FaultHistory, History, ProbeHistory, StreamHistory } from "./run-history.ts";
import { windowOf, type Window } from "./slo/finding.ts";
import { recoveryOf } from "./slo/recovery.ts";

/** When the undo began; infinite for a fault that the platform has to heal. Older journals only imply it. */
export function undoBeganMs(
  { injectedMs, lastsMs = Infinity, undoRecord, undoingMs, undone }: FaultHistory,
  { phases }: Pick<History, "phases">,
): number {
  if (undoRecord === null || injectedMs === null) return Infinity;
  const stopped = phases.find(({ phase, fromMs }) => phase === "undo" && fromMs > injectedMs)?.fromMs ?? Infinity;
  return Math.min(injectedMs + lastsMs, stopped, undoingMs ?? undone?.atMs ?? Infinity);
}

/** A probe was still failing when firedrill began to undo a fault. */
interface FailureAtUndo {
  readonly fault: string;
  readonly step: FaultStep | undefined;
  readonly inForce: Window;
  /** The share of its streams that had no good answer at all; zero if only some checks failed. */
  readonly downShare: number;
  /** Whether some users had an outage, rather than failures that the drill tolerates. */
  readonly isOutage: boolean;
  /** False if its outage may have ended long before, while nobody was looking. */
  readonly isSeen: boolean;
}

/** A shorter failure just before the undo is a hiccup, unless the fault was hardly longer. */
const minFailureMs = 1_000;

/** The faults at whose undo a probe was still failing. */
export function failuresAtUndo(probe: ProbeHistory, history: History): FailureAtUndo[] {
  const { stableFor } = history.started.scenario.recovery;
  return history.faults.flatMap((fault) => {
    const inForce = { fromMs: faultBar(fault).min, toMs: undoBeganMs(fault, history) };
    if (!fault.undone || inForce.toMs === Infinity) return [];
    if (planOf(fault, history)?.undoOnlyCleansUp) return [];
    const minMs = Math.min(Math.max(minFailureMs, probe.timeoutMs), (inForce.toMs - faultBar(fault).max) / 2);
    const beganByMs = inForce.toMs - minMs;
    const down = probe.streams.flatMap(
      ({ outages }) =>
        outages.find(
          ({ start, end, length, partial }) =>
            length.min > 0 && (partial ? start.max : start.min) <= beganByMs && (end?.max ?? Infinity) > inForce.toMs,
        ) ?? [],
    );
    const isFailing =
      down.length > 0 || probe.streams.some((stream) => failingSinceMs(stream, inForce, stableFor) <= beganByMs);
    const downShare = down.filter(({ partial }) => !partial).length / probe.streams.length;
    const lastLookMs = inForce.toMs - 2 * (probe.everyMs + probe.timeoutMs);
    const isSeen = down.length === 0 || down.some(({ end }) => !end || end.min >= lastLookMs);
    return isFailing
      ? [{ fault: fault.id, step: fault.step, inForce, downShare, isOutage: down.length > 0, isSeen }]
      : [];
  });
}

/**
 * Since when some checks kept failing up to the window's end, as behind a load balancer that keeps a dead server;
 * infinite if they had stopped. They have once answers are good for `stableForMs`, or for several times as long as
 * between any two of the failures.
 */
function failingSinceMs({ observations }: StreamHistory, { fromMs, toMs }: Window, stableForMs: number): number {
  let series: { readonly firstMs: number; lastMs: number; maxGoodMs: number } | undefined;
  let goodMs = 0;
  observations.each(
    (start, end, value) => {
      // An answer that came later may be owed to the undo.
      if (value === "good" && end <= toMs && series) goodMs = start - series.lastMs;
      if (value !== "bad") return;
      if (!series || goodMs > stableForMs) series = { firstMs: start, lastMs: start, maxGoodMs: 0 };
      else series = { ...series, lastMs: start, maxGoodMs: Math.max(series.maxGoodMs, goodMs) };
      goodMs = 0;
    },
    fromMs,
    toMs,
  );
  if (!series || series.firstMs === series.lastMs) return Infinity;
  return goodMs > Math.min(stableForMs, 4 * series.maxGoodMs) ? Infinity : series.firstMs;
}

/**
 * Adds to an SLO that its probe failed until the undo. If the SLO only held because the fault was so short, it becomes
 * inconclusive: nobody undoes a real failure.
 *
 * @param judgeIn judges the same SLO in another part of the run
 */
export function adjustForOutageUntilUndo(
  facts: SloFacts,
  probe: ProbeHistory,
  history: History,
  judgeIn: (window: Window) => SloFacts,
): SloFacts {
  const { rules, plan, started, ended } = history;
  const { slo, verdict } = facts;
  if (rules < 3 || ended?.outcome !== "finished" || probe.wall !== undefined || !limitsOutages(slo)) return facts;
  // That the targets themselves are down until the undo is the fault, not a finding. That requests fail is one.
  if (plan?.targetProbes?.includes(probe.name) && facts.counts !== "requests") return facts;

  const wouldBreak = ({ downShare, isOutage, inForce }: FailureAtUndo): boolean => {
    if (slo.availability !== undefined)
      return 1 - downShare < slo.availability || judgeIn(inForce).verdict === "broken";
    if (isOutage || toleranceOf(slo).totalOutageMs !== undefined) return true;
    // Where the drill says which share of the checks may fail, that SLO decides.
    const hasShare = started.scenario.slos.some((one) => one.probe === slo.probe && one.availability !== undefined);
    return toleranceOf(slo).recoveryMs !== undefined && !hasShare;
  };
  const failures = failuresAtUndo(probe, history).filter(wouldBreak);
  // Older rules took a step of a rolling fault for a fault of its own.
  const unproven = failures.find(({ fault: id, step }) =>
    needsFailover(slo, { id, ...(rules >= 5 && step && { step }) }, started.scenario, plan),
  );
  const failure = unproven ?? failures[0];
  if (!failure) return facts;
  // The undo did not end an outage that went on to the end.
  const hasEnded = !recoveryOf(probe, windowOf(history), started.scenario.recovery.stableFor)?.endsBad;
  if (!hasEnded) return facts;
  const untilUndo = { fault: failure.fault, isPartial: failure.downShare === 0 };
  if (unproven && verdict === "held")
    return { ...facts, untilUndo, verdict: "inconclusive", used: null, basis: { code: "until-undo" } };
  if (rules < 5) return { ...facts, untilUndo };
  // An outage that outlasted several undos did not end with the first.
  const last = failures.reduce((a, b) => (b.inForce.toMs > a.inForce.toMs ? b : a));
  return last.isSeen ? { ...facts, untilUndo: { fault: last.fault, isPartial: last.downShare === 0 } } : facts;
}
