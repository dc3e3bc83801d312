/**
 * Publishes and follows events with the Kafka library's own producer and consumer, in batches as large as firedrill's.
 * Prints their median delivery latency, in milliseconds.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Consumer, ProduceAcks, Producer, stringDeserializers, stringSerializers } from "@platformatic/kafka";

const [broker, perSecond, seconds] = process.argv.slice(2) as [string, string, string];
const [access, topic] = [{ clientId: "bare", bootstrapBrokers: [broker], retries: 20 }, "bare.events"];
const producer = new Producer({ ...access, serializers: stringSerializers });
const consumer = new Consumer({ ...access, groupId: `bare-${process.pid}`, deserializers: stringDeserializers });
const latencies: number[] = [];
const stream = await consumer.consume({ topics: [topic], autocommit: false, maxWaitTime: 250 });
stream.on("data", ({ value }) => void latencies.push(performance.now() - Number(value)));

const spacingMs = 1e3 / Number(perSecond);
const startMs = performance.now();
console.error("started");
for (let sent = 0; performance.now() < startMs + Number(seconds) * 1e3;) {
  const messages = [];
  for (; startMs + sent * spacingMs <= performance.now(); sent += 1)
    messages.push({ topic, key: String(sent % 100), value: String(startMs + sent * spacingMs) });
  await Promise.all([producer.send({ acks: ProduceAcks.ALL, messages }), sleep(10)]);
}
process.stdout.write(String(latencies.sort((a, b) => a - b)[latencies.length >> 1]), () => process.exit());
