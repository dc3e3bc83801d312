// Members that answer again are not enough: together they must be the cluster that was there before.
import type { FaultSpec } from "../../scenarios/schema.ts";
import {
  mayHitAnything,
  poolOf,
  workOfCommand,
  type EtcdMember,
  type Inventory,
  type PlannedFault,
  type Pod,
  type Target,
} from "../core/index.ts";
import type { Absence, Requirement } from "../journal/index.ts";
import { isOwnAlarm, membersByPod } from "../platform/index.ts";

type EtcdRequirement = Extract<Requirement, { code: "etcd" }>;

/** @param mayShrink whether the drill says that a member needn't recover */
export function etcdRequirements({ etcd }: Inventory, mayShrink: boolean): Requirement[] {
  if (!etcd) return [];
  const members = etcd.members.filter(({ learner }) => !learner).map(({ id, name }) => ({ id, name: name || id }));
  const strangers = etcd.strangers?.map(({ endpoint }) => endpoint) ?? [];
  return [{ code: "etcd", name: etcd.clusterId, ...(!mayShrink && { voters: members.length }), members, strangers }];
}

/**
 * The ids of the members that may be replaced after a fault: those that it may have destroyed, and those that it may have
 * hit where a group or a controller replaces what is unhealthy. A fault without targets may have hit any.
 */
export function replaceableMembers(
  { kind, targets, bystanders = [], maySurvive }: Pick<PlannedFault, "kind" | "targets" | "bystanders" | "maySurvive">,
  { comesBack }: Pick<FaultSpec, "comesBack">,
  inventory: Inventory,
): string[] {
  const members = inventory.etcd?.members ?? [];
  const mayDestroy = maySurvive === true || comesBack === false || kind === workOfCommand.kind;
  return [...podsOfMembers(inventory)].flatMap(([member, pod]) => {
    const hits = [...targets, ...bystanders].filter(
      (one) => one.etcdMember === member.id || isPod(one, pod) || mayHost(one, member, pod, members),
    );
    const machine = inventory.instances.find(({ id }) => id === member.instanceId);
    const isManaged = (pod?.workload ?? machine?.group ?? (machine && poolOf(machine))) !== undefined;
    const mayBeHit = mayHitAnything(targets) || hits.length > 0;
    return mayBeHit && (mayDestroy || isManaged || hits.some(({ survives }) => !survives)) ? member.id : [];
  });
}

/** Those that were voters, and no longer are. */
export function formerVoters({ members = [] }: EtcdRequirement, { etcd }: Inventory): { id: string; name: string }[] {
  return etcd ? members.filter(({ id }) => !etcd.members.some((one) => one.id === id && !one.learner)) : [];
}

/**
 * How etcd differs from one cluster with one leader, its voters, and no alarm. Pure.
 *
 * @param mayBeReplaced whether the member with this id needn't keep it
 */
export function etcdAbsences(
  was: EtcdRequirement,
  inventory: Inventory,
  mayBeReplaced?: (id: string) => boolean,
): Absence[] {
  const { members = [], strangers = [] } = inventory.etcd ?? {};
  const endpoints = strangers.map(({ endpoint }) => endpoint).filter((one) => !was.strangers.includes(one));
  if (endpoints.length > 0) return [{ code: "etcd-split", endpoints }];

  const voters = members.filter(({ learner }) => !learner);
  const leaders = new Set(voters.flatMap(({ status }) => status?.leader ?? [])).size;
  const silent = voters.filter(({ status }) => !status).length;
  // A cluster may grow, but a dead voter that is left beside its replacement weakens the quorum.
  const { voters: of = voters.length } = was;
  const isChanged = voters.length < of || (voters.length > of && silent > 0);
  const names = formerVoters(was, inventory).flatMap(({ id, name }) => (mayBeReplaced?.(id) ? [] : name));
  // An alarm of firedrill's own is cleared, and proven cleared, by the fault that raised it.
  const alarms = members.flatMap(({ status }) => status?.alarms ?? []).filter((alarm) => !isOwnAlarm(alarm));
  return [
    ...(isChanged ? [{ code: "etcd-voters" as const, has: voters.length, of, silent }] : []),
    ...(!isChanged && names.length > 0 ? [{ code: "etcd-replaced" as const, names }] : []),
    ...(leaders === 1 ? [] : [{ code: "etcd-leaders" as const, leaders }]),
    ...[...new Set(alarms.map(({ name }) => name))].map((name) => ({ code: "etcd-alarm" as const, name })),
  ];
}

/** Each member, with its pod if it runs in one. */
export function podsOfMembers(inventory: Inventory): Map<EtcdMember, Pod | undefined> {
  const inPods = membersByPod(inventory);
  const podOf = ({ id }: EtcdMember) => inventory.kubernetes?.pods.find(({ uid }) => inPods.get(uid) === id);
  return new Map(inventory.etcd?.members.map((member) => [member, podOf(member)]));
}

/** By name, which a StatefulSet's pod keeps when it is replaced. */
export function isPod({ kind, namespace, name }: Target, pod: Pod | undefined): boolean {
  return kind === "pod" && pod !== undefined && namespace === pod.namespace && name === pod.name;
}

/** Whether a target that isn't known to be this member may still take it down. */
export function mayHost(
  target: Target,
  member: EtcdMember,
  pod: Pod | undefined,
  members: readonly EtcdMember[],
): boolean {
  const { kind, id, etcdMember, machine = id } = target;
  // It has joined since the start, perhaps at this member's endpoint.
  if (etcdMember !== undefined && !members.some((one) => one.id === etcdMember)) return true;
  if (etcdMember !== undefined && kind !== "instance") return false;
  if (kind === "external" || machine === member.instanceId) return true;
  if (!pod) return member.instanceId === undefined && etcdMember === undefined;
  if (kind === "workload") return target.namespace === pod.namespace && target.workload === pod.workload;
  return kind !== "pod" && target.node !== undefined && target.node === pod.node;
}
