// Starts and removes the cluster.
import { spawn } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, rmSync } from "node:fs";
import type { V1NodeList } from "@kubernetes/client-node";
import { put, textAt } from "../../scratch.ts";
import { api, apply, rolledOut, until } from "./api.ts";
import { bootCommand } from "./boot.ts";
import { createGroups, removeGroups, thawGroups } from "./cgroups.ts";
import { addStandardImages } from "./images.ts";
import { install } from "./install.ts";
import { inState, nodes, programPath } from "./layout.ts";
import { clusterDns } from "./manifests.ts";
import { pidOf } from "./processes.ts";
import { startStackedEtcd } from "./stacked-etcd.ts";

export const isUp = (): boolean => pidOf("cluster") !== undefined && existsSync(inState("ready"));

/** Starts a cluster that outlives this process, unless one is up. If that fails, only its files remain, with the logs. */
export async function up(say: (line: string) => void, { isStacked = false } = {}): Promise<void> {
  if (process.getuid?.() !== 0) throw new Error("real kubelets need root on Linux");
  if (isUp()) return;
  if (pidOf("cluster") !== undefined) {
    throw new Error(
      "the cluster is still starting, or its start was interrupted; wait, or run: npm run kubelets -- down",
    );
  }
  await down();
  await install(say);
  say(`starting ${nodes.length} nodes, with their logs in ${inState()}`);
  try {
    await boot(isStacked);
    await addStandardImages();
    await apply(clusterDns(), "kube-system");
    await rolledOut("kube-system", "coredns");
    put(inState(), "ready", "");
  } catch (error) {
    await stop();
    throw error;
  }
}

async function boot(isStacked: boolean): Promise<void> {
  mkdirSync(inState(), { mode: 0o700 });
  const machines = await (await import("./machines.ts")).configureMachines(isStacked);
  createGroups(machines.map(({ name }) => name));
  const [program, ...args] = bootCommand(machines);
  const log = openSync(inState("boot.log"), "a");
  spawn(program, args, { cwd: "/", env: { PATH: programPath }, detached: true, stdio: ["ignore", log, log] }).unref();
  closeSync(log);
  if (isStacked) await startStackedEtcd();
  await until("the nodes to be ready", async () => {
    const errors = textAt(inState("boot.log"));
    if (errors !== "") throw new Error(`the cluster did not boot: ${errors}`);
    const { items } = await api<V1NodeList>("/api/v1/nodes").catch(() => ({ items: [] }));
    return items.filter((node) => node.spec?.taints === undefined).length === nodes.length;
  });
}

async function stop(): Promise<void> {
  const pid = pidOf("cluster");
  if (pid !== undefined) process.kill(pid, "SIGKILL");
  await until("the cluster's processes to end", () => {
    thawGroups();
    return pidOf("cluster") === undefined;
  });
  removeGroups();
}

/** Removes the cluster, or what a crash has left of it. The downloaded programs stay. */
export async function down(): Promise<void> {
  await stop();
  rmSync(inState(), { recursive: true, force: true });
}
