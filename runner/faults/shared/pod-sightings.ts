import type { Pod, Target } from "../../core/index.ts";
import type { ObserveContext, Sighting } from "../../kinds/index.ts";
import { resources, type V1Pod } from "../../platform/index.ts";

/** How long a pod may take to disappear on top of its grace period, and the default grace period. */
const endingMs = 60_000;
const usualGraceMs = 30_000;

/** How long pods may take to disappear after being deleted. */
export function goneWithinMs(pods: readonly Pick<Pod, "graceSeconds">[], graceSeconds?: number): number {
  const graces = pods.map((pod) => graceSeconds ?? pod.graceSeconds);
  return endingMs + Math.max(usualGraceMs, ...graces.map((seconds) => (seconds ?? 0) * 1_000));
}

/** The pod with this uid; undefined if it is gone or was replaced by one with the same name. */
export async function readPod(
  { namespace = "", name, id }: Pick<Target, "namespace" | "name" | "id">,
  { world, signal }: ObserveContext,
): Promise<V1Pod | undefined> {
  const client = await world.kubernetes();
  const pod = await client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal });
  return pod?.metadata?.uid === id ? pod : undefined;
}

/** Checks whether pods have ended. One that a finalizer keeps in the API counts once it is no longer ready. */
export async function seenToEnd(targets: readonly Target[], context: ObserveContext): Promise<Sighting[]> {
  return Promise.all(
    targets.map(async (target) => {
      const pod = await readPod(target, context);
      const { id, name } = target;
      if (!pod) return { id, took: true, says: `${name} is gone` };
      const ready = pod.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") ?? false;
      if (pod.metadata?.deletionTimestamp === undefined)
        return { id, took: false, says: `${name} still exists and is not terminating` };
      return {
        id,
        took: !ready,
        says: ready ? `${name} is terminating but still ready` : `${name} is terminating and no longer ready`,
      };
    }),
  );
}
