/** Argo Rollouts: the custom workloads that can be restarted and scaled without knowing more about them. */
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  hasKind,
  isOwnedBy,
  listed,
  matchesPattern,
  type Target,
  type Workload,
} from "../../../core/index.ts";
import { inNamespaces, pickWorkloads, type PlanContext, type RbacRule } from "../../../kinds/index.ts";
import {
  ownerOf,
  resources,
  type KubernetesClient,
  type KubernetesObject,
  type V1Pod,
} from "../../../platform/index.ts";

export interface Rollout extends KubernetesObject {
  readonly spec?: {
    readonly replicas?: number;
    readonly restartAt?: string;
    readonly strategy?: Partial<Record<"canary" | "blueGreen", { readonly maxUnavailable?: number | string }>>;
  };
}

export function isRollout(ref: string | undefined): boolean {
  return hasKind(ref, "rollout");
}

export function rolloutRules({ owner, mesh }: Select): RbacRule[] {
  return isRollout(owner) && !mesh ? [inNamespaces("argoproj.io", ["rollouts"], ["get", "list", "patch"])] : [];
}

/** The Rollouts that a fault selects, each as its own object has it; undefined unless `select.owner` asks for those. */
export async function pickRollouts(spec: FaultSpec, context: PlanContext): Promise<Workload[] | undefined> {
  if (!isRollout(spec.select?.owner)) return undefined;
  const client = await context.world.kubernetes();
  const picked = pickWorkloads(spec, context, "Rollout", (all) => all.filter(({ kind }) => kind === "rollout"));
  return Promise.all(
    picked.map(async (one) => {
      const { namespace, name, ref, uid } = one;
      const live = await client.find<Rollout>(
        { resource: resources.rollouts, namespace, name },
        { signal: context.signal },
      );
      if (live?.metadata?.uid !== uid)
        throw ExpectedError.ofFault(spec.id, `there is no Argo Rollout behind ${ref} in ${namespace}; use pod-kill`);
      // While it has two versions, its ReplicaSets may add up to more.
      return { ...one, desired: live.spec?.replicas ?? 1, annotations: live.metadata.annotations ?? {} };
    }),
  );
}

/** A release may run pods beyond `spec.replicas`, and no limit would count those. */
export function whyNotScalable({ uid, ref, desired }: Workload, { inventory }: PlanContext): string | undefined {
  const pods = inventory.kubernetes!.workloads.find((one) => one.uid === uid)!.desired;
  return pods === desired
    ? undefined
    : `${ref} is in the middle of a release, with ${pods} pods for ${desired} replicas; try again after it`;
}

/**
 * @param why follows "a custom resource"
 * @throws ExpectedError if a fault's owner is any other custom resource
 */
export function refuseCustomOwner({ id, select }: FaultSpec, { inventory }: PlanContext, why: string): void {
  const { owner, namespace, mesh } = select ?? {};
  if (owner === undefined || mesh || isRollout(owner)) return;
  const { pods = [], workloads = [] } = inventory.kubernetes ?? {};
  const isMeant = (one: { readonly namespace: string }): boolean => (namespace ?? one.namespace) === one.namespace;
  const owned = workloads.filter((one) => isMeant(one) && isOwnedBy(one, owner));
  if (owned.some(({ ref }) => matchesPattern(ref, owner))) return;
  if (owned.length === 0 && !pods.some((pod) => pod.customKinds && isMeant(pod) && isOwnedBy(pod, owner))) return;
  const parts = owned.length > 0 ? `, or select what it has created: ${listed(owned.map(({ ref }) => ref))}` : "";
  throw ExpectedError.ofFault(id, `${owner} is a custom resource, ${why}; use pod-kill or pod-evict${parts}`);
}

/** How many pods of a Rollout were created before its `restartAt`, and how many since. */
export async function restartProgress(
  { namespace, name, workload }: Target,
  client: KubernetesClient,
  signal: AbortSignal,
): Promise<{ old: number; fresh: number }> {
  const live = await client.find<Rollout>({ resource: resources.rollouts, namespace, name }, { signal });
  const restartMs = Date.parse(live?.spec?.restartAt ?? "");
  const areFresh = await client.all<V1Pod, boolean>(
    resources.pods,
    { namespace, labelSelector: "rollouts-pod-template-hash" },
    ({ metadata }) =>
      ownerOf(metadata) === workload && !metadata?.deletionTimestamp
        ? Date.parse(String(metadata?.creationTimestamp)) >= restartMs
        : undefined,
    { signal },
  );
  const fresh = areFresh.filter(Boolean).length;
  return { old: areFresh.length - fresh, fresh };
}
