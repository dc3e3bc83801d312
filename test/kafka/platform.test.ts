import assert from "node:assert/strict";
import { eventually } from "../eventually.ts";
import { members, useKafka } from "./platform/index.ts";

describe("Kafka for tests", () => {
  const kafka = useKafka();

  it("keeps what the witness writes to each partition", async () => {
    await kafka.createTopic("drills.events");
    const producer = await kafka.produce("drills.events");
    await eventually("some events", async () => (await kafka.read("drills.events")).length > 30);
    const acknowledged = (await producer.stop()).filter(({ outcome }) => outcome === "ok");
    const stored = new Set((await kafka.read("drills.events")).map(({ text }) => text));
    assert.equal(new Set(acknowledged.map(({ partition }) => partition)).size, 3);
    assert.ok(acknowledged.every(({ text }) => stored.has(text)));
    assert.ok(members.includes(await kafka.controller()));
  });
});
