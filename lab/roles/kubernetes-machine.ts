import type { Timing } from "../hypervisor.ts";
import type { KubeAssets } from "../kubernetes/assets/programs.ts";
import { labProgram, paths } from "../mounts.ts";
import { saysEnd, startsNow, waitsToStart } from "./service.ts";

/** Small heaps: a dozen of these run on one computer. */
const flags = ["--max-semi-space-size=1"];

const masterProgram = "control-plane";
const workerProgram = "node";

/** The programs of masters and workers, each as a command that loads it and does nothing. */
export const kubernetesPrograms = [masterProgram, workerProgram].map((program) => [
  paths.node,
  ...flags,
  labProgram(`kubernetes/${program}`),
  "--check",
]);

export const kubernetesMasterUserData = (timing: Timing, { version }: KubeAssets): string =>
  userData("kubernetes-master", masterProgram, timing, version);

/**
 * The user data of a worker: it keeps its kubelet running. @param cgroup the lab's folder in the trees of control
 * groups
 */
export const kubernetesWorkerUserData = (timing: Timing, cgroup: string): string =>
  userData("kubernetes-worker", workerProgram, timing, cgroup);

function userData(role: string, program: string, timing: Timing, ...more: readonly string[]): string {
  return `#!/bin/sh
# Role ${role}
export NODE_NO_WARNINGS=1 NODE_COMPILE_CACHE=${paths.cache}
while :; do
  ${startsNow}
  ${paths.node} ${flags.join(" ")} ${labProgram(`kubernetes/${program}`)} ${[timing.name, ...more].join(" ")}
  ${saysEnd(program)}
  ${waitsToStart}
done
`;
}
