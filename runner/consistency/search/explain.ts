import { short } from "../short.ts";
import type { Counterexample, NamedOperation, Violation } from "../verdict.ts";
import type { Contradiction } from "./contradiction.ts";
import type { PlainOperation } from "./history.ts";

/** One answer, and what it contradicts. */
export function explainContradiction({ rule, others }: Contradiction, stuck: PlainOperation): Counterexample {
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
 * @param since the read before them that tells what was there
 * @param all the history of the key, which also tells of answers that came later
 */
export function explainOrder(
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
