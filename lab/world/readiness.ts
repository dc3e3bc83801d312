import { writeFileSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import type { Aws } from "../aws/index.ts";
import { LabError, messageOf } from "../errors.ts";
import { clusterHealth, enableAuth, type ClusterHealth } from "../health.ts";
import type { Timing } from "../hypervisor.ts";
import { failureIn } from "../kubernetes/assets/keep-running.ts";
import { clusterStatus, makeSpecimens, type ClusterStatus } from "../kubernetes/cluster.ts";
import { masterGroup } from "../kubernetes/names.ts";
import { etcdDomain, members } from "../names.ts";
import { keptLog } from "../config.ts";
import { edgeTrouble } from "./edge.ts";
import type { Lab, LabKubernetes } from "./lab.ts";

const lookEveryMs = 150;

/** Many times what it takes, so that only a lab that will never be healthy gives up. */
export const wholeWithinMs = (timing: Timing): number =>
  60_000 + 3 * (timing.launchMs + timing.bootMs + timing.attachMs);

export async function waitUntilMachinesRun(lab: Lab): Promise<void> {
  const deadline = performance.now() + wholeWithinMs(lab.timing);
  for (;;) {
    const running = lab.hypervisor.machines().filter(({ spec }) => spec.name?.endsWith(etcdDomain)).length;
    if (running === members.length) return lab.progress.step(`${running} machines are running`);
    if (performance.now() > deadline) return;
    await wait(lookEveryMs);
  }
}

/** Waits until all nine etcd members are healthy and follow one leader. On timeout, says who is missing and why. */
export async function waitUntilWhole(lab: Lab): Promise<ClusterHealth> {
  const deadline = performance.now() + wholeWithinMs(lab.timing);
  let healthy = 0;
  for (;;) {
    const cluster = await clusterHealth(lab.zone.addressOf);
    const count = cluster.members.filter((each) => each.healthy).length;
    if (count > healthy && !cluster.whole)
      lab.progress.step(`${count} of ${cluster.members.length} etcd members are healthy`);
    healthy = Math.max(healthy, count);
    if (cluster.whole) {
      lab.progress.step(`${count} etcd members are healthy and agree on a leader`);
      return cluster;
    }
    refuseFailure(lab);
    if (performance.now() > deadline) throw new Error(`etcd did not come up: ${whoIsMissing(cluster)}`);
    await wait(lookEveryMs);
  }
}

export async function wantLogin({ zone }: Lab): Promise<void> {
  await enableAuth(zone.addressOf(members[0]!.name)!);
}

/** Waits until the API answers, all workers are ready and the specimen workloads run, creating those if needed. */
export async function waitUntilClusterWhole(lab: Lab, kubernetes: LabKubernetes): Promise<ClusterStatus> {
  const deadline =
    performance.now() + wholeWithinMs(lab.timing) + mastersExtraMs + (lab.config.specimen ? specimenExtraMs : 0);
  let made = false;
  let said = 0;
  for (;;) {
    const status = await clusterStatus(kubernetes.client, kubernetes.specimens);
    refuseFailure(lab);
    if (status.whole) {
      lab.progress.step(`${status.nodes.length} nodes and ${status.pods.length} pods are ready`);
      return status;
    }
    if (!made && status.clusterUid !== null) {
      made = await specimensMade(lab, kubernetes);
      if (made) lab.progress.step("the Kubernetes API is responding");
    }
    const ready = status.nodes.filter((node) => node.ready).length;
    if (ready > said && ready === status.nodes.length) lab.progress.step(`${ready} nodes are ready`);
    said = Math.max(said, ready);
    if (performance.now() > deadline) throw new Error(`Kubernetes did not come up: ${status.trouble}`);
    // Inspecting all pods and consoles takes processor time that the cluster needs to come up.
    await wait(2 * lookEveryMs);
  }
}

/** Waits until customers are served in all zones. */
export async function waitUntilServed(aws: Aws, { timing, progress }: Pick<Lab, "timing" | "progress">): Promise<void> {
  const deadline = performance.now() + wholeWithinMs(timing);
  for (let trouble = edgeTrouble(aws); trouble !== null; trouble = edgeTrouble(aws)) {
    if (performance.now() > deadline) throw new Error(trouble);
    await wait(lookEveryMs);
  }
  progress.step("a load balancer in three zones");
}

/** Nine programs of up to a hundred megabytes, on a busy computer. */
const mastersExtraMs = 120_000;

/** Two dozen more pods, each its own Node process. */
const specimenExtraMs = 60_000;

/** This much of a log is enough to show the cause. */
const toldLines = 12;

/** @throws LabError when a program keeps exiting on a machine; its log is kept, as the lab isn't */
function refuseFailure(lab: Lab): void {
  for (const { spec } of lab.hypervisor.machines()) {
    const failure = failureIn(lab.hypervisor.consoleOf(spec.instanceId)?.text() ?? "");
    if (!failure) continue;
    const { program, how, lines } = failure;
    const file = keptLog(lab.config, program);
    writeFileSync(file, `${lines.join("\n")}\n`, { mode: 0o600 });
    const from =
      lab.config.kubeAssets && spec.name === masterGroup
        ? `from ${lab.config.kubeAssets.folder}`
        : `on ${spec.name ?? spec.instanceId}`;
    throw new LabError(
      "start-failed",
      `${program} ${from} keeps exiting, most recently with ${how}; the end of its log, which is kept in ${file}:\n` +
        lines
          .slice(-toldLines)
          .map((line) => `  ${line}`)
          .join("\n"),
    );
  }
}

/** @returns false when the API doesn't take them yet */
async function specimensMade(lab: Lab, { client, specimens }: LabKubernetes): Promise<boolean> {
  try {
    await makeSpecimens(client, specimens);
    return true;
  } catch (error) {
    lab.log(`the specimen workloads can't be created yet: ${messageOf(error)}`);
    return false;
  }
}

export function whoIsMissing(cluster: ClusterHealth): string {
  const missing = cluster.members.filter((each) => !each.healthy);
  if (missing.length === 0) return "the members do not agree on a leader";
  return missing.map((each) => `${each.member.short} ${each.trouble ?? "is not healthy"}`).join("; ");
}
