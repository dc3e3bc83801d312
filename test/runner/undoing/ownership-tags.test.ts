import assert from "node:assert/strict";
import { lookUntilFound, waitUntil } from "../../../runner/undoing/ownership-tags.ts";
import { simulatedClock } from "../simulated-clock.ts";

const { signal } = new AbortController();

describe("waiting for what an undo has to see", () => {
  it("ends as soon as it is so, and reports what it waits for until then", async () => {
    const clock = simulatedClock(0);
    const told: (string | undefined)[] = [];
    let looks = 0;
    await clock.until(
      waitUntil(
        { clock, signal, awaits: (what) => void told.push(what) },
        10_000,
        "suspended",
        async () => ++looks === 5,
      ),
    );
    assert.ok(clock.now() < 2_000);
    assert.deepEqual(told, ["suspended", undefined]);
  });

  it("says what it waited for when it times out", async () => {
    const clock = simulatedClock(0);
    await assert.rejects(
      clock.until(waitUntil({ clock, signal }, 10_000, "suspended", async () => false)),
      /^Error: suspended$/,
    );
    assert.ok(clock.now() >= 10_000);
  });
});

describe("a look for what a dead injection may have made", () => {
  /** What each look comes to, in order; the last goes for all that follow. */
  const looking = async (looks: readonly (string[] | Error)[]): Promise<string[]> => {
    const clock = simulatedClock();
    let index = 0;
    return clock.until(
      lookUntilFound(clock, signal, async () => {
        const look = looks[Math.min(index++, looks.length - 1)]!;
        if (look instanceof Error) throw look;
        return look;
      }),
    );
  };
  const lost = new Error("no answer");

  it("goes on where an answer is lost", async () => {
    assert.deepEqual(await looking([lost, lost, [], lost, lost, ["acl-1"]]), ["acl-1"]);
    assert.deepEqual(await looking([[], lost, []]), []);
  });

  it("never takes a lost answer for nothing, and ends when nobody answers", async () => {
    await assert.rejects(looking([[], lost]), /no answer/);
  });
});
