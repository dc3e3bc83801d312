import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedCounterexample, JudgedRun } from "../../runner/judging/index.ts";

/** What was found of a probe's history and what recording it has cost the cluster, each in one sentence. */
export function consistencyInWords({ findings, cost }: NonNullable<JudgedRun["consistency"]>[number]): {
  readonly verdict: string;
  readonly cost: string | null;
} {
  const told = findings.filter(({ verdict }) => verdict !== "held");
  const verdict =
    told.length === 0
      ? `consistent: ${count(findings.length, "check")} held`
      : told.map(({ check, verdict: value, says }) => `${check} ${value}: ${says}`).join("; ");
  if (!cost) return { verdict, cost: null };
  const { operations, ok, failed, ambiguous, writesPerSecond, operationsPerSecond, latency, writes } = cost;
  const took = latency ? `; answers took ${time(latency.p50)} (p50), ${time(latency.p99)} (p99)` : "";
  const added = writes
    ? `; a write took ${time(writes.aloneMs)} before, ${time(writes.besideMs)} beside it until the first fault (p50)`
    : "";
  return {
    verdict,
    cost: `${count(operations, "operation")} (${ok} ok, ${failed} failed, ${ambiguous} without an answer), ${operationsPerSecond}/s, of them ${writesPerSecond} writes/s${took}${added}`,
  };
}

/** The counterexamples of a run, with what they belong to. */
export function counterexamples(
  run: JudgedRun,
): readonly { readonly probe: string; readonly check: string; readonly shown: JudgedCounterexample }[] {
  return (run.consistency ?? []).flatMap(({ probe, findings }) =>
    findings.flatMap(({ check, counterexample }) => (counterexample ? [{ probe, check, shown: counterexample }] : [])),
  );
}

/** The few operations of a counterexample, a line each. */
export function operationLines({ operations }: JudgedCounterexample): readonly string[] {
  return operations.map(({ client, callMs, returnMs, text, impossible, line }) => {
    const when = returnMs === null ? `${callMs} …` : `${callMs} … ${returnMs}`;
    return `${impossible ? ">" : " "} client ${client}  ${when}  ${text}${line > 0 ? `  (line ${line})` : ""}`;
  });
}
