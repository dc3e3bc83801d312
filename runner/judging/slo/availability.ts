import type { Bar } from "../../core/index.ts";
import { failedIn, repeatedKeys } from "../../platform/index.ts";
import type { Measure, SloBasis } from "../facts/slo.ts";
import { joined, type Observation, type Stall } from "../observations.ts";
import { outagesBetween } from "../outages.ts";
import type { ProbeHistory, StreamHistory } from "../run-history.ts";
import { findStalls } from "../traffic/stalls.ts";
import {
  atLeast,
  atMost,
  countOutages,
  countsRequests,
  countInWindow,
  eachInWindow,
  endsUnknown,
  failedInFlight,
  gapIn,
  isCertain,
  noData,
  notAsked,
  notMeasured,
  outagesIn,
  requestsIn,
  uncovered,
  undecided,
  unheardOf,
  unseenIn,
  usedOf,
  type Finding,
  type RequestSum,
  type SloInput,
  type Window,
} from "./finding.ts";

/** While a key keeps failing, about this many requests are sent between two that are replaced. */
const requestsPerTurn = repeatedKeys.everyNth - 1;

interface Counted {
  readonly share: Bar;
  readonly failed: number;
  /** How many are known to be good or bad. */
  readonly of: number;
  readonly unknown: number;
}

/**
 * `availability`: the share of good answers in the window. The error bar covers unknown answers, checks that firedrill
 * failed to send, and those that failed in flight.
 */
export function judgeAvailability(input: SloInput): Finding {
  const limit = input.slo.availability!;
  const counts = countsRequests(input.probe) ? "requests" : "answers";
  const counted = counts === "requests" ? ofRequests(input) : ofAnswers(input);
  if (counted.of === 0) return noData(input.probe.name);
  return {
    verdict: atLeast(counted.share, limit),
    measure: { code: "share", counts, ...counted },
    basis: { code: "measured" },
    used: usedOf(counted.failed / counted.of, 1 - limit),
  };
}

function ofAnswers({ probe, window }: SloInput): Counted {
  const answers = countInWindow(probe, window);
  for (const stream of probe.streams) {
    answers.unknown += notAsked(stream, probe.everyMs, window) + failedInFlight(stream, window).length;
  }
  const { good, bad, unknown } = answers;
  const total = good + bad + unknown;
  // Where answers lag, each outage may have been longer or shorter by the delay.
  const shifted =
    Math.ceil((probe.delayMs ?? 0) / probe.everyMs) *
    probe.streams.flatMap((stream) => outagesIn(stream, window)).length;
  return {
    share: { min: Math.max(0, good - shifted) / total, max: (good + unknown + Math.min(bad, shifted)) / total },
    failed: bad,
    of: good + bad,
    unknown,
  };
}

function ofRequests({ probe, window }: SloInput): Counted {
  const sums = probe.streams.map((stream) => requestsIn(stream, window));
  const total = (of: (sum: RequestSum) => number): number => sums.reduce((all, sum) => all + of(sum), 0);
  const [ok, failed, unknown] = [
    total((sum) => sum.ok.min),
    total((sum) => sum.failed.min),
    total((sum) => sum.unknown),
  ];
  // Follow-ups of failed keys took the place of some requests. Those would have failed as often as their neighbours.
  const replaced = probe.streams.map((stream) => replacedIn(stream, window));
  const mostOk = total((sum) => sum.ok.max) + unknown + replaced.reduce((sum, one) => sum + one.requests, 0);
  const mostFailed = total((sum) => sum.failed.max) + unknown + replaced.reduce((sum, one) => sum + one.failures, 0);
  return { share: { min: ok / (ok + mostFailed), max: mostOk / (mostOk + failed) }, failed, of: ok + failed, unknown };
}

/** The requests that follow-ups replaced, and how many of them would have failed at the rate since the previous one. */
function replacedIn({ requests }: StreamHistory, { fromMs, toMs }: Window): { requests: number; failures: number } {
  const sum = { requests: 0, failures: 0 };
  let [failed, of, sent] = [0, 0, 0];
  for (const window of requests?.windows ?? []) {
    failed += failedIn(window);
    sent += failedIn(window) + window.ok;
    if (failed > 0) of += failedIn(window) + window.ok;
    if (!window.replaced) continue;
    if (window.toMs > fromMs && window.fromMs < toMs) {
      sum.requests += window.replaced;
      sum.failures += (window.replaced * failed) / Math.max(1, of, Math.min(sent, requestsPerTurn));
    }
    [failed, of, sent] = [0, 0, 0];
  }
  return sum;
}

