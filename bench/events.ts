/**
 * What a run costs while it publishes and follows 2,000 events a second over NATS, and how late they arrive; beside the
 * NATS client alone.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ascending, quantile } from "../runner/core/answer.ts";
import { readJournal } from "../runner/journal/read-journal.ts";
import { makeStream, startLocalNats } from "../test/e2e/local-nats.ts";
import { printFigures } from "./figures.ts";
import { costOf, memoryFigure, probing, start } from "./measure.ts";

const [perSecond, settleSeconds, seconds] = [2_000, 4, 10];
const rate = `${perSecond}/s`;
const nats = await startLocalNats(1);
try {
  await makeStream(nats, "bench", 1);
  const { cpuPercent, megabytes, run } = await probing(
    { events: { nats: { servers: nats.servers[0] }, topics: ["bench.*"], maxRate: rate } },
    { kind: "events", topic: "bench.events", rate, keys: 100 },
    seconds,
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

  await makeStream(nats, "bare", 1);
  const args = [nats.servers[0]!, `${perSecond}`, `${settleSeconds + seconds + 1}`];
  const { child, ended } = start(process.execPath, [join(import.meta.dirname, "events/bare.ts"), ...args]);
  const [bare, { stdout }] = await Promise.all([
    sleep(settleSeconds * 1e3).then(() => costOf(child.pid!, seconds)),
    ended,
  ]);
  const alone = (measured: number) => ({ what: "the NATS client alone", measured });
  printFigures([
    {
      what: "2,000 a second, published and followed, CPU",
      measured: cpuPercent,
      unit: "% of a core",
      beside: alone(bare.cpuPercent),
      maxRatio: 1.6,
    },
    await memoryFigure("… memory", megabytes, 4.15),
    {
      what: "… delivery latency, p50",
      measured: quantile(latencies, 0.5)!,
      unit: "ms",
      beside: alone(Number(stdout)),
      maxRatio: 6,
    },
    {
      what: "… arrived",
      measured: (100 * latencies.length) / sent.length,
      limit: 100,
      unit: "% of events",
      atLeast: true,
    },
  ]);
} finally {
  await nats.close();
}
