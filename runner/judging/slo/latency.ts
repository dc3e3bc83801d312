import { nthSmallest, type Bar } from "../../core/index.ts";
import { firstArrivals, isOnItsWay } from "../events.ts";
import { stalledMs } from "../observations.ts";
import type { EventHistory, ProbeHistory } from "../run-history.ts";
import { Latencies } from "../traffic/latencies.ts";
import {
  atMost,
  countsRequests,
  countInWindow,
  inFlightAt,
  notAsked,
  notMeasured,
  rank,
  requestsIn,
  timeOf,
  uncovered,
  usedOf,
  windowsIn,
  type Finding,
  type SloInput,
  type Window,
} from "./finding.ts";

const parts = ["p50", "p99", "p99.9", "max"] as const;
const quantiles = { p50: 0.5, p99: 0.99, "p99.9": 0.999, max: 1 } as const;

/**
 * `latency`: of the good answers in the window. The error bar covers unknown answers, checks that weren't sent for
 * longer than the limit, and answers that waited unread while firedrill stalled.
 */
export function judgeLatency(input: SloInput): Finding {
  const { slo, probe, window } = input;
  const limits = slo.latency!;
  const asked = parts.filter((part) => limits[part] !== undefined);
  const told = input.events
    ? deliveries(input.events, input)
    : countsRequests(probe)
      ? ofRequests(probe, window)
      : ofAnswers(input);
  if (!told)
    return notMeasured(
      input.events ? { code: "no-events", stage: "read" } : { code: "no-good-answer", stream: probe.name },
    );
  const found = asked.map((part) => {
    const limit = limits[part]!;
    const length = told.quantile(quantiles[part], limit);
    return { part, limit, length, verdict: atMost(length, limit) };
  });
  const worst = found.reduce((a, b) =>
    rank[b.verdict] > rank[a.verdict] || (b.verdict === a.verdict && share(b) > share(a)) ? b : a,
  );
  return {
    verdict: worst.verdict,
    measure: {
      code: "latency",
      percentiles: found.map(({ part, length, limit }) => ({ of: part, length, limitMs: limit })),
      worst: worst.part,
      ...told.among(worst.limit),
    },
    basis: { code: "measured" },
    used: share(worst),
    times: found.map((one) => timeOf(one.part, one.length)),
  };
}

function ofAnswers({ probe, window, blind }: SloInput): Told | undefined {
  const { good, unknown: notTold } = countInWindow(probe, window);
  if (good === 0) return undefined;
  const slow = new Float64Array(good);
  // Without a stall every answer was read as it came.
  const fast = blind.length === 0 ? slow : new Float64Array(good);
  let at = 0;
  for (const { observations } of probe.streams) {
    const range = observations.range(window.fromMs, window.toMs);
    for (let index = 0; index < range.size; index++) {
      if (range.valueAt(index) !== "good") continue;
      slow[at] = range.end[index]! - range.start[index]!;
      if (fast !== slow) fast[at] = slow[at]! - stalledMs(blind, range.start[index]!, range.end[index]!);
      at += 1;
    }
  }
  const unknownByLimit = new Map<number, number>();
  const unknownFor = (limitMs: number): number => {
    const unknown = unknownByLimit.get(limitMs) ?? notTold + notAskedInGaps(probe, window, limitMs);
    unknownByLimit.set(limitMs, unknown);
    return unknown;
  };
  return {
    // Unknown answers count as the fastest for one bound, and as the slowest for the other.
    quantile(q, limitMs) {
      const unknown = unknownFor(limitMs);
      const max = quantileOf(slow, 0, unknown, q);
      return { min: fast === slow && unknown === 0 ? max : quantileOf(fast, unknown, 0, q), max };
    },
    among: (limitMs) => ({ counts: "answers", of: good, unknown: unknownFor(limitMs) }),
  };
}

