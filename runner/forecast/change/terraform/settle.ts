/** What follows for pods, members and targets once all machines are where the plan puts them. */
import { formatWorkloadId, hasKind } from "../../../core/index.ts";
import { schedulePending } from "../../../kubernetes-model/index.ts";
import type { SeenPod, SeenTargetGroup, Snapshot } from "../../snapshot.ts";
import type { Draft } from "./draft.ts";

export function settle(draft: Draft): Snapshot {
  const { before } = draft;
  // Both hold the ids of machines and the names of their nodes.
  const [gone, moved] = [new Set<string>(), new Set<string>()];
  for (const { id, zone } of before.machines) {
    if (!draft.machines.has(id)) gone.add(id);
    else if (draft.machines.get(id)!.zone !== zone) moved.add(id);
  }
  for (const { name, machine = "" } of before.nodes)
    for (const set of [gone, moved]) if (set.has(machine)) set.add(name);
  const lostBrokers = new Set(before.brokers?.filter(({ on = "" }) => gone.has(on)).map(({ name }) => name));
  const { pods, evicted } = podsOf(
    draft,
    (node) => gone.has(node),
    (node) => moved.has(node),
  );
  const after: Snapshot = {
    ...before,
    machines: [...draft.machines.values()],
    groups: [...draft.groups.values()],
    nodes: [...draft.nodes.values()],
    pods,
    // A member whose machine is replaced is assumed to rejoin.
    // etcd goes on counting a member whose machine is gone.
    ...(before.etcd && {
      etcd: {
        members: before.etcd.members.map((one) =>
          gone.has(one.on) ? { ...one, healthy: false, silence: "its machine is destroyed" } : one,
        ),
      },
    }),
    ...(before.topics && {
      topics: before.topics.map((one) => ({
        ...one,
        inSync: one.inSync.map((names) => names.filter((name) => !lostBrokers.has(name))),
      })),
    }),
    ...(before.subnets && { subnets: [...draft.subnets.values()] }),
    ...(before.dataStores && { dataStores: [...draft.dataStores.values()] }),
    ...(before.dataStoreMembers && { dataStoreMembers: [...draft.storeMembers.values()] }),
  };
  const scheduled = evicted.length > 0 ? schedulePending(after, evicted) : after;
  return before.targetGroups
    ? { ...scheduled, targetGroups: targetGroupsOf(draft, scheduled, gone, moved) }
    : scheduled;
}

/** A node that is replaced within its zone is taken to get its pods back, except those that nothing recreates. */
function podsOf(draft: Draft, isGone: (node: string) => boolean, hasMoved: (node: string) => boolean) {
  const replaced = new Set([...draft.replaced].map((id) => draft.nodes.get(id)?.name));
  const copies = Map.groupBy(draft.copies.keys(), (name) => draft.copies.get(name));
  const pods: SeenPod[] = [];
  const evicted: SeenPod[] = [];
  for (const pod of draft.before.pods) {
    const { node, workload } = pod;
    if (node === undefined) pods.push(pod);
    else if (hasKind(workload, "daemonset", "node")) {
      if (!isGone(node)) pods.push(pod);
      for (const copy of copies.get(node) ?? []) pods.push({ ...pod, name: `${pod.name} on ${copy}`, node: copy });
    } else if (isGone(node) || hasMoved(node) || (workload === undefined && replaced.has(node))) {
      const pending = { ...pod, node: undefined, ready: false };
      pods.push(pending);
      // Another node is no cure for a pod that is not ready.
      if (workload !== undefined && pod.ready) evicted.push(pending);
    } else pods.push(pod);
  }
  return { pods, evicted };
}

function targetGroupsOf(
  draft: Draft,
  after: Snapshot,
  gone: ReadonlySet<string>,
  moved: ReadonlySet<string>,
): SeenTargetGroup[] {
  const old = new Set(draft.before.targetGroups);
  const nodeZones = new Map(after.nodes.map(({ name, zone }) => [name, zone]));
  const isDisplaced = ({ on = "" }: { on?: string | undefined }) => gone.has(on) || moved.has(on);
  return [...draft.targetGroups.values()].map((group) => {
    const { targets, zones } = group;
    if (!targets || (old.has(group) && !targets.some(isDisplaced))) return group;
    // Whatever has registered a workload's pods follows them to their new nodes.
    const workloads = new Set(
      targets.filter((one) => isDisplaced(one) && one.state === "healthy").flatMap(({ workload }) => workload ?? []),
    );
    const followed: typeof targets = (workloads.size > 0 ? after.pods : []).flatMap(
      ({ namespace, name, node, ready, workload: ref }) => {
        const workload = formatWorkloadId(namespace, ref);
        return workloads.has(workload)
          ? [{ id: name, on: node, workload, state: ready ? "healthy" : "unhealthy" }]
          : [];
      },
    );
    const kept = targets.filter(({ on = "", workload = "" }) => !gone.has(on) && !workloads.has(workload));
    return {
      ...group,
      // A load balancer sends nothing to a zone that it is not in.
      targets: [...kept, ...followed].map((target) => {
        const zone = draft.machines.get(target.on ?? "")?.zone ?? nodeZones.get(target.on ?? "") ?? target.zone;
        return zone && zones.length > 0 && !zones.includes(zone) ? { ...target, state: "unused" } : target;
      }),
    };
  });
}
