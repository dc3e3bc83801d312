/**
 * A whole run on 3,000 pods, 50 of which are killed at once: the longest gap in firedrill's checks while
 * pods change. The bare minimum is an idle process during the same time.
 */
import "../test/isolation/script.ts";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Etcd3 } from "etcd3";
import { median } from "../runner/history/statistics.ts";
import { sectionsFor, startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { fillCluster, podKills, size, touchPod } from "./cluster.ts";
import { printFigures } from "./figures.ts";
import { drillIn, main, scratch, scratchFile, start } from "./measure.ts";

/** Node's arguments for a process that logs every gap between the turns of its event loop, by the wall clock. */
const logsGaps = (file: string): string[] => [
  "-r",
  scratchFile(
    `${file}.cjs`,
    `let last = Date.now();
    setInterval(() => {
      const now = Date.now();
      if (now - last > 8) require("fs").appendFileSync(${JSON.stringify(scratchFile(file, ""))}, last + " " + now + "\\n");
      last = now;
    }, 5).unref();`,
  ),
];

function longestGap(file: string, { fromMs, toMs }: { fromMs: number; toMs: number }): number {
  const lines = readFileSync(join(scratch, file), "utf8").split("\n");
  const gaps = lines.map((line) => line.split(" ").map(Number) as [number, number]);
  return Math.max(8, ...gaps.flatMap(([from, to]) => (to >= fromMs && from <= toMs ? [to - from] : [])));
}

const server = await startLocalApiServer();
const idle = start(process.execPath, [...logsGaps("idle"), "-e", "setTimeout(() => {}, 600_000)"]);
idle.ended.catch(() => "it is killed below");
try {
  await fillCluster(server.store, { ...size, deployments: 30 });
  const drill = drillIn(await sectionsFor(server), podKills);
  const spans = [];
  for (let round = 1; round <= 3; round += 1) {
    const replacing = await replacePods(server.store, round * size.podsOfEach);
    const run = [main, "run", ...drill, "--out", join(scratch, "runs"), "--yes"];
    await start(process.execPath, [...logsGaps(`run-${round}`), ...run]).ended;
    await replacing.cancel();
    spans.push({ ours: longestGap(`run-${round}`, replacing.span), idle: longestGap("idle", replacing.span) });
  }
  process.stdout.write(`longest gaps: ${spans.map(({ ours }) => ours).join(", ")} ms\n`);
  printFigures([
    {
      what: "3,000 pods, 50 killed: the longest time not looking",
      measured: median(spans.map(({ ours }) => ours)),
      unit: "ms",
      maxRatio: 17.5,
      beside: { what: "an idle process", measured: median(spans.map((one) => one.idle)) },
    },
  ]);
} finally {
  idle.child.kill();
  await server.close();
}
// The closed watches of etcd3 would keep this process alive for a minute.
process.exit();

/** Plays controller and kubelet: each deleted pod is replaced at once, and its replacement is ready a second later. */
async function replacePods(etcd: Etcd3, firstPod: number) {
  const watcher = await etcd.watch().prefix("/registry/pods/shop/").only("put").create();
  const span = { fromMs: Infinity, toMs: 0 };
  const replacements: Promise<void>[] = [];
  const replace = async (key: Buffer, pod: number): Promise<void> => {
    const deployment = Number(/service-(\d+)/.exec(key.toString())![1]);
    // The deletions were sent a little earlier.
    span.fromMs = Math.min(span.fromMs, Date.now() - 200);
    await etcd.delete().key(key);
    await touchPod(etcd, deployment, pod, false);
    await sleep(1_000);
    await touchPod(etcd, deployment, pod, true);
    span.toMs = Date.now() + 1_000;
  };
  // The API server writes protobuf, and writes a pod only to mark it as deleted. What is written here is JSON.
  watcher.on("put", ({ key, value }) => {
    if (!value.toString().startsWith("{")) replacements.push(replace(key, firstPod + replacements.length));
  });
  return {
    span,
    async cancel() {
      await Promise.all([watcher.cancel(), ...replacements]);
    },
  };
}
