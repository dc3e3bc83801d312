/**
 * Everything that a fault would take down, whatever its kind: its targets and bystanders, and the nodes, pods and ECS
 * tasks on their machines. The limits, `deny`, the opt-in and the plan's blast radius all read this one set.
 */
import type { Cluster, FaultPlan, Inventory, Node, PlannedFault, Pod, Target } from "../core/index.ts";
import { isOwnPod, isNodeOf, machinesIn, nodeTarget, podTarget, targetOf } from "../kinds/index.ts";
import { isTerminalPhase } from "../kubernetes-model/index.ts";

export interface Harmed extends Target {
  /** The id of the target on which it depends; absent if the fault is aimed at it, or lists it as a bystander. */
  readonly goesWith?: string;
  /** It is affected but keeps serving, as a pod does on a busy machine. */
  readonly staysUp?: true;
}

/** A target or a bystander, followed by all that depends on it. */
type Chain = readonly [Harmed, ...Harmed[]];

export interface Harm {
  readonly fault: PlannedFault;
  /** One for each target, except those that depend on another target. */
  readonly chains: readonly Chain[];
  /** One for each machine and pod that is hit without being a target. */
  readonly bystanders: readonly Chain[];
}

/** What this fault would harm on the platform as the inventory shows it. */
export function harmOf(fault: PlannedFault, inventory: Inventory): Harm {
  const ids = new Set(fault.targets.map(({ id }) => id));
  const others = (fault.bystanders ?? []).filter(({ kind, id }) => ["instance", "pod"].includes(kind) && !ids.has(id));
  const chainOf = (target: Target): Chain => [target, ...dependents(target, fault, inventory)];
  const [chains, bystanders] = [fault.targets.map(chainOf), others.map(chainOf)];
  const lost = new Set([...chains, ...bystanders].flatMap(([, ...rest]) => rest.filter(goesDown).map(({ id }) => id)));
  const isOwnChain = ([{ id }]: Chain): boolean => !lost.has(id);
  return { fault, chains: chains.filter(isOwnChain), bystanders: bystanders.filter(isOwnChain) };
}

export const goesDown = ({ staysUp }: Harmed): boolean => !staysUp;

/** All that may be harmed, including every candidate of a draw. */
export function allHarmed({ chains, bystanders }: Harm): Harmed[] {
  return [...chains, ...bystanders].flat();
}

type Counts = (one: Harmed) => boolean;

/** What is harmed over the whole fault. If another tool draws the targets, this is the draw with the most that `counts`. */
export function inTotal({ fault: { draws }, chains, bystanders }: Harm, counts: Counts): Harmed[] {
  if (!draws) return [...chains, ...bystanders].flat();
  const ordered = worstFirst(chains, counts);
  const drawn = new Set(largestDraw({ targets: ordered.map(([target]) => target), draws }));
  return [...ordered.filter(([target]) => drawn.has(target)), ...bystanders].flat();
}

/** What is down at the moment at which the most that `counts` is. A rolling fault takes one target at a time. */
export function atOnce(harm: Harm, counts: Counts = () => true): Harmed[] {
  const harmed = harm.fault.rolling ? (worstFirst(harm.chains, counts)[0] ?? []) : inTotal(harm, counts);
  return harmed.filter(goesDown);
}

/**
 * For each owner, such as a workload, its parts that are down at the worst moment for that owner.
 *
 * @param ownerOf undefined for what has no owner of the type in question
 */
export function atOnceByOwner(harm: Harm, ownerOf: (one: Harmed) => string | undefined): Harmed[] {
  const isOwned = (one: Harmed): boolean => ownerOf(one) !== undefined;
  if (!harm.fault.rolling && !harm.fault.draws) return atOnce(harm).filter(isOwned);
  return [...new Set(allHarmed(harm).map(ownerOf))].flatMap((owner) => {
    const isOwn = (one: Harmed): boolean => ownerOf(one) === owner;
    return owner === undefined ? [] : atOnce(harm, (one) => goesDown(one) && isOwn(one)).filter(isOwn);
  });
}

function worstFirst(chains: readonly Chain[], counts: Counts): Chain[] {
  const weighed = chains.map((chain) => ({ chain, weight: chain.filter(counts).length }));
  return weighed.sort((a, b) => b.weight - a.weight).map(({ chain }) => chain);
}

