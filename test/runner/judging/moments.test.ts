import assert from "node:assert/strict";
import { parseFaultId } from "../../../runner/core/index.ts";
import { missedMoments } from "../../../runner/judging/moments.ts";
import type { History } from "../../../runner/judging/run-history.ts";

/** A kill that was injected once for each result. Undefined stands for one whose evidence is missing. */
function killed(...results: (boolean | undefined)[]): History {
  const idOf = (index: number): string => `kill/${index + 1}`;
  return {
    plan: { faults: [{ id: "kill", moment: { key: "during", says: "during a compaction" } }] },
    faults: results.map((_, index) => parseFaultId(idOf(index))),
    notes: results.flatMap((isReached, index) =>
      isReached === undefined
        ? []
        : { fact: { code: "moment", fault: idOf(index), isReached, says: `try ${index + 1}` } },
    ),
  } as unknown as History;
}

describe("a fault that is timed to an event", () => {
  const missed = { code: "missed-moment", fault: "kill", moment: "during a compaction" };

  it("is tested if one of its repeats met the event", () => {
    assert.deepEqual(missedMoments("during", killed(false, true, false)), []);
  });

  it("is not tested if none did, and the last evidence says why", () => {
    assert.deepEqual(missedMoments("during", killed(false, false)), [{ ...missed, why: "try 2" }]);
  });

  it("is not tested if nothing was measured", () => {
    assert.deepEqual(missedMoments("during", killed(undefined)), [missed]);
  });

  it("is not blamed for its timing if it was never injected", () => {
    assert.deepEqual(missedMoments("during", killed()), []);
  });
});
