import {
  hasKind,
  listed,
  managedKinds,
  maxWeightOf,
  type BlastRadius,
  type Cluster,
  type GroupMember,
  type Inventory,
  type PlannedFault,
  type Pod,
  type Target,
} from "../core/index.ts";
import { machinesIn } from "../kinds/index.ts";
import { membersThere, unitsOf } from "../platform/index.ts";
import { indexPods, isReady, ownerKey, ownerKeyOf, ownerOfPod, type Unproven } from "../targets/index.ts";
import { allHarmed, atOnceByOwner, goesDown, inTotal, type Harm, type Harmed } from "./harm.ts";

/**
 * The totals of these harms. If another tool draws the targets, all candidates count towards lost zones, but only the
 * worst draw towards the rest.
 *
 * @param inventory as it was before anything of the drill was broken
 */
export function blastRadiusOf(harms: readonly Harm[], inventory: Inventory): Omit<BlastRadius, "etcdMembersDown"> {
  const total = (counts: (one: Harmed) => boolean, idOf = ({ id }: Harmed): string | undefined => id): number =>
    new Set(harms.flatMap((harm) => inTotal(harm, counts).filter(counts).map(idOf))).size;
  const down = (kind: Target["kind"]): number => total((one) => one.kind === kind && goesDown(one));
  const faults = harms.map(({ fault }) => fault);
  const others = {
    pods: down("pod") + faults.flatMap(({ targets }) => targets).reduce((sum, { takes = 0 }) => sum + takes, 0),
    nodes: total(isNode, ({ node }) => node),
    meshPods: Math.max(0, ...faults.map(({ meshPods = 0 }) => meshPods)),
    ...Object.fromEntries(managedKinds.map((kind) => [`${kind}s`, down(kind)])),
    external: down("external"),
  };
  return {
    instances: total(({ kind }) => kind === "instance" || kind === "process", machineOf),
    ...Object.fromEntries(Object.entries(others).filter(([, hit]) => hit > 0)),
    zonesLost: zonesLost(
      harms.filter(({ fault }) => !fault.isOver),
      inventory,
    ),
  };
}

/** A machine that is a node counts as one even if it stays up. */
function isNode({ kind, node }: Harmed): boolean {
  return kind === "node" || (kind === "instance" && node !== undefined);
}

export function takenFromZones(faults: readonly Pick<PlannedFault, "sparesZone" | "targets">[]): Target[] {
  return faults.flatMap(({ sparesZone, targets }) =>
    sparesZone ? [] : targets.filter((target) => target.kind === "instance" || target.kind === "process"),
  );
}

/** Zones in which all nodes, or all machines of the targeted kind, go down by one fault or by all together. */
function zonesLost(harms: readonly Harm[], inventory: Inventory): string[] {
  const faults = harms.map(({ fault }) => fault);
  // A zone that one fault takes out entirely stays lost, even if another fault hits only some machines of another kind
  // there.
  const lost = [faults, ...faults.map((fault) => [fault])].flatMap((some) => lostWith(takenFromZones(some), inventory));
  return [...new Set([...lost, ...lostWithNodes(harms, inventory), ...lostByPlugins(faults)])].sort();
}

/** A node that is only drained isn't lost. */
function lostWithNodes(harms: readonly Harm[], { kubernetes }: Inventory): string[] {
  const lost = harms.flatMap(allHarmed).filter((one) => one.kind === "node" && one.goesWith && goesDown(one));
  const ids = new Set(lost.map(({ id }) => id));
  const left = new Set(kubernetes?.nodes.filter(({ uid, ready }) => ready && !ids.has(uid)).map(({ zone }) => zone));
  return lost.map(({ zone }) => zone).filter((zone) => zone !== "" && !left.has(zone));
}

function lostByPlugins(faults: readonly PlannedFault[]): string[] {
  const hit = faults.flatMap(({ sparesZone, targets }) => (sparesZone ? [] : targets));
  const alike = Map.groupBy(
    hit.filter(({ external, zone }) => external && zone !== ""),
    ({ external, zone }) => `${external!.noun}/${zone}`,
  );
  return [...alike.values()].flatMap((some) => {
    const { size } = new Set(some.map(({ id }) => id));
    return some.find(({ external }) => size >= external!.inZone)?.zone ?? [];
  });
}

