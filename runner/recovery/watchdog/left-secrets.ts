import { z } from "zod";
import { messageOf } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { KubernetesObject, Resource, World } from "../../platform/index.ts";
import { annotationOf } from "../ownership-annotations.ts";
import { ownershipTagKeys } from "../ownership-tags.ts";
import { environmentIn, secretPrefix, type SecretName } from "./secret.ts";

/** The Secret of a watchdog whose run is dead. */
export interface LeftSecret extends SecretName {
  readonly run: string;
  /** Why it could not be deleted; undefined when it was. */
  readonly failure?: string;
}

interface Secret extends KubernetesObject {
  readonly data?: Readonly<Record<string, string>>;
}

const secrets: Resource = { base: "/api/v1", name: "secrets" };
const sharedSchema = z.object({
  name: z.string(),
  lock: z.object({ lease: z.object({ namespace: z.string(), name: z.string() }) }),
});

/**
 * Deletes the Secrets that in-cluster watchdogs shared with dead harnesses. The caller holds the Lease named in them,
 * which proves the harnesses dead, and has undone all faults, since the Secrets hold the undo records.
 *
 * @returns the reason, if these credentials may not list them
 */
export async function deleteLeftSecrets(world: World): Promise<readonly LeftSecret[] | string> {
  const { environment } = world;
  const { namespace } = environment.watchdog?.job ?? {};
  if (namespace === undefined) return [];
  const client = await world.kubernetes();
  const keep = ({
    metadata: { name = "", uid = "", annotations = {} } = {},
    data = {},
  }: Secret): (LeftSecret & { readonly uid: string }) | undefined => {
    const run = annotations[annotationOf(ownershipTagKeys.run)];
    return run !== undefined && name.startsWith(secretPrefix) && isOfOurs(environmentIn(data), environment)
      ? { namespace, name, run, uid }
      : undefined;
  };
  let found: readonly (LeftSecret & { readonly uid: string })[];
  try {
    found = await client.all(secrets, { namespace }, keep);
  } catch (error) {
    return messageOf(error);
  }
  return Promise.all(
    found.map(async ({ uid, ...left }) => {
      try {
        await client.remove({ resource: secrets, namespace, name: left.name }, uid);
        return left;
      } catch (error) {
        return { ...left, failure: messageOf(error) };
      }
    }),
  );
}

/** Whether a run had this environment, and the lock that is held now. */
function isOfOurs(shared: unknown, { name, lock }: Environment): boolean {
  const its = sharedSchema.safeParse(shared).data;
  return (
    its !== undefined &&
    its.name === name &&
    its.lock.lease.namespace === lock?.lease?.namespace &&
    its.lock.lease.name === lock.lease.name
  );
}
