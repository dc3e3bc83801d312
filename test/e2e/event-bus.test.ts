import assert from "node:assert/strict";
import { connect, type Msg, type NatsConnection } from "@nats-io/transport-node";
import { connectBus } from "../../lab/specimen/services/event-bus.ts";
import { startLocalNats, type LocalNats } from "./local-nats.ts";

describe("the services of the bank, publishing events", () => {
  let nats: LocalNats;
  let brokers: NatsConnection;
  const answer = (subject: string, by: (message: Msg) => object): void =>
    void brokers.subscribe(subject, { callback: (_, message) => void message.respond(JSON.stringify(by(message))) });

  before(async () => {
    // It only relays messages: the test answers for JetStream.
    nats = await startLocalNats(1, []);
    brokers = await connect({ servers: [...nats.servers] });
  });
  after(async () => {
    await brokers.close();
    await nats.close();
  });

  it("retry until an event is stored, even if a broker wrongly calls it a duplicate", async () => {
    const streams = ["payments", "ledger", "notifications"].map((name) => ({ config: { name, num_replicas: 3 } }));
    answer("$JS.API.STREAM.LIST", () => ({
      type: "io.nats.jetstream.api.v1.stream_list_response",
      total: 3,
      offset: 0,
      limit: 256,
      streams,
    }));
    const known = new Set(["ledger.booked p1"]);
    const kept: string[] = [];
    answer("ledger.booked", ({ headers, data }) => {
      const id = headers!.get("Nats-Msg-Id");
      if (known.has(id)) return { stream: "ledger", seq: 0, duplicate: true };
      known.add(id);
      return { stream: "ledger", seq: kept.push(Buffer.from(data).toString()) };
    });
    const bus = await connectBus({ servers: nats.servers, wrong: new Set(), log: () => {} });
    await bus.publish("ledger.booked", "p1", { id: "p1" });
    await bus.publish("ledger.booked", "p2", { id: "p2" });
    await bus.close();
    assert.deepEqual(kept, ['{"id":"p1"}', '{"id":"p2"}']);
  });
});
