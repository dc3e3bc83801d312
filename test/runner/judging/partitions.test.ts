import assert from "node:assert/strict";
import { byPartition } from "../../../runner/judging/partitions.ts";
import type { StreamHistory } from "../../../runner/judging/run-history.ts";

describe("an outage of one partition", () => {
  /** Twenty partitions get an event a second each, so no two failures are neighbours. */
  function judged(isDown: (partition: number, ms: number) => boolean) {
    const sentMs = Array.from({ length: 600 }, (_, n) => n * 50);
    const ackedMs = sentMs.map((ms, n) => (isDown(n % 20, ms) ? Infinity : ms + 5));
    const windows = sentMs
      .filter((_, n) => ackedMs[n] === Infinity)
      .map((ms) => ({ failed: { refused: 1 }, bad: { firstMs: ms, lastMs: ms, settledMs: ms + 5 } }));
    const stream = { outages: [], silences: [], requests: { windows } } as unknown as StreamHistory;
    return byPartition(stream, { keys: 20, partitions: 20, sentMs, ackedMs, arrivals: [], ended: null }, 2_000);
  }
  const lengths = (...input: Parameters<typeof judged>) => judged(...input).outages.map(({ length }) => length);

  it("lasts until that partition accepts an event", () => {
    assert.deepEqual(
      lengths((partition, ms) => partition === 0 && ms > 4_500 && ms < 14_500),
      [{ min: 8_995, max: 11_005 }],
    );
    assert.deepEqual(
      lengths((partition, ms) => partition === 0 && ms > 4_500),
      [{ min: 23_995, max: Infinity }],
    );
  });

  it("is one with that of another partition only if they overlap", () => {
    const both = (laterMs: number) =>
      lengths((partition, ms) => partition < 2 && Math.abs(ms - 5_000 - partition * laterMs) < 2_500);
    assert.deepEqual(both(3_000), [{ min: 7_045, max: 9_055 }]);
    assert.equal(both(10_000).length, 2);
  });

  it("may hide between two turns, or behind a single failure", () => {
    assert.deepEqual(judged((_, ms) => ms === 5_000).silences, [
      { from: 0, to: 1_000 },
      { from: 4_000, to: 6_005 },
    ]);
  });
});
