import { hash } from "node:crypto";
import {
  advice,
  byName,
  messageOf,
  shortName,
  type Cluster,
  type EtcdAlarm,
  type EtcdMember,
  type Instance,
  type Inventory,
  type Pod,
} from "../../core/index.ts";
import { hostOf } from "../network.ts";
import { hostsOf } from "./addresses.ts";
import type { EtcdFleet, EtcdMemberClient } from "./client.ts";
import { EtcdFailure } from "./failure.ts";

export function isAmong(
  hosts: readonly string[],
  { address, addresses = [] }: Pick<Instance, "address" | "addresses">,
): boolean {
  return [...(address === undefined ? [] : [address]), ...addresses].some((one) => hosts.includes(asHost(one)));
}

/** Normalizes an address like {@link hostOf}: IPv6 addresses can be written in several ways. */
function asHost(address: string): string {
  const url = address.includes(":") ? URL.parse(`http://[${address}]`) : null;
  return url ? hostOf(url) : address;
}

/** An etcd member that matched no machine by name or address, and the pod it runs in. */
export interface PodMember {
  readonly member: EtcdMember;
  readonly pod: Pod;
  /** The machine of a static pod's node: the API can't kill such a pod. */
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
export function inPod(member: EtcdMember, { pods, nodes }: Cluster, { instances, etcd }: Inventory): PodMember[] {
  const hosts = hostsOf(member, etcd?.members ?? []);
  // A mirror pod that is being deleted says nothing about its static pod, which runs on.
  const alive = pods.filter(({ terminating, mirror, phase }) => (!terminating || mirror) && phase === "Running");
  const pod = hosts.map((host) => podAt(host, alive)).find((one) => one !== undefined);
  if (!pod) return [];
  const node = nodes.find(({ name }) => name === pod.node);
  const instance = pod.mirror
    ? instances.find(({ id, state }) => id === node?.instanceId && state === "running")
    : undefined;
  return [{ member, pod, instance, zone: pod.zone }];
}

/** A StatefulSet's pod is called `<pod>.<service>.<namespace>.svc`, and other namespaces may have one of that name. */
function podAt(host: string, pods: readonly Pod[]): Pod | undefined {
  const [first, namespace] = [shortName(host), host.split(".")[2]];
  const named = pods.filter(({ name }) => name === first);
  const there = pods.filter((one) => isAmong([host], one));
  // Of those that share their node's address, the one that says it is etcd.
  const labelled = there.filter(({ labels }) => [labels["component"], labels["app"]].includes("etcd"));
  return [
    there.filter(({ hostNetwork }) => !hostNetwork),
    named.filter((one) => one.namespace === namespace),
    named,
    labelled,
    there.filter(({ name }) => name.split("-")[0] === "etcd"),
  ]
    .find(({ length }) => length > 0)
    ?.sort(
      (a, b) => Number(b.mirror) - Number(a.mirror) || byName(a, b) || a.namespace.localeCompare(b.namespace, "en"),
    )[0];
}

const means: Readonly<Record<string, string>> = {
  NOSPACE: "it refuses writes because it is out of space: compact and defragment it, then disarm the alarm",
  CORRUPT: "a member's data differs from that of the others: replace that member, then disarm the alarm",
};

/** What the id begins with, in ASCII: `fire`. */
const own = "66697265";

/**
 * The id under which a fault raises its alarm. No member has it, so the alarm is recognizable as ours, and clearing it
 * can't clear one that a member raised itself.
 */
export function ownAlarmId(run: string, fault: string): string {
  return `${own}${hash("sha256", `${run} ${fault}`).slice(0, 8)}`;
}

/** No fault uses these last digits, so this id can be used to test whether we may clear alarms. */
export const noAlarmId = `${own}00000000`;

export function isOwnAlarm({ memberId }: Pick<EtcdAlarm, "memberId">): boolean {
  return memberId.length === noAlarmId.length && memberId.startsWith(own);
}

/**
 * etcd's active alarms, each as a phrase that follows "etcd". A drill clears the ones it raised; only a human clears
 * the others.
 */
export function alarmsOf({ etcd }: Pick<Inventory, "etcd">, { withOwn = true } = {}): string[] {
  const raised = etcd?.members.flatMap(({ status }) => status?.alarms ?? []) ?? [];
  return alarmTexts(
    raised.filter((alarm) => withOwn || !isOwnAlarm(alarm)),
    etcd?.members ?? [],
  );
}

export function alarmTexts(
  alarms: readonly EtcdAlarm[],
  members: readonly { readonly id: string; readonly name: string }[],
): string[] {
  const names = new Map(members.map(({ id, name }) => [id, name]));
  // Releases 3.4 and 3.5 don't say which member is corrupt.
  const at = ({ memberId }: EtcdAlarm): string =>
    memberId === "0" ? "" : ` at member ${names.get(memberId) || memberId}`;
  const says = (alarm: EtcdAlarm): string =>
    isOwnAlarm(alarm)
      ? `has the alarm ${alarm.name} from a drill (etcd-space), and refuses writes: if that drill is no longer running, undo it with ${advice("recover --sweep")}`
      : `has raised the alarm ${alarm.name}${at(alarm)}: ${means[alarm.name] ?? "see the documentation of etcd"}`;
  return [...new Set(alarms.map(says))];
}

type Ask<T> = (member: EtcdMemberClient) => Promise<T>;

/**
 * Asks all members at once and takes the first answer, so that members that are down cause no delay. Only for
 * idempotent requests.
 *
 * @throws Error with the reasons, when none answers
 */
export async function anyMember<T>({ members }: Pick<EtcdFleet, "members">, ask: Ask<T>): Promise<T> {
  try {
    return await Promise.any(members.map(ask));
  } catch (error) {
    const whys = error instanceof AggregateError ? error.errors.map(messageOf) : [messageOf(error)];
    throw new Error(`etcd: ${[...new Set(whys)].join("; ") || "it has no members"}`, { cause: error });
  }
}

/**
 * Asks one member, and tries the next only if nothing was sent: for requests that must not arrive again after they were
 * undone.
 *
 * @throws EtcdFailure
 */
export async function oneMember<T>({ members }: Pick<EtcdFleet, "members">, ask: Ask<T>): Promise<T> {
  let failure = new EtcdFailure("refused", "etcd has no members");
  for (const member of members) {
    try {
      return await ask(member);
    } catch (error) {
      if (!(error instanceof EtcdFailure && error.unsent)) throw error;
      failure = error;
    }
  }
  throw failure;
}