/**
 * `errorBudget`: the service may be bad for (1 − slo) of its window, and the drill may spend a share of that. Outages
 * count, plus one interval for each isolated bad answer (two at most: from just after the previous check to just before
 * the next). Stretches without a good answer widen the error bar. The stream that spent most decides.
 */
export function judgeErrorBudget({ slo, probe, window, rules = 0 }: SloInput): Finding {
  const { slo: target, window: budgetMs, spend } = slo.errorBudget!;
  const allowedMs = spend * (1 - target) * budgetMs;
  const unheard = unheardOf(probe, window);
  const spent = probe.streams
    .filter(({ name }) => !unheard.includes(name))
    .map((stream) => (stream.requests ? spentByRequests(stream, window, rules) : spentOn(stream, probe, window)));
  const most = spent.sort((a, b) => b.length.max - a.length.max)[0];
  if (!most) return noData(probe.name);

  const kept = atMost(most.length, allowedMs);
  const isUnheard = kept === "held" && unheard.length > 0;
  return {
    verdict: isUnheard ? "inconclusive" : kept,
    measure: { code: "budget", ...most, allowedMs },
    basis: isUnheard ? { code: "no-data", stream: unheard[0]! } : { code: "measured" },
    // Like the margin beside it: what is left is what the error bar proves.
    used: usedOf(kept === "held" ? most.length.max : most.bestMs, allowedMs),
  };
}

function spentOn(stream: StreamHistory, probe: ProbeHistory, window: Window) {
  // The good answers during a partial outage spend nothing.
  const outages = outagesIn({ ...stream, outages: stream.plainOutages ?? stream.outages }, window);
  const isolated: number[] = [];
  eachInWindow(stream, window, (start, _end, value) => {
    if (value === "bad" && outagesBetween(outages, start, start).length === 0) isolated.push(start);
  });
  const spans = outages.map(({ start, end }): Stall => ({ from: start.min, to: end?.max ?? Infinity }));
  // They may overlap: when an answer was given is only known up to its error bar.
  const mostMs = joined([...spans, ...withoutGood(stream, probe, window, isolated)]).reduce(
    (sum, { from, to }) => sum + (to - from),
    0,
  );
  const length: Bar = {
    min: outages.reduce((sum, one) => sum + one.length.min, 0),
    max: mostMs + isolated.length * (2 * probe.everyMs + (probe.delayMs ?? 0)),
  };
  const sumMs = outages.reduce((sum, one) => sum + one.lengthMs, 0) + isolated.length * probe.everyMs;
  // The estimates of neighbouring outages may overlap.
  const bestMs = Math.max(length.min, Math.min(sumMs, length.max));
  const by = { outages: countOutages(outages), singles: isolated.length };
  return { length, bestMs, by, isSure: isolated.length > 0 || outages.some(isCertain) };
}

/**
 * Periods of more than two intervals without a good answer. Slow answers leave none, as long as they keep coming.
 *
 * @param isolated start times of bad answers outside outages, each between two good ones
 */
function withoutGood(
  { observations }: StreamHistory,
  { everyMs }: ProbeHistory,
  { fromMs, toMs }: Window,
  isolated: readonly number[],
): Stall[] {
  const cameMs = new Float64Array(observations.size + 1);
  let size = 0;
  observations.each((_start, end, value) => {
    if (value === "good") cameMs[size++] = end;
  });
  cameMs[size++] = Infinity;
  const found: Stall[] = [];
  let before = -Infinity;
  for (const came of cameMs.subarray(0, size).sort()) {
    const [from, to] = [Math.max(before, fromMs), Math.min(came, toMs)];
    const isEdge = !Number.isFinite(came - before);
    // Allow a little extra around an isolated bad answer, and at both ends of the window.
    if (
      to - from > 2 * everyMs &&
      (to - from > 2.5 * everyMs || !(isEdge || isolated.some((start) => start > from && start < to)))
    )
      found.push({ from, to });
    before = came;
  }
  return found;
}

/**
 * Each failed request spends the time between two requests, so failing every other one for a minute spends half a
 * minute. A request that waits out a stall spends as much as one that fails.
 */
function spentByRequests(stream: StreamHistory, window: Window, rules: number) {
  const { ok, failed, unknown } = requestsIn(stream, window);
  const { spacingMs } = stream.requests!;
  const stalled = rules < 4 ? { min: 0, max: 0 } : stalledRequests(stream, window);
  const length: Bar = {
    min: (failed.min + stalled.min) * spacingMs,
    max: (failed.max + stalled.max + unknown) * spacingMs,
  };
  const by = { failed: failed.min, of: ok.min + failed.min, unknown, ...(stalled.min > 0 && { stalled: stalled.min }) };
  return { length, bestMs: (failed.min + (stalled.min + stalled.max) / 2) * spacingMs, by, isSure: length.min > 0 };
}

