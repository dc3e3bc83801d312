import { ConfigResourceTypes } from "@platformatic/kafka";
import { describeConfigsV2, describeQuorumV0, describeQuorumV1, describeQuorumV2 } from "@platformatic/kafka/apis";
import { ExpectedError, matchesPattern } from "../../../core/index.ts";
import type { ClusterState, ControllerQuorum, KeptTopic, KeptTopics, UnknownQuorum } from "../event-log.ts";
import { causesOf } from "../refusals.ts";
import { keyOf, merge, type Cluster, type Partition, type Topic } from "./cluster.ts";
import { UnsupportedRequest, type Address } from "./connections.ts";
import { errorName, reasonOf, requireSuccess } from "./errors.ts";

const minInSync = "min.insync.replicas";
/** Kafka's default `controller.quorum.fetch.timeout.ms`. */
const maxVoterLagMs = 2_000n;

const brokerName = (id: number): string => `broker ${id}`;

/** The in-sync set changes within an epoch, and nothing tells which of two is newer. */
const withCommonInSync = (a: Partition, b: Partition): Partition => ({
  ...b,
  isrNodes: b.isrNodes.filter((id) => a.isrNodes.includes(id)),
  offlineReplicas: [...new Set([...a.offlineReplicas, ...b.offlineReplicas])],
});

export async function stateOf(cluster: Cluster, patterns: readonly string[] | undefined): Promise<ClusterState> {
  const names = patterns?.every((pattern) => !pattern.includes("*")) ? [...patterns] : null;
  const byAddress = await cluster.views(names).catch((error: unknown) => {
    throw new ExpectedError(`Kafka did not report the replicas of its topics: ${reasonOf(error)}`, undefined, {
      cause: error,
    });
  });
  const views = [...byAddress.values()];
  const topics = new Map<string, Topic>();
  for (const topic of views.flatMap((view) => view.topics)) {
    const name = topic.name!;
    const isWanted = patterns?.some((pattern) => matchesPattern(name, pattern)) ?? !topic.isInternal;
    if (isWanted && topic.partitions.length > 0) topics.set(name, merge(topics.get(name), topic, withCommonInSync));
  }
  const isListed = (id: number): boolean => views.every(({ brokers }) => brokers.some(({ nodeId }) => nodeId === id));
  return {
    brokers: [...cluster.brokers.values()]
      .sort((a, b) => a.nodeId - b.nodeId)
      .map(({ nodeId, host, port, rack }) => ({
        name: brokerName(nodeId),
        id: String(nodeId),
        hosts: [host],
        port,
        ...(rack ? { rack } : {}),
        isUp: byAddress.has(keyOf({ host, port })) && isListed(nodeId),
      })),
    topics: [...topics.keys()].sort().map((name) => ({
      name,
      partitions: topics.get(name)!.partitions.map(({ leaderId, replicaNodes, isrNodes, offlineReplicas }) => ({
        leader: leaderId < 0 ? undefined : brokerName(leaderId),
        replicas: replicaNodes.map(brokerName),
        // Kafka may keep the last member in the set when it is gone.
        inSync: leaderId < 0 ? [] : isrNodes.map(brokerName).sort(),
        offline: offlineReplicas.map(brokerName),
      })),
    })),
  };
}

/** Under KRaft, the controller id in the metadata is a random broker. This request is forwarded to the real one. */
export async function quorumOf(cluster: Cluster): Promise<ControllerQuorum | UnknownQuorum> {
  const ask = async (broker: Address): Promise<ControllerQuorum> => {
    const response = await cluster.connections.send(
      { ...broker, channel: "quorum" },
      [describeQuorumV2.api, describeQuorumV1.api, describeQuorumV0.api],
      [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }],
    );
    requireSuccess(response);
    const log = response.topics[0]!.partitions[0]!;
    requireSuccess(log);
    const nowMs = log.currentVoters.reduce((ms, { lastCaughtUpTimestamp: own }) => (own > ms ? own : ms), -1n);
    const voters = log.currentVoters
      .toSorted((a, b) => a.replicaId - b.replicaId)
      .map((voter) => {
        const { replicaId: id, lastCaughtUpTimestamp, logEndOffset } = voter;
        const listeners = response.nodes.find(({ nodeId }) => nodeId === id)?.listeners ?? [];
        return {
          name: brokerName(id),
          hosts: [...new Set([cluster.brokers.get(id) ?? [], listeners].flat().map(({ host }) => host))],
          inSync: nowMs < 0n ? logEndOffset >= log.highWatermark : nowMs - lastCaughtUpTimestamp <= maxVoterLagMs,
        };
      });
    // A controller that is cut off takes a while to resign.
    if (voters.filter(({ inSync }) => inSync).length <= voters.length / 2) throw new Error("it has no majority");
    return { leader: brokerName(log.leaderId), voters };
  };
  return Promise.any(cluster.sample().map(ask)).catch((error: unknown) => {
    const causes = causesOf(error);
    if (causes.some((one) => one instanceof UnsupportedRequest))
      return { unknown: "the brokers don't describe their controllers, as with ZooKeeper", isPermanent: true };
    if (causes.some(({ message }) => message === "CLUSTER_AUTHORIZATION_FAILED"))
      return { unknown: "Kafka's ACLs deny Describe on the cluster", isPermanent: true };
    return { unknown: `no active controller answers: ${reasonOf(error)}`, isPermanent: false };
  });
}

/** Events are acknowledged once all in-sync replicas have them, and refused if there are too few. */
export async function keptTopics(cluster: Cluster, patterns: readonly string[] | undefined): Promise<KeptTopics> {
  const state = await stateOf(cluster, patterns);
  const topics = state.topics.filter(({ name }) => !/^__(consumer_offsets|\w+_state)$/.test(name));
  if (topics.length === 0) return { topics: [], brokers: [] };
  const resources = topics.map(({ name }) => ({
    resourceType: ConfigResourceTypes.TOPIC,
    resourceName: name,
    configurationKeys: [minInSync],
  }));
  const settings = await Promise.any(
    cluster.sample().map((broker) => cluster.connections.send(broker, [describeConfigsV2.api], resources, false)),
  ).then(({ results }) => new Map(results.map((one) => [one.resourceName, one])), reasonOf);
  return {
    topics: topics.map(({ name, partitions }): KeptTopic => {
      const copies = Math.max(...partitions.map(({ replicas }) => replicas.length));
      const unknown = (why: string): KeptTopic => ({
        kind: "topic",
        name,
        copies,
        needs: 0,
        inSync: [],
        silence: `${minInSync}: ${why}`,
      });
      if (typeof settings === "string") return unknown(settings);
      const { errorCode = -1, configs = [] } = settings.get(name) ?? {};
      const error = errorName(errorCode);
      if (errorCode !== 0)
        return unknown(error === "TOPIC_AUTHORIZATION_FAILED" ? "Kafka's ACLs deny DescribeConfigs" : error);
      // Brokers without this setting require a majority. Current ones cap it at the number of replicas.
      const min = Number(configs.find((one) => one.name === minInSync)?.value ?? Math.floor(copies / 2) + 1);
      const sets = new Map(partitions.map(({ inSync }) => [inSync.join(), inSync]));
      return { kind: "topic", name, copies, needs: Math.min(copies, min), inSync: [...sets.values()], subject: name };
    }),
    brokers: state.brokers.map(({ name, hosts, rack }) => ({ name, hosts, ...(rack !== undefined && { rack }) })),
  };
}
