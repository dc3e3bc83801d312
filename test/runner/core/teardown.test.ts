import assert from "node:assert/strict";
import { Teardown, type ReleaseFailure } from "../../../runner/core/teardown.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("a teardown stack", () => {
  function stack() {
    const clock = simulatedClock(0);
    const [released, failures] = [[] as string[], [] as ReleaseFailure[]];
    const teardown = new Teardown(clock, (failure) => failures.push(failure));
    const defer = (what: string) => teardown.defer(what, () => released.push(what));
    return { clock, teardown, released, failures, defer };
  }

  it("releases in reverse, and each once", async () => {
    const { teardown, released, defer } = stack();
    defer("a");
    const early = defer("b");
    const unwindLater = teardown.mark();
    for (const what of ["c", "d"]) defer(what);
    await early.release();
    await unwindLater();
    assert.deepEqual(released, ["b", "d", "c"]);
    await teardown.unwind();
    await teardown.unwind();
    assert.deepEqual(released, ["b", "d", "c", "a"]);
  });

  it("goes on after a release that throws, and after one that hangs, at its own deadline", async () => {
    const { clock, teardown, released, failures, defer } = stack();
    defer("first");
    teardown.defer("hangs", () => new Promise(() => {}), 7_000);
    teardown.defer("throws", () => assert.fail("refused"));
    assert.deepEqual(await clock.until(teardown.unwind()), failures);
    assert.deepEqual(
      failures.map(({ what, timedOut }) => [what, timedOut]),
      [
        ["throws", false],
        ["hangs", true],
      ],
    );
    assert.deepEqual([released, clock.now()], [["first"], 7_000]);
  });

  it("keeps a replaced release in its place", async () => {
    const { teardown, released, defer } = stack();
    const [, middle] = ["a", "b", "c"].map(defer);
    middle!.replace(() => released.push("handed over"));
    await teardown.unwind();
    assert.deepEqual(released, ["c", "handed over", "a"]);
  });
});
