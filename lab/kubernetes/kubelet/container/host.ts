import { rfc3339 } from "../../../time.ts";
import type { ContainerStatus, Pod } from "../../objects.ts";
import type { KubeletContext } from "../context.ts";
import type { Cgroup } from "../resource-limits.ts";
import type { ContainerProcess } from "../runtime/container-process.ts";
import type { Mount, Root } from "../runtime/root-folder.ts";
import type { ContainerSpec } from "../spec.ts";
import type { ContainerView } from "../pod-status.ts";

export interface Inside {
  readonly first: number;
  readonly joins: readonly string[];
  readonly root: Root;
  readonly env: Readonly<Record<string, string>>;
  readonly workingDir: string;
}

export interface ContainerHost {
  readonly context: KubeletContext;
  pod(): Pod;
  readonly folder: string;
  /** Undefined for a pod in the node's network. */
  readonly network: string | undefined;
  /** The PID namespace that the pod's containers share; undefined where each has its own. */
  readonly processes: string | undefined;
  readonly address: string;
  readonly hostname: string;
  readonly hosts: string;
  readonly restartPolicy: string;
  before(container: string): ContainerStatus | undefined;
  environment(container: ContainerSpec): Promise<Record<string, string>>;
  mounts(container: ContainerSpec): Mount[];
  changed(): void;
}

export interface Run {
  readonly process: ContainerProcess;
  readonly inside: Omit<Inside, "first">;
  readonly cgroup: Cgroup | undefined;
}

export interface ContainerParts {
  readonly spec: ContainerSpec;
  readonly host: ContainerHost;
  readonly view: ContainerView;
  /** Aborted when the container is to end for good. */
  readonly ending: AbortSignal;
  current(): Run | undefined;
  tell(type: "Normal" | "Warning", reason: string, message: string): void;
  /** Also notifies the pod. */
  show(change: Partial<ContainerView>): void;
}

/** How long a status shows the end of a run or a pull before it shows the back-off. */
export const shownEndedMs = 1_000;

/** A run under a kubelet that is gone ended with it, and nobody saw how. */
export function firstView(before: ContainerStatus | undefined): ContainerView {
  const hasRun = before?.containerID !== undefined;
  const lost = {
    exitCode: 137,
    reason: "ContainerStatusUnknown",
    message: "The container could not be located when the kubelet was started",
  };
  const { running, terminated } = before?.state ?? {};
  const ended =
    terminated ?? (running ? { ...lost, startedAt: running.startedAt ?? "", finishedAt: rfc3339() } : undefined);
  return {
    state: { waiting: { reason: "ContainerCreating" } },
    lastState: hasRun && ended ? { terminated: ended } : {},
    ready: false,
    started: false,
    restartCount: hasRun ? before.restartCount + 1 : 0,
    imageId: "",
    containerId: undefined,
    resources: undefined,
  };
}
