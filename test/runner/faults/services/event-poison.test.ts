import assert from "node:assert/strict";
import eventPoison from "../../../../runner/faults/services/event-poison/event-poison.ts";
import { planned, underTest } from "../fault-under-test.ts";

const select = { namespace: "shop", owner: "deployment/web" };

describe("event-poison", () => {
  it("publishes to the environment's topic, and names the consumers it is meant for", async () => {
    const [one, plan] = await planned(eventPoison, { select, count: 2, text: "nonsense" });
    assert.equal(
      plan.says,
      "publish 2 events to orders.placed that deployment/web can't process (not undone: events stay in the log)",
    );
    assert.equal(one.aws.published.length, 0);
    await one.inject(plan);
    assert.deepEqual(
      one.aws.published.map(({ topic, text }) => `${topic}: ${text}`),
      ["orders.placed: nonsense", "orders.placed: nonsense"],
    );
    assert.deepEqual(
      one.struck,
      plan.targets.map(({ id }) => id),
    );
  });

  it("is refused by its preflight if the brokers deny writing", async () => {
    const { aws, clock } = underTest(eventPoison);
    const events = async () => ({ describe: async () => ({ denied: ["Write"] }) });
    const one = underTest(eventPoison, aws, Object.assign(aws.world(), { events }), clock);
    await assert.rejects(one.preflight(await one.plan({ select })), /may not write to topic orders\.placed/);
  });

  it("objects to a topic that the environment does not allow", async () => {
    const { objections } = await underTest(eventPoison).plan({ select, topic: "payments.made" });
    assert.deepEqual(objections, [
      "it would publish to payments.made, and environment staging lists orders.placed in events.topics",
    ]);
  });
});
