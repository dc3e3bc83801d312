import type { Slo } from "../../../scenarios/schema.ts";
import type { JudgedConsistency } from "../../consistency/index.ts";
import type { Bar, Value } from "../../core/index.ts";
import { failedIn, type RequestWindow } from "../../platform/index.ts";
import type { Gap, Measure, OutageCount, SloBasis } from "../facts/slo.ts";
import type { SloFacts, MeasuredTime, Outage, VerdictValue } from "../judged-run.ts";
import { stalledMs, type Observation, type ObservationColumns, type Stall } from "../observations.ts";
import { outagesBetween, type Silence } from "../outages.ts";
import type {
  EventHistory,
  FaultHistory,
  History,
  ProbeHistory,
  RequestHistory,
  StreamHistory,
} from "../run-history.ts";
import type { WriteHistory } from "../write-history.ts";

export type Finding = Pick<SloFacts, "verdict" | "measure" | "basis" | "used" | "times" | "relapse" | "worstOf">;

/** Times are milliseconds from the first fault. */
export interface SloInput {
  readonly slo: Slo;
  readonly probe: ProbeHistory;
  /** The part of the run that it is about, which ends with the recovery phase at the latest. */
  readonly window: Window;
  readonly faults: readonly FaultHistory[];
  /** Ids of the faults that other recovery SLOs of this probe name. */
  readonly apart?: ReadonlySet<string>;
  /** How long a streak of good answers must last to be a recovery. */
  readonly stableForMs: number;
  readonly blind: readonly Stall[];
  /** The rules that the run is judged by. */
  readonly rules?: number;
  readonly consistency?: JudgedConsistency | undefined;
  readonly events?: EventHistory | undefined;
  readonly writes?: WriteHistory | undefined;
}

export interface Window {
  readonly fromMs: number;
  readonly toMs: number;
}

/** From the first fault to the end of the recovery phase, or as far as the journal goes. */
export function windowOf({ phases, endMs }: Pick<History, "phases" | "endMs">): Window {
  const over = phases.findLast(({ phase, fromMs }) => phase === "recover" && fromMs >= 0)?.toMs;
  const undone = phases.find(({ phase, fromMs }) => fromMs >= 0 && (phase === "undo" || phase === "done"))?.fromMs;
  return { fromMs: 0, toMs: over ?? undone ?? endMs };
}

/** Held only if the whole bar meets the objective, broken only if the whole bar misses it. */
export function atMost(measured: Bar, limit: number): VerdictValue {
  if (measured.max <= limit) return "held";
  return measured.min > limit ? "broken" : "inconclusive";
}

export function atLeast(measured: Bar, limit: number): VerdictValue {
  if (measured.min >= limit) return "held";
  return measured.max < limit ? "broken" : "inconclusive";
}

/** How much of a limit was used; anything at all exceeds a limit of zero. */
export function usedOf(value: number, limit: number): number {
  if (limit > 0) return value / limit;
  return value > 0 ? 2 : 0;
}

/** The checks in the window, except those still pending when it ended. */
export function eachInWindow(
  { observations }: StreamHistory,
  { fromMs, toMs }: Window,
  visit: Parameters<ObservationColumns["each"]>[0],
): void {
  const settled: typeof visit = (start, end, value, why) => {
    if (!isPendingAt(toMs, end, value)) visit(start, end, value, why);
  };
  observations.each(settled, fromMs, toMs);
}

export function isPendingAt(atMs: number, endMs: number, value: Value): boolean {
  return value === "unknown" && endMs >= atMs;
}

/** Counts what {@link eachInWindow} visits, in all of a probe's streams. */
export function countInWindow({ streams }: ProbeHistory, { fromMs, toMs }: Window): Record<Value, number> {
  const counts = { good: 0, bad: 0, unknown: 0 };
  for (const { observations } of streams) {
    const range = observations.range(fromMs, toMs);
    for (let index = 0; index < range.size; index++) {
      const value = range.valueAt(index);
      if (value === "good") counts.good += 1;
      else if (!isPendingAt(toMs, range.end[index]!, value)) counts[value] += 1;
    }
  }
  return counts;
}

