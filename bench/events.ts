/** What a run costs while it publishes and follows 2,000 events a second over NATS, and how late they arrive. */
import { ascending, quantile } from "../runner/core/answer.ts";
import { readJournal } from "../runner/journal/read-journal.ts";
import { makeStream, startLocalNats } from "../test/e2e/local-nats.ts";
import { printFigures } from "./figures.ts";
import { probing } from "./measure.ts";

const rate = "2000/s";
const nats = await startLocalNats(1);
try {
  await makeStream(nats, "bench", 1);
  const { cpuPercent, megabytes, run } = await probing(
    { events: { nats: { servers: nats.servers[0] }, topics: ["bench.*"], maxRate: rate } },
    { kind: "events", topic: "bench.events", rate, keys: 100 },
    10,
  );
  const sent: number[] = [];
  const latencies: number[] = [];
  const entries = [...readJournal(run).entries].filter((entry) => entry.type === "events");
  for (const { published } of entries)
    for (let index = 0; index < published.length; index += 3) sent[published[index]!] = published[index + 1]!;
  for (const { arrived } of entries)
    for (let index = 0; index < arrived.length; index += 2)
      latencies.push(arrived[index + 1]! - sent[arrived[index]!]!);
  latencies.sort(ascending);
  printFigures([
    { what: "2,000 a second, published and followed, CPU", measured: cpuPercent, limit: 50, unit: "% of a core" },
    { what: "… memory", measured: megabytes, limit: 200, unit: "MB" },
    { what: "… delivery latency, p50", measured: quantile(latencies, 0.5)!, limit: 5, unit: "ms" },
    { what: "… arrived", measured: (100 * latencies.length) / sent.length, limit: 100, unit: "%", atLeast: true },
  ]);
} finally {
  await nats.close();
}