function lostWith(machines: readonly Target[], inventory: Inventory): string[] {
  const hit = new Set(machines.map(machineOf));
  const roles = new Set(machines.flatMap((target) => target.roles));
  const nodeIds = new Set(
    machines.some(({ node }) => node !== undefined)
      ? inventory.kubernetes?.nodes.map(({ instanceId }) => instanceId)
      : [],
  );
  // A machine that the environment lists may have no zone.
  const zones = new Set(machines.flatMap(({ zone }) => (zone === "" ? [] : [zone])));
  return [...zones].filter((zone) =>
    machinesIn(inventory).instances.every((instance) => {
      // Machines without a role count as one kind.
      const alike =
        nodeIds.has(instance.id) ||
        (roles.size === 0 ? instance.roles.length === 0 : instance.roles.some((role) => roles.has(role)));
      const concerned = instance.zone === zone && instance.state === "running" && alike;
      return !concerned || hit.has(instance.id);
    }),
  );
}

/** What is hit on a machine counts as that machine. */
export function machineOf({ id, machine = id }: Target): string {
  return machine;
}

/** How much of an Auto Scaling Group would be down: what is out of service now, plus the targets. */
interface GroupSum {
  readonly group: string;
  /** Whether its instances have weights; if so, all figures are in capacity units. */
  readonly isWeighted: boolean;
  readonly size: number;
  /** Out of service now, or hit earlier in this drill; excludes `taken`. */
  readonly down: number;
  readonly taken: number;
}

interface GroupSums {
  readonly sums: readonly GroupSum[];
  readonly unknown: readonly string[];
}

const nothingHit: Unproven = { away: new Set(), serving: new Map() };

/** The sum for each group that these faults hit. A rolling fault takes one instance of a group at a time. */
export function groupSums(faults: readonly PlannedFault[], inventory: Inventory, { away } = nothingHit): GroupSums {
  const unknown: string[] = [];
  const taken = new Map<string, Set<string>>();
  for (const { targets, rolling } of faults) {
    const seen = new Set<string>();
    for (const target of targets) {
      if (target.kind !== "instance") continue;
      const instance = inventory.instances.find(({ id }) => id === target.id);
      const group = instance?.group ?? target.group;
      if (!instance) unknown.push(target.name);
      if (group === undefined || (rolling && seen.has(group))) continue;
      seen.add(group);
      taken.set(group, (taken.get(group) ?? new Set()).add(target.id));
    }
  }
  const sums = [...taken].flatMap(([name, ids]): GroupSum[] => {
    const sum = groupSum(name, ids, away, inventory);
    if (!sum) unknown.push(`group ${name}`);
    return sum ? [sum] : [];
  });
  return { sums, unknown: [...new Set(unknown)] };
}

function groupSum(
  name: string,
  ids: ReadonlySet<Target["id"]>,
  away: ReadonlySet<string>,
  inventory: Inventory,
): GroupSum | undefined {
  const group = inventory.groups.find((one) => one.name === name);
  if (!group) return undefined;
  const { members } = group;
  const standing = membersThere(group, inventory, away);
  // A member that is draining, on standby or retained is not missing from the desired capacity.
  const size = Math.max(group.desired, unitsOf(standing));
  const heaviest = maxWeightOf(members);
  const taken = [...ids].flatMap((id): Pick<GroupMember, "weight">[] => {
    const member = members.find(({ instanceId }) => instanceId === id);
    // The group may not report the instance or its weight yet.
    return member ? standing.filter((one) => one === member) : [{ weight: heaviest }];
  });
  return {
    group: name,
    isWeighted: members.some(({ weight }) => weight !== undefined),
    size,
    down: size - unitsOf(standing),
    taken: unitsOf(taken),
  };
}

export function passesShare({ size, down, taken }: GroupSum, share: `${number}%`): boolean {
  return (down + taken) * 100 > Number.parseFloat(share) * size;
}

interface WorkloadSum {
  readonly namespace: string;
  /** `deployment/web`; `pod/x` for a standalone pod. */
  readonly ref: string;
  readonly desired: number;
  /** Not ready now; excludes `taken`. */
  readonly down: number;
  readonly taken: number;
}

const readyNodes = new WeakMap<Cluster, ReadonlySet<string | undefined>>();

/**
 * Whether a pod is ready on a node that is alive. Kubernetes may go on reporting a dead node's pods as ready
 * (kubernetes/kubernetes#112733). Where nodes can't be seen, the pod's own report is all there is.
 */
export function isAvailable(pod: Pod, cluster: Cluster): boolean {
  const alive = readyNodes.getOrInsertComputed(
    cluster,
    ({ nodes }) => new Set(nodes.flatMap(({ name, ready }) => (ready ? name : []))),
  );
  return isReady(pod) && (cluster.nodes.length === 0 || alive.has(pod.node));
}

