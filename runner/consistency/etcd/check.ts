import type { EtcdHistory } from "../etcd-history.ts";
import type { Budget, Counterexample, Finding } from "../facts.ts";
import { findDivergences } from "./divergence.ts";
import { judgeDurability } from "./durability.ts";
import { explain } from "./explain.ts";
import { judgeMembers } from "./hashes.ts";
import { judgeLeases } from "./leases.ts";
import { judgeEtcd, type Judged } from "./linearizability.ts";
import { findRefusedWrite } from "./refused-writes.ts";
import { explainRollback, findRollbacks, type Rollback } from "./rollbacks.ts";
import { judgeSerializable } from "./serializable.ts";
import { judgeWatches } from "./watch.ts";

/**
 * Runs every check, each with its own verdict. Linearizability only covers linearizable operations: watches and
 * serializable reads help to find a solution, but never rule one out.
 */
export function checkEtcd(history: EtcdHistory, budget: Budget): readonly Finding[] {
  const all = judgeEtcd(history, { serializable: true, watches: true }, budget);
  const alone = all.verdict === "held" ? all : judgeEtcd(history, { serializable: false, watches: false }, budget);
  const together =
    all.verdict === "held" || alone.verdict !== "held"
      ? all
      : judgeEtcd(history, { serializable: true, watches: false }, budget);
  const rollbacks = all.verdict === "held" ? [] : findRollbacks(history);
  const findings = [
    linearizability(history, alone, rollbacks),
    judgeWatches(history, alone.verdict === "held" ? alone.problem.placed : undefined),
    judgeDurability(history),
    judgeSerializable(together, alone),
    judgeMembers(history),
    judgeLeases(history),
  ];
  if (!findings.some(({ verdict }) => verdict === "broken")) return findings;
  return findings.map((finding) => {
    if (finding.check !== "members agree" || finding.verdict === "held") return finding;
    const diverged = findDivergences(history, rollbacks);
    return diverged.length > 0 ? { ...finding, diverged } : finding;
  });
}

/** How many deletions the watches reported at revisions that no answer accounts for, such as the expiry of a lease. */
function unansweredDeletions({ history, order, about, sees }: Judged["problem"]): number {
  const revisions = new Set<number>();
  for (const { events = [] } of history.watches)
    for (const event of events) if (event[0] === "delete" && history.keyNumber(event[1]) >= 0) revisions.add(event[2]);
  for (const item of order) if (sees[item] === 0) revisions.delete(about[item]!);
  return revisions.size;
}

function linearizability(history: EtcdHistory, judged: Judged, [rollback]: readonly Rollback[]): Finding {
  const check = "linearizability";
  if (judged.verdict === "held") {
    const { open, order } = judged.problem;
    const witnessed = Math.min(open.length, unansweredDeletions(judged.problem));
    return {
      check,
      verdict: "held",
      basis: {
        code: "linearizable",
        operations: history.length - history.parts.size,
        keys: history.keyCount,
        ordered: order.length - history.parts.size + witnessed,
        open: open.length - witnessed,
      },
    };
  }
  if (judged.verdict === "unknown") return { check, verdict: "unknown", basis: judged.why! };
  const [counterexample, ...others] = counterexamplesOf(judged, rollback);
  return {
    check,
    verdict: "broken",
    basis: { code: "not-linearizable" },
    counterexample: counterexample!,
    ...(others.length > 0 && { otherCounterexamples: others }),
  };
}

/**
 * In the order of time. Many contradictions follow from a refused write that took effect, or from lost revisions, so
 * any other is only given if it came before those.
 */
function counterexamplesOf(judged: Judged, rollback: Rollback | undefined): Counterexample[] {
  const { history } = judged.problem;
  const callsOf = ({ operations }: Counterexample): number[] => operations.map(({ callMs }) => callMs);
  const roots = [findRefusedWrite(history), rollback && explainRollback(history, rollback)]
    .filter((one) => one !== undefined)
    .sort((a, b) => Math.min(...callsOf(a)) - Math.min(...callsOf(b)));
  const other = explain(judged);
  const lastMs = Math.max(...other.operations.map(({ returnMs, callMs }) => returnMs ?? callMs));
  return lastMs < Math.min(...roots.flatMap(callsOf)) ? [other, ...roots] : roots;
}
