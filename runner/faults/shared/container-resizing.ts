import type { FaultContext } from "../../kinds/index.ts";
import {
  isConflict,
  isGone,
  resources,
  type CpuAmounts,
  type KubernetesClient,
  type PodRef,
  type V1Pod,
} from "../../platform/index.ts";
import { patiently } from "../../recovery/index.ts";
import { containerOf, isSameCpu, limitInForce, resizeObstacle } from "./container-cpu.ts";

/** One container of one specific pod. */
export interface ContainerRef extends PodRef {
  readonly container: string;
}

/** A resize that was requested from a kubelet. */
export interface Resize extends ContainerRef {
  readonly limit: string;
  /** The pod's generation after the request. */
  readonly generation: number | undefined;
}

/** `other` is a limit that someone else has set in the meantime. */
export type Resized = { readonly resized: Resize } | { readonly gone: true } | { readonly other: string };

const again = { everyMs: 300 };

/**
 * Changes a container's CPU if it still has the expected value, or already has the new one. Each attempt is conditional
 * on the resource version it read, so it never overwrites a concurrent change, and an abandoned attempt can't take
 * effect later.
 *
 * @throws KubernetesFailure for what the API refuses; the signal's reason
 */
export async function resizeFrom(
  client: KubernetesClient,
  ref: ContainerRef,
  from: CpuAmounts,
  to: CpuAmounts,
  context: FaultContext,
): Promise<Resized> {
  const { namespace, name, uid, container } = ref;
  const { signal, clock } = context;
  for (;;) {
    const pod = await read(client, ref, context);
    if (!pod) return { gone: true };
    const limit = containerOf(pod, container)?.resources?.limits?.["cpu"];
    const { resourceVersion, generation } = pod.metadata!;
    if (isSameCpu(limit, to.limit)) return { resized: { ...ref, limit: to.limit, generation } };
    if (!isSameCpu(limit, from.limit)) return { other: limit ?? "none" };
    try {
      const changed = await patiently(context, () =>
        client.resizePod({ namespace, name, uid, resourceVersion }, container, to, { signal }),
      );
      return { resized: { ...ref, limit: to.limit, generation: changed.metadata?.generation } };
    } catch (error) {
      if (isGone(error) && !(await read(client, ref, context))) return { gone: true };
      if (!isConflict(error)) throw error;
    }
    await clock.sleep(again.everyMs, signal);
  }
}

/**
 * Waits until the kubelet reports the limit as applied, or the pod is gone or finished.
 *
 * @throws Error when the kubelet reports it as infeasible, or reports nothing within `forMs`; the signal's reason
 */
export async function untilInForce(
  client: KubernetesClient,
  { limit, generation, ...ref }: Resize,
  forMs: number,
  context: FaultContext,
): Promise<void> {
  const { clock, signal, stopping } = context;
  const untilMs = clock.now() + forMs;
  for (;;) {
    const pod = await read(client, ref, context);
    if (!pod || isOver(pod) || isSameCpu(limitInForce(pod, ref.container), limit)) break;
    const obstacle = resizeObstacle(pod, generation);
    const waits = `${ref.name}: the CPU limit of ${limit} for ${ref.container} has not been applied: ${obstacle?.text ?? "its kubelet has not reported on it"}`;
    if (obstacle?.final || clock.now() >= untilMs) throw new Error(waits);
    stopping?.throwIfAborted();
    context.awaits?.(waits);
    await clock.sleep(again.everyMs, signal);
  }
  context.awaits?.(undefined);
}

const isOver = ({ status }: V1Pod): boolean => status?.phase === "Succeeded" || status?.phase === "Failed";

/** This exact pod; undefined if it is gone or was replaced by one with the same name. */
async function read(
  client: KubernetesClient,
  { namespace, name, uid }: PodRef,
  context: FaultContext,
): Promise<V1Pod | undefined> {
  const pod = await patiently(context, () =>
    client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal: context.signal }),
  );
  return pod?.metadata?.uid === uid ? pod : undefined;
}
