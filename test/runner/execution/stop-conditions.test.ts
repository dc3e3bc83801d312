import assert from "node:assert/strict";
import { StreamState } from "../../../runner/execution/ask-repeatedly.ts";
import { watchStopConditions } from "../../../runner/execution/stop-conditions.ts";
import type { Ending } from "../../../runner/journal/index.ts";
import { simulatedClock } from "../simulated-clock.ts";

/** Watches from 1,000 ms on a stream that is bad for 21 ms. */
async function endingsAfterBadAnswer(atMs: number, badFor: number): Promise<Ending[]> {
  const clock = simulatedClock(1_000);
  const stream = new StreamState("p", "p", { everyMs: 20, timeoutMs: 1_000 });
  const scenario = { abort: [{ probe: "p", badFor }] };
  const input = { journal: { append() {} }, words: { ending: () => "" }, scenario, clock, guardingProbes: () => [] };
  const endings: Ending[] = [];
  const stop = watchStopConditions(input as never, [stream], new AbortController().signal, (one) => endings.push(one));
  stream.observe(atMs, atMs + 1, "bad", "refused");
  stream.observe(atMs + 20, atMs + 21, "good", "");
  await clock.advance(200);
  stop();
  return endings;
}

describe("a stop condition", () => {
  it("is met by one bad answer that a good one follows at once", async () => {
    assert.partialDeepStrictEqual(await endingsAfterBadAnswer(1_005, 1), [
      { trouble: { value: "bad", why: "refused" } },
    ]);
  });

  it("is met once no observer of its probe has been reachable for ten seconds", async () => {
    const clock = simulatedClock(0);
    const streams = ["a", "b"].map((name) => new StreamState("p", name, { everyMs: 20, timeoutMs: 1_000 }));
    const scenario = { abort: [{ probe: "p", badFor: 1_000 }] };
    const input = {
      journal: { append() {} },
      words: { ending: () => "" },
      scenario,
      clock,
      guardingProbes: () => ["p"],
    };
    const endings: Ending[] = [];
    watchStopConditions(input as never, streams, new AbortController().signal, (one) => endings.push(one));
    streams[0]!.unreachableSince = 0;
    await clock.advance(60_000);
    streams[1]!.unreachableSince = clock.now();
    await clock.advance(9_900);
    assert.deepEqual(endings, []);
    await clock.advance(200);
    assert.partialDeepStrictEqual(endings, [{ code: "stop-condition", trouble: { value: "unknown" } }]);
  });

  it("is not met by a streak that is too short, or that ended before the faults", async () => {
    assert.deepEqual(await endingsAfterBadAnswer(1_005, 30), []);
    assert.deepEqual(await endingsAfterBadAnswer(900, 1), []);
  });
});
