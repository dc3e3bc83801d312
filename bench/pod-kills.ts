/** The longest blind spot in a run on 3,000 pods, 50 of which are killed at once. */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { Etcd3 } from "etcd3";
import { startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { printFigures } from "./figures.ts";
import { fillCluster, size, touchPod } from "./kubernetes-scale/cluster.ts";

const main = join(import.meta.dirname, "../cli/main.js");
const cluster = { ...size, deployments: 30 };
const killed = 50;

const drill = {
  name: "pod-kills",
  title: "Kill some pods of a large cluster",
  why: "To see whether firedrill keeps up",
  probes: { pods: { kind: "pods-ready", select: { namespace: "shop" } } },
  baseline: { for: "5s" },
  faults: [{ id: "kill", kind: "pod-kill", select: { namespace: "shop", labels: { app: "service-*" }, pick: killed } }],
  slos: [{ name: "pods are back", probe: "pods", recoversWithin: "1m" }],
  limits: { pods: killed },
  recovery: { timeout: "1m", stableFor: "5s" },
};

/** Loaded into firedrill's process: it notes, by the wall clock, each turn of the event loop that comes late. */
const stopwatch = (file: string): string => `
  import { appendFileSync } from 'node:fs';
  let last = Date.now();
  setInterval(() => {
    const now = Date.now();
    if (now - last > 15) appendFileSync(${JSON.stringify(file)}, last + ' ' + (now - last - 5) + '\\n');
    last = now;
  }, 5).unref();`;

const server = await startLocalApiServer();
const folder = mkdtempSync(join(tmpdir(), "firedrill-bench-"));
try {
  await fillCluster(server.store, cluster);
  const [environmentFile, drillFile, lateFile] = ["environment.yaml", "drill.yaml", "late"].map((name) =>
    join(folder, name),
  ) as [string, string, string];
  const clusterUid = (await server.call("GET", "/api/v1/namespaces/kube-system")).metadata.uid;
  writeFileSync(
    environmentFile,
    JSON.stringify({ name: "bench", kubernetes: { kubeconfig: server.kubeconfig, context: "local", clusterUid } }),
  );
  writeFileSync(drillFile, JSON.stringify(drill));
  const replacing = await replacePods(server.store);
  const preload = `data:text/javascript,${encodeURIComponent(stopwatch(lateFile))}`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    "--import",
    preload,
    main,
    "run",
    drillFile,
    "--env",
    environmentFile,
    "--out",
    join(folder, "runs"),
    "--yes",
  ]);
  await replacing.cancel();
  process.stdout.write(`${/^.*HELD.*$/m.exec(stdout)![0]}\n`);
  const late = readFileSync(lateFile, "utf8")
    .trim()
    .split("\n")
    .map((line) => line.split(" ").map(Number) as [number, number]);
  const whilePodsChanged = late.filter(
    ([atMs, lateMs]) => atMs + lateMs >= replacing.span.fromMs && atMs <= replacing.span.toMs,
  );
  printFigures([
    {
      what: `${cluster.deployments * cluster.podsOfEach} pods, ${killed} killed: longest time not looking`,
      measured: Math.max(10, ...whilePodsChanged.map(([, lateMs]) => lateMs)),
      limit: 250,
      unit: "ms",
    },
  ]);
} finally {
  await server.close();
  rmSync(folder, { recursive: true });
}

/** Plays controller and kubelet: each deleted pod is replaced at once, and its replacement is ready a second later. */
async function replacePods(
  etcd: Etcd3,
): Promise<{ readonly span: { fromMs: number; toMs: number }; cancel(): Promise<void> }> {
  const watcher = await etcd.watch().prefix("/registry/pods/shop/").only("put").create();
  const span = { fromMs: Infinity, toMs: 0 };
  const replacements: Promise<void>[] = [];
  const replace = async (key: Buffer, pod: number): Promise<void> => {
    const deployment = Number(/service-(\d+)/.exec(key.toString())![1]);
    span.fromMs = Math.min(span.fromMs, Date.now());
    await etcd.delete().key(key);
    await touchPod(etcd, deployment, pod, false);
    await sleep(1_000);
    await touchPod(etcd, deployment, pod, true);
    span.toMs = Date.now() + 1_000;
  };
  // The API server writes protobuf, and writes a pod only to mark it as deleted. What is written here is JSON.
  watcher.on("put", ({ key, value }) => {
    if (!value.toString().startsWith("{")) replacements.push(replace(key, size.podsOfEach + replacements.length));
  });
  return {
    span,
    async cancel() {
      await Promise.all([watcher.cancel(), ...replacements]);
    },
  };
}
