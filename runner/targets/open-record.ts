import type { FaultSpec } from "../../scenarios/schema.ts";
import {
  hasKind,
  isDaemon,
  mayHitAnything,
  parseRef,
  poolOf,
  shortName,
  type FaultPlan,
  type Inventory,
  type Node,
  type Pod,
  type Target,
} from "../core/index.ts";
import type { NotReplaced, Requirement, TargetRecord } from "../journal/index.ts";
import { isOutOfService, isOwnPod, nodeOfTarget } from "../kinds/index.ts";
import { replacingProcesses, membersByPod, membersThere, unitsOf } from "../platform/index.ts";
import { podOwnerOf } from "./check-record.ts";
import { etcdRequirements } from "./etcd-cluster.ts";
import { managedRequirements } from "./managed.ts";
import {
  countContainers,
  indexPods,
  isReady,
  ownerKey,
  ownerOfPod,
  readyNodes,
  runningIn,
  servingMembers,
} from "./serving.ts";

export interface OpenInput {
  readonly plan: Pick<FaultPlan, "targets" | "undo" | "undoOnlyCleansUp" | "ports" | "maySurvive" | "groups">;
  readonly spec: Pick<FaultSpec, "comesBack">;
  /** Whether its kind has a check of its own for what it hit. */
  readonly hasOwnCheck: boolean;
  /** The groups that the fault keeps from replacing their machines. */
  readonly protectedGroups?: readonly string[] | undefined;
  /** The platform before the run's first fault. Counts come from here, so that each kill doesn't lower them. */
  readonly baseline: Inventory;
  /** The platform right before this fault, which may hit something that has appeared since. */
  readonly live: Inventory;
  /** The ids of the machines that only the environment file lists. */
  readonly listed: ReadonlySet<string>;
  /** What the environment requires of the clusters that a target belongs to. */
  readonly lookups?: (target: Target) => readonly Requirement[];
}

/** Why a target needn't recover; undefined if it must. The plan says so before the run. */
export function whyNotReplaced(
  target: Target,
  input: Pick<OpenInput, "plan" | "baseline"> & { readonly spec: Pick<OpenInput["spec"], "comesBack"> },
): NotReplaced | undefined {
  const { plan, spec, baseline } = input;
  if (spec.comesBack === false && !mustMove(target, plan)) return "drill";
  if (target.survives || plan.maySurvive) return undefined;
  if (target.kind === "instance") {
    if (target.group === undefined) return target.pool === undefined ? "no-group" : undefined;
    const instance = baseline.instances.find(({ id }) => id === target.id);
    if (instance && isOutOfService(instance, baseline)) return "not-serving";
    const group = baseline.groups.find(({ name }) => name === target.group);
    return group?.suspended.includes("Launch") ? "launch-suspended" : undefined;
  }
  if (target.kind !== "pod" || target.etcdMember !== undefined) return undefined;
  if (target.workload === undefined) return "no-workload";
  if (indexPods(baseline.kubernetes).byUid.get(target.id)?.ready === false) return "not-serving";
  const machine = machineOfDaemon(target, plan);
  return machine && whyNotReplaced(machine, input) ? "node-without-group" : undefined;
}

/** A pod that goes with its node has to run elsewhere, even if the node stays away. */
function mustMove(target: Target, { targets }: OpenInput["plan"]): boolean {
  const hasNodes = targets.some(({ kind }) => kind === "node" || kind === "instance");
  return target.kind === "pod" && hasNodes && !isDaemon(target) && target.etcdMember === undefined;
}

/** A DaemonSet's pod comes back with the machine that it was lost with, or not at all. */
function machineOfDaemon({ workload, node }: Target, { targets }: OpenInput["plan"]): Target | undefined {
  return isDaemon({ workload }) ? targets.find((one) => one.kind === "instance" && one.node === node) : undefined;
}

