import assert from "node:assert/strict";
import { consume } from "../../../lab/specimen/services/consumers.ts";
import type { EventBus } from "../../../lab/specimen/services/event-bus.ts";
import { eventually } from "../../eventually.ts";

describe("a consumer that acknowledges early", () => {
  it("always has events to lose while they keep coming, and loses none in an orderly shutdown", async () => {
    let unprocessed = 0;
    const leftAfterEach: number[] = [];
    const subscribe = ({ callback }: { callback: (message: object) => void }) => {
      const events = setInterval(() => callback({ ack: () => (unprocessed += 1), string: () => "" }), 1);
      const { promise, resolve } = Promise.withResolvers<void>();
      return { closed: () => promise.then(() => clearInterval(events)), close: resolve };
    };
    const bus = { consumer: () => ({ consume: subscribe }) } as unknown as EventBus;
    let finish: () => Promise<void>;
    consume(
      {
        use: (work) => void work(bus).catch(assert.ifError),
        wrong: new Set(["acks-early"]),
        log: () => {},
        onEnd: (one) => (finish = one),
      },
      { topic: "t", group: "g", everyMs: 20, take: async () => void leftAfterEach.push((unprocessed -= 1)) },
    );
    await eventually("several batches", () => leftAfterEach.length > 100);
    const fewest = Math.min(...leftAfterEach);
    await finish!();
    assert.ok(fewest > 0, "it had nothing to lose after a batch");
    assert.equal(unprocessed, 0);
  });
});
