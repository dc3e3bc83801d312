import assert from "node:assert/strict";
import { readHistory } from "../../../runner/judging/history.ts";
import { partOf } from "../../../runner/judging/slo/judge-slo.ts";
import { drill, JournalBuilder } from "../journal-builder.ts";

describe("during: fault, with an undo after 1 s and a target that is back after 8 s", () => {
  const endMs = (planned: object, rules = 4, id = "f"): number => {
    const { entries } = new JournalBuilder(drill()).fault(0, id, [], {}).undone(1_000, id, "done").end(1_000, 20_000);
    const history = { ...readHistory(entries), rules, plan: { faults: [{ id: "f", ...planned }] } as never };
    const recoveries = [{ fault: id, whole: { min: 7_900, max: 8_000 } }] as never;
    const { fromMs, toMs } = partOf(history, recoveries, { during: "fault" })!;
    return toMs - fromMs;
  };

  it("ends with the undo", () => assert.equal(endMs({}), 1_000));

  it("ends with the target's return if the undo only cleans up after a kill", () =>
    assert.equal(endMs({ undoOnlyCleansUp: true }), 8_000));

  it("ends with the target's return after a command that has no undo of its own", () =>
    assert.equal(endMs({ maySurvive: true }), 8_000));

  it("ends with the target's return after a step of a rolling kill", () =>
    assert.equal(endMs({ undoOnlyCleansUp: true }, 5, "f/web-1"), 8_000));

  it("ends with that cleanup in a run that 0.3.0 stored", () =>
    assert.equal(endMs({ undoOnlyCleansUp: true }, 3), 1_000));
});
