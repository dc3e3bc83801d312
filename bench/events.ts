/**
 * What it costs to publish 2,000 events a second and to follow each, over a real NATS server on this machine, and how
 * late the probe receives them.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { journalWords } from "../reports/words/endings.ts";
import { keepHeapSmall } from "../runner/core/process.ts";
import { createMask } from "../runner/core/mask.ts";
import { realClock as clock } from "../runner/core/clock.ts";
import { environmentSchema } from "../runner/environment/environment.ts";
import { openJournal } from "../runner/journal/journal-file.ts";
import { startWatching } from "../runner/execution/run-probes.ts";
import { loadKinds } from "../runner/kinds/kinds.ts";
import { connect } from "../runner/platform/clients.ts";
import type { Scenario } from "../scenarios/schema.ts";
import { makeStream, startLocalNats } from "../test/e2e/local-nats.ts";
import { printFigures } from "./figures.ts";

const perSecond = 2_000;
const settleMs = 3_000;
const measureMs = 10_000;

interface Cost {
  /** Of one core. */
  readonly cpuPercent: number;
  readonly rssMb: number;
  /** From publishing to delivery; both are on this machine. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly arrivedInPercent: number;
}

const [server] = process.argv.slice(2);
if (server !== undefined) process.stdout.write(JSON.stringify(await measure(server)));
else await report();

/** In a process of its own, as a run is. */
async function measure(servers: string): Promise<Cost> {
  keepHeapSmall();
  const folder = mkdtempSync(join(tmpdir(), "firedrill-bench-"));
  const journal = await openJournal({ folder, clock, mask: createMask() });
  const environment = environmentSchema.parse({
    name: "bench",
    events: { nats: { servers }, topics: ["bench.*"], maxRate: `${perSecond}/s` },
  });
  const world = connect(environment, { run: "bench", version: "bench", clock, mask: createMask() });
  const kinds = await loadKinds();
  const events = {
    kind: "events",
    ...kinds.probes["events"]!.schema.parse({ topic: "bench.events", rate: `${perSecond}/s`, keys: 100 }),
  };
  const watching = await startWatching({
    words: journalWords,
    scenario: { faults: [], probes: { events } } as unknown as Scenario,
    plan: { faults: [], zones: {}, quorum: null, blastRadius: { instances: 0, zonesLost: [], etcdMembersDown: 0 } },
    world,
    kinds,
    journal,
    clock,
    run: { id: "bench", drill: "bench" },
    hit: () => [],
    changes: () => [],
    inForce: () => undefined,
  });
  await sleep(settleMs);
  let rssBytes = 0;
  const sampling = setInterval(() => (rssBytes = Math.max(rssBytes, process.memoryUsage.rss())), 100);
  const before = process.cpuUsage();
  const startMs = performance.now();
  await sleep(measureMs);
  const { user, system } = process.cpuUsage(before);
  const tookMs = performance.now() - startMs;
  clearInterval(sampling);
  await watching.stop();
  await journal.close();
  await world.close();
  const latencies = latenciesIn(readFileSync(join(folder, "journal.ndjson"), "utf8"));
  rmSync(folder, { recursive: true });
  const at = (quantile: number): number => latencies.all[Math.floor(latencies.all.length * quantile)]!;
  return {
    cpuPercent: (user + system) / 10 / tookMs,
    rssMb: rssBytes / 1e6,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    arrivedInPercent: (100 * latencies.all.length) / latencies.published,
  };
}

function latenciesIn(journal: string): { readonly all: readonly number[]; readonly published: number } {
  const sent: number[] = [];
  const all: number[] = [];
  const entries = journal
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as { type: string; published: number[]; arrived: number[] })
    .filter(({ type }) => type === "events");
  for (const { published } of entries)
    for (let index = 0; index < published.length; index += 3) sent[published[index]!] = published[index + 1]!;
  for (const { arrived } of entries)
    for (let index = 0; index < arrived.length; index += 2) all.push(arrived[index + 1]! - sent[arrived[index]!]!);
  return { all: all.toSorted((a, b) => a - b), published: sent.length };
}

async function report(): Promise<void> {
  const nats = await startLocalNats(1);
  await makeStream(nats, "bench", 1);
  const child = spawn(process.execPath, [import.meta.filename, nats.servers[0]!], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let said = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (said += text));
  await once(child, "close");
  await nats.close();
  const { cpuPercent, rssMb, p50Ms, p99Ms, arrivedInPercent } = JSON.parse(said) as Cost;
  printFigures([
    {
      what: "2,000 events a second, published and followed: CPU",
      measured: cpuPercent,
      limit: 50,
      unit: "% of a core",
    },
    { what: "… memory", measured: rssMb, limit: 150, unit: "MB" },
    { what: "… delivery latency, p50", measured: p50Ms, limit: 5, unit: "ms" },
    { what: "… p99", measured: p99Ms, limit: 50, unit: "ms" },
    { what: "… arrived", measured: arrivedInPercent, limit: 100, unit: "%", atLeast: true },
  ]);
}
