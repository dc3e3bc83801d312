import type { Budget, Counterexample, Finding } from "../verdict.ts";
import { findContradiction } from "./contradiction.ts";
import { explainContradiction, explainOrder } from "./explain.ts";
import type { PlainOperation, Value } from "./history.ts";
import { linearize } from "./linearize.ts";
import type { PlainModel } from "./models.ts";
import { smallest, until } from "./smallest.ts";

const check = "linearizability";
/** How many answers are compared with what was there before them, from the first on that can't be explained. */
const mostCompared = 50;

/**
 * Is a history of a register, or of the keys of a store, linearizable? Keys are independent of each other, so each is
 * looked at alone: a history is linearizable when each object's is (Herlihy and Wing, 1990).
 */
export function judgePlain(
  operations: readonly PlainOperation[],
  model: PlainModel,
  budget: Budget,
  initial?: string,
): Finding {
  const fresh: Value = initial ?? (model === "kv" ? "" : null);
  const byKey = Map.groupBy(operations, ({ key }) => key);
  let left: readonly (readonly PlainOperation[])[] = [...byKey.values()].sort((a, b) => a.length - b.length);
  let unknown: ("time" | "memory")[] = [];
  // One broken key is enough, so slow keys wait until the others are decided.
  for (const isLast of [false, true]) {
    unknown = [];
    const hard: (readonly PlainOperation[])[] = [];
    for (const own of left) {
      const found = judgeKey(own, fresh, budget, isLast ? budget : soon(own, budget));
      if (found === undefined) continue;
      if (typeof found !== "string")
        return {
          check,
          verdict: "broken",
          basis: { code: "not-linearizable", ...(own[0]!.key !== "" && { key: own[0]!.key }) },
          counterexample: found,
        };
      hard.push(own);
      unknown.push(found);
    }
    left = hard;
  }
  if (unknown.length > 0)
    return { check, verdict: "unknown", basis: { code: "out-of-budget", of: unknown[0]!, keys: unknown.length } };
  return { check, verdict: "held", basis: { code: "linearizable", operations: operations.length, keys: byKey.size } };
}

/**
 * @param budget for the explanation
 * @param own for the search
 * @returns undefined when the key is linearizable, what the search ran out of, or what is wrong
 */
function judgeKey(
  operations: readonly PlainOperation[],
  fresh: Value,
  budget: Budget,
  own: Budget,
): "time" | "memory" | Counterexample | undefined {
  const { verdict, why } = linearize(operations, fresh, own);
  if (verdict === "held") return undefined;
  const answers = answersOf(operations);
  const first = findFirstWrong(operations, answers, fresh, verdict, budget);
  // A later answer may be wrong for a simpler reason: a lost write is lost for every reader.
  for (const answer of answers.slice(first, first + mostCompared)) {
    const contradiction = findContradiction(until(operations, answer.returnMs), answer, fresh);
    if (contradiction) return explainContradiction(contradiction, answer);
  }
  if (verdict === "unknown") return why!;
  const stuck = answers[first]!;
  return explainOrder(smallest(until(operations, stuck.returnMs), stuck, fresh, budget), stuck, operations);
}

/** What can be wrong, in the order in which it was answered. */
export function answersOf(operations: readonly PlainOperation[]): readonly PlainOperation[] {
  return operations
    .filter(({ call, returnMs }) => returnMs < Infinity && (call.f === "read" || call.f === "cas"))
    .sort((a, b) => a.returnMs - b.returnMs);
}

/**
 * The place of the first answer until which there is no order. Where it isn't known of all that there is none, the
 * first until which none is found soon.
 */
export function findFirstWrong(
  operations: readonly PlainOperation[],
  answers: readonly PlainOperation[],
  fresh: Value,
  verdict: "broken" | "unknown",
  budget: Budget,
): number {
  let lo = 0;
  let hi = answers.length - 1;
  while (lo < hi) {
    const middle = (lo + hi) >> 1;
    const some = until(operations, answers[middle]!.returnMs);
    const found = linearize(some, fresh, soon(some, budget)).verdict;
    if (found === "broken" || found === verdict) hi = middle;
    else lo = middle + 1;
  }
  return lo;
}

/** A few times the budget checks that a search needs when it hardly ever backtracks. */
function soon(operations: readonly PlainOperation[], budget: Budget): Budget {
  let left = 20 + operations.length / 10;
  return { over: () => (left -= 1) < 0 || budget.over(), memoryBytes: budget.memoryBytes };
}
