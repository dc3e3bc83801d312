import { firstWhere } from "../../core/index.ts";
import type { Budget, Counterexample, Finding, NamedOperation, Violation } from "../facts.ts";
import { short } from "../records.ts";
import { findContradiction, type Contradiction } from "./contradiction.ts";
import type { PlainOperation, Value } from "./history.ts";
import { linearize } from "./linearize.ts";
import type { PlainModel } from "./models.ts";

const check = "linearizability";
/** How many responses are checked for a simple contradiction, starting with the first unexplained one. */
const mostCompared = 50;

/** Checks each key separately: a history is linearizable if each object's is (Herlihy and Wing, 1990). */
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
 * Undefined if the key is linearizable; otherwise what the search ran out of, or the counterexample. `own` is the
 * search's budget, and `budget` the explanation's.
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

/** The operations whose answers can be wrong, in order of return. */
export function answersOf(operations: readonly PlainOperation[]): readonly PlainOperation[] {
  return operations
    .filter(({ call, returnMs }) => returnMs < Infinity && (call.f === "read" || call.f === "cas"))
    .sort((a, b) => a.returnMs - b.returnMs);
}

/**
 * The index of the first answer up to which there is no valid order. Unless the whole history is known to have none,
 * the first for which a short search finds none.
 */
export function findFirstWrong(
  operations: readonly PlainOperation[],
  answers: readonly PlainOperation[],
  fresh: Value,
  verdict: "broken" | "unknown",
  budget: Budget,
): number {
  return firstWhere(answers.length - 1, (index) => {
    const some = until(operations, answers[index]!.returnMs);
    const found = linearize(some, fresh, soon(some, budget)).verdict;
    return found === "broken" || found === verdict;
  });
}

/** A few times the budget checks that a search needs when it hardly ever backtracks. */
function soon(operations: readonly PlainOperation[], budget: Budget): Budget {
  let left = 20 + operations.length / 10;
  return { over: () => (left -= 1) < 0 || budget.over(), memoryBytes: budget.memoryBytes };
}

function explainContradiction({ rule, others }: Contradiction, stuck: PlainOperation): Counterexample {
  const other = others.at(-1);
  return show([...others, stuck], stuck, {
    code: "contradiction",
    key: stuck.key,
    rule,
    answer: named(stuck),
    ...(other && { other: named(other) }),
  });
}

/**
 * Operations that no order explains.
 *
 * @param since the earlier read that gives the initial value
 * @param all the key's whole history, including later responses
 */
function explainOrder(
  { operations: few, since }: { readonly operations: readonly PlainOperation[]; readonly since?: PlainOperation },
  stuck: PlainOperation,
  all: readonly PlainOperation[],
): Counterexample {
  const operations = all.filter(({ client, callMs }) =>
    few.some((one) => one.client === client && one.callMs === callMs),
  );
  return show(operations, stuck, {
    code: "no-order",
    key: stuck.key,
    answer: named(stuck),
    ...(since && { since: named(since) }),
    operations: operations.length - (since ? 1 : 0),
  });
}

function show(operations: readonly PlainOperation[], stuck: PlainOperation, violation: Violation): Counterexample {
  return {
    violation,
    stuckAtMs: stuck.returnMs,
    operations: operations.map((operation) => ({
      client: operation.client,
      callMs: operation.callMs,
      returnMs: operation.returnMs === Infinity ? null : operation.returnMs,
      text: textOf(operation),
      impossible: operation === stuck,
      line: operation.line,
    })),
  };
}

function named(operation: PlainOperation): NamedOperation {
  return { text: whatOf(operation), client: operation.client, line: operation.line };
}

function textOf(operation: PlainOperation): string {
  if (operation.differs) return `${whatOf(operation)}, which found another value`;
  return operation.returnMs === Infinity ? `${whatOf(operation)}, answer lost` : whatOf(operation);
}

