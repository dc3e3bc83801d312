/** Who owns a pod. It follows from the metadata of pods and built-in workloads, so it needs no right to custom resources. */
import type { V1ObjectMeta, V1OwnerReference, V1ReplicaSet } from "@kubernetes/client-node";
import {
  formatRef,
  hasKind,
  type ClusterWatch,
  type Ownership,
  type Pod,
  type WatchedWorkload,
  type Workload,
} from "../../core/index.ts";
import { unlessForbidden } from "./failure.ts";

/** These name each ReplicaSet after themselves and a hash, which its pods have as a label. */
const hashLabels = [
  ["rollout", "rollouts-pod-template-hash"],
  ["deployment", "pod-template-hash"],
] as const;

function controllerOf(metadata: V1ObjectMeta | undefined): V1OwnerReference | undefined {
  return metadata?.ownerReferences?.find(({ controller, kind }) => controller === true || kind === "StrimziPodSet");
}

/** The API group of a custom resource has a dot. */
function isCustom({ apiVersion }: Partial<V1OwnerReference>): boolean {
  return apiVersion?.includes(".") ?? false;
}

/** The workload that replaces a pod, under a name that stays the same from one release to the next. */
export function ownerOf(metadata: V1ObjectMeta | undefined): string | undefined {
  const owner = controllerOf(metadata);
  if (!owner || owner.kind === "Node") return undefined;
  return owner.kind === "ReplicaSet" ? acrossReleases(owner.name, metadata?.labels) : formatRef(owner);
}

function acrossReleases(replicaSet: string, podLabels: V1ObjectMeta["labels"]): string {
  for (const [kind, label] of hashLabels) {
    const hash = podLabels?.[label];
    if (hash !== undefined && replicaSet.endsWith(`-${hash}`))
      return `${kind}/${replicaSet.slice(0, -hash.length - 1)}`;
  }
  return `replicaset/${replicaSet}`;
}

/** What {@link ownerOf} says of its pods. */
export function replicaSetRef({
  metadata,
  spec,
}: {
  metadata?: V1ObjectMeta | undefined;
  spec?: V1ReplicaSet["spec"];
}): string {
  return acrossReleases(metadata?.name ?? "", spec?.template?.metadata?.labels);
}

export function isOfDeployment({ metadata }: Pick<V1ReplicaSet, "metadata">): boolean {
  const owner = controllerOf(metadata);
  return owner?.kind === "Deployment" && !isCustom(owner);
}

/** Some operators don't mark themselves as the controller, so every custom owner counts. */
export function ownershipOf(
  metadata: V1ObjectMeta | undefined,
  ref: string,
  aliases: readonly string[] = [],
): Ownership {
  const custom = (metadata?.ownerReferences ?? []).filter(isCustom);
  const owners = [...aliases, ...custom.map(formatRef)].filter((one) => one !== ref);
  return {
    ...(owners.length > 0 && { owners }),
    ...(custom.length > 0 && { customKinds: custom.map(({ apiVersion, kind }) => `${apiVersion}/${kind}`) }),
  };
}

/** As far as the pod itself shows. */
export function podOwnershipOf(metadata: V1ObjectMeta | undefined): Ownership & Pick<Pod, "workload"> {
  const workload = ownerOf(metadata);
  if (workload === undefined) return { workload };
  // Strimzi labels each pod with the resource that its user wrote.
  const { "strimzi.io/kind": kind, "strimzi.io/cluster": cluster } = metadata?.labels ?? {};
  const aliases = [
    ...(hasKind(workload, "rollout") ? [formatRef(controllerOf(metadata)!)] : []),
    ...(hasKind(workload, "strimzipodset") && kind && cluster ? [formatRef({ kind, name: cluster })] : []),
  ];
  return { workload, ...ownershipOf(metadata, workload, aliases) };
}

/** The ReplicaSets of a Rollout all have its name and its uid. */
export function replicaSetIdentity(raw: V1ReplicaSet): Ownership & Pick<Workload, "ref"> & { rolloutUid?: string } {
  const [ref, owner] = [replicaSetRef(raw), controllerOf(raw.metadata)];
  return {
    ref,
    ...ownershipOf(raw.metadata, ref, owner ? [] : [`replicaset/${raw.metadata?.name}`]),
    ...(owner?.kind === "Rollout" && formatRef(owner) === ref && { rolloutUid: owner.uid }),
  };
}

/** Adds up the ReplicaSets of one workload, such as a Rollout's stable version and its canary. */
export function mergeReplicaSets(workloads: readonly Workload[]): Workload[] {
  return [...Map.groupBy(workloads, ({ namespace, ref }) => `${namespace} ${ref}`).values()].map((parts) =>
    parts.reduce((all, one) => {
      if (all.kind !== one.kind) return all;
      const revision = [all, one].map(({ release }) => release?.revision ?? "").join("");
      const release = { revision, isRollingOut: false };
      return { ...all, desired: all.desired + one.desired, ready: all.ready + one.ready, release };
    }),
  );
}

/** Gives each pod the owners of its workload. */
export function withWorkloadOwners<T extends Ownership & { namespace: string; workload?: string | undefined }>(
  pods: readonly T[],
  workloads: readonly (Ownership & Pick<Workload, "namespace" | "ref">)[],
): T[] {
  const owners = new Map(workloads.map((one) => [`${one.namespace} ${one.ref}`, one.owners]));
  return pods.map((pod) => {
    const more = owners.get(`${pod.namespace} ${pod.workload}`);
    return more ? { ...pod, owners: [...new Set([...(pod.owners ?? []), ...more])] } : pod;
  });
}

/** The built-in workloads of all kinds that these credentials may list. */
export async function listWorkloads(
  cluster: Pick<ClusterWatch, "list">,
  namespace: string | undefined,
): Promise<WatchedWorkload[]> {
  const collections = ["deployments", "statefulsets", "daemonsets", "replicasets"] as const;
  const lists = await Promise.all(
    collections.map((collection) => unlessForbidden(cluster.list({ collection, namespace }))),
  );
  return lists.flatMap((list = []) => list.filter(({ ofDeployment }) => !ofDeployment));
}
