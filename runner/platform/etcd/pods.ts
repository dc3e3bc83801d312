import { shortName, type Cluster, type EtcdMember, type Instance, type Inventory, type Pod } from "../../core/index.ts";
import { hostsOf, isAmong } from "./address.ts";

/** An etcd member that matched no machine by name or address, and the pod it runs in. */
export interface PodMember {
  readonly member: EtcdMember;
  readonly pod: Pod;
  /** The machine of a static pod's node: the API can't end such a pod. */
  readonly instance: Instance | undefined;
  readonly zone: string;
}

/** The ids of the members that run in pods, by the pods' uids, as far as the inventory knows the cluster. */
export function membersByPod(inventory: Inventory): ReadonlyMap<string, string> {
  const { etcd, kubernetes } = inventory;
  if (!etcd || !kubernetes) return new Map();
  return new Map(
    etcd.members.flatMap((member) =>
      inPod(member, kubernetes, inventory).map(({ pod }) => [pod.uid, member.id] as const),
    ),
  );
}

/** Matches by the pod's address, or by its name as the first label of the host name. */
export function inPod(member: EtcdMember, { pods, nodes }: Cluster, { instances }: Inventory): PodMember[] {
  const hosts = hostsOf(member);
  // A mirror pod that is being deleted says nothing about its static pod, which runs on.
  const alive = pods.filter(({ terminating, mirror, phase }) => (!terminating || mirror) && phase === "Running");
  const pod =
    alive.find((one) => !one.hostNetwork && isAmong(hosts, one)) ??
    alive.find(({ name }) => hosts.some((host) => shortName(host) === name)) ??
    // Of those that share their node's address, the one that says it is etcd.
    alive.find(
      (one) =>
        isAmong(hosts, one) && [one.labels["component"], one.labels["app"], one.name.split("-")[0]].includes("etcd"),
    );
  if (!pod) return [];
  const node = nodes.find(({ name }) => name === pod.node);
  const instance = pod.mirror
    ? instances.find(({ id, state }) => id === node?.instanceId && state === "running")
    : undefined;
  return [{ member, pod, instance, zone: pod.zone }];
}