function notAskedInGaps(probe: ProbeHistory, window: Window, limitMs: number): number {
  return probe.streams
    .flatMap((stream) =>
      uncovered(stream, probe, window, limitMs).map(({ from, to }) =>
        notAsked(stream, probe.everyMs, { fromMs: from, toMs: to }),
      ),
    )
    .reduce((sum, missing) => sum + missing, 0);
}

/**
 * Measured from when each request was due, so the service may have been faster by firedrill's own delay in sending.
 * Requests with an unknown outcome may have had any latency.
 */
function ofRequests(probe: ProbeHistory, window: Window): Told | undefined {
  const latencies = new Latencies();
  /** Also those around the first fault, which it may have slowed down. */
  const wider = new Latencies();
  let unknown = 0;
  for (const stream of probe.streams) {
    if (!stream.requests) continue;
    unknown += requestsIn(stream, window).unknown;
    const { whole, cut } = windowsIn(stream.requests, window);
    const early = [...inFlightAt(stream.requests, window), ...cut.filter(({ fromMs }) => fromMs < 0)];
    for (const [sum, windows] of [
      [latencies, whole],
      [wider, early],
    ] as const) {
      const timed = windows.filter((one) => one.latencies !== undefined);
      sum.add(
        timed.map((one) => one.latencies!),
        timed.reduce((most, one) => Math.max(most, one.lateMs), 0),
      );
    }
  }
  wider.addAll(latencies);
  const { count: good, lateMs } = latencies;
  if (good === 0) return undefined;
  const all = good + unknown;
  return {
    quantile(q, limitMs) {
      // The overall quantile is one of the good ones, with the unknown ones all faster or all slower.
      const slowest = q * all <= good ? latencies.quantile((q * all) / good).max : Infinity;
      const widest = wider.quantile(q).max;
      const fastest = q * all > unknown ? latencies.quantile((q * all - unknown) / good).min : 0;
      return { min: Math.max(0, fastest - lateMs), max: widest > limitMs ? Math.max(slowest, widest) : slowest };
    },
    among: () => ({ counts: "requests", of: good, unknown }),
  };
}

function share({ length, limit }: { length: Bar; limit: number }): number {
  return usedOf(Number.isFinite(length.max) ? length.max : length.min, limit);
}

/**
 * The time from sending each acknowledged event to reading it back. One may have waited unread while firedrill stalled.
 * A missing one took at least until reading ended.
 */
function deliveries(events: EventHistory, { window, blind }: Pick<SloInput, "window" | "blind">): Told | undefined {
  const { sentMs, ackedMs, ended } = events;
  const first = firstArrivals(events);
  const fastest: number[] = [];
  const slowest: number[] = [];
  let missing = 0;
  for (const [n, acked] of ackedMs.entries()) {
    const sent = sentMs[n];
    if (acked === undefined || acked === Infinity || sent === undefined || !isOnItsWay(events, first, n, window))
      continue;
    const came = first[n];
    if (came === undefined) missing += 1;
    slowest.push(came === undefined ? Infinity : came - sent);
    fastest.push(
      came === undefined
        ? Math.max(0, (ended?.readUntilMs ?? sent) - sent)
        : Math.max(0, came - sent - stalledMs(blind, sent, came)),
    );
  }
  if (slowest.length === missing) return undefined;
  const [fast, slow] = [Float64Array.from(fastest), Float64Array.from(slowest)];
  return {
    quantile: (q) => ({ min: quantileOf(fast, 0, 0, q), max: quantileOf(slow, 0, 0, q) }),
    among: () => ({ counts: "events", of: slowest.length, unknown: missing }),
  };
}

interface Told {
  quantile(q: number, limitMs: number): Bar;
  among(limitMs: number): { counts: "answers" | "requests" | "events"; of: number; unknown: number };
}

/** The `q` quantile of the values, padded with so many zeros before and infinities after. */
function quantileOf(values: Float64Array, zeros: number, infinities: number, q: number): number {
  const index = Math.max(0, Math.ceil(q * (zeros + values.length + infinities)) - 1) - zeros;
  return index < 0 ? 0 : (nthSmallest(values, index) ?? Infinity);
}
