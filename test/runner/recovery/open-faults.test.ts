import assert from "node:assert/strict";
import { openFaults } from "../../../runner/recovery/recover.ts";
import { drill, JournalBuilder } from "../journal-builder.ts";

describe("the faults that a journal leaves open", () => {
  for (const [what, id] of [
    ["a fault", "cut"],
    ["a step of a rolling fault", "cut/m1"],
  ] as const)
    it(`say when ${what} is due to end`, () => {
      const scenario = drill({ faults: [{ id: "cut", kind: "network-cut", for: "10s" }] });
      const { entries } = new JournalBuilder(scenario).fault(0, id, [], {}, "network-cut");
      const started = entries.find((entry) => entry.type === "run.started")!;
      const intent = entries.find((entry) => entry.type === "fault.intent")!;
      assert.deepEqual(
        openFaults(entries, started).map(({ endsAtMs }) => endsAtMs - intent.t),
        [10_000],
      );
    });
});