/**
 * Checks sent before the first fault that failed after it began: a kill may hit only the requests in flight. Empty for
 * a later window.
 */
export function failedInFlight(stream: StreamHistory, window: Window): Observation[] {
  return window.fromMs > 0 ? [] : badAsItBegan(stream, window);
}

/** Checks that were pending when the window began, and came back bad. */
export function badAsItBegan({ observations }: StreamHistory, { fromMs }: Window): Observation[] {
  const found: Observation[] = [];
  observations.each(
    (start, end, value, why) => {
      if (start < fromMs && end > fromMs && value === "bad") found.push({ start, end, value, why });
    },
    -Infinity,
    fromMs,
  );
  return found;
}

export function mostlyStalled(blind: readonly Stall[], { from, to }: Stall): { stalledMs?: number } {
  const ms = stalledMs(blind, from, to);
  return ms > (to - from) / 2 ? { stalledMs: ms } : {};
}

export function gapIn(stream: string, gap: Stall, blind: readonly Stall[]): Gap {
  return { stream, fromMs: gap.from, toMs: gap.to, ...mostlyStalled(blind, gap) };
}

/** Whether a stream has any good or bad answer in the window. Without one, no SLO holds. */
export function isKnown(stream: StreamHistory, window: Window): boolean {
  const range = stream.observations.range(window.fromMs, window.toMs);
  for (let index = 0; index < range.size; index++) if (range.valueAt(index) !== "unknown") return true;
  return false;
}

/** The names of the streams without data; the probe's own name if it has no streams. */
export function unheardOf(probe: ProbeHistory, window: Window): string[] {
  return probe.streams.length === 0
    ? [probe.name]
    : probe.streams.filter((stream) => !isKnown(stream, window)).map(({ name }) => name);
}

/**
 * The longest gap that doesn't count as missing data: a question may take until its deadline, and an occasional missing
 * one hides nothing.
 *
 * @param limitMs the SLO's limit: a longer gap could hide a violation
 */
export function toleratedMs(
  { everyMs, timeoutMs }: Pick<ProbeHistory, "everyMs" | "timeoutMs">,
  limitMs = Infinity,
): number {
  return Math.max(2.5 * everyMs, Math.min(timeoutMs, limitMs));
}

/**
 * The longest wait that doesn't break a streak of good answers, though it may count as an outage. On a busy machine,
 * answers are often late but within their timeout.
 */
export function longestLateMs({ everyMs, timeoutMs }: Pick<ProbeHistory, "everyMs" | "timeoutMs">): number {
  return Math.max(2 * everyMs, timeoutMs / 2);
}

/** Whether the data stops before the window ends, allowing for one check's timeout. */
export function endsUnknown({ observations }: StreamHistory, probe: ProbeHistory, { toMs }: Window): boolean {
  let lastMs = -Infinity;
  observations.each((start, _end, value) => {
    if (value !== "unknown") lastMs = start;
  });
  return toMs - lastMs > toleratedMs(probe) + probe.everyMs;
}

/** Stretches of the window, longer than tolerated, in which nothing is known of a stream. */
export function uncovered(stream: StreamHistory, probe: ProbeHistory, window: Window, limitMs?: number): Stall[] {
  const tolerated = toleratedMs(probe, limitMs);
  const found: Stall[] = [];
  // The last question may have been asked a deadline before the end, and the first an interval after the beginning.
  let from = window.fromMs;
  const range = stream.observations.range(window.fromMs, window.toMs);
  for (let index = 0; index < range.size; index++) {
    if (range.valueAt(index) === "unknown") continue;
    if (range.start[index]! - from > tolerated) found.push({ from, to: range.start[index]! });
    from = range.start[index]!;
  }
  const to = Math.max(window.fromMs, window.toMs - tolerated);
  if (to - from > tolerated) found.push({ from, to });
  return found;
}

