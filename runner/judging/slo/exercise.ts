/** `exercises`: requests that never use a dependency succeed without it, and prove nothing by that. */
import { failedIn, spacingOf, type RequestWindow } from "../../platform/index.ts";
import { faultBar } from "../fault-times.ts";
import type { SloFacts } from "../judged-run.ts";
import type { History, ProbeHistory } from "../run-history.ts";
import { latenciesIn, type Latencies } from "../traffic/latencies.ts";
import { undoBeganMs } from "../until-undo.ts";

type Exercise = NonNullable<SloFacts["exercise"]>;

/** Less than this is jitter. */
const minDelayMs = 40;
/** Fewer failed or delayed requests than this may be chance. */
const minRequests = 3;
/** A single shorter wait may be a packet that was sent again, which takes Linux 200 ms. */
const minBreakerTimeoutMs = 250;

/** Adds what the fault did to the requests. An SLO that held without their using the dependency is inconclusive. */
export function adjustForUnusedDependency(
  facts: SloFacts,
  history: History,
  probe: ProbeHistory | undefined,
): SloFacts {
  if (facts.slo.exercises === undefined) return facts;
  const exercise = exerciseOf(facts.slo.exercises, probe, history);
  return facts.verdict !== "held" || exercise.value === "exercised"
    ? { ...facts, exercise }
    : { ...facts, exercise, verdict: "inconclusive", used: null, basis: { code: "not-exercised" } };
}

function exerciseOf(id: string, probe: ProbeHistory | undefined, history: History): Exercise {
  const fault = history.faults.find((one) => one.id === id);
  const windows = probe?.streams.flatMap(({ requests }) => requests?.windows ?? []) ?? [];
  if (!probe || !fault || fault.injectedMs === null || windows.length === 0) return { value: "unknown" };
  const use = fault.undone?.dependencyUse ?? [];
  if (use.every(({ attempts }) => attempts === 0))
    return { value: use.length > 0 && use.length >= fault.targets.length ? "never-tried" : "unknown" };

  const [fromMs, toMs] = [faultBar(fault).min, undoBeganMs(fault, history)];
  const during = windows.filter((window) => window.toMs > fromMs && window.fromMs < toMs);
  const latencies = latenciesIn(during);
  const waitedMs = during.reduce((max, window) => Math.max(max, waitOfFailure(window)), latencies.maxMs);
  const wait = during.some(({ failed }) => failed["timeout"])
    ? { waitedMs: probe.timeoutMs, timedOut: true as const }
    : { waitedMs: Math.round(waitedMs) };
  if (during.reduce((sum, window) => sum + failedIn(window), 0) >= minRequests) return { value: "exercised", ...wait };
  // The packets may be those of a poller or of other callers. Only our requests' own wait ties them to the fault.
  const before = latenciesIn(windows.filter(({ endMs }) => endMs <= fromMs));
  if (before.count === 0 || latencies.count === 0) return { value: "unknown" };
  const isWaitedFor =
    wereDelayed(before, latencies) || (history.rules >= 4 && openedBreaker(before, during, fault.injectedMs));
  if (!isWaitedFor) return { value: "not-waited-for" };
  // A request that would have waited forever is answered after the undo.
  return { value: toMs - fault.injectedMs > probe.timeoutMs ? "exercised" : "too-short", ...wait };
}

/**
 * Whether the first requests under the fault ran into one timeout, as with a circuit breaker that opens at once. So
 * few could be chance, unless they began with the fault, and all other requests were far quicker.
 */
function openedBreaker(before: Latencies, during: readonly RequestWindow[], injectedMs: number): boolean {
  const timeoutMs = latenciesIn(during).maxMs;
  const spacingMs = spacingOf(during);
  // With a longer spacing, a stall would also delay just one request.
  if (timeoutMs < Math.max(minBreakerTimeoutMs, 3 * before.maxMs, 2 * spacingMs)) return false;
  const slow = during.flatMap((window) => {
    const own = latenciesIn([window]);
    if (own.count === 0 || own.maxMs <= timeoutMs / 3) return [];
    const waitsMs = Array.from({ length: own.count }, (_, rank) => own.quantile((rank + 0.5) / own.count).max);
    return waitsMs.filter((ms) => ms > timeoutMs / 3).map((waitMs) => ({ dueMs: window.fromMs, waitMs }));
  });
  return (
    slow.some(({ dueMs }) => dueMs <= injectedMs + spacingMs) && slow.every(({ waitMs }) => waitMs >= 0.8 * timeoutMs)
  );
}

function waitOfFailure({ bad }: RequestWindow): number {
  return bad ? bad.settledMs - bad.firstMs : 0;
}

/**
 * Whether most requests were slower, or some ran into one timeout, as behind a cache or a circuit breaker. A stall
 * delays some too, but each by a different time.
 */
export function wereDelayed(before: Latencies, during: Latencies): boolean {
  const limitMs = 1.5 * before.quantile(0.75).max + minDelayMs;
  if (during.quantile(0.25).min > limitMs) return true;
  const slowest = Array.from({ length: Math.min(during.count, 2 * minRequests) }, (_, rank) =>
    during.quantile((during.count - rank - 0.5) / during.count),
  );
  const timeoutMs = slowest.at(-1)!.min;
  if (timeoutMs < 2 * Math.max(limitMs, before.quantile(0.95).max)) return false;
  const countAbove = (ms: number): number =>
    Object.entries(during.buckets()).reduce((sum, [bound, count]) => sum + (Number(bound) > ms ? count : 0), 0);
  return countAbove(0.8 * timeoutMs) - countAbove(1.6 * timeoutMs) >= 0.8 * countAbove(timeoutMs / 3);
}
