import assert from "node:assert/strict";
import { callPace } from "../../../../runner/platform/aws/call-pace.ts";
import { simulatedClock } from "../../simulated-clock.ts";

describe("the pace of AWS calls", () => {
  it("allows a small burst, and counts calls by action", async () => {
    const pace = callPace(simulatedClock());
    for (let n = 0; n < 5; n += 1) await pace.turn(n < 3 ? "DescribeInstances" : "StopInstances");
    assert.deepEqual(
      [...pace.byAction],
      [
        ["DescribeInstances", 3],
        ["StopInstances", 2],
      ],
    );
    assert.equal(pace.mostInASecond(), 5);
  });

  it("stays under ten a second, however many are waiting", async () => {
    const clock = simulatedClock();
    const pace = callPace(clock);
    const times: number[] = [];
    await clock.until(
      Promise.all(
        Array.from({ length: 60 }, async () => {
          await pace.turn("DescribeInstances");
          times.push(clock.now());
        }),
      ),
    );
    assert.equal(times.length, 60);
    for (const from of times)
      assert.ok(times.filter((at) => at >= from && at < from + 1_000).length < 10, `from ${from}`);
    assert.equal(pace.mostInASecond(), 9);
  });

  it("allows two CloudTrail look-ups a second, without delaying other calls", async () => {
    const clock = simulatedClock();
    const pace = callPace(clock);
    const times: number[] = [];
    const turnOf = async (action: string): Promise<number> => {
      await pace.turn(action);
      return clock.now();
    };
    const lookUps = Array.from({ length: 6 }, async () => void times.push(await turnOf("LookupEvents")));
    const others = await clock.until(Promise.all(Array.from({ length: 5 }, () => turnOf("DescribeInstances"))));
    await clock.until(Promise.all(lookUps));
    assert.ok(
      others.every((at) => at - times[0]! < 100),
      others.join(),
    );
    for (const from of times)
      assert.ok(times.filter((at) => at >= from && at < from + 1_000).length <= 2, times.join());
    assert.ok(times.at(-1)! - times[0]! < 3_000, times.join());
  });

  it("lets changes go first", async () => {
    const clock = simulatedClock();
    const pace = callPace(clock);
    const order: string[] = [];
    const wanted = [...Array.from({ length: 12 }, () => "DescribeInstances"), "TerminateInstances"];
    await clock.until(
      Promise.all(
        wanted.map(async (action) => {
          await pace.turn(action);
          order.push(action);
        }),
      ),
    );
    assert.equal(order.indexOf("TerminateInstances"), 9);
  });
});
