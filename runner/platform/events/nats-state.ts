import type { ClusterInfo, JetStreamManager, StreamInfo } from "@nats-io/jetstream";
import { NoRespondersError, PermissionViolationError, type NatsConnection } from "@nats-io/transport-node";
import { ExpectedError, forEachConcurrently, matchesPattern, messageOf, shortName } from "../../core/index.ts";
import type { ClusterState, EventLog, KeptTopic, KeptTopics, PartitionState, TopicState } from "./event-log.ts";
import { causesOf } from "./refusals.ts";

const askedAtOnce = 8;

interface StreamsInput {
  readonly manager: JetStreamManager;
  /** `nats-0.example.com:4222`, as the environment file names them. */
  readonly addresses: readonly string[];
  readonly connectedTo: string;
  /** Subject patterns; all if omitted. */
  readonly patterns: readonly string[] | undefined;
}

interface Stream extends Required<Omit<TopicState, "partitions">> {
  readonly copies: number;
  readonly group: PartitionState;
  /** Why it can't be described. */
  readonly silence?: string;
}

/** @throws ExpectedError when JetStream doesn't list its streams */
export async function keptStreams(input: StreamsInput): Promise<KeptTopics> {
  const { addresses, patterns } = input;
  const topics = (await streamsOf(input)).map(({ name, subjects, copies, group, silence }): KeptTopic => {
    if (silence !== undefined) return { kind: "stream", name, copies, needs: 0, inSync: [], silence };
    const wanted = patterns?.filter((pattern) => subjects.some((subject) => overlap(subject, pattern))) ?? [];
    const allowed = subjects.filter((one) => patterns?.some((pattern) => matchesPattern(one, pattern)) ?? true);
    const subject = [...wanted, ...allowed].find((one) => !/[*>]/.test(one));
    const needs = Math.floor(copies / 2) + 1;
    return { kind: "stream", name, copies, needs, inSync: [group.inSync], ...(subject !== undefined && { subject }) };
  });
  const names = new Set(topics.flatMap(({ inSync }) => inSync.flat()));
  return { topics, brokers: [...names].map((name) => ({ name, hosts: hostsOf(name, addresses) })) };
}

/** A stream that doesn't answer is listed as offline, whatever its subjects. */
export async function stateOfStreams(input: StreamsInput): Promise<ClusterState> {
  const streams = await streamsOf(input);
  const offline = new Set(streams.flatMap(({ group }) => group.offline));
  return {
    brokers: [...new Set(streams.flatMap(({ group }) => group.replicas))]
      .sort()
      .map((name) => ({ name, id: name, hosts: hostsOf(name, input.addresses), isUp: !offline.has(name) })),
    topics: streams.map(({ name, subjects, group }) => ({ name, subjects, partitions: [group] })),
  };
}

const jetStreamStatus = "$SYS.REQ.SERVER.PING.JSZ";

export async function metaGroupOf(
  connection: NatsConnection,
  addresses: readonly string[],
  timeout: number,
): ReturnType<EventLog["quorum"]> {
  // A server outside any cluster is its own leader.
  const { cluster, server_name: own } = connection.info ?? {};
  if (own && !cluster) return { leader: own, voters: [{ name: own, hosts: hostsOf(own, addresses), inSync: true }] };
  try {
    const answer = await connection.request(jetStreamStatus, JSON.stringify({ leader_only: true }), { timeout });
    const { leader, replicas, inSync } = groupOf(
      answer.json<{ data?: { meta_cluster?: ClusterInfo } }>().data?.meta_cluster ?? {},
    );
    if (leader === undefined) return { unknown: "JetStream has no meta leader", isPermanent: false };
    return {
      leader,
      voters: replicas.map((name) => ({ name, hosts: hostsOf(name, addresses), inSync: inSync.includes(name) })),
    };
  } catch (error) {
    return causesOf(error).some((one) => one instanceof NoRespondersError || one instanceof PermissionViolationError)
      ? { unknown: `NATS only tells an account that imports ${jetStreamStatus}`, isPermanent: true }
      : { unknown: `no meta leader answers: ${messageOf(error)}`, isPermanent: false };
  }
}

export async function listConsumers(manager: JetStreamManager): ReturnType<EventLog["groups"]> {
  const groups: { name: string; topics: readonly string[] }[] = [];
  for await (const stream of manager.streams.list())
    for await (const { config } of manager.consumers.list(stream.config.name)) {
      const { durable_name: name, filter_subject: one, filter_subjects: several } = config;
      if (name) groups.push({ name, topics: several ?? (one ? [one] : subjectsOf(stream)) });
    }
  return groups;
}

function hostsOf(server: string, addresses: readonly string[]): string[] {
  const hosts = addresses.map((address) => address.replace(/:\d+$/, ""));
  return [...hosts.filter((host) => shortName(host) === server), server];
}

/** Each is queried separately, since a list omits those that have lost their majority. */
async function streamsOf({ manager, connectedTo, patterns }: StreamsInput): Promise<Stream[]> {
  const streams: Stream[] = [];
  await forEachConcurrently(await namesOf(manager), askedAtOnce, async ({ name }) => {
    try {
      const info = await manager.streams.info(name);
      const subjects = subjectsOf(info);
      const group = groupOf(info.cluster ?? { leader: connectedTo });
      if (patterns?.some((pattern) => subjects.some((subject) => overlap(subject, pattern))) ?? true)
        streams.push({ name, subjects, copies: info.config.num_replicas, group });
    } catch (error) {
      const silence = messageOf(error);
      if (!/not found/.test(silence)) streams.push({ name, subjects: [], copies: 0, group: groupOf({}), silence });
    }
  });
  return streams.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** A mirror has none of its own. */
function subjectsOf({ config }: { readonly config: Partial<StreamInfo["config"]> }): string[] {
  return config.subjects ?? [];
}

function groupOf({ leader, replicas: peers = [] }: Pick<ClusterInfo, "leader" | "replicas">): PartitionState {
  const withLeader = (some: typeof peers): string[] =>
    [...new Set([...(leader ? [leader] : []), ...some.map(({ name }) => name)])].sort();
  return {
    leader: leader || undefined,
    replicas: withLeader(peers),
    inSync: leader ? withLeader(peers.filter(({ current, offline }) => current && !offline)) : [],
    offline: peers.filter(({ offline }) => offline).map(({ name }) => name),
  };
}

async function namesOf(manager: JetStreamManager): Promise<{ name: string }[]> {
  const found: { name: string }[] = [];
  try {
    for await (const name of manager.streams.names()) found.push({ name });
  } catch (error) {
    throw new ExpectedError(`NATS does not list its streams: ${messageOf(error)}`, undefined, { cause: error });
  }
  return found;
}

/**
 * Whether a stream's subject, such as `orders.>`, can overlap with a pattern such as `orders.placed`, or the other way
 * round.
 */
function overlap(subject: string, pattern: string): boolean {
  return matchesPattern(subject, pattern) || matchesPattern(pattern, subject.replace(/>$/, "*"));
}