/** The pods and workloads that are down at the worst moment for each workload. A static pod is part of its machine. */
export function podsAtOnce(harm: Harm, cluster: Cluster): Harmed[] {
  const { byUid } = indexPods(cluster);
  return atOnceByOwner(harm, ({ kind, id, namespace, workload, goesWith }) => {
    const pod = byUid.get(id);
    if (pod) return pod.mirror && goesWith !== undefined ? undefined : ownerKeyOf(pod);
    return kind === "pod" || kind === "workload" ? `${namespace}/${workload ?? id}` : undefined;
  });
}

export function workloadSums(
  targets: readonly Target[],
  cluster: Cluster,
  { away, serving } = nothingHit,
): WorkloadSum[] {
  const { byUid, byOwner } = indexPods(cluster);
  const hit = new Set(targets.map(({ id }) => id));
  // A pod on a silent node can't be relied on, but may still serve, so hitting it is not for free.
  const isUp = (pod: Pod | undefined): boolean =>
    pod !== undefined && !away.has(pod.uid) && (hit.has(pod.uid) ? isReady(pod) : isAvailable(pod, cluster));
  const emptySum = (namespace: string, ref: string): WorkloadSum => {
    const key = ownerKey({ namespace, name: ref });
    const pods = byOwner.get(key) ?? [];
    // An owner that doesn't state its size (a Job, a custom resource) wants the pods that it has, or had at the start.
    const desired =
      cluster.workloads.find((one) => one.namespace === namespace && one.ref === ref)?.desired ??
      Math.max(serving.get(key) ?? 0, pods.filter(({ terminating }) => !terminating).length);
    return { namespace, ref, desired, down: Math.max(0, desired - pods.filter(isUp).length), taken: 0 };
  };
  const sums = new Map<string, WorkloadSum>();
  const add = (namespace: string, ref: string, more: number): void => {
    const key = ownerKey({ namespace, name: ref });
    const sum = sums.get(key) ?? emptySum(namespace, ref);
    sums.set(key, { ...sum, taken: sum.taken + more });
  };
  const counted = new Set<string>();
  for (const { kind, id, name, namespace = "", workload, takes } of targets) {
    if (counted.has(id)) continue;
    counted.add(id);
    const pod = byUid.get(id);
    if (kind === "workload") add(namespace, workload ?? name, takes ?? 0);
    if (kind === "pod") add(namespace, pod ? ownerOfPod(pod) : (workload ?? `pod/${name}`), isUp(pod) ? 1 : 0);
  }
  return [...sums.values()];
}

/** The most that may be down under a limit. Without one, at least one must stay up. */
export function mostDown(limit: number | string | undefined, desired: number): number {
  if (limit === "all") return Infinity;
  if (limit === undefined) return desired - 1;
  return typeof limit === "number" ? limit : Math.floor((desired * Number.parseFloat(limit)) / 100);
}

/**
 * The targets that are missing from the cluster's inventory, so that no limit on them can be checked. An etcd member in
 * a pod is excluded: it is discovered separately, and covered by the quorum gate.
 *
 * @param cluster undefined if it wasn't read
 * @returns phrases that follow "would hit"
 */
export function missingTargets(targets: readonly Target[], cluster: Cluster | undefined): string[] {
  const ofCluster = targets.filter(
    ({ kind, etcdMember, managed }) =>
      !managed && !["instance", "process", "member", "external"].includes(kind) && etcdMember === undefined,
  );
  const unseen = ofCluster.filter((target) => !isKnown(target, cluster)).map(({ name }) => name);
  const places = [...new Set(ofCluster.flatMap(({ namespace }) => namespace ?? []))];
  const nowhere = places.filter((name) => !cluster?.namespaces.some((one) => one.name === name));
  return [
    ...(unseen.length === 0 ? [] : [`${listed(unseen, 3)}, about which Kubernetes reports too little`]),
    ...(nowhere.length === 0 ? [] : [`pods in ${nowhere.join(", ")}, a namespace that Kubernetes does not list`]),
  ];
}

function isKnown({ kind, id, namespace }: Target, cluster: Cluster | undefined): boolean {
  if (!cluster) return false;
  if (kind === "node") return cluster.nodes.some(({ uid }) => uid === id);
  if (namespace === undefined) return false;
  if (kind === "workload") return cluster.workloads.some(({ uid }) => uid === id);
  const pod = indexPods(cluster).byUid.get(id);
  if (!pod) return false;
  // Jobs and custom resources aren't listed; they are assumed to have all their pods.
  const isListed = !pod.customKinds && hasKind(pod.workload, "deployment", "statefulset", "daemonset");
  return (
    !isListed ||
    cluster.workloads.some((workload) => workload.namespace === pod.namespace && workload.ref === pod.workload)
  );
}
