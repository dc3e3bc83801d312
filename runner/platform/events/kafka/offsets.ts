import { FetchIsolationLevels, FindCoordinatorKeyTypes, ListOffsetTimestamps } from "@platformatic/kafka";
import { findCoordinatorV2, listGroupsV2, listOffsetsV2, offsetFetchV5 } from "@platformatic/kafka/apis";
import { ExpectedError, forEachConcurrently } from "../../../core/index.ts";
import type { Backlog, EventLog } from "../event-log.ts";
import type { Cluster } from "./cluster.ts";
import type { Address } from "./connections.ts";
import { errorName, reasonOf, requireSuccess } from "./errors.ts";

const maxConcurrentRequests = 4;

/** Where each partition of a tracked topic begins or ends. @throws if a leader doesn't tell */
export async function listOffsets(
  cluster: Cluster,
  name: string,
  at: "EARLIEST" | "LATEST",
  only?: number,
): Promise<bigint[]> {
  const offsets: bigint[] = [];
  const wanted = cluster.topic(name)!.partitions.filter((_, index) => index === (only ?? index));
  const byLeader = Map.groupBy(wanted, ({ leaderId }) => leaderId);
  const asked = [...byLeader].map(async ([leader, led]) => {
    try {
      const broker = cluster.brokers.get(leader);
      if (!broker) throw new Error("it has no leader");
      const timestamp = ListOffsetTimestamps[at];
      const partitions = led.map(({ partitionIndex }) => ({ partitionIndex, currentLeaderEpoch: -1, timestamp }));
      const level = FetchIsolationLevels.READ_UNCOMMITTED;
      const { topics } = await cluster.connections.send(broker, [listOffsetsV2.api], -1, level, [{ name, partitions }]);
      for (const partition of topics[0]!.partitions) {
        requireSuccess(partition);
        offsets[partition.partitionIndex] = partition.offset;
      }
    } catch (error) {
      cluster.noteFailure();
      const { partitionIndex } = led.find((one) => offsets[one.partitionIndex] === undefined)!;
      throw new Error(`partition ${partitionIndex} of ${name} can't be read: ${reasonOf(error)}`, { cause: error });
    }
  });
  await Promise.all(asked);
  return offsets;
}

export async function backlogOf(cluster: Cluster, topic: string, group: string): Promise<Backlog[]> {
  const found = await committedBy(group, await coordinatorOf(group, cluster), cluster);
  const committed = new Map(
    found
      .find(({ name }) => name === topic)
      ?.partitions.flatMap(({ partitionIndex, committedOffset }) =>
        committedOffset >= 0n ? [[partitionIndex, committedOffset]] : [],
      ),
  );
  if (committed.size === 0)
    throw new ExpectedError(`Kafka group ${group} has never processed anything from topic ${topic}`);
  const ends = await listOffsets(cluster, topic, "LATEST");
  // Where a group starts without an offset is a client setting that no broker knows; assume the first event, so that
  // it misses none.
  const starts = committed.size < ends.length ? await listOffsets(cluster, topic, "EARLIEST") : [];
  return ends.map((end, partition) => ({
    waiting: Math.max(0, Number(end - (committed.get(partition) ?? starts[partition]!))),
    position: Number(committed.get(partition) ?? -1),
  }));
}

/** Each broker lists the groups that it coordinates, so those of one that is down are left out. */
export async function listGroups(cluster: Cluster): ReturnType<EventLog["groups"]> {
  const found = new Map<string, string[]>();
  await Promise.allSettled(
    [...cluster.brokers.values()].map(async (broker) => {
      const { groups } = await cluster.connections.send(broker, [listGroupsV2.api], [], []);
      await forEachConcurrently(groups, maxConcurrentRequests, async ({ groupId }) => {
        // Whoever may describe the cluster is also told of groups that they may not describe.
        const topics = await committedBy(groupId, broker, cluster).catch(() => []);
        if (topics.length > 0) found.set(groupId, topics.map(({ name }) => name).sort());
      });
    }),
  );
  return [...found.keys()].sort().map((name) => ({ name, topics: found.get(name)! }));
}

async function committedBy(groupId: string, coordinator: Address, { connections }: Cluster) {
  const response = await connections.send(coordinator, [offsetFetchV5.api], [{ groupId, topics: null }], false);
  requireSuccess(response);
  return response.topics;
}

/** Prefers one that two brokers name: a former coordinator that is cut off names itself, and has old offsets. */
async function coordinatorOf(group: string, cluster: Cluster): Promise<Address> {
  const named: findCoordinatorV2.FindCoordinatorResponseCoordinator[] = [];
  const ask = async (broker: Address) => {
    const type = FindCoordinatorKeyTypes.GROUP;
    const [one] = (await cluster.connections.send(broker, [findCoordinatorV2.api], type, [group])).coordinators;
    if (named.some(({ nodeId }) => nodeId === one!.nodeId)) return one!;
    named.push(one!);
    throw new Error("not confirmed");
  };
  const coordinator = await Promise.any(cluster.sample().map(ask)).catch((error: unknown) => {
    if (named.length === 1) return named[0]!;
    throw new Error(named.length > 1 ? "the brokers name different coordinators" : reasonOf(error), { cause: error });
  });
  if (errorName(coordinator.errorCode) === "GROUP_AUTHORIZATION_FAILED")
    throw new ExpectedError(`Kafka's ACLs deny Describe on group ${group}; allow it for firedrill's user`);
  requireSuccess(coordinator);
  return coordinator;
}