/**
 * Stretches that firedrill missed because it stalled. A pending check can still reveal an outage, but one that was
 * never sent can't, so the tolerance is lower than for late answers.
 */
export function unseenIn(stream: StreamHistory, probe: ProbeHistory, window: Window, blind: readonly Stall[]): Stall[] {
  if (stream.by) return absencesOf(stream, probe, window);
  const lateMs = longestLateMs(probe);
  return uncovered(stream, probe, window, lateMs).filter(({ from, to }) => stalledMs(blind, from, to) > lateMs);
}

/** Less than the second between two checks by an observer that is out of contact. */
const longestAbsenceMs = 500;

/** When an observer was gone, stalled or out of contact. A long timeout only excuses its last, pending questions. */
export function absencesOf(stream: StreamHistory, probe: ProbeHistory, window: Window): Stall[] {
  let [knownMs, askedMs] = [-Infinity, -Infinity];
  stream.observations.each((start, _end, value) => {
    askedMs = start;
    if (value !== "unknown") knownMs = start;
  });
  return uncovered(stream, probe, window, longestAbsenceMs).filter(({ from, to }) => from < knownMs || to > askedMs);
}

export function notAsked(stream: StreamHistory, everyMs: number, { fromMs, toMs }: Window): number {
  let missing = 0;
  let before = fromMs;
  const { size, start } = stream.observations.range(fromMs, toMs);
  for (let index = 0; index <= size; index++) {
    const ms = index < size ? start[index]! : toMs;
    missing += Math.max(0, Math.round((ms - before) / everyMs) - 1);
    before = ms;
  }
  return missing;
}

export function outagesIn(stream: StreamHistory, { fromMs, toMs }: Window): Outage[] {
  return stream.outages.filter(({ start, end }) => start.max <= toMs && (end?.max ?? Infinity) > fromMs);
}

/**
 * Stretches without a good answer that aren't known outages, but could hide one. Those at the window's edges count if
 * longer than two intervals. An outage only accounts for a stretch that it spans completely: its neighbours overlap
 * with it too.
 */
export function silencesIn(stream: StreamHistory, { everyMs }: ProbeHistory, window: Window): Silence[] {
  const { fromMs, toMs } = window;
  const { firstGood, lastGood } = goodArrivals(stream, window);
  const edges = [
    { from: fromMs, to: firstGood },
    { from: lastGood, to: toMs },
  ].filter(({ from, to }) => to - from > 2 * everyMs);
  // An outage that may have begun after the window doesn't count, so what it spans stays unknown.
  const spanned = ({ from, to }: Silence, lateMs: number): boolean =>
    outagesBetween(stream.outages, from, to).some(
      ({ start, end }) => start.max <= toMs && start.min <= from + lateMs && to <= (end?.max ?? Infinity),
    );
  return [
    ...stream.silences.filter((one) => one.from <= toMs && one.to > fromMs && !spanned(one, 0)),
    // An outage that was present at the first check is taken to begin there.
    ...edges.filter((one) => !spanned(one, 2.5 * everyMs)),
  ];
}

/** When the first and the last good answer arrived, of those asked for until the window's end. */
function goodArrivals(
  { observations, requests }: StreamHistory,
  { fromMs, toMs }: Window,
): { firstGood: number; lastGood: number } {
  let firstGood = toMs;
  let lastGood = fromMs;
  if (requests) {
    for (const { good } of requests.windows) {
      if (!good || good.firstMs > toMs) continue;
      firstGood = Math.min(firstGood, good.answeredMs);
      lastGood = Math.max(lastGood, good.lastMs);
    }
  } else {
    const range = observations.range(-Infinity, toMs);
    for (let index = 0; index < range.size; index++) {
      if (range.valueAt(index) !== "good") continue;
      firstGood = Math.min(firstGood, range.end[index]!);
      lastGood = Math.max(lastGood, range.end[index]!);
    }
  }
  return { firstGood, lastGood };
}

/** On a busy machine, late answers can look like an outage that never happened. */
export function isCertain({ length }: Outage): boolean {
  return length.min > 0;
}