/** How many requests were due while the service answered none, and succeeded afterwards. */
function stalledRequests(stream: StreamHistory, window: Window): Bar {
  const stalls = findStalls(stream.requests!.windows);
  const countIn = (spans: Stall[], bound: keyof Bar): number =>
    joined(spans)
      .map(({ from, to }) => ({ fromMs: Math.max(from, window.fromMs), toMs: Math.min(to, window.toMs) }))
      .filter(({ fromMs, toMs }) => fromMs < toMs)
      .reduce((sum, span) => sum + requestsIn(stream, span).ok[bound], 0);
  const certain = stalls.map(({ start, end }) => ({ from: start.max, to: end!.min }));
  const possible = stalls.map(({ start, end }) => ({ from: start.min, to: end!.max }));
  return { min: countIn(certain, "min"), max: countIn(possible, "max") };
}

export function judgeAlways(input: SloInput): Finding {
  return judgePresence(input, "bad");
}

export function judgeNever(input: SloInput): Finding {
  return judgePresence(input, "good");
}

/** One answer of the wrong kind breaks it; it is held only when something was known throughout. */
function judgePresence({ probe, window, blind }: SloInput, breaks: "good" | "bad"): Finding {
  const wrong: { stream: StreamHistory; one: Observation }[] = [];
  let known = 0;
  let firstWhy = "";
  for (const stream of probe.streams) {
    const inFlight = breaks === "bad" ? failedInFlight(stream, window) : [];
    wrong.push(...inFlight.map((one) => ({ stream, one })));
    known += inFlight.length;
    eachInWindow(stream, window, (start, end, value, why) => {
      firstWhy ||= why;
      if (value === "unknown") return;
      known += 1;
      if (value === breaks) wrong.push({ stream, one: { start, end, value, why } });
    });
  }
  const [first] = wrong.sort((a, b) => a.one.start - b.one.start);
  const measure: Measure = { code: "answers", wrong: wrong.length, of: known };
  if (first)
    return { verdict: "broken", measure, basis: wrongAnswer(first.stream, first.one), used: 1 + wrong.length / known };
  if (known === 0) return notMeasured({ code: "no-data", stream: probe.name, why: firstWhy });
  const [unheard] = unheardOf(probe, window);
  if (unheard !== undefined) return undecided(measure, { code: "no-data", stream: unheard });
  const gaps = probe.streams.flatMap((stream) =>
    [...uncovered(stream, probe, window), ...unseenIn(stream, probe, window, blind)].map((one) =>
      gapIn(stream.name, one, blind),
    ),
  );
  // A stall must not hide a gap that has another cause.
  const gap = gaps.find(({ stalledMs }) => stalledMs === undefined) ?? gaps[0];
  if (gap) return undecided(measure, { code: "gap", gap });
  return { verdict: "held", measure, basis: { code: "measured" }, used: 0 };
}

function wrongAnswer({ name, outages }: StreamHistory, first: Observation): SloBasis {
  const outage =
    first.value === "bad" &&
    outages.find(({ start, end }) => start.min <= first.end && first.start <= (end?.max ?? Infinity));
  return {
    code: "wrong-answer",
    stream: name,
    atMs: Math.max(0, first.start),
    why: first.why,
    ...(outage && { outage: { length: outage.length, bestMs: outage.lengthMs } }),
  };
}

/**
 * One connection that gets through breaks a wall. A drill may take down the machines that test it, so a gap in the
 * checks is only reported, provided that the wall was checked after the fault and up to the end.
 */
export function judgeWall({ probe, window }: SloInput): Finding {
  const [stream] = probe.streams;
  let [attempts, through, unknown] = [0, 0, 0];
  let doubt = "";
  let first: SloBasis | undefined;
  if (stream) {
    eachInWindow(stream, window, (_start, end, value, why) => {
      if (value === "unknown") {
        unknown += 1;
        doubt = why;
        return;
      }
      attempts += 1;
      if (value !== "bad") return;
      through += 1;
      first ??= { code: "got-through", atMs: end, why };
    });
  }
  if (!stream || attempts === 0) return notMeasured({ code: "wall-untested", atEnd: false, why: doubt });
  const measure: Measure = { code: "attempts", wall: probe.wall!, through, of: attempts };
  if (first) return { verdict: "broken", measure, basis: first, used: 1 + through / attempts };
  if (endsUnknown(stream, probe, window)) return undecided(measure, { code: "wall-untested", atEnd: true, why: doubt });
  return { verdict: "held", measure, basis: { code: "wall-closed", unknown, why: doubt }, used: 0 };
}
