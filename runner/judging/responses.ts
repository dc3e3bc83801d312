import type { WellAgain } from "../core/index.ts";
import { effectOf } from "./effect.ts";
import type { Doubt } from "./facts/run.ts";
import { faultBar } from "./history.ts";
import type { FaultFacts, ResponsesFacts } from "./judged-run.ts";
import type { FaultHistory, History } from "./run-history.ts";
import { windowOf } from "./slo/finding.ts";
import { recoveryOf } from "./slo/recovery.ts";

/**
 * What was done about the faults, and when all was well again; undefined of a drill that has no responses. One whose
 * responses were left out has an empty list of them: it is what the others are compared with.
 */
export function judgedResponses(
  history: History,
  judged: (fault: FaultHistory) => FaultFacts,
): ResponsesFacts | undefined {
  const {
    started: { scenario },
    faults,
    responses,
    counterparts,
  } = history;
  if (scenario.respond === undefined || faults.length === 0) return undefined;
  const given = responses.map((response) => {
    const fault = faults.find(({ id }) => id === response.respondsTo);
    const seen = effectOf(response)?.at;
    const begun = fault && faultBar(fault);
    return {
      ...judged(response),
      to: response.respondsTo!,
      inForce:
        seen && begun ? { min: Math.max(0, seen.min - begun.max), max: Math.max(0, seen.max - begun.min) } : null,
    };
  });
  return { given, leftOut: scenario.respond.length === 0, well: wellAgain(history), counterparts };
}

/**
 * That responses had nothing to fix: nothing was bad in this run, nor in one without them. Then nobody knows whether
 * they would have helped.
 */
export function idleResponses(history: History): Doubt[] {
  const {
    faults,
    responses,
    counterparts,
    started: { scenario },
  } = history;
  if (faults.length === 0 || responses.length === 0) return [];
  const well = wellAgain(history).filter(({ probe }) => probe in scenario.probes);
  const wasBad = (some: readonly WellAgain[]): boolean => some.some(({ maxMs }) => maxMs !== 0);
  if (well.length === 0 || wasBad(well) || counterparts.some((run) => wasBad(run.well))) return [];
  return [{ code: "idle-responses", responses: responses.map(({ id }) => id), probes: well.map(({ probe }) => probe) }];
}

/** Of each probe, counted from the first fault. One of which nothing is known is left out. */
function wellAgain(history: History): WellAgain[] {
  const {
    started: { scenario },
    faults,
    probes,
  } = history;
  const begun = faultBar(faults[0]!);
  const undoneMs = Math.min(...faults.map((fault) => undoBeganMs(fault, history)));
  return probes.flatMap((probe): WellAgain[] => {
    const recovery = recoveryOf(
      probe,
      { fromMs: begun.min, toMs: windowOf(history).toMs },
      scenario.recovery.stableFor,
    );
    if (!recovery) return [];
    const { at, wasBad } = recovery;
    if (!wasBad) return [{ probe: probe.name, minMs: 0, maxMs: 0 }];
    const whole = {
      minMs: Math.max(0, at.min - begun.max),
      ...(at.max === Infinity ? {} : { maxMs: Math.max(0, at.max - begun.min) }),
    };
    // What was asked before the undo and waited may have been answered by it.
    return [
      { probe: probe.name, ...whole, ...(at.max > undoneMs - probe.timeoutMs ? { onceUndone: true as const } : {}) },
    ];
  });
}

/** When the drill began to put a fault right; never, of one that the platform has to heal. */
function undoBeganMs(
  { id, injectedMs, undoRecord, undone }: FaultHistory,
  { started: { scenario }, phases }: History,
): number {
  if (undoRecord === null || injectedMs === null) return Infinity;
  const lastsMs = scenario.faults.find((spec) => spec.id === id)?.for ?? Infinity;
  const stopped = phases.find(({ phase, fromMs }) => phase === "undo" && fromMs > injectedMs)?.fromMs ?? Infinity;
  return Math.min(injectedMs + lastsMs, stopped, undone?.atMs ?? Infinity);
}
