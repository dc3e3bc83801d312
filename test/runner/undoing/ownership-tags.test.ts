import assert from "node:assert/strict";
import { lookUntilFound, waitUntil } from "../../../runner/undoing/ownership-tags.ts";
import { simulatedClock } from "../simulated-clock.ts";

const { signal } = new AbortController();

describe("waiting for an undo to show", () => {
  it("ends as soon as it does, and reports what it is waiting for until then", async () => {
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

describe("looking for what a dead injection may have created", () => {
  /** The result of each attempt, in order; the last repeats. */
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

  it("retries when an answer is lost", async () => {
    assert.deepEqual(await looking([lost, lost, [], lost, lost, ["acl-1"]]), ["acl-1"]);
    assert.deepEqual(await looking([[], lost, []]), []);
  });

  it("never treats a lost answer as empty, and gives up when nothing answers", async () => {
    await assert.rejects(looking([[], lost]), /no answer/);
  });
});
