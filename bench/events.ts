/**
 * What a run costs while it publishes and follows events, and how late they arrive; beside the client library alone.
 * Takes `nats` or `kafka`, and measures both by default.
 */
import "../test/isolation/script.ts";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ascending, quantile } from "../runner/core/answer.ts";
import { readJournal } from "../runner/journal/read-journal.ts";
import { makeStream, startLocalNats } from "../test/e2e/local-nats.ts";
import { startLocalBrokers } from "../test/kafka/local-brokers.ts";
import { printFigures } from "./figures.ts";
import { byTurns, costOf, max, memoryFigure, probing, root, start } from "./measure.ts";
import { outside } from "../test/isolation/network.ts";

const [settleSeconds, seconds] = [4, 30];
const rounds = 3;
const systems = {
  nats: { name: "NATS", key: "servers", perSecond: 2_000, maxMemory: 4.15 },
  kafka: { name: "Kafka", key: "brokers", perSecond: 1_000, maxMemory: 5.5 },
};
const isWanted = (system: string): boolean => process.argv.length === 2 || process.argv.includes(system);

if (isWanted("nats")) {
  const nats = await startLocalNats(1);
  try {
    for (const name of ["bench", "bare"]) await makeStream(nats, name, 1);
    await measure("nats", nats.servers[0]!);
  } finally {
    await nats.close();
  }
}
if (isWanted("kafka")) {
  await start(...outside("sh", "scripts/setup.sh", "kafka"), { cwd: root }).ended;
  const kafka = await startLocalBrokers(3);
  try {
    for (const name of ["bench", "bare"]) await kafka.createTopic(`${name}.events`, 6, { "min.insync.replicas": "2" });
    await measure("kafka", kafka.brokers[0]!);
  } finally {
    await kafka.close();
  }
}

type System = keyof typeof systems;

function probeFor(forSeconds: number, system: System, address: string) {
  const { key, perSecond } = systems[system];
  const rate = `${perSecond}/s`;
  const environment = { events: { [system]: { [key]: address }, topics: ["bench.*"], maxRate: rate } };
  const probe = { kind: "events", topic: "bench.events", rate, keys: 100 };
  return probing(environment, probe, forSeconds);
}

async function measureRun(system: System, address: string) {
  const { run, ...cost } = await probeFor(seconds, system, address);
  const sent: number[] = [];
  const latencies: number[] = [];
  const acknowledged: number[] = [];
  const delivered = new Set<number>();
  const entries = [...readJournal(run).entries].filter((entry) => entry.type === "events");
  for (const { published } of entries)
    for (let index = 0; index < published.length; index += 3) {
      sent[published[index]!] = published[index + 1]!;
      // Brokers that have just started may time out, and owe nothing for those events.
      if (published[index + 2]! >= 0) acknowledged.push(published[index]!);
    }
  for (const { arrived } of entries)
    for (let index = 0; index < arrived.length; index += 2) {
      delivered.add(arrived[index]!);
      latencies.push(arrived[index + 1]! - sent[arrived[index]!]!);
    }
  const arrivedPercent = (100 * acknowledged.filter((n) => delivered.has(n)).length) / acknowledged.length;
  return { ...cost, latencyMs: quantile(latencies.sort(ascending), 0.5)!, arrivedPercent };
}

/** It doesn't count what arrives. */
async function measureClient(system: System, address: string) {
  const args = [address, `${systems[system].perSecond}`, `${settleSeconds + seconds + 1}`];
  const { child, ended } = start(process.execPath, [join(import.meta.dirname, `events/bare-${system}.ts`), ...args]);
  await once(child.stderr, "data");
  const [cost, { stdout }] = await Promise.all([
    sleep(settleSeconds * 1e3).then(() => costOf(child.pid!, seconds)),
    ended,
  ]);
  return { ...cost, latencyMs: Number(stdout), arrivedPercent: Number.NaN };
}

async function measure(system: System, address: string): Promise<void> {
  const { name, perSecond, maxMemory } = systems[system];
  // Fills the compile cache.
  await probeFor(1, system, address);
  const candidates = { run: () => measureRun(system, address), client: () => measureClient(system, address) };
  const of = await byTurns(rounds, candidates, { warmUp: false });
  const cpuPercent = of("run", "cpuPercent");
  const alone = (measured: number) => ({ what: `the ${name} client alone`, measured });
  printFigures([
    {
      what: `${name}: ${perSecond.toLocaleString("en")} a second, published and followed, CPU`,
      measured: cpuPercent,
      unit: "% of a core",
      beside: alone(of("client", "cpuPercent")),
      maxRatio: 1.6,
    },
    ...(system === "kafka"
      ? [
          {
            what: "… of one core",
            measured: cpuPercent,
            unit: "% of a core",
            beside: { what: "one core", measured: 100 },
            maxRatio: 0.25,
          },
        ]
      : []),
    await memoryFigure("… memory", of("run", "megabytes", max), maxMemory),
    {
      what: "… delivery latency, p50",
      measured: of("run", "latencyMs"),
      unit: "ms",
      beside: alone(of("client", "latencyMs")),
      maxRatio: 6,
    },
    {
      what: "… arrived, of those acknowledged",
      measured: of("run", "arrivedPercent", (all) => Math.min(...all)),
      limit: 100,
      unit: "% of events",
      atLeast: true,
    },
  ]);
}