/** What each target of a fault is now, and so has to be again. Pure. */
export function openRecords(input: OpenInput): TargetRecord[] {
  const { plan, hasOwnCheck, live } = input;
  const inPods = membersByPod(live);
  const workloads = new Workloads(input);
  const mayShrink = plan.targets.some((target) => whyNotReplaced(target, input) !== undefined);
  const ofEtcd = etcdRequirements(input.baseline, mayShrink);
  return plan.targets.map((target) => {
    const notReplaced = whyNotReplaced(target, input);
    const ports = plan.ports?.[target.id];
    const host = withMachine(target, input);
    const asMember = member(target.etcdMember ?? inPods.get(target.id), input);
    const own: Requirement[] = [
      ...asMember,
      ...machine(host, input),
      ...group(machineOfDaemon(target, plan) ?? host, input),
      ...node(target, input),
      ...workloads.of(target),
      ...managedRequirements(target),
      ...(hasOwnCheck ? [{ code: "fault-check" as const, ...(ports && { ports }) }] : []),
      ...(plan.undo && target.survives ? [{ code: "undo" as const }] : []),
    ];
    // These outlast a target that is gone for good: a machine's pods have to run elsewhere, for example.
    const onNode = workloads.onNodeOf(target, notReplaced !== undefined);
    const aftermath = [
      ...(asMember.length > 0 || mayHitAnything([target]) ? ofEtcd : []),
      ...onNode,
      ...workloads.oldPodsOf([...own, ...onNode]),
      ...(input.lookups?.(target) ?? []),
    ];
    return {
      id: target.id,
      requires: [...(notReplaced ? [] : own), ...aftermath],
      ...(notReplaced && { notReplaced }),
      ...(plan.maySurvive && { maySurvive: true as const }),
    };
  });
}

/** A node is reported ready for a while after its machine has died, so its record covers the machine too. */
function withMachine(target: Target, input: OpenInput): Target {
  const id = target.kind === "node" ? nodeOf(target, input)?.instanceId : undefined;
  const instance = input.live.instances.find((one) => one.id === id);
  return instance ? { ...target, machine: instance.id, group: instance.group, pool: poolOf(instance) } : target;
}

function member(id: string | undefined, { baseline, live }: OpenInput): Requirement[] {
  // Answering is enough here, as an election may be under way.
  const found = [baseline, live].flatMap(({ etcd }) => etcd?.members.find((one) => one.id === id && one.status) ?? []);
  const serving = servingMembers(baseline).length || (baseline.etcd?.members.length ?? 0);
  return found.slice(0, 1).map((one) => ({ code: "member", id: one.id, name: one.name, serving }));
}

function machine(target: Target, { plan, live, listed, hasOwnCheck, protectedGroups = [] }: OpenInput): Requirement[] {
  if (!target.survives && !plan.maySurvive) return [];
  const id = target.machine ?? target.id;
  const found = [...live.instances, ...(live.machines ?? [])].find((one) => one.id === id);
  if (!found) return [];
  const { name, address } = found;
  const suspended = live.groups.find((one) => one.name === target.group)?.suspended ?? [];
  // What was protected from its group is only back as the same instance.
  const isProtected =
    protectedGroups.includes(target.group ?? "") || suspended.some((one) => replacingProcesses.includes(one));
  if (!listed.has(id))
    return [{ code: "machine", id, name: shortName(name), ...(!isProtected && replaceable(target)) }];
  // A fault without an undo only checks that its effect has ended.
  return hasOwnCheck && !plan.maySurvive ? [] : [{ code: "host", id, name, address }];
}

function replaceable(owners: Pick<Target, "group" | "pool">): { isReplaceable?: true } {
  return (owners.group ?? owners.pool) === undefined ? {} : { isReplaceable: true };
}

function group(target: Target, { baseline, live }: OpenInput): Requirement[] {
  const name = target.group ?? target.pool;
  if (name === undefined) return [];
  const counted = [baseline, live].map((inventory) => {
    const listed = inventory.groups.find((one) => one.name === name);
    if (!listed) {
      const ids = runningIn(name, inventory).map(({ id }) => id);
      return { code: "pool" as const, name, serving: ids.length, nodes: readyNodes(ids, inventory) };
    }
    const members = membersThere(listed, inventory);
    const ids = members.map(({ instanceId }) => instanceId);
    const { desired } = listed;
    return { code: "group" as const, name, serving: unitsOf(members), desired, nodes: readyNodes(ids, inventory) };
  });
  return counted.filter(({ serving }) => serving > 0).slice(0, 1);
}

