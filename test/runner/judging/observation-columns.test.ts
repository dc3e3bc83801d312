import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ObservationColumns, type ObservationRange } from "../../../runner/judging/observations.ts";

describe("a stream's observations", () => {
  const time = fc.integer({ min: -10, max: 10 });
  const observation = fc
    .tuple(time, time, fc.constantFrom("good", "bad", "unknown"), fc.constantFrom("", "refused", "reset"))
    .map(([start, end, value, why]) => ({ start, end, value, why }));
  const listed = (range: ObservationRange) => Array.from({ length: range.size }, (_, index) => range.at(index));

  it("read like a sorted array, in whatever order they are added and read", async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(observation)), time, time, (batches, fromMs, toMs) => {
        const columns = new ObservationColumns(1);
        for (const [index, batch] of batches.entries()) {
          for (const { start, end, value, why } of batch) columns.add(start, end, value, why);
          const sorted = batches
            .slice(0, index + 1)
            .flat()
            .sort((a, b) => a.start - b.start);
          assert.deepEqual(
            listed(columns.range(fromMs, toMs)),
            sorted.filter(({ start }) => start >= fromMs && start <= toMs),
          );
          assert.deepEqual(
            listed(columns.known()),
            sorted.filter(({ value }) => value !== "unknown"),
          );
        }
      }),
    );
  });
});
