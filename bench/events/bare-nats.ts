/**
 * Publishes and follows events with the NATS client, and does nothing else: the bare minimum. Prints their median
 * delivery latency, in milliseconds.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { DeliverPolicy, jetstream } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";

const [servers, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
const client = jetstream(await connect({ servers }));
const latencies: number[] = [];
const consumer = await client.consumers.get("bare", { deliver_policy: DeliverPolicy.New });
await consumer.consume({ callback: (event) => void latencies.push(performance.now() - Number(event.string())) });

const startMs = performance.now();
console.error("started");
let sent = 0;
setInterval(() => {
  const due = ((performance.now() - startMs) * Number(perSecond)) / 1e3;
  for (; sent < due; sent += 1) client.publish("bare.events", String(performance.now())).catch(console.error);
}, 1);
await sleep(Number(seconds) * 1e3);
process.stdout.write(String(latencies.sort((a, b) => a - b)[latencies.length >> 1]), () => process.exit());
