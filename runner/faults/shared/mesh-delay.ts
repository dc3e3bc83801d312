import type { FaultContext } from "../../kinds/index.ts";
import { resources, type KubernetesClient, type PodRef, type V1Pod } from "../../platform/index.ts";
import { patiently, waitUntil } from "../../recovery/index.ts";

/**
 * The annotations on a proxy's pod that request a delay and confirm it. There is no standard for this; docs/faults.md
 * describes what the proxy, or a sidecar, has to do.
 */
export const delayKeys = {
  /** Set to `true` in the template of pods that support delays. */
  takes: "firedrill.dev/takes-delay",
  /** The requested delay: {@link delayText}. If absent, nothing should be delayed. */
  delay: "firedrill.dev/delay",
  /** The proxy's confirmation: the same text once the delay applies, absent once it has stopped. */
  inForce: "firedrill.dev/delay-in-force",
} as const;

export interface Delay {
  /** Milliseconds. */
  readonly delay: number;
  /** Services as `service.namespace`; empty means all. */
  readonly of: readonly string[];
  /** The share of requests, such as `50%`. */
  readonly share: string;
}

/** The JSON that is written on the pod. */
export function delayText({ delay, of, share }: Delay): string {
  return JSON.stringify({ ms: delay, services: of, percent: Number.parseFloat(share) });
}

/** The delay that is currently requested on the pod. */
export function asksFor({ metadata }: V1Pod): string | undefined {
  return metadata?.annotations?.[delayKeys.delay];
}

/**
 * Waits until the pod's proxy confirms this delay (undefined: no delay), or the pod is gone.
 *
 * @throws Error when there is no confirmation within `forMs`; the signal's reason
 */
export async function untilInForce(
  client: KubernetesClient,
  { namespace, name, uid }: PodRef,
  delay: string | undefined,
  forMs: number,
  context: FaultContext,
): Promise<void> {
  const otherwise = `${name}: its proxy has not confirmed that it ${delay === undefined ? "has stopped delaying requests" : "is delaying requests"} (annotation ${delayKeys.inForce})`;
  await waitUntil(context, forMs, otherwise, async () => {
    const pod = await patiently(context, () =>
      client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal: context.signal }),
    );
    return pod?.metadata?.uid !== uid || pod.metadata.annotations?.[delayKeys.inForce] === delay;
  });
}
