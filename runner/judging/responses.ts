import type { WellAgain } from "../core/index.ts";
import { effectOf } from "./effect.ts";
import type { Doubt } from "./facts/run.ts";
import { between, faultBar, injectionsOf } from "./fault-times.ts";
import type { FaultFacts, ResponsesFacts } from "./judged-run.ts";
import type { FaultHistory, History } from "./run-history.ts";
import { windowOf } from "./slo/finding.ts";
import { recoveryOf } from "./slo/recovery.ts";
import { failuresAtUndo } from "./until-undo.ts";

/**
 * The responses, and when all was well again; undefined for a drill without any. A run that left them out has an empty
 * list, and serves as the comparison.
 */
export function judgedResponses(
  history: History,
  judged: (fault: FaultHistory) => FaultFacts,
): ResponsesFacts | undefined {
  const { faults, responses, counterparts } = history;
  const { scenario } = history.started;
  if (scenario.respond === undefined || faults.length === 0) return undefined;
  const given = responses.map((response) => {
    const [fault] = injectionsOf(response.respondsTo!, faults);
    const seen = effectOf(response)?.at;
    return {
      ...judged(response),
      to: response.respondsTo!,
      inForce: seen && fault ? between(faultBar(fault), seen) : null,
    };
  });
  return { given, leftOut: scenario.respond.length === 0, well: wellAgain(history), counterparts };
}

/** Responses prove nothing if no probe went bad, either in this run or in one without them. */
export function idleResponses(history: History): Doubt[] {
  const { faults, responses, counterparts, started } = history;
  if (faults.length === 0 || responses.length === 0) return [];
  const well = wellAgain(history).filter(({ probe }) => probe in started.scenario.probes);
  const wasBad = (some: readonly WellAgain[]): boolean => some.some(({ maxMs }) => maxMs !== 0);
  if (well.length === 0 || wasBad(well) || counterparts.some((run) => wasBad(run.well))) return [];
  return [{ code: "idle-responses", responses: responses.map(({ id }) => id), probes: well.map(({ probe }) => probe) }];
}

/** Per probe, counted from the first fault; probes without data are left out. */
function wellAgain(history: History): WellAgain[] {
  const { faults, probes, started } = history;
  const begun = faultBar(faults[0]!);
  const window = { fromMs: begun.min, toMs: windowOf(history).toMs };
  return probes.flatMap((probe): WellAgain[] => {
    const recovery = recoveryOf(probe, window, started.scenario.recovery.stableFor);
    if (!recovery || probe.expectsAlert) return [];
    const { at, wasBad } = recovery;
    if (!wasBad) return [{ probe: probe.name, minMs: 0, maxMs: 0 }];
    const { min: minMs, max: maxMs } = between(begun, at);
    const onceUndone = failuresAtUndo(probe, history).length > 0;
    return [{ probe: probe.name, minMs, ...(maxMs < Infinity && { maxMs }), ...(onceUndone && { onceUndone }) }];
  });
}
