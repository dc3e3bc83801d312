import type { EtcdHistory } from "../etcd-history.ts";
import type { Budget, Finding } from "../verdict.ts";
import { judgeDurability } from "./durability.ts";
import { explain } from "./explain.ts";
import { judgeLeases } from "./leases.ts";
import { judgeEtcd, type Judged } from "./linearizability.ts";
import { judgeMembers } from "./members.ts";
import { judgeSerializable } from "./serializable.ts";
import { judgeWatches } from "./watch.ts";

/**
 * All checks of a history of etcd, each with its own verdict. Linearizability first, which is about linearizable
 * operations alone: what watches and serializable reads report is used to find a solution, never to rule one out.
 */
export function checkEtcd(history: EtcdHistory, budget: Budget): readonly Finding[] {
  const all = judgeEtcd(history, { serializable: true, watches: true }, budget);
  const alone = all.verdict === "held" ? all : judgeEtcd(history, { serializable: false, watches: false }, budget);
  const together =
    all.verdict === "held" || alone.verdict !== "held"
      ? all
      : judgeEtcd(history, { serializable: true, watches: false }, budget);
  return [
    linearizability(history, alone),
    judgeWatches(history, alone.verdict === "held" ? alone.problem.placed : undefined),
    judgeDurability(history),
    judgeSerializable(together, alone),
    judgeMembers(history),
    judgeLeases(history),
  ];
}

function linearizability(history: EtcdHistory, judged: Judged): Finding {
  const check = "linearizability";
  if (judged.verdict === "held") {
    const { open, order } = judged.problem;
    return {
      check,
      verdict: "held",
      basis: {
        code: "linearizable",
        operations: history.length,
        keys: history.keyCount,
        ordered: order.length,
        open: open.length,
      },
    };
  }
  if (judged.verdict === "unknown") return { check, verdict: "unknown", basis: judged.why! };
  return { check, verdict: "broken", basis: { code: "not-linearizable" }, counterexample: explain(judged) };
}
