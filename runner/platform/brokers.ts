/** Finds the machines and pods of brokers, which only know their own host names, and the roles that they hold. */
import { isIP } from "node:net";
import { shortName, type Cluster, type Pod } from "../core/index.ts";
import type { RoleLookup } from "../environment/index.ts";
import { isAmong } from "./etcd/index.ts";
import type { EventLog } from "./events/index.ts";
import type { DnsClient } from "./network.ts";

/** A broker or a controller. */
export interface ClusterMember {
  readonly name: string;
  readonly hosts: readonly string[];
}

/** A machine, or with a namespace a pod. */
interface Place {
  readonly name: string;
  readonly address?: string | undefined;
  readonly namespace?: string;
}

/** Adds the addresses of their host names. A name with several, such as a Service's, doesn't identify anybody. */
export function withAddresses<T extends ClusterMember>(members: readonly T[], dns: DnsClient): Promise<T[]> {
  return Promise.all(
    members.map(async (member) => {
      const names = member.hosts.filter((host) => isIP(host) === 0);
      const results = await Promise.allSettled(names.map((name) => dns.addresses(name)));
      const addresses = results.flatMap((one) =>
        one.status === "fulfilled" && one.value.length === 1 ? one.value : [],
      );
      return { ...member, hosts: [...member.hosts, ...addresses] };
    }),
  );
}

/** By address or by name. A pod is called `nats-0`, `nats-0.nats` or `nats-0.nats.events.svc`. */
export function runsOn({ hosts }: ClusterMember, { name, address, namespace }: Place): boolean {
  const isCalled = (host: string): boolean => {
    if (namespace === undefined) return host === name || shortName(host) === name || host === shortName(name);
    const [pod, , inNamespace = namespace] = host.split(".");
    return pod === name && inNamespace === namespace;
  };
  return isAmong(hosts, { address }) || hosts.some(isCalled);
}

/** Pods in their node's network all have its address, so only their names count. */
export function brokerPods(members: readonly ClusterMember[], cluster: Cluster | undefined): Pod[] {
  const ofNodes = new Set(cluster?.nodes.map(({ address }) => address));
  return (cluster?.pods ?? []).filter(({ name, namespace, address }) =>
    members.some((one) => runsOn(one, { name, namespace, address: ofNodes.has(address) ? undefined : address })),
  );
}

interface Holder {
  readonly title: string;
  readonly name: string | undefined;
  readonly members: readonly ClusterMember[];
}

/** For a role lookup with `broker`. Candidates that are asked together share one answer of the cluster. */
export function askBrokers(lookup: RoleLookup, log: EventLog, dns: DnsClient) {
  let reading: Promise<Holder> | undefined;
  const read = async (): Promise<Holder> => {
    const found = await (lookup.broker === "controller" ? controllerOf(log) : leaderOf(lookup, log));
    return { ...found, members: await withAddresses(found.members, dns) };
  };
  return async (candidate: Place): Promise<{ holds: boolean | undefined; says: string }> => {
    const { title, name, members } = await (reading ??= read().finally(() => (reading = undefined)));
    if (name === undefined) return { holds: false, says: `there is no ${title}` };
    const own = members.filter((one) => runsOn(one, candidate)).map((one) => one.name);
    if (own.length > 1) return { holds: undefined, says: `${own.join(" and ")} share its address` };
    const host = members.find((one) => one.name === name)?.hosts[0] ?? "an unknown address";
    return { holds: own[0] === name, says: `the ${title} is ${name}${host === name ? "" : ` at ${host}`}` };
  };
}

async function controllerOf(log: EventLog): Promise<Holder> {
  const quorum = await log.quorum();
  if ("unknown" in quorum) throw new Error(quorum.unknown);
  return { title: "active controller", name: quorum.leader, members: quorum.voters };
}

async function leaderOf({ topic = "", partition = 0 }: RoleLookup, log: EventLog): Promise<Holder> {
  const { topics, brokers } = await log.state([topic]);
  // A NATS stream that doesn't answer may hold any subject.
  const found = topics.find(({ partitions }) => partitions.some(({ leader }) => leader)) ?? topics[0];
  if (!found) {
    // It tells a missing topic from a missing right.
    await log.describe(topic);
    throw new Error(`the brokers don't report ${topic}`);
  }
  const { partitions } = found;
  if (partition >= partitions.length) throw new Error(`${topic} has no partition ${partition}`);
  const title = `leader of ${partitions.length > 1 ? `${topic}-${partition}` : topic}`;
  return { title, name: partitions[partition]!.leader, members: brokers };
}
