import type { PlainOperation, Value } from "./history.ts";

/** Two or three operations that can't all be right, and why, by the rule that they break. */
export interface Contradiction {
  readonly rule: "never written" | "missing" | "stale" | "diverged" | "unchanged";
  /** What the answer contradicts, in the order of their calls. */
  readonly others: readonly PlainOperation[];
}

/**
 * Looks for proofs that a response is wrong which need no search: its value was never written or had certainly been
 * overwritten, an append is missing, or another read contradicts it.
 *
 * @param operations on one key, up to the response: those that returned later count as lost
 * @param fresh the value before any write
 */
export function findContradiction(
  operations: readonly PlainOperation[],
  stuck: PlainOperation,
  fresh: Value,
): Contradiction | undefined {
  const others = operations.filter((operation) => operation !== stuck).toSorted((a, b) => a.callMs - b.callMs);
  const before = others.filter(({ returnMs }) => returnMs < stuck.callMs);
  if (stuck.differs) return findUnchanged(others, before, stuck, fresh);
  const shown = stateBefore(stuck, fresh);
  return (
    findMissing(others, before, stuck, shown) ??
    findStale(others, before, shown, fresh) ??
    findDiverged(others, stuck, shown, fresh)
  );
}

/** A completed append is missing from a read, and nobody can have overwritten it. */
function findMissing(
  others: readonly PlainOperation[],
  before: readonly PlainOperation[],
  { call }: PlainOperation,
  shown: Value,
): Contradiction | undefined {
  if (call.f !== "read") return undefined;
  const lastMs = lastReturnMs(others.filter(overwrites));
  const missing = before.find(
    (one) => one.call.f === "append" && one.callMs > lastMs && !(shown ?? "").includes(one.call.value),
  );
  return missing && { rule: "missing", others: [missing] };
}

/**
 * Every write that could explain the answer had returned before another value was written or seen, and that had
 * returned before this call.
 */
function findStale(
  others: readonly PlainOperation[],
  before: readonly PlainOperation[],
  shown: Value,
  fresh: Value,
): Contradiction | undefined {
  const sources = others.filter((one) => mayLeave(one, shown));
  if (sources.length === 0 && shown !== fresh) return { rule: "never written", others: [] };
  const lastMs = lastReturnMs(sources);
  const newer = before.filter((one) => one.callMs > lastMs && leavesOther(one, shown, fresh));
  const other = newer.find(({ call }) => call.f !== "read") ?? newer[0];
  return (
    other && { rule: "stale", others: [...sources.filter(({ returnMs }) => returnMs === lastMs).slice(0, 1), other] }
  );
}

/** If a value is only appended to, an earlier read must be a prefix of a later one. */
function findDiverged(
  others: readonly PlainOperation[],
  stuck: PlainOperation,
  shown: Value,
  fresh: Value,
): Contradiction | undefined {
  if (stuck.call.f !== "read" || !others.some(({ call }) => call.f === "append")) return undefined;
  const lastMs = lastReturnMs(others.filter(overwrites));
  if (stuck.callMs <= lastMs) return undefined;
  const one = shown ?? "";
  const other = others.find((read) => {
    if (read.call.f !== "read" || read.callMs <= lastMs) return false;
    const seen = stateBefore(read, fresh) ?? "";
    return !one.startsWith(seen) && (read.returnMs < stuck.callMs || !seen.startsWith(one));
  });
  return other && { rule: "diverged", others: [other] };
}

/**
 * A comparison found another value, though the one that it asked for was there and nobody can have changed it since.
 */
function findUnchanged(
  others: readonly PlainOperation[],
  before: readonly PlainOperation[],
  { call }: PlainOperation,
  fresh: Value,
): Contradiction | undefined {
  const from = call.f === "cas" ? call.from : null;
  const lastMs = lastReturnMs(
    others.filter(
      (one) => (overwrites(one) || one.call.f === "append") && !(one.call.f !== "append" && mayLeave(one, from)),
    ),
  );
  const same = before.findLast(
    (one) =>
      one.callMs > lastMs &&
      !one.differs &&
      (one.call.f === "read" ? stateBefore(one, fresh) === from : one.call.f !== "append" && mayLeave(one, from)),
  );
  return same && { rule: "unchanged", others: [same] };
}

/** What a read shows, or what a comparison that succeeded must have found. */
function stateBefore({ call, answer }: PlainOperation, fresh: Value): Value {
  return call.f === "cas" ? call.from : (answer ?? fresh);
}

/** Whether the value may be this one right after an operation that may have changed it. */
function mayLeave({ call, differs }: PlainOperation, value: Value): boolean {
  if (call.f === "write") return call.value === value;
  if (call.f === "append") return (value ?? "").endsWith(call.value);
  return call.f === "cas" && !differs && call.to === value;
}

/** Whether the value is certainly different right after this answered operation. */
function leavesOther(operation: PlainOperation, value: Value, fresh: Value): boolean {
  if (operation.differs) return operation.call.f === "cas" && operation.call.from === value;
  return operation.call.f === "read" ? stateBefore(operation, fresh) !== value : !mayLeave(operation, value);
}

function overwrites({ call, differs }: PlainOperation): boolean {
  return call.f === "write" || (call.f === "cas" && !differs);
}

function lastReturnMs(operations: readonly PlainOperation[]): number {
  return operations.reduce((last, { returnMs }) => Math.max(last, returnMs), -Infinity);
}
