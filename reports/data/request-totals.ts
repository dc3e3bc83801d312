import type { JudgedProbe, JudgedStream, LatencySlice, RequestSlice } from "../../runner/judging/index.ts";

export interface TotalRequests {
  readonly name: string;
  readonly good: number;
  readonly bad: number;
  readonly unknown: number;
  readonly outages: JudgedStream["outages"];
  /** Most frequent first. */
  readonly reasons: JudgedStream["reasons"];
  readonly slices: readonly RequestSlice[];
  /** Each percentile is the tightest upper bound that the buckets allow. */
  readonly latencies: readonly LatencySlice[];
  /** Over all slices; null if no request succeeded. */
  readonly latency: LatencySlice | null;
}

/**
 * Totals a probe's similar streams, such as those from several nodes; null if there is only one, or none counts
 * requests.
 */
export function totalRequests({ name, streams }: JudgedProbe): TotalRequests | null {
  const counted = streams.flatMap(({ requests }) => (requests ? [requests] : []));
  if (streams.length < 2 || counted.length < streams.length) return null;
  const slices = together(counted.map((one) => one.slices));
  const sum = (of: "good" | "bad" | "unknown"): number => streams.reduce((total, stream) => total + stream[of], 0);
  const reasons = added(streams.flatMap((stream) => stream.reasons.map(({ why, count }) => [why, count] as const)));
  const slowest = (fromMs: number, toMs: number): number =>
    Math.max(
      0,
      ...streams.flatMap(({ latency }) =>
        latency.flatMap(({ atMs, max }) => (atMs >= fromMs && atMs < toMs ? [max] : [])),
      ),
    );
  const all = added(slices.flatMap(({ buckets }) => Object.entries(buckets)));
  return {
    name: `${name}, all ${streams.length}`,
    good: sum("good"),
    bad: sum("bad"),
    unknown: sum("unknown"),
    outages: streams.flatMap(({ outages }) => outages),
    reasons: Object.entries(reasons)
      .map(([why, count]) => ({ why, count }))
      .sort((a, b) => b.count - a.count),
    slices,
    latencies: slices.flatMap(({ atMs, forMs, buckets }) =>
      latencyOf(buckets, atMs, slowest(atMs - forMs / 2, atMs + forMs / 2)),
    ),
    latency: latencyOf(all, 0, slowest(-Infinity, Infinity))[0] ?? null,
  };
}

/**
 * The judge starts slices at multiples of their length, give or take one batch of requests. The merged slices keep that
 * length.
 */
function together(streams: readonly (readonly RequestSlice[])[]): RequestSlice[] {
  const known = streams.flatMap((slices, stream) =>
    slices.filter(({ atMs, forMs }) => Number.isFinite(atMs) && forMs > 0).map((slice) => ({ ...slice, stream })),
  );
  const longestMs = known.reduce((most, slice) => Math.max(most, slice.forMs), 0);
  const byPlace = Map.groupBy(known, ({ atMs }) => Math.floor(atMs / longestMs));
  return [...byPlace]
    .sort(([a], [b]) => a - b)
    .map(([, own]) => ({
      atMs:
        own.reduce((sum, { atMs, forMs }) => sum + atMs * forMs, 0) / own.reduce((sum, { forMs }) => sum + forMs, 0),
      forMs: own.reduce((sum, { forMs }) => sum + forMs, 0) / new Set(own.map(({ stream }) => stream)).size,
      ok: own.reduce((sum, { ok }) => sum + ok, 0),
      unknown: own.reduce((sum, { unknown }) => sum + unknown, 0),
      failed: added(own.flatMap(({ failed }) => Object.entries(failed))),
      buckets: added(own.flatMap(({ buckets }) => Object.entries(buckets))),
    }));
}

function added(counts: readonly (readonly [what: string, count: number])[]): Record<string, number> {
  const sums = new Map<string, number>();
  for (const [what, count] of counts) sums.set(what, (sums.get(what) ?? 0) + count);
  return Object.fromEntries(sums);
}

function latencyOf(buckets: Readonly<Record<string, number>>, atMs: number, slowestMs: number): LatencySlice[] {
  const sorted = Object.entries(buckets)
    .map(([bound, count]) => ({ bound: Number(bound), count }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => a.bound - b.bound);
  const all = sorted.reduce((sum, { count }) => sum + count, 0);
  if (all === 0) return [];
  const below = (share: number): number => {
    let left = share * all;
    return Math.min(
      sorted.find(({ count }) => (left -= count) <= 0)?.bound ?? sorted.at(-1)!.bound,
      slowestMs || Infinity,
    );
  };
  return [{ atMs, p50: below(0.5), p99: below(0.99), "p99.9": below(0.999), max: slowestMs || sorted.at(-1)!.bound }];
}