function nodeOf(target: Target, { baseline, live }: OpenInput): Node | undefined {
  return nodeOfTarget(target, baseline.kubernetes?.nodes) ?? nodeOfTarget(target, live.kubernetes?.nodes);
}

function node(target: Target, input: OpenInput): Requirement[] {
  if (target.kind === "pod" || (!target.survives && !input.plan.maySurvive)) return [];
  const found = nodeOf(target, input);
  if (!found?.ready) return [];
  const instance = input.live.instances.find(({ id }) => id === found.instanceId);
  // An autoscaler may replace a node that was drained.
  const owners = { group: instance?.group, pool: instance && poolOf(instance) };
  return [
    { code: "node", name: found.name, ...(found.unschedulable && { wasCordoned: true }), ...replaceable(owners) },
  ];
}

/** Counts each owner's pods once, however many of them a fault hits. */
class Workloads {
  readonly #input: OpenInput;
  readonly #hit: ReadonlySet<string>;
  readonly #known = new Map<string, Requirement[]>();
  readonly #oldPods = new Map<string, Requirement>();

  constructor(input: OpenInput) {
    this.#input = input;
    this.#hit = new Set(input.plan.targets.map(({ id }) => id));
  }

  of({ kind, id, namespace = "", workload = "" }: Target): Requirement[] {
    if (kind === "workload") return this.#owner(namespace, workload);
    const pod = indexPods(this.#input.live.kubernetes).byUid.get(id);
    return pod ? this.#owner(pod.namespace, ownerOfPod(pod)) : [];
  }

  /** The owners of the pods that go down with a machine, and have no record of their own. */
  onNodeOf(target: Target, isGoneForGood: boolean): Requirement[] {
    const name = target.kind === "instance" ? nodeOf(target, this.#input)?.name : undefined;
    if (name === undefined) return [];
    const { baseline, live } = this.#input;
    const mustReturn = (pod: Pod): boolean =>
      pod.workload !== undefined &&
      (!pod.apart || isJob(pod.workload)) &&
      !(isGoneForGood && isDaemon(pod)) &&
      !isOwnPod(pod);
    const pods = (live.kubernetes ?? baseline.kubernetes)!.pods.filter(
      (pod) => pod.node === name && pod.phase === "Running" && !this.#hit.has(pod.uid) && mustReturn(pod),
    );
    return [...new Set(pods.flatMap((pod) => this.#owner(pod.namespace, ownerOfPod(pod))))];
  }

  /** A pod that has been replaced still has its connections, and may drop requests when it finally stops. */
  oldPodsOf(requirements: readonly Requirement[]): Requirement[] {
    return requirements.flatMap(podOwnerOf).map(({ namespace, name }) => {
      const key = ownerKey({ namespace, name });
      if (!this.#oldPods.has(key)) this.#oldPods.set(key, { code: "old-pods", namespace, name });
      return this.#oldPods.get(key)!;
    });
  }

  #owner(namespace: string, name: string): Requirement[] {
    const key = ownerKey({ namespace, name });
    const known = this.#known.get(key) ?? this.#count(namespace, name);
    this.#known.set(key, known);
    return known;
  }

  #count(namespace: string, name: string): Requirement[] {
    const counted = [this.#input.baseline, this.#input.live].map(({ kubernetes }) => {
      const pods = indexPods(kubernetes).byOwner.get(ownerKey({ namespace, name }))?.filter(isReady) ?? [];
      const desired = kubernetes?.workloads.find((one) => one.namespace === namespace && one.ref === name)?.desired;
      const containers = countContainers(pods);
      return { code: "workload" as const, namespace, name, serving: pods.length, desired, containers };
    });
    const found = counted.find(({ serving }) => serving > 0) ?? counted[0]!;
    if (!isJob(name)) return [found];
    const { serving, containers } = found;
    return [{ code: "job", namespace, name: parseRef(name).name, serving: Math.max(1, serving), containers }];
  }
}

function isJob(workload: string): boolean {
  return hasKind(workload, "job");
}
