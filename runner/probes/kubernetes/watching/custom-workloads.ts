/** Workloads of any kind, as their ReplicaSets and pods show them. The custom resources themselves are never read. */
import type { Select } from "../../../../scenarios/select.ts";
import { isOwnedBy, parseRef, type ClusterWatch, type WatchedPod, type WatchedWorkload } from "../../../core/index.ts";
import { isOwnPod, workloadKey } from "../../../kinds/index.ts";
import { isActivePod } from "../../../kubernetes-model/index.ts";
import { listWorkloads } from "../../../platform/index.ts";
import { isOfJob } from "./finished-pods.ts";

const builtIn = ["deployments", "statefulsets", "daemonsets"] as const;

/** Where the owner's workloads are. A custom resource may own any of them. */
export function collectionsOf({ owner = "" }: Select): readonly (typeof builtIn)[number][] {
  const own = builtIn.filter((one) => one === `${parseRef(owner).kind}s`);
  return own.length > 0 ? own : builtIn;
}

export function keyOfWorkload({ namespace, ref }: WatchedWorkload): string {
  return workloadKey({ namespace, workload: ref });
}

/** Whether a pod belongs to `select.owner`, directly or through a workload. */
export async function ownerMatcher(
  cluster: Pick<ClusterWatch, "list">,
  select: Select,
): Promise<(pod: WatchedPod) => boolean> {
  const { namespace, owner } = select;
  if (owner === undefined || collectionsOf(select).length === 1) return (pod) => isOwnedBy(pod, owner);
  const workloads = await listWorkloads(cluster, namespace);
  const owned = new Set(workloads.filter((one) => isOwnedBy(one, owner)).map(keyOfWorkload));
  return (pod) => isOwnedBy(pod, owner) || owned.has(workloadKey(pod));
}

/** The pods whose workload is none of these. Those that run to completion only count if `owner` names their Job. */
export function podsOfOthers(
  pods: Iterable<WatchedPod>,
  workloads: readonly WatchedWorkload[],
  { owner = "" }: Select,
): WatchedPod[] {
  const known = new Set(workloads.map(keyOfWorkload));
  return [...pods].filter(
    (pod) =>
      pod.workload !== undefined &&
      (!pod.apart || (isOfJob(pod) && pod.workload === owner)) &&
      isActivePod(pod) &&
      !isOwnPod(pod) &&
      !known.has(workloadKey(pod)),
  );
}

/**
 * The workloads of these pods. Each wants as many as it has now, unless its ReplicaSets say otherwise. No controller
 * reports on it, so only the standing of its pods can make it unavailable.
 */
export function inferWorkloads(pods: readonly WatchedPod[], replicaSets: Iterable<WatchedWorkload>): WatchedWorkload[] {
  const setsOf = Map.groupBy(replicaSets, keyOfWorkload);
  return [...Map.groupBy(pods, workloadKey)].flatMap(([key, own]) => {
    const sets = setsOf.get(key) ?? [];
    // Left by a Deployment that is being deleted.
    if (sets.some(({ ofDeployment }) => ofDeployment)) return [];
    const { namespace, workload: ref = "", labels, containers } = own[0]!;
    const active = sets.filter(({ desired }) => desired > 0);
    const stated = (active.length > 0 ? active : sets.slice(0, 1)).flatMap(({ ownerDesired }) => ownerDesired ?? []);
    const sum = active.reduce((total, { desired }) => total + desired, 0);
    const desired = stated.length > 0 ? Math.max(...stated) : active.length === 1 ? sum : own.length;
    return {
      ...{ namespace, ref, name: parseRef(ref).name, uid: sets[0]?.rolloutUid ?? key, version: "" },
      ...{ desired, updated: desired, all: desired, ready: Infinity, available: Infinity, observed: true },
      owners: [...new Set([...own, ...sets].flatMap(({ owners = [] }) => owners))],
      labels,
      podLabels: labels,
      template: active.at(-1)?.template ?? { containers, injection: {} },
    };
  });
}

/**
 * Follows rollouts by ReplicaSets, as Argo's are. A canary that was there from the start may stay.
 *
 * @returns a function that gives the keys of the workloads which run a new version beside another
 */
export function trackCustomRollouts(replicaSets: () => Iterable<WatchedWorkload>): () => Set<string> {
  const active = () => [...replicaSets()].filter(({ desired, ofDeployment }) => desired > 0 && !ofDeployment);
  const initial = new Set(active().map(({ uid }) => uid));
  return () =>
    new Set(
      [...Map.groupBy(active(), keyOfWorkload)]
        .filter(([, sets]) => sets.length > 1 && sets.some(({ uid }) => !initial.has(uid)))
        .map(([key]) => key),
    );
}
