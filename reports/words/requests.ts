import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { LatencySummary } from "../../runner/core/index.ts";
import type { JudgedLoad, JudgedProbe, JudgedRun, JudgedStream, RequestSlice } from "../../runner/judging/index.ts";
import { totalRequests, type TotalRequests } from "../data/request-totals.ts";
import { nothing } from "./times.ts";

type Row = readonly [whose: string, stands: string, rate: string, latency: string, failed: string];

export const requestHeads = ["requests of", "location", "rate", "p50 / p99 / p99.9", "failed"] as const;

/**
 * A row per stream: name, origin, rate, latency, failures by kind. Similar streams come after their total, those with
 * the most failures first, and the endpoints of background loads come last.
 */
export function requestRows({ probes, loads = [] }: JudgedRun): readonly Row[] {
  return [...probes.flatMap(probeRows), ...loads.map(loadRow)];
}

function probeRows(probe: JudgedProbe): Row[] {
  const { stands = nothing } = probe;
  const total = totalRequests(probe);
  const streams = total ? probe.streams.toSorted((a, b) => b.bad - a.bad) : probe.streams;
  const rows = streams.flatMap(({ name, requests, ...counts }): Row[] =>
    requests
      ? [[name, stands, rateOf(requests.slices), percentiles(requests.latency), failuresOf(counts, requests.slices)]]
      : [],
  );
  if (!total) return rows;
  return [
    [total.name, stands, rateOf(total.slices), percentilesOfTotal(total), failuresOf(total, total.slices)],
    ...rows,
  ];
}

export function percentilesOfTotal({ latency }: TotalRequests): string {
  return latency === null ? nothing : `at most ${percentiles(latency)}`;
}

function failuresOf(
  { good, bad, unknown, reasons }: Pick<JudgedStream, "good" | "bad" | "unknown" | "reasons">,
  slices: readonly RequestSlice[],
): string {
  const failed = reasons.filter(({ why }) => slices.some((slice) => Object.hasOwn(slice.failed, why)));
  return failures(
    good + bad + unknown,
    bad,
    unknown,
    failed.map(({ why, count }) => `${count} × ${why}`),
  );
}

export function loadRow(load: JudgedLoad): Row {
  const { ok, failed, unknown, slices, latency } = load;
  const bad = sum(failed);
  const kinds = Object.entries(failed).map(([kind, count]) => `${count} × ${kind}`);
  return [
    `load ${loadName(load)}`,
    nothing,
    rateOf(slices),
    percentiles(latency),
    failures(ok + bad + unknown, bad, unknown, kinds),
  ];
}

/** A load's endpoint in one name: `shop/read`, `shop/read, copied to http://shop-next`. */
export function loadName({ load, endpoint, copiedTo }: Pick<JudgedLoad, "load" | "endpoint" | "copiedTo">): string {
  return `${load}/${endpoint}${copiedTo === undefined ? "" : `, copied to ${copiedTo}`}`;
}

export const notSent = "skipped or unobserved";

function failures(all: number, bad: number, unknown: number, kinds: readonly string[]): string {
  const failed = bad === 0 ? `none of ${all}` : `${bad} of ${all}: ${kinds.join(", ")}`;
  return unknown === 0 ? failed : `${failed}; ${unknown} ${notSent}`;
}

/** Requests due per second, over the whole run. */
export function rateOf(slices: readonly RequestSlice[]): string {
  const due = slices.reduce((total, { ok, failed, unknown }) => total + ok + unknown + sum(failed), 0);
  const forMs = slices.reduce((total, slice) => total + slice.forMs, 0);
  return forMs > 0 ? `${Number(((due / forMs) * 1_000).toPrecision(3))}/s` : nothing;
}

/** `4.8 ms / 92 ms / 250 ms`: the median, the 99th percentile and the 99.9th. */
export function percentiles(latency: LatencySummary | null): string {
  return latency === null
    ? nothing
    : [latency.p50, latency.p99, latency["p99.9"]].map((ms) => (ms === undefined ? nothing : time(ms))).join(" / ");
}

function sum(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((total, count) => total + count, 0);
}

/** A sentence per endpoint on how the answers to copied requests compared, and the first difference. */
export function shadowsInWords(
  run: JudgedRun,
): readonly { readonly sentence: string; readonly differences: readonly string[] }[] {
  return (run.loads ?? []).flatMap((load) => (load.shadow ? [inWords(load, load.shadow)] : []));
}

function inWords(load: JudgedLoad, { to, same, different, unanswered, told }: NonNullable<JudgedLoad["shadow"]>) {
  const missing =
    unanswered === 0 ? "" : `; ${unanswered} more could not be compared, as one of the two gave no answer`;
  const compared = `${count(same + different, "answer")} of load ${loadName(load)} compared with those of ${to}`;
  const first = different > told.length ? `, the first ${told.length} here` : "";
  return {
    sentence: `${compared}: ${different === 0 ? "none differs" : `${count(different, "differs", "differ")}${first}`}${missing}`,
    differences: told.map(({ n, what }) => `request ${n + 1}: ${what}`),
  };
}

/** What the charts of requests show, for those who can't see them. */
export const chartWords = {
  slowdown: (factor: string, p50: number, usualMs: number) =>
    `the median answer took up to ${factor} as long as before the fault, ${time(p50)} instead of ${time(usualMs)}`,
  rate: ({ due, perSecond, answered, failed }: { due: number; perSecond: string; answered: number; failed: number }) =>
    `${due} due, ${perSecond} a second at most; ${answered} answered, ${failed} failed`,
  latencies: (usualMs: number, slowestMs: number) =>
    `p50 usually ${time(usualMs)}, the slowest that succeeded ${time(slowestMs)}`,
  streams: (shown: number, all: number) =>
    `requests of ${shown < all ? `the ${shown} that were down longest` : `each of the ${shown}`}`,
};