/** Whether the target is a machine that the fault takes down, or a process without which its machine can't host anything. */
export function takesHost({ kind }: Target, { sparesHosts }: Pick<FaultPlan, "sparesHosts">): boolean {
  return (kind === "instance" || kind === "process") && !sparesHosts;
}

/** The machine of a process, or the target itself. */
export function hostOf(target: Target, inventory: Inventory): Target {
  if (target.kind !== "process") return target;
  const { machine: id = target.id } = target;
  const machine = machinesIn(inventory).instances.find((one) => one.id === id);
  return machine ? targetOf(machine, inventory) : { ...target, kind: "instance", id, name: id };
}

/** The machines and clusters that are hit, and that may run pods which the inventory can't attribute to them. */
export function withUnknownPods({ fault, chains, bystanders }: Harm, inventory: Inventory): Target[] {
  const cluster = inventory.kubernetes?.namespaced ? undefined : inventory.kubernetes;
  // A node that doesn't name its machine could be any of them.
  const areAllNamed = cluster?.nodes.every(({ instanceId }) => instanceId !== undefined) === true;
  return [...chains, ...bystanders].flatMap(([target, ...rest]) => {
    if (target.kind === "eks-cluster") return cluster ? [] : target;
    const isMachine = target.kind === "instance" || takesHost(target, fault);
    return isMachine && !areAllNamed && !rest.some(({ kind }) => kind === "node") ? target : [];
  });
}

function dependents(target: Target, fault: FaultPlan, inventory: Inventory): Harmed[] {
  const { kind, id } = target;
  const { kubernetes: cluster, hostedTasks = [] } = inventory;
  if (kind !== "instance" && kind !== "process" && kind !== "eks-cluster") return [];
  const host = hostOf(target, inventory);
  const nodes = nodesOf(host, cluster);
  const onHost = [
    ...nodes.map(nodeTarget),
    ...nodes.flatMap((node) => podsOn(node, cluster!)).map(podTarget),
    ...hostedTasks.flatMap((one) => (one.host === host.id ? one.task : [])),
  ];
  const isDown = (one: Target): boolean => takesHost(target, fault) || fault.podsHit?.includes(one.id) === true;
  // A fault on a whole machine affects all that runs there. One on a process doesn't affect the process's neighbours.
  return onHost.flatMap((one): Harmed[] => {
    if (isDown(one)) return [{ ...one, goesWith: id }];
    return kind === "process" ? [] : [{ ...one, goesWith: id, staysUp: true }];
  });
}

/** The nodes on a machine, of which a stale one may share its address, or those in the zone of a cluster that is shifted. */
function nodesOf(host: Target, cluster: Cluster | undefined): Node[] {
  const nodes = cluster?.nodes ?? [];
  return nodes.filter((node) => (host.kind === "eks-cluster" ? node.zone === host.zone : isNodeOf(host, node)));
}

const podsByNode = new WeakMap<Cluster, ReadonlyMap<string | undefined, readonly Pod[]>>();

/** Leaves out pods that have ended, and firedrill's own, which come and go between a plan and its run. */
function podsOn({ name }: Node, cluster: Cluster): readonly Pod[] {
  const index = podsByNode.getOrInsertComputed(cluster, () =>
    Map.groupBy(
      cluster.pods.filter((pod) => !isTerminalPhase(pod.phase) && !isOwnPod(pod)),
      ({ node }) => node,
    ),
  );
  return index.get(name) ?? [];
}

/**
 * The worst-case targets: all of them or, if another tool draws them, as many as can be drawn together. Earlier ones
 * are preferred where possible.
 */
export function largestDraw({ targets, draws }: Pick<PlannedFault, "targets" | "draws">): readonly Target[] {
  if (!draws) return targets;
  const drawn = draws.map(() => new Set<string>());
  // A target may be in several draws: it makes room if another draw can take it.
  const place = (id: string, tried: Set<number>): boolean =>
    draws.some(({ of, most }, index) => {
      if (tried.has(index) || !of.includes(id)) return false;
      tried.add(index);
      const own = drawn[index]!;
      if (own.size >= most) {
        const moved = [...own].find((other) => place(other, tried));
        if (moved === undefined) return false;
        own.delete(moved);
      }
      own.add(id);
      return true;
    });
  return targets.filter(({ id }) => place(id, new Set()));
}
