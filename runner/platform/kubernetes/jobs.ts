/** Jobs that run one pod for a probe or a fault. */
import type { V1Job, V1Pod } from "@kubernetes/client-node";
import { isReady, isTerminalPhase } from "../../kubernetes-model/index.ts";
import { requestFor, resources } from "./api.ts";
import type { KubernetesClient, KubernetesObject } from "./client.ts";
import type { CallOptions } from "./connection.ts";
import { unlessGone } from "./failure.ts";

/** What a pod has yet to become. */
export interface StartObstacle {
  readonly stage: "admitted" | "scheduled" | "pulled" | "started" | "ready";
  /** In the platform's own words, if it has any. */
  readonly message: string | undefined;
  /** Something has failed, as opposed to taking its time. */
  readonly hasFailed?: true;
}

interface Event extends KubernetesObject {
  readonly message?: string;
}

/** The pod of a Job, and what keeps it from being ready; no obstacle once it is. */
export async function jobProgress(
  client: KubernetesClient,
  { metadata: { name, namespace, uid } = {} }: V1Job,
  options?: CallOptions,
): Promise<{ readonly pod?: V1Pod; readonly obstacle?: StartObstacle }> {
  const lastWarning = async (of: string | undefined): Promise<string | undefined> => {
    const scope = { namespace, fieldSelector: `involvedObject.uid=${of},type=Warning` };
    return (await client.all(resources.events, scope, ({ message }: Event) => message, options)).at(-1);
  };
  const pods = await client.all(
    resources.pods,
    { namespace, labelSelector: `job-name=${name}` },
    (pod: V1Pod) => (pod.metadata?.deletionTimestamp ? undefined : pod),
    options,
  );
  const pod = pods.find(({ status }) => status?.phase !== "Failed") ?? pods[0];
  if (!pod) {
    // Quotas and webhooks refuse the pod, not the Job, and only an event says why.
    const refusal = (await lastWarning(uid))?.replace(/^Error creating: (Internal error occurred: )?/, "");
    const message = refusal ?? "the Job controller created no pod";
    return { obstacle: { stage: "admitted", message, ...(refusal !== undefined && { hasFailed: true }) } };
  }
  const obstacle = obstacleOf(pod);
  if (!obstacle) return { pod };
  return { pod, obstacle: { ...obstacle, message: obstacle.message ?? (await lastWarning(pod.metadata?.uid)) } };
}

function obstacleOf({ spec, status = {} }: V1Pod): StartObstacle | undefined {
  const condition = (type: string) => status.conditions?.find((one) => one.type === type);
  if (isReady({ status })) return undefined;
  if (!spec?.nodeName)
    return { stage: "scheduled", message: condition("PodScheduled")?.message?.replace(/\.? preemption:.*/s, "") };
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  for (const { name, state, lastState } of containers) {
    const { reason = "", message = reason } = state?.waiting ?? {};
    if (/Image|Registry/.test(reason)) return { stage: "pulled", message, hasFailed: true };
    if (reason.endsWith("Error")) return { stage: "started", message, hasFailed: true };
    // It may only be waiting for its proxy, and work after a restart.
    const ended = state?.terminated ?? (state?.waiting && lastState?.terminated);
    if (ended?.exitCode)
      return {
        stage: "started",
        message: `container ${name} exited with code ${ended.exitCode} (${ended.message ?? ended.reason})`,
      };
  }
  if (isTerminalPhase(status.phase))
    return { stage: "started", message: status.message ?? "its containers have ended", hasFailed: true };
  return { stage: containers.some(({ state }) => state?.running) ? "ready" : "started", message: undefined };
}

/** Deletes a Job with all that it owns: by default, its pods would stay. It is fine if it is already gone. */
export async function deleteJob(
  { connection }: Pick<KubernetesClient, "connection">,
  job: { readonly namespace: string; readonly name: string },
  options?: CallOptions,
): Promise<void> {
  const body = { apiVersion: "v1", kind: "DeleteOptions", propagationPolicy: "Background" };
  await unlessGone(
    connection.request({ ...requestFor("delete", { resource: resources.jobs, ...job }), body }, options),
  );
}
