import { ascending, quantile, type LatencySummary } from "../core/index.ts";
import { kindOf, outcomes, type EtcdHistory } from "./etcd-history.ts";
import { checkEtcd } from "./etcd/check.ts";
import type { Budget, Finding } from "./facts.ts";

export { checkEtcd };
export { readHistory } from "./read-history.ts";
export { judgePlain } from "./search/judge.ts";

/** Checks the history that a probe recorded. @param firstFaultAt UTC; null if there was no fault */
export type HistoryCheck = (firstFaultAt: string | null) => Omit<JudgedConsistency, "probe">;

export interface JudgedConsistency {
  readonly probe: string;
  /** One per check; without a history, only an unknown one for linearizability. */
  readonly findings: readonly Finding[];
  /** Null where there is no history. */
  readonly cost: WorkloadCost | null;
}

/** A search's limits, in budget checks and memory: many times what an ordinary run needs. */
const mostLooks = 20_000;
const memoryBytes = 256e6;

/** Bounded by steps rather than time, so that a history gets the same verdict on any machine. */
export function checkOf(history: EtcdHistory): HistoryCheck {
  return (firstFaultAt) => ({
    findings: checkEtcd(history, stepsBudget()).map((one) => {
      const faultAtMs = faultMs(history, firstFaultAt);
      return withFirstFault(withTimeBeforeFault(one, faultAtMs), faultAtMs);
    }),
    cost: costOf(history, firstFaultAt),
  });
}

/** The time of the first fault on the history's clock: infinite without a fault, and NaN if the history has no start. */
function faultMs({ head }: EtcdHistory, firstFaultAt: string | null): number {
  return firstFaultAt === null ? Infinity : Date.parse(firstFaultAt) - Date.parse(head.startedAt ?? "");
}

/** Only for linearizability: a watch may miss an event long after the operation that caused it. */
function withTimeBeforeFault(finding: Finding, faultAtMs: number): Finding {
  const { check, counterexample } = finding;
  if (check !== "linearizability" || !counterexample) return finding;
  const beforeFaultMs = faultAtMs - Math.max(...counterexample.operations.map(({ returnMs }) => returnMs ?? Infinity));
  const isBefore = beforeFaultMs > 0 && beforeFaultMs < Infinity;
  return isBefore ? { ...finding, counterexample: { ...counterexample, beforeFaultMs } } : finding;
}

/** Lets the judge find the fault that preceded what happened to a member. */
function withFirstFault(finding: Finding, firstFaultMs: number): Finding {
  const { diverged, counterexample, otherCounterexamples = [] } = finding;
  const isAboutMember =
    diverged !== undefined ||
    [counterexample, ...otherCounterexamples].some((one) => one?.violation.code === "revision-lost");
  return isAboutMember && Number.isFinite(firstFaultMs) ? { ...finding, firstFaultMs } : finding;
}

function stepsBudget(): Budget {
  let looks = 0;
  return { over: () => (looks += 1) > mostLooks, memoryBytes };
}

interface WorkloadCost {
  readonly operations: number;
  readonly ok: number;
  readonly failed: number;
  readonly ambiguous: number;
  /** From the first call to the last. */
  readonly forMs: number;
  readonly operationsPerSecond: number;
  /** All operations except reads, whatever their outcome. */
  readonly writesPerSecond: number;
  /** For answered operations; null if there were none. */
  readonly latency: LatencySummary | null;
  /**
   * The median write latency before the workload began, and with it until the first fault; null if either is unknown.
   */
  readonly writes: { readonly aloneMs: number; readonly besideMs: number } | null;
}

export function costOf(history: EtcdHistory, firstFaultAt: string | null): WorkloadCost {
  const counts = { ok: 0, failed: 0, ambiguous: 0 };
  const took: number[] = [];
  const calmMs = faultMs(history, firstFaultAt);
  const tookWhileCalm: number[] = [];
  let writes = 0;
  let fromMs = Infinity;
  let toMs = -Infinity;
  for (let item = 0; item < history.length; item += 1) {
    if (history.parts.has(item)) continue;
    const outcome = history.outcome.data[item];
    const callMs = history.call.data[item]!;
    fromMs = Math.min(fromMs, callMs);
    toMs = Math.max(toMs, callMs);
    const kind = history.kind.data[item];
    if (kind !== kindOf.get && kind !== kindOf.range) writes += 1;
    if (outcome === outcomes.ok) {
      counts.ok += 1;
      const returnMs = history.ret.data[item]!;
      took.push(returnMs - callMs);
      if ((kind === kindOf.put || kind === kindOf.delete) && returnMs < calmMs) tookWhileCalm.push(returnMs - callMs);
    } else if (outcome === outcomes.failed) counts.failed += 1;
    else counts.ambiguous += 1;
  }
  const operations = history.length - history.parts.size;
  const forMs = history.length === 0 ? 0 : toMs - fromMs;
  const perSecond = (count: number): number => (forMs > 0 ? Math.round((count * 10_000) / forMs) / 10 : 0);
  took.sort(ascending);
  const [aloneMs, besideMs] = [[...(history.head.alone ?? [])], tookWhileCalm].map((all) =>
    quantile(all.sort(ascending), 0.5),
  );
  const latency =
    took.length === 0 ? null : { p50: quantile(took, 0.5)!, p99: quantile(took, 0.99)!, max: took.at(-1)! };
  return {
    operations,
    ...counts,
    forMs,
    operationsPerSecond: perSecond(operations),
    writesPerSecond: perSecond(writes),
    latency,
    writes: aloneMs === undefined || besideMs === undefined ? null : { aloneMs, besideMs },
  };
}
