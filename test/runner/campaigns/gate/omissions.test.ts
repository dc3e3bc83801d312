import assert from "node:assert/strict";
import { annotations } from "../../../../reports/gate/github.ts";
import { gateJunit } from "../../../../reports/gate/junit.ts";
import { gateText } from "../../../../reports/gate/text.ts";
import { comparedGate, gateDrill, gateResult, repeatsOf } from "./sample-gate.ts";

describe("a gate, when one drill can be compared with the baseline and another can't", () => {
  const ledger = repeatsOf("ledger", 1_000);
  const before = [...ledger, ...repeatsOf("payments", 1_000)];

  it("fails in every output if that drill is gone, and says how to rename or remove it", () => {
    const gate = comparedGate(before, [...ledger, ...repeatsOf("pay", 2_850)]);
    assert.deepEqual(
      [gate.exitCode, gate.headline],
      [4, "Inconclusive: not compared with the baseline: pay, payments"],
    );
    for (const text of [gateText(gate), gateJunit(gate), annotations(gate).join()])
      assert.match(text, /formerly: payments.*waive: { payments: /);
    assert.match(gateJunit(gate), /<error message="the baseline has it/);
    assert.equal(comparedGate(before, ledger, { waive: { payments: "shut down" } }).exitCode, 0);
  });

  it("compares a renamed drill with its former times", () => {
    const codeAt = (ms: number) =>
      comparedGate(before, [...ledger, ...repeatsOf("pay", ms, { formerly: "payments" })]).exitCode;
    assert.deepEqual([codeAt(1_000), codeAt(2_850)], [0, 1]);
  });

  it("passes if it was only left out, or is new", () => {
    assert.equal(comparedGate(before, ledger, { drills: [gateDrill("ledger"), gateDrill("payments")] }).exitCode, 0);
    assert.equal(comparedGate(ledger, before).headline, "All 20 runs held; not compared with the baseline: payments");
  });

  for (const [what, runs] of Object.entries({
    "measures differently": repeatsOf("payments", 1_000, { measure: "other" }),
    "ran elsewhere": repeatsOf("payments", 1_000, {}, { environment: "other" }),
    "lost a time": repeatsOf("payments", 1_000, {}, { slo: "other" }),
  }))
    it(`fails if it ${what}, unless that very entry is waived`, () => {
      const now = [...ledger, ...runs];
      const gate = comparedGate(before, now);
      assert.deepEqual([gate.exitCode, gate.headline], [4, "Inconclusive: not compared with the baseline: payments"]);
      const waive = { [/payments@\w+/.exec(gateText(gate))![0]]: "a new probe" };
      assert.equal(
        comparedGate(before, now, { waive }).headline,
        "All 20 runs held; not compared with the baseline: payments",
      );
      assert.equal(comparedGate([...ledger, ...repeatsOf("payments", 900)], now, { waive }).exitCode, 4);
    });

  it("fails if too few of its runs measured a time", () => {
    const gate = comparedGate(before, before.slice(0, 11));
    assert.deepEqual(
      [gate.exitCode, gate.headline],
      [4, "Inconclusive: too few runs to rule out a slowdown: payments"],
    );
  });

  it("never looks like a pass to CI when it failed without a failed run", () => {
    const gate = gateResult({ exitCode: 4, runs: ledger, headline: "Out of time" });
    assert.match(gateJunit(gate), /<error message="Out of time"/);
    assert.match(annotations(gate).join(), /^::error .*Out of time$/);
  });
});
