import type { Budget } from "../verdict.ts";
import type { PlainOperation, Value } from "./history.ts";
import { linearize } from "./linearize.ts";

/** Beyond this many the shortest beginning that is wrong is shown as it is. */
const mostTried = 400;
/** How often a search for fewer may look at its budget: what is wrong is known by then. */
const mostLooks = 200;

/**
 * A few operations that are not linearizable by themselves, out of many that aren't. What came before a read is told by
 * that read. Then every operation goes that can be left out without making it right. What is left out can't be what is
 * wrong: a read, or a write whose value no operation that stays has seen or asks for.
 *
 * @param operations not linearizable, and linearizable until the answer of `stuck`
 * @returns them, and the read that tells what was there before, where there is one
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
 * The last read after which all is wrong, whatever was before: what had returned is in its value, and what had been
 * called may be.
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
    // A read without a value shows what was there at first, which is another one here.
    if (left.some(({ call, answer }) => call.f === "read" && answer === null)) return undefined;
    if (isWrong(left, read.answer)) return { read, left };
  }
  return undefined;
}

/** What had happened at a moment: what returned later had not answered yet. */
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
  // What no read shows was overwritten before anybody looked, or is what is wrong.
  if (call.f === "append")
    return among.every((other) => other.call.f !== "cas" && !(other.answer ?? "").includes(call.value));
  const written = call.f === "write" ? call.value : call.to;
  // What is seen to differ could differ no longer from what was there before.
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
