/** What firedrill's own stalls are to blame for. Nothing here changes a verdict. */
import { numericLimit } from "../../scenarios/slo-forms.ts";
import { exitCodes, type Bar } from "../core/index.ts";
import type { JudgedRun, JudgedSlo } from "./judged-run.ts";
import { stalledMs } from "./observations.ts";
import { outagesIn, type Finding, type SloInput } from "./slo/finding.ts";

/**
 * Whether a run is inconclusive only because firedrill itself got no CPU time, so that it may be retried. False if
 * anything was seen to break, or if there is any other doubt.
 */
export function isSpoiledByStall(facts: JudgedRun): boolean {
  const { run, verdict, slos, faults, probes, notes } = facts;
  const { ending } = run;
  // A refusal right before the call that breaks counts as a failed injection.
  const exitCode = ending?.code === "not-injected" ? exitCodes.aborted : exitCodes.inconclusive;
  if (verdict.exitCode !== exitCode || verdict.doubts?.length || verdict.breach) return false;
  if (slos.some((slo) => slo.verdict === "broken") || notes.some(({ fact }) => fact?.code === "gap")) return false;
  if ([...faults, ...(facts.responses?.given ?? [])].some(({ undone }) => undone?.notAsBefore?.length)) return false;
  if (ending?.code === "no-baseline")
    return (
      ending.stalled !== undefined &&
      probes.every(({ streams }) => streams.every(({ good, bad }) => good > 0 && bad === 0))
    );
  if (ending?.code === "recorded" || ending?.code === "not-injected")
    return (
      ending.isStall === true &&
      faults.every(({ injectedMs }) => injectedMs === null) &&
      verdict.basis?.code === "ended-early" &&
      verdict.basis.notBack.length === 0 &&
      !verdict.basis.stillBad?.length
    );
  return verdict.basis?.code === "slo" && slos.every((slo) => slo.verdict === "held" || isUndecidedByStall(slo));
}

/** Not `partly-unseen`: that service was seen down before and after the stall, further apart than its limit. */
function isUndecidedByStall({ basis, measure, slo, lag, exercise }: JudgedSlo): boolean {
  if (lag?.doubt || (exercise && exercise.value !== "exercised")) return false;
  switch (basis?.code) {
    case "gap":
    case "never-bad":
    case "alert-unknown":
      return basis.gap?.stalledMs !== undefined;
    case "recovered":
      if (basis.isOnlyStalled) return true;
      return measure?.code === "recovery" && measure.length.max - (basis.stalledMs ?? -Infinity) <= numericLimit(slo)!;
    case "measured":
      return basis.stalledMs !== undefined;
    default:
      return false;
  }
}

/** Adds `stalledMs` to a finding that is too close to call, if stalls are what widened its error bar past the limit. */
export function withStalls(finding: Finding, input: SloInput): Finding {
  if (finding.verdict !== "inconclusive" || finding.basis.code !== "measured") return finding;
  const ms = stalledMs(input.blind, input.window.fromMs, input.window.toMs);
  return ms > 0 && holdsWithout(ms, finding, input)
    ? { ...finding, basis: { code: "measured", stalledMs: ms } }
    : finding;
}

function holdsWithout(stallMs: number, { measure }: Finding, { slo, probe, window, blind }: SloInput): boolean {
  const skipped = probe.streams.reduce(
    (sum, { requests }) => sum + stallMs / (requests?.spacingMs ?? probe.everyMs),
    0,
  );
  // Most, not all: the checks that were in flight when a stall began are lost too.
  const explains = (unknown: number): boolean => unknown > 0 && skipped > unknown / 2;
  const within = ({ min, max }: Bar): number => stalledMs(blind, min, max);
  switch (measure.code) {
    case "share":
      return explains(measure.unknown) && (measure.of - measure.failed) / measure.of >= numericLimit(slo)!;
    case "latency":
      return measure.percentiles.every(({ length, limitMs }) =>
        length.max === Infinity ? explains(measure.unknown) : length.max - stallMs <= limitMs,
      );
    case "budget":
      return measure.length.max - stallMs <= measure.allowedMs;
    case "outage":
      return probe.streams
        .flatMap((stream) => outagesIn(stream, window))
        .every(({ start, end, length }) => end && length.max - within(start) - within(end) <= numericLimit(slo)!);
    default:
      return false;
  }
}
