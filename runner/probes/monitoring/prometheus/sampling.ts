/** Prometheus dates a result by when it was asked for, so the age of the samples behind it has to be found out. */
import { formatDuration } from "../../../../scenarios/duration.ts";
import { withDeadline, type Clock } from "../../../core/index.ts";
import type { ProbeLimits, ProbeStream } from "../../../kinds/index.ts";
import type { PrometheusClient } from "../../../platform/index.ts";
import { selectorsOf } from "./promql.ts";

/** Prometheus's own defaults. */
const defaultIntervalMs = 60_000;
const scrapeTimeoutMs = 10_000;
/** Nobody would wait for a range of 30 days to pass. */
const maxRangeMs = 5 * 60_000;
const minStaleAfterMs = 5_000;
const lookupTimeoutMs = 5_000;

interface Sampling extends ProbeLimits, Pick<ProbeStream, "dataAgeMs"> {
  /** The selectors whose series are still returned, but no longer get samples. */
  stale(signal: AbortSignal): Promise<string[]>;
}

/** Works out how far a query lags behind the platform. What the server doesn't tell is assumed, with a caveat. */
export async function samplingOf(
  prometheus: PrometheusClient,
  { query, delay }: { readonly query: string; readonly delay?: number | undefined },
  clock: Clock,
): Promise<Sampling> {
  const all = selectorsOf(query);
  if (all.length === 0) return { delayMs: delay, stale: async () => [] };
  // In a comparison with last week, only the newer side can show the fault.
  const offsetMs = Math.min(...all.map((one) => one.offsetMs));
  const newest = all.filter((one) => one.offsetMs === offsetMs);
  const rangeMs = Math.max(...newest.map((one) => one.rangeMs));
  const selectors = [...new Set(newest.map(({ text }) => text))];

  // Servers that only share Prometheus's query API, and proxies in front of it, reject some of these calls.
  const ifSupported = <T>(call: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> =>
    withDeadline(clock, lookupTimeoutMs, "Prometheus", call).catch(() => undefined);
  const measured = await Promise.all(
    selectors.map((selector) => ifSupported((signal) => prometheus.sampleIntervalMs(selector, signal))),
  );
  const configuredMs = measured.includes(undefined)
    ? await ifSupported((signal) => prometheus.scrapeIntervalMs(signal))
    : 0;
  const intervalMs = Math.max(configuredMs ?? defaultIntervalMs, ...measured.map((ms) => ms ?? 0));
  const hasRules = selectors.some((selector) => /^(ALERTS|\w*:)/.test(selector));
  // A target that hangs is only reported once its scrape times out. A rule reads samples that are already old.
  const arrivalMs = delay ?? (hasRules ? 2 : 1) * intervalMs + Math.min(intervalMs, scrapeTimeoutMs);
  const staleAfterMs = Math.max(2 * intervalMs, arrivalMs, minStaleAfterMs);

  const freshAtStart = new Map<string, number>();
  await Promise.all(
    selectors.map(async (selector) => {
      const counts = await ifSupported((signal) => prometheus.freshness(selector, staleAfterMs, signal));
      if (counts) freshAtStart.set(selector, counts.fresh);
    }),
  );

  const caveats: string[] = [];
  if (delay === undefined && configuredMs === undefined)
    caveats.push(
      `assumes a scrape interval of ${formatDuration(intervalMs)}; set delay if its data takes longer to arrive`,
    );
  if (delay === undefined && hasRules)
    caveats.push("reads the result of a rule, which may react after the run has ended; set delay to the time it takes");
  if (rangeMs > maxRangeMs)
    caveats.push(`reads a range of ${formatDuration(rangeMs)}, so samples from before the fault can hide an outage`);
  return {
    delayMs: arrivalMs + offsetMs,
    settleMs: Math.max(Math.min(rangeMs, maxRangeMs), delay === undefined ? staleAfterMs - arrivalMs : 0),
    // A range also covers what happened between two samples of a counter.
    ...(rangeMs === 0 && configuredMs !== undefined && { sampleIntervalMs: intervalMs }),
    caveats,
    async dataAgeMs(signal) {
      const results = await Promise.all(
        selectors.map((one) => prometheus.query(`max(time() - timestamp(${one}))`, signal)),
      );
      const seconds = results.flatMap(({ samples }) => samples.map(({ value }) => value));
      return seconds.length === 0 ? undefined : 1_000 * Math.max(...seconds) + offsetMs;
    },
    async stale(signal) {
      const found = [...freshAtStart].map(async ([selector, expected]) => {
        const { fresh, stale } = await prometheus.freshness(selector, staleAfterMs, signal);
        if (expected === 0) freshAtStart.set(selector, fresh);
        // The series of a pod that has been replaced may linger beside those of its successor.
        return stale > 0 && fresh < Math.max(1, expected) ? [selector] : [];
      });
      return (await Promise.all(found)).flat();
    },
  };
}
