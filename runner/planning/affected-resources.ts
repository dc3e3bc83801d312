import {
  isManaged,
  machineOfNode,
  ownerLabelsOf,
  ownerRefsOf,
  parseRef,
  runsNode,
  shortName,
  unknownOwner,
  type Cluster,
  type Instance,
  type Inventory,
  type Labels,
  type Node,
  type PlannedFault,
  type Pod,
  type Target,
  type Workload,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { isNodeOf, machinesIn, targetOf } from "../kinds/index.ts";
import { allMachines, listedMachines, membersByPod } from "../platform/index.ts";
import { indexPods } from "../targets/index.ts";
import { allHarmed, harmOf, hostOf, withUnknownPods, type Harmed } from "./harm.ts";

/** A resource that a fault touches: a target, or something that goes down with one. */
export interface AffectedResource {
  readonly kind: Target["kind"] | "role" | "volume" | "subnet";
  /** For display: `peer-3 (i-1)`. */
  readonly says: string;
  readonly names: readonly string[];
  /** Its tags (machines, AWS) or labels (Kubernetes); undefined if unknown. */
  readonly marks: Labels | undefined;
  /** Only its network interface can be seen, so its name and tags can't be found out. */
  readonly hasUnknownOwner?: true;
  /** The environment file names it, which opts it in. */
  readonly isDeclared?: true | undefined;
  /** For pods and workloads; undefined if unknown. */
  readonly namespace?: string | undefined;
  readonly namespaceLabels?: Labels | undefined;
  /** Those of its owners, which count like those of its Namespace. */
  readonly ownerLabels?: readonly Labels[];
  /** What it goes down with: its machine, its workload, or a process on it. */
  readonly because?: "instance" | "node" | "workload" | "process";
}

interface AffectedResources {
  readonly things: readonly AffectedResource[];
  /** Machines whose pods are unknown. */
  readonly opaque: readonly string[];
  /** The databases, caches and tasks, which have rules of their own. */
  readonly managed: readonly Harmed[];
}

/** The fault's harm, with the names and marks by which `deny` and `optIn` know each part, and all that owns it. */
export function affectedBy(fault: PlannedFault, seen: Inventory, environment: Environment): AffectedResources {
  const { bystanders = [], loadedPods = [], groups = [], resources = [] } = fault;
  // Without `reach`, an inventory lacks the machines that the environment lists, but `deny` may still name them.
  const inventory =
    seen.machines || !environment.machines ? seen : { ...seen, machines: allMachines({ environment }, seen.instances) };
  const harm = harmOf(fault, inventory);
  const own = [...fault.targets, ...bystanders, ...loadedPods];
  const all = new Map(own.map((target) => [target.id, target]));
  const { kubernetes } = inventory;
  const thingsOf = (target: Target): readonly AffectedResource[] => {
    switch (target.kind) {
      case "instance":
        return machineThings(target, inventory);
      case "process": {
        const machine = machinesIn(inventory).instances.find(({ id }) => id === target.machine);
        return [
          {
            kind: "process",
            says: `${target.name} (${target.id})`,
            names: [
              target.id,
              target.name,
              target.machine ?? "",
              ...(machine ? [machine.name, shortName(machine.name)] : []),
            ],
            marks: machine?.tags,
          },
        ];
      }
      case "member":
        return [memberThing(target, inventory)];
      case "node":
        return nodeThings(target, inventory, environment);
      case "pod":
        return [podThing(target, kubernetes && indexPods(kubernetes).byUid.get(target.id), kubernetes)];
      case "load-balancer":
        return [
          {
            kind: "load-balancer",
            says: `load balancer ${target.name}`,
            names: [target.name, target.id],
            marks: target.tags,
          },
        ];
      case "group":
        return [{ ...groupThing(target.name, inventory), marks: target.tags }];
      case "eks-cluster":
        return [
          {
            kind: "eks-cluster",
            says: `EKS cluster ${target.name}`,
            names: [target.name, target.id],
            marks: target.tags,
          },
        ];
      case "interface":
        return [
          {
            kind: "interface",
            says: `${target.name} (${target.id})`,
            names: [target.id, target.name],
            marks: target.tags,
          },
        ];
      case "external": {
        const { noun, id, labels: marks = {}, isDeclared } = target.external!;
        return [{ kind: "external", says: `${noun} ${target.name}`, names: [target.name, id], marks, isDeclared }];
      }
      // They have rules of their own, in managed-guard.ts.
      case "database":
      case "cache":
      case "task":
        return [];
      case "workload":
        return workloadThings(target, kubernetes);
    }
  };
  const things = [...all.values()].flatMap((target) => withMemberNames(thingsOf(target), target, inventory));
  const named = groups.map((name) => groupThing(name, inventory));
  for (const { kind, id, name, tags } of resources)
    named.push({ kind, says: `${kind.replace("-", " ")} ${name}`, names: [name, id], marks: tags });
  const hosts = [...all.values()].flatMap((target) => hostThings(target, inventory));
  const dependents = allHarmed(harm).filter(({ goesWith }) => goesWith !== undefined);
  return {
    things: withoutDoubles([
      ...things,
      ...dependents.flatMap((one) => dependentThings(one, inventory)),
      ...named,
      ...hosts,
    ]),
    opaque: withUnknownPods(harm, inventory).map(({ name }) => name),
    managed: [...fault.targets, ...dependents].filter(isManaged),
  };
}

/** A node or a pod that goes with a machine. */
function dependentThings({ kind, id }: Target, { kubernetes }: Inventory): AffectedResource[] {
  if (kind === "pod")
    return [{ ...podThing(undefined, indexPods(kubernetes).byUid.get(id), kubernetes), because: "instance" }];
  return kind === "node"
    ? [
        nodeThing(
          kubernetes!.nodes.find(({ uid }) => uid === id)!,
          "instance",
        ),
      ]
    : [];
}

function nodeThing({ name, uid, labels }: Node, because: "instance" | "process"): AffectedResource {
  return { kind: "node", says: `node ${name}`, names: [name, uid], marks: labels, because };
}

/** The group and the node of the machine that a process, an etcd member or a node runs on. */
function hostThings(target: Target, inventory: Inventory): AffectedResource[] {
  const host = machineUnder(target, inventory);
  if (!host) return [];
  const groups = machineThings(host, inventory).filter(({ kind }) => kind === "group");
  const nodes = inventory.kubernetes?.nodes.filter((node) => isNodeOf(host, node)) ?? [];
  return [
    ...groups.map((group) => ({ ...group, because: "process" as const })),
    ...nodes.map((node) => nodeThing(node, "process")),
  ];
}

function machineUnder(target: Target, inventory: Inventory): Target | undefined {
  if (target.kind === "process") return hostOf(target, inventory);
  const isOnMachine = target.kind === "node" || (target.kind === "member" && !podOfMember(target, inventory));
  const machine = isOnMachine ? machineOf(target, inventory) : undefined;
  return machine && targetOf(machine, inventory);
}

/** The machine of a node or of an etcd member. */
function machineOf(
  { kind, id }: Target,
  { kubernetes, etcd, instances, machines = [] }: Inventory,
): Instance | undefined {
  const all = [...machines, ...instances];
  if (kind === "node")
    return machineOfNode(
      kubernetes?.nodes.find(({ uid }) => uid === id),
      all,
    );
  const member = etcd?.members.find((one) => one.id === id);
  return all.find((one) => one.id === member?.instanceId);
}

function podOfMember({ id }: Target, inventory: Inventory): Pod | undefined {
  const inPods = membersByPod(inventory);
  return inventory.kubernetes?.pods.find(({ uid }) => inPods.get(uid) === id);
}

/** A drill can select a machine, a process or a pod by the name of its etcd member, so `deny` knows that name too. */
function withMemberNames(
  things: readonly AffectedResource[],
  { etcdMember }: Target,
  { etcd }: Inventory,
): readonly AffectedResource[] {
  const [own, ...others] = things;
  const member = etcd?.members.find(({ id }) => id === etcdMember);
  return own && member ? [{ ...own, names: [...own.names, member.name, member.id] }, ...others] : things;
}

function machineThings(target: Target, inventory: Inventory): AffectedResource[] {
  const instance = machinesIn(inventory).instances.find(({ id }) => id === target.id);
  const names = [
    target.id,
    target.name,
    ...(instance ? [instance.name, shortName(instance.name)] : [target.host ?? target.name]),
  ];
  const group = instance?.group ?? target.group;
  return [
    {
      kind: "instance",
      says: `${target.name} (${target.id})`,
      names,
      marks: instance?.tags ?? target.tags,
      ...(target.roles.includes(unknownOwner) && { hasUnknownOwner: true }),
    },
    ...(group === undefined ? [] : [{ ...groupThing(group, inventory), because: "instance" as const }]),
  ];
}

/** An etcd member is matched by its pod's labels or its machine's tags. */
function memberThing(target: Target, inventory: Inventory): AffectedResource {
  const pod = podOfMember(target, inventory);
  if (pod) return podThing(undefined, pod, inventory.kubernetes);
  const machine = machineOf(target, inventory);
  return {
    kind: "member",
    says: `etcd member ${target.name}`,
    names: [target.id, target.name, ...(machine ? [machine.id, machine.name, shortName(machine.name)] : [])],
    marks: machine?.tags,
  };
}

/** A node and its machine. The pods that a fault removes from a node are separate targets. */
function nodeThings(
  target: Target,
  { instances, kubernetes }: Inventory,
  environment: Environment,
): AffectedResource[] {
  const node = kubernetes?.nodes.find(({ uid }) => uid === target.id);
  const machineThing = (says: string, machine: Instance | undefined): AffectedResource => ({
    kind: "instance",
    says,
    names: machine ? [machine.id, machine.name, shortName(machine.name)] : [],
    marks: machine?.tags,
    because: "node",
  });
  const instance = instances.find(({ id }) => id === node?.instanceId);
  const listed = listedMachines(environment).filter((machine) => node && runsNode(machine, node));
  return [
    { kind: "node", says: `node ${target.name}`, names: [target.name, target.id], marks: node?.labels },
    // Only its id says for certain which instance it is: the inventory may lack the right one, and have a namesake.
    ...(environment.aws ? [machineThing(`the machine of node ${target.name}`, instance)] : []),
    ...listed.map((machine) => machineThing(`machine ${machine.name} of node ${target.name}`, machine)),
  ];
}

/** A workload and its pods, which have their own labels. */
function workloadThings(target: Target, cluster: Cluster | undefined): AffectedResource[] {
  const workload = cluster?.workloads.find(({ uid }) => uid === target.id);
  const pods =
    cluster?.pods.filter(
      ({ namespace, workload: ref }) => namespace === target.namespace && ref !== undefined && ref === target.workload,
    ) ?? [];
  return [
    {
      kind: "workload",
      says: `${target.workload ?? target.name} in ${target.namespace ?? "(unknown)"}`,
      names: workloadNames(target, workload),
      marks: workload?.labels,
      ...(cluster && { ownerLabels: ownerLabelsOf(target.namespace, ownerRefsOf(target), cluster) }),
      ...placeOf(target.namespace, cluster),
    },
    ...pods.map((pod) => ({ ...podThing(undefined, pod, cluster), because: "workload" as const })),
  ];
}

function workloadNames({ name, id, workload: ref }: Target, workload: Workload | undefined): string[] {
  return [name, id, ...(ref === undefined ? [] : [ref]), ...ownerRefsOf(workload ?? {})];
}

/** A pod also goes by its workload's name, since its own has a random suffix. */
export function podThing(
  target: Target | undefined,
  pod: Pod | undefined,
  cluster: Cluster | undefined,
): AffectedResource {
  const name = pod?.name ?? target?.name ?? "";
  const namespace = pod?.namespace ?? target?.namespace;
  const refs = ownerRefsOf(pod ?? target ?? {});
  return {
    kind: "pod",
    says: `pod ${name} in ${namespace ?? "(unknown)"}`,
    names: [name, pod?.uid ?? target?.id ?? "", ...refs.flatMap((ref) => [ref, parseRef(ref).name])],
    marks: pod?.labels,
    ...(cluster && { ownerLabels: ownerLabelsOf(namespace, refs, cluster) }),
    ...placeOf(namespace, cluster),
  };
}

function placeOf(
  name: string | undefined,
  cluster: Cluster | undefined,
): Pick<AffectedResource, "namespace" | "namespaceLabels"> {
  return { namespace: name, namespaceLabels: cluster?.namespaces.find((one) => one.name === name)?.labels };
}

function groupThing(name: string, { groups }: Inventory): AffectedResource {
  return {
    kind: "group",
    says: `group ${shortName(name)}`,
    names: [name, shortName(name)],
    marks: groups.find((group) => group.name === name)?.tags,
  };
}

/** A pod on a machine that is hit may also be a target; the entry that comes from the machine wins. */
function withoutDoubles(things: readonly AffectedResource[]): AffectedResource[] {
  const known = new Map<string, AffectedResource>();
  for (const thing of things) {
    const key = `${thing.kind} ${thing.kind === "pod" ? thing.names[1] : thing.says}`;
    const before = known.get(key);
    if (!before || (thing.because !== undefined && thing.kind === "pod")) known.set(key, thing);
  }
  return [...known.values()];
}