function whatOf({ call, answer }: PlainOperation): string {
  if (call.f === "read") return `read of ${answer === null ? "nothing" : short(answer)}`;
  return call.f === "cas"
    ? `compare-and-set from ${short(call.from)} to ${short(call.to)}`
    : `${call.f} of ${short(call.value)}`;
}

/** A longer failing prefix is shown without being minimised. */
const mostTried = 400;
/** The budget for minimising, which is optional: the verdict is known by then. */
const mostLooks = 200;

/**
 * Minimises a history that isn't linearizable. A read stands in for everything before it; then every operation is
 * dropped whose removal keeps the history wrong. Only reads, and writes whose value no remaining operation sees or
 * compares, can go, so removal never creates a violation.
 *
 * @param operations linearizable up to the response of `stuck`, but not with it
 */
export function smallest(
  operations: readonly PlainOperation[],
  stuck: PlainOperation,
  fresh: Value,
  budget: Budget,
): { operations: PlainOperation[]; since?: PlainOperation } {
  let looks = 0;
  const own: Budget = { over: () => (looks += 1) > mostLooks || budget.over(), memoryBytes: budget.memoryBytes };
  const isWrong = (some: readonly PlainOperation[], first: Value): boolean =>
    linearize(some, first, own).verdict === "broken";
  const since = findLastRead(operations, stuck, isWrong);
  const first = since ? since.read.answer : fresh;
  let few = since ? since.left : [...operations];
  for (let before = Infinity; few.length < before && few.length <= mostTried && !own.over();) {
    before = few.length;
    for (const operation of [...few].reverse()) {
      if (operation === stuck || !canGo(operation, few)) continue;
      const without = few.filter((other) => other !== operation);
      if (isWrong(without, first)) few = without;
    }
  }
  return since ? { operations: [since.read, ...few], since: since.read } : { operations: few };
}

/**
 * The last read after which the history is wrong whatever came before: its value includes all completed operations, and
 * may include pending ones.
 */
function findLastRead(
  operations: readonly PlainOperation[],
  stuck: PlainOperation,
  isWrong: (some: readonly PlainOperation[], first: Value) => boolean,
): { read: PlainOperation; left: PlainOperation[] } | undefined {
  const reads = operations.filter(
    ({ call, answer, returnMs }) => call.f === "read" && answer !== null && returnMs < stuck.callMs,
  );
  for (const read of reads.sort((a, b) => b.callMs - a.callMs)) {
    const left = operations.flatMap((operation) => {
      if (operation === read || operation.returnMs < read.callMs) return [];
      if (operation.callMs > read.returnMs) return [operation];
      return operation.call.f === "read" || operation.differs ? [] : [{ ...operation, returnMs: Infinity }];
    });
    // An empty read shows the initial value, which is different here.
    if (left.some(({ call, answer }) => call.f === "read" && answer === null)) return undefined;
    if (isWrong(left, read.answer)) return { read, left };
  }
  return undefined;
}

/** The history as of a moment: operations that returned later count as unanswered. */
export function until(operations: readonly PlainOperation[], endMs: number): PlainOperation[] {
  return operations.flatMap((operation) => {
    if (operation.callMs > endMs) return [];
    if (operation.returnMs <= endMs) return [operation];
    if (operation.call.f === "read" || operation.differs) return [];
    return [{ ...operation, returnMs: Infinity }];
  });
}

function canGo({ call, differs }: PlainOperation, among: readonly PlainOperation[]): boolean {
  if (call.f === "read" || differs) return true;
  // An append that no read shows was overwritten first, or is the violation.
  if (call.f === "append")
    return among.every((other) => other.call.f !== "cas" && !(other.answer ?? "").includes(call.value));
  const written = call.f === "write" ? call.value : call.to;
  // Without it, a failed comparison might match the earlier value.
  return !among.some(
    (other) =>
      other.differs === true ||
      (other.call.f === "read"
        ? other.answer === written
        : other.call.f === "cas"
          ? other.call.from === written
          : other.call.f === "append"),
  );
}
