import assert from "node:assert/strict";
import * as fc from "fast-check";
import { findContradiction } from "../../../runner/consistency/search/contradiction.ts";
import type { PlainOperation, Value } from "../../../runner/consistency/search/history.ts";
import { answersOf, findFirstWrong, judgePlain, smallest, until } from "../../../runner/consistency/search/judge.ts";
import { linearize } from "../../../runner/consistency/search/linearize.ts";
import { noLimit } from "../../../runner/consistency/budget.ts";
import { registerHistory } from "./register-log.ts";
import { isLinearizable, smallHistory, smallKinds } from "./small-histories.ts";

function firstWrong(history: readonly PlainOperation[], fresh: Value): PlainOperation {
  const answers = answersOf(history);
  return answers[findFirstWrong(history, answers, fresh, "broken", noLimit)]!;
}

describe("the search for an order", () => {
  /** The same number of each kind, seeded so that a failure can be repeated. */
  const small = smallKinds.flatMap((kind) =>
    Array.from({ length: 3_000 }, (_, seed) => ({ name: `${kind} ${seed}`, ...smallHistory(seed, kind) })),
  );

  it("agrees with brute force on small histories, and reports the first wrong answer", () => {
    const verdicts = { held: 0, broken: 0, unknown: 0 };
    for (const { name, history, fresh } of small) {
      const { verdict } = linearize(history, fresh, noLimit);
      verdicts[verdict] += 1;
      assert.equal(verdict, isLinearizable(history, fresh) ? "held" : "broken", name);
      if (verdict !== "broken") continue;
      const first = firstWrong(history, fresh);
      const earlier = history.filter(({ returnMs }) => returnMs < first.returnMs).map(({ returnMs }) => returnMs);
      assert.equal(isLinearizable(until(history, first.returnMs), fresh), false, name);
      assert.ok(earlier.length === 0 || isLinearizable(until(history, Math.max(...earlier)), fresh), name);
    }
    assert.ok(verdicts.broken > 2_000 && verdicts.held > 2_000, JSON.stringify(verdicts));
  });

  it("reports no false contradiction on small histories", () => {
    const rules = new Map<string, number>();
    for (const { name, history, fresh } of small) {
      for (const answered of answersOf(history)) {
        const some = until(history, answered.returnMs);
        const found = findContradiction(some, answered, fresh);
        if (!found) continue;
        rules.set(found.rule, (rules.get(found.rule) ?? 0) + 1);
        assert.equal(isLinearizable(some, fresh), false, `${name}: ${found.rule}`);
      }
    }
    assert.ok(rules.size === 5 && Math.min(...rules.values()) > 50, JSON.stringify([...rules]));
  });

  it("shows a counterexample that is wrong on its own and has no superfluous read", () => {
    for (const { name, history, fresh } of small) {
      if (isLinearizable(history, fresh)) continue;
      const stuck = firstWrong(history, fresh);
      const { operations, since } = smallest(until(history, stuck.returnMs), stuck, fresh, noLimit);
      const first = since ? since.answer : fresh;
      const few = operations.filter((operation) => operation !== since);
      assert.equal(isLinearizable(few, first), false, name);
      for (const read of few.filter((operation) => operation.call.f === "read" && operation !== stuck))
        assert.ok(
          isLinearizable(
            few.filter((other) => other !== read),
            first,
          ),
          name,
        );
    }
  });

  it("accepts a correct history with many operations and keys", async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        assert.equal(
          judgePlain(
            registerHistory({ seed, operations: 600, clients: 5, values: 5, lost: 0.02, keys: 3 }),
            "cas-register",
            noLimit,
          ).verdict,
          "held",
        );
      }),
      { numRuns: 20 },
    );
  });

  it("returns unknown when time or memory runs out", () => {
    // Each value is written twice concurrently and read after all writes: whichever is last, the others are missing.
    const at = (call: PlainOperation["call"], answer: Value, callMs: number, returnMs: number): PlainOperation => ({
      client: `${callMs}`,
      key: "",
      call,
      answer,
      callMs,
      returnMs,
      line: 0,
    });
    const values = Array.from({ length: 20 }, (_, value) => `${value}`);
    const hard = [
      ...[...values, ...values].map((value, index) => at({ f: "write", value }, null, index, 100 + index)),
      ...values.map((value, index) => at({ f: "read" }, value, 200 + 2 * index, 201 + 2 * index)),
    ];
    assert.equal(linearize(hard, null, { over: () => true, memoryBytes: Infinity }).verdict, "unknown");
    assert.equal(linearize(hard, null, { over: () => false, memoryBytes: 10_000 }).verdict, "unknown");
  });

  it("appends", () => {
    const append = (value: string, callMs: number): PlainOperation => ({
      client: "0",
      key: "k",
      call: { f: "append", value },
      answer: null,
      callMs,
      returnMs: callMs + 1,
      line: 0,
    });
    const read = (answer: string, callMs: number): PlainOperation => ({
      client: "0",
      key: "k",
      call: { f: "read" },
      answer,
      callMs,
      returnMs: callMs + 1,
      line: 0,
    });
    assert.equal(
      judgePlain([read("", 0), append("x", 2), append("y", 4), read("xy", 6)], "kv", noLimit).verdict,
      "held",
    );
    assert.equal(judgePlain([append("x", 2), append("y", 4), read("yx", 6)], "kv", noLimit).verdict, "broken");
  });
});
