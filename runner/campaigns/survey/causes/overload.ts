/** Requests that fail because the pods that are left can't keep up. */
import { isDaemon } from "../../../core/index.ts";
import type { Cause, Fix } from "./cause.ts";
import type { Configuration } from "./configuration.ts";
import { noFix } from "./fix.ts";
import { scaleFix } from "./redundancy.ts";
import { failuresFrom, propagationMs, type FailedWindow, type Timeline } from "./timeline.ts";

/** A median latency shows a queue if it has grown by both of these. */
const minSlowdown = { factor: 3, addedMs: 250 };
/** One slow second, or one failure, may be any hiccup. */
const minSamples = 2;
/** The share of the failures that it has to explain to be named, and to be more than a suspect. */
const minExplained = { suspect: 0.25, clear: 0.5 };

interface Overload {
  readonly cause: Cause;
  /** The failures that it doesn't explain. */
  readonly rest: readonly FailedWindow[];
}

/**
 * It has two signs: successful requests slow down, and requests fail at a pod that wasn't hit. With only one it is a
 * suspect. Both have to show before the pods are replaced, as a new pod that starts slowly looks much the same.
 */
export function overloadOf(failure: string, configuration: Configuration, timeline: Timeline): Overload | undefined {
  const { failures, stops, hit, latencies = [] } = timeline;
  const { fromMs, toMs, lost } = shortageOf(failure, timeline);
  const left = configuration.replicas - lost;
  if (lost === 0 || left < 1) return undefined;

  const isLost = (pod: string): boolean => hit.includes(pod) || stops.some((stop) => stop.pod === pod);
  // Until every proxy has dropped a lost pod, a failure at an unknown pod may be one of its own.
  const possible = failures.filter(
    (one) =>
      one.how !== "closed" &&
      (one.pod === undefined ? one.fromMs >= fromMs + propagationMs : one.toMs > fromMs && !isLost(one.pod)),
  );
  // A pod whose readiness probe waits in the queue leaves the Service, which then refuses connections.
  const firstMs = possible[0]?.fromMs ?? Infinity;
  const refused = failures.filter((one) => one.how === "closed" && !one.via && one.fromMs > firstMs);
  // A queue takes a while to drain.
  const own = new Set([
    ...[...possible, ...refused].filter((one) => one.fromMs < toMs),
    ...failuresFrom(toMs, possible),
  ]);
  const share = own.size / failures.length;
  if (own.size < minSamples || share < minExplained.suspect) return undefined;

  const beforeMs = latencies.findLast(({ atMs }) => atMs < 0)?.p50 ?? Infinity;
  const slowMs = Math.max(minSlowdown.factor * beforeMs, beforeMs + minSlowdown.addedMs);
  const slow = latencies.filter(({ atMs, p50 }) => atMs > fromMs && atMs < toMs && p50 >= slowMs);
  const hasSlowed = slow.length >= minSamples;
  // A pod that only answers with errors may have lost its leader or its quorum.
  const timedOut = [...own].some((one) => one.pod !== undefined && one.how === "silent" && one.fromMs < toMs);
  if (!hasSlowed && !timedOut) return undefined;

  const isClear = hasSlowed && timedOut && share >= minExplained.clear;
  return {
    cause: {
      code: "overloaded",
      pods: left,
      ...(hasSlowed && { latency: { beforeMs, duringMs: Math.max(...slow.map(({ p50 }) => p50)) } }),
      ...(timedOut && { timedOut }),
      ...(!isClear && { suspected: true }),
      fix: headroomFix(configuration, failure, lost, isClear),
    },
    rest: failures.filter((one) => !own.has(one)),
  };
}

/** When the Service had fewer pods than before, and at most how many. A rollout with a surge has no such time. */
function shortageOf(failure: string, { stops, readyMs, unreadyMs, fault }: Timeline) {
  if (failure === "pod-frozen") return { fromMs: unreadyMs, toMs: fault.toMs - fault.fromMs, lost: 1 };
  const ready = readyMs.toSorted((a, b) => a - b);
  const gaps = stops
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ atMs }, index) => ({ fromMs: atMs, toMs: ready[index] ?? Infinity }))
    .filter(({ fromMs, toMs }) => toMs > fromMs);
  const lostAt = (atMs: number): number => gaps.filter(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs).length;
  return {
    fromMs: gaps[0]?.fromMs ?? Infinity,
    toMs: gaps.at(-1)?.toMs ?? Infinity,
    lost: Math.max(0, ...gaps.map(({ fromMs }) => lostAt(fromMs))),
  };
}

/** Leaves as many pods after the same failure as carried the load before it. */
function headroomFix(configuration: Configuration, failure: string, lost: number, isClear: boolean): Fix {
  const { replicas } = configuration;
  // A zone has its share of the new pods too.
  const wanted = failure === "zone-lost" ? Math.ceil(replicas ** 2 / (replicas - lost)) : replicas + lost;
  const fix = scaleFix(configuration, wanted);
  return fix.state || (isClear && !isDaemon(configuration)) ? fix : noFix;
}