export function countOutages(outages: readonly Outage[]): OutageCount {
  const certain = outages.filter(isCertain).length;
  return { certain, possible: outages.length - certain };
}

/** For comparing runs; the best estimate defaults to the middle of the error bar. */
export function timeOf(of: string, length: Bar, bestMs = (length.min + length.max) / 2): MeasuredTime {
  return { of, length, bestMs: length.max === Infinity ? Infinity : bestMs };
}

/** Orders verdicts: the worst is the highest. */
export const rank: Readonly<Record<VerdictValue, number>> = { broken: 2, inconclusive: 1, held: 0 };

export function undecided(measure: Measure, basis: SloBasis): Finding {
  return { verdict: "inconclusive", measure, basis, used: null };
}

export function notMeasured(basis: SloBasis): Finding {
  return undecided({ code: "nothing" }, basis);
}

export function noData(stream: string): Finding {
  return notMeasured({ code: "no-data", stream });
}

/** The requests due in a period. Windows that straddle its edges widen the error bars. */
export interface RequestSum {
  readonly ok: Bar;
  readonly failed: Bar;
  /** Skipped, unobserved, or missing in the journal. */
  readonly unknown: number;
}

/** If so, its SLOs are about requests rather than windows or time. */
export function countsRequests(probe: ProbeHistory): boolean {
  return probe.streams.some(({ requests }) => requests !== undefined);
}

/** The windows that lie fully inside a stretch of time, and those that overlap its edges. */
export function windowsIn(
  { windows }: RequestHistory,
  { fromMs, toMs }: Window,
): { readonly whole: RequestWindow[]; readonly cut: RequestWindow[] } {
  const overlap = windows.filter((one) => one.toMs > fromMs && one.fromMs < toMs);
  const isWhole = (one: RequestWindow): boolean => one.fromMs >= fromMs && one.toMs <= toMs;
  return { whole: overlap.filter(isWhole), cut: overlap.filter((one) => !isWhole(one)) };
}

/**
 * Windows that were over before the first fault, but whose requests were still in flight then. None for a stretch that
 * begins later.
 */
export function inFlightAt({ windows }: RequestHistory, { fromMs }: Window): RequestWindow[] {
  return fromMs > 0 ? [] : windows.filter((one) => one.toMs <= fromMs && one.endMs > fromMs);
}

export function requestsIn(stream: StreamHistory, window: Window): RequestSum {
  const { requests } = stream;
  if (!requests) return { ok: { min: 0, max: 0 }, failed: { min: 0, max: 0 }, unknown: 0 };
  const { whole, cut } = windowsIn(requests, window);
  const sum = (windows: readonly RequestWindow[], of: (one: RequestWindow) => number): number =>
    windows.reduce((total, one) => total + of(one), 0);
  const ok = sum(whole, (one) => one.ok);
  const failed = sum(whole, failedIn);
  // In a window that straddles an edge, failures are certainly inside only if all their times are.
  const failedInside = sum(
    cut.filter(({ bad }) => bad && bad.firstMs >= window.fromMs && bad.lastMs < window.toMs),
    failedIn,
  );
  return {
    ok: { min: ok, max: ok + sum(cut, (one) => one.ok) },
    failed: { min: failed + failedInside, max: failed + sum([...cut, ...inFlightAt(requests, window)], failedIn) },
    unknown: sum(whole, (one) => one.unknown) + missing(requests, window),
  };
}

function missing({ windows, spacingMs, peakSpacingMs = spacingMs }: RequestHistory, { fromMs, toMs }: Window): number {
  let reachedMs = fromMs;
  let missingMs = 0;
  for (const one of windows) {
    if (one.toMs <= fromMs) continue;
    if (one.fromMs >= toMs) break;
    missingMs += Math.max(0, one.fromMs - reachedMs);
    reachedMs = Math.max(reachedMs, one.toMs);
  }
  missingMs += Math.max(0, toMs - reachedMs);
  return Math.round(missingMs / peakSpacingMs);
}
