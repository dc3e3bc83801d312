import { messageOf } from "../core/index.ts";
import { resources, type KubernetesObject, type World } from "../platform/index.ts";
import { annotationOf } from "./ownership-annotations.ts";
import { ownershipTagKeys } from "./ownership-tags.ts";
import { listReadable, type Found } from "./readable-namespaces.ts";

/** Set on the Leases of `kube-api` probes: a Lease from another environment may belong to a live run. */
export const environmentKey = "firedrill.dev/environment";

/** A Lease of a probe that nobody renews any more. */
export interface LeftLease {
  readonly name: string;
  readonly namespace: string;
  readonly run: string;
  /** Why it could not be deleted; undefined when it was. */
  readonly failure?: string;
}

export interface LeftLeases {
  readonly leases: readonly LeftLease[];
  /** The namespaces that were searched; omitted if all were. */
  readonly only?: readonly string[];
}

interface Lease extends KubernetesObject {
  readonly spec?: { readonly renewTime?: string };
}

/** How long a Lease that doesn't name its environment must go unrenewed to count as abandoned. */
const abandonedMs = 60 * 60_000;

/**
 * Deletes the Leases left by the probes of dead runs. The caller holds the environment's lock, so none of its runs is
 * alive.
 *
 * @param nowMs UTC
 * @returns the reason, if these credentials may not list them
 */
export async function deleteLeftLeases(world: World, nowMs: number): Promise<LeftLeases | string> {
  const { kubernetes, name: environment } = world.environment;
  if (!kubernetes) return { leases: [] };
  const client = await world.kubernetes();
  const keep = ({ metadata = {}, spec }: Lease): LeftLease | undefined => {
    const { name = "", namespace = "", annotations = {} } = metadata;
    const run = annotations[annotationOf(ownershipTagKeys.run)];
    const its = annotations[environmentKey];
    const isLeft = its === undefined ? nowMs - Date.parse(spec?.renewTime ?? "") > abandonedMs : its === environment;
    return run !== undefined && name.startsWith("firedrill-") && isLeft ? { name, namespace, run } : undefined;
  };
  let look: Found<LeftLease>;
  try {
    look = await listReadable(world, resources.leases, keep);
  } catch (error) {
    return messageOf(error);
  }
  const leases = await Promise.all(
    look.found.map(async (lease) => {
      try {
        const ref = { resource: resources.leases, namespace: lease.namespace, name: lease.name };
        const object = await client.find<Lease>(ref);
        if (object) await client.remove(ref, object.metadata?.uid ?? "");
        return lease;
      } catch (error) {
        return { ...lease, failure: messageOf(error) };
      }
    }),
  );
  return { leases, ...(look.only && { only: look.only }) };
}
