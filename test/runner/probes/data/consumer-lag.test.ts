import assert from "node:assert/strict";
import type { World } from "../../../../runner/platform/world.ts";
import consumerLag from "../../../../runner/probes/data/consumer-lag/consumer-lag.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { check, sampleContext } from "../aws/sample-fleet.ts";

describe("probe consumer-lag", () => {
  it("is bad while a group's lag is over the limit, with one stream per group", async () => {
    const clock = simulatedClock();
    const backlogs: Record<string, number> = { ledger: 101, feed: 0 };
    const world = {
      events: async () => ({
        backlog: async (topic: string, group: string) => [
          { waiting: backlogs[topic === "payments.made" ? group : ""], position: 0 },
        ],
      }),
    } as unknown as World;
    const spec = {
      kind: "consumer-lag",
      ...consumerLag.schema.parse({ topic: "payments.made", groups: ["ledger", "feed"] }),
    } as never;
    const { streams } = await consumerLag.open(spec, { ...sampleContext(clock, {}), world });
    const ask = (): Promise<unknown> => Promise.all(streams.map((stream) => check(stream)));
    assert.deepEqual(
      streams.map(({ name, indirect }) => [name, indirect]),
      [
        ["mine/ledger", true],
        ["mine/feed", true],
      ],
    );
    assert.deepEqual(await ask(), [
      { value: "bad", why: "events are waiting to be processed", detail: { backlog: 101 } },
      { value: "good" },
    ]);
    backlogs["ledger"] = 100;
    assert.deepEqual(await ask(), [{ value: "good", detail: { backlog: 100 } }, { value: "good" }]);
  });

  it("allows for the backlog between two commits, once the baseline has seen one", async () => {
    const backlogs = [400, 900, 150, 1000, 1900, 2100];
    const world = {
      events: async () => ({ backlog: async () => [{ waiting: backlogs.shift(), position: 0 }] }),
    } as unknown as World;
    const spec = { kind: "consumer-lag", topic: "t", groups: ["ledger"], atMost: 100, timesBaseline: 2 };
    const { streams, endBaseline } = await consumerLag.open(spec, { ...sampleContext(simulatedClock(), {}), world });
    const next = async (): Promise<string> => (await check(streams[0]!)).value;
    assert.deepEqual([await next(), await next(), await next(), await next()], ["bad", "bad", "good", "good"]);
    endBaseline!();
    assert.deepEqual([await next(), await next()], ["good", "bad"]);
  });

  /** An event a second, of which a group commits all every so often, until it dies. */
  const committing =
    (everyS: number, diesS = Infinity) =>
    (second: number) => {
      const position = Math.floor(Math.min(second, diesS) / everyS) * everyS;
      return { waiting: second - position, position };
    };
  for (const [what, partitions, stalled] of [
    ["commits every five seconds", [committing(5)], []],
    ["has died", [committing(5, 60)], [72, 149]],
    ["has stopped in one partition", [committing(5), committing(5, 60)], [72, 149]],
    ["rarely commits, until its first commit after the fault", [committing(30)], [72, 89]],
    ["rarely commits, and has died", [committing(30, 60)], [72, 149]],
    ["leaves old events in an idle partition", [() => ({ waiting: 7, position: -1 })], []],
  ] as const) {
    it(`${stalled.length > 0 ? "sees no recovery in" : "accepts"} a group that ${what}`, async () => {
      const clock = simulatedClock();
      let second = 0;
      const log = { backlog: async () => partitions.map((at) => at(second)) };
      const world = { events: async () => log } as unknown as World;
      const spec = { kind: "consumer-lag", topic: "t", groups: ["ledger"], atMost: 100 };
      const { streams, endBaseline } = await consumerLag.open(spec, { ...sampleContext(clock, {}), clock, world });
      const seconds: number[] = [];
      for (; second < 150; second += 1) {
        if (second === 60) endBaseline!();
        if ((await check(streams[0]!)).inProgress) seconds.push(second);
        await clock.advance(1_000);
      }
      assert.deepEqual([...seconds.slice(0, 1), ...seconds.slice(-1)], stalled);
    });
  }

  it("is unknown while the brokers can't be asked", async () => {
    const world = { events: async () => ({ backlog: () => Promise.reject(new Error("refused")) }) } as unknown as World;
    const spec = { kind: "consumer-lag", topic: "payments.made", groups: ["ledger"], atMost: 100 };
    const { streams } = await consumerLag.open(spec, { ...sampleContext(simulatedClock(), {}), world });
    assert.deepEqual(await check(streams[0]!), { value: "unknown", why: "refused" });
  });
});
