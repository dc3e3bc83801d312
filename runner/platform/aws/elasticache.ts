import type * as Sdk from "@aws-sdk/client-elasticache";
import type { CacheCluster, DescribeEventsMessage, NodeGroup, ReplicationGroup } from "@aws-sdk/client-elasticache";
import { isWorking, type Clock, type ManagedMember, type ManagedResource } from "../../core/index.ts";
import { codeOf } from "./api.ts";
import type { CloudWatchClient } from "./cloudwatch.ts";
import type { AwsEnvironment } from "./link.ts";
import { allPages, ignoring, tagsOf, type AwsHooks } from "./sdk.ts";
import { openWithSendOnce, type SendOnceService } from "./send-once.ts";
import { eventWindowMinutes, isUnderWay, latestEventMs, type ServiceEvent } from "./service-events.ts";

const testCalled = /^Test Failover API called for node group (\w+)/i;
/** The documented message names the old primary too; the one in cluster mode doesn't. */
const failedOver = /^Failover .*to replica node (\S+) completed/i;
const minuteMs = 60_000;

/** ElastiCache with nodes. A serverless cache has no zone, and can't be failed over. */
export async function connectElastiCache(aws: AwsEnvironment, hooks: AwsHooks) {
  const sdk = await import("@aws-sdk/client-elasticache");
  return elastiCacheClient(sdk, await openWithSendOnce(sdk.ElastiCacheClient, "elasticache", aws, hooks), hooks.clock);
}

export function elastiCacheClient(
  sdk: typeof Sdk,
  { send, sendOnce, close }: SendOnceService,
  clock: Pick<Clock, "wall">,
) {
  const groups = (signal?: AbortSignal, ReplicationGroupId?: string) =>
    allPages<ReplicationGroup>(async (Marker) => {
      const page = await send(new sdk.DescribeReplicationGroupsCommand({ ReplicationGroupId, Marker }), signal);
      return [page.ReplicationGroups ?? [], page.Marker];
    });
  const clusters = (signal?: AbortSignal, CacheClusterId?: string) =>
    allPages<CacheCluster>(async (Marker) => {
      const input = { CacheClusterId, ShowCacheNodeInfo: true, Marker };
      const page = await send(new sdk.DescribeCacheClustersCommand(input), signal);
      return [page.CacheClusters ?? [], page.Marker];
    });
  const events = (signal?: AbortSignal, source?: DescribeEventsMessage) =>
    allPages<ServiceEvent>(async (Marker) => {
      const page = await send(
        new sdk.DescribeEventsCommand({ ...source, Duration: eventWindowMinutes, Marker }),
        signal,
      );
      return [page.Events ?? [], page.Marker];
    });
  const vpcsBySubnetGroup = (signal?: AbortSignal) =>
    allPages(async (Marker) => {
      const page = await send(new sdk.DescribeCacheSubnetGroupsCommand({ Marker }), signal);
      return [(page.CacheSubnetGroups ?? []).map((one) => [one.CacheSubnetGroupName, one.VpcId] as const), page.Marker];
    });
  const tags = async (
    ResourceName: string | undefined,
    signal?: AbortSignal,
  ): Promise<Pick<ManagedResource, "tags" | "hasHiddenTags">> => {
    try {
      return { tags: tagsOf((await send(new sdk.ListTagsForResourceCommand({ ResourceName }), signal)).TagList) };
    } catch (error) {
      // ElastiCache withholds the tags of what isn't available.
      if (/NotFound|^InvalidReplicationGroupState/.test(codeOf(error))) return { tags: {}, hasHiddenTags: true };
      throw error;
    }
  };
  return {
    /** Without what only events show; {@link find} has that. */
    async list(signal?: AbortSignal): Promise<ManagedResource[]> {
      const [replicated, nodes] = [await groups(signal), await clusters(signal)];
      const vpcs = new Map(nodes.length === 0 ? [] : await vpcsBySubnetGroup(signal));
      const shards = replicated.map(async (group) => {
        const node = nodes.find(({ ReplicationGroupId }) => ReplicationGroupId === group.ReplicationGroupId);
        const shared = { ...(await tags(group.ARN, signal)), vpc: vpcs.get(node?.CacheSubnetGroupName) };
        return (group.NodeGroups ?? []).map((shard) => ({ ...toShard(group, shard, nodes), ...shared }));
      });
      const single = nodes
        .filter(({ ReplicationGroupId }) => !ReplicationGroupId)
        .map(async (one) => [
          { ...toCache(one), ...(await tags(one.ARN, signal)), vpc: vpcs.get(one.CacheSubnetGroupName) },
        ]);
      return (await Promise.all([...shards, ...single])).flat();
    },
    /** The state of a shard; undefined if it has been deleted. Its nodes take two calls each, and only show its recovery. */
    async find(id: string, signal?: AbortSignal, { withNodes = true } = {}): Promise<CacheState | undefined> {
      const { ReplicationGroupId: name, NodeGroupId } = parseId(id);
      const [group] = (await ignoring("ReplicationGroupNotFound", groups(signal, name))) ?? [];
      const shard = group?.NodeGroups?.find((one) => one.NodeGroupId === NodeGroupId);
      if (!group || !shard) return undefined;
      const names = (withNodes ? (shard.NodeGroupMembers ?? []) : []).map(({ CacheClusterId = "" }) => CacheClusterId);
      const logs = await Promise.all([
        events(signal, { SourceType: "replication-group", SourceIdentifier: name }),
        ...names.map((SourceIdentifier) => events(signal, { SourceType: "cache-cluster", SourceIdentifier })),
      ]);
      const nodes = await Promise.all(
        names.map(async (one) => (await ignoring("CacheClusterNotFound", clusters(signal, one))) ?? []),
      );
      return withEvents(toShard(group, shard, nodes.flat()), logs.flat(), clock.wall());
    },
    /** Listed shards with what events show, and how many failovers were tested in the region in the past 24 hours. */
    async history(shards: readonly ManagedResource[], signal?: AbortSignal) {
      const log = await events(signal);
      return {
        shards: shards.map((shard) => withEvents(shard, log, clock.wall())),
        tested: log.filter(({ Message = "" }) => testCalled.test(Message)).length,
      };
    },
    /** In cluster mode, only the metric IsMaster tells the primary. It stays unknown unless that is unambiguous. */
    async withPrimary(
      shard: ManagedResource,
      cloudWatch: CloudWatchClient,
      signal: AbortSignal,
    ): Promise<ManagedResource> {
      const toMs = clock.wall();
      const range = { fromMs: toMs - 5 * minuteMs, toMs, periodMs: minuteMs };
      const members = await Promise.all(
        shard.members.map(async (member) => {
          const dimensions = { CacheClusterId: member.name, CacheNodeId: "0001" };
          const metric = { namespace: "AWS/ElastiCache", name: "IsMaster", dimensions, stat: "Minimum" };
          const points = await cloudWatch.points(metric, range, signal);
          const [latest] = points
            .filter(({ atMs }) => atMs > (shard.failedOverAtMs ?? 0))
            .sort((a, b) => b.atMs - a.atMs);
          return { ...member, isPrimary: latest?.value === 1 };
        }),
      );
      return members.filter(({ isPrimary }) => isPrimary).length === 1 ? { ...shard, members } : shard;
    },
    async failOver(id: string, signal: AbortSignal): Promise<void> {
      await sendOnce(new sdk.TestFailoverCommand(parseId(id)), signal);
    },
    close,
  };
}

type CacheState = Omit<ManagedResource, "tags" | "vpc">;

function parseId(id: string): { ReplicationGroupId: string; NodeGroupId: string } {
  const [ReplicationGroupId = "", NodeGroupId = ""] = id.slice(id.lastIndexOf(":") + 1).split("/");
  return { ReplicationGroupId, NodeGroupId };
}

function toShard(group: ReplicationGroup, shard: NodeGroup, nodes: readonly CacheCluster[]): CacheState {
  const { ReplicationGroupId: name = "", ARN: arn = "", NodeGroups = [], Status = "unknown" } = group;
  const members = (shard.NodeGroupMembers ?? []).map((one): ManagedMember => ({
    name: one.CacheClusterId ?? "",
    zone: one.PreferredAvailabilityZone ?? "",
    isPrimary: one.CurrentRole ? one.CurrentRole === "primary" : undefined,
    isAvailable: isWorking(nodes.find((node) => node.CacheClusterId === one.CacheClusterId)?.CacheClusterStatus),
  }));
  const zones = new Set(members.flatMap(({ zone, isAvailable }) => (isAvailable && zone !== "" ? [zone] : [])));
  return {
    service: "elasticache",
    type: "cache-shard",
    id: `${arn}/${shard.NodeGroupId}`,
    arn,
    name: NodeGroups.length === 1 ? name : `${name}/${shard.NodeGroupId}`,
    status: isWorking(Status) && shard.Status !== "available" ? (shard.Status ?? Status) : Status,
    owners: [{ name }],
    members,
    ...(group.AutomaticFailover !== "enabled" && { noFailover: "has automatic failover turned off" }),
    ...(zones.size < 2 && { noFailover: "has no available replica in another zone" }),
  };
}

/** The old primary is replaced after a failover, and AWS's guide says to follow that in the events. */
function withEvents<Shard extends CacheState>(shard: Shard, events: readonly ServiceEvent[], nowMs: number): Shard {
  const { ReplicationGroupId: group, NodeGroupId } = parseId(shard.id);
  const nodes = shard.members.map(({ name }) => name);
  const calledMs = latestEventMs(events, [group], (message) => testCalled.exec(message)?.[1] === NodeGroupId);
  const recoveredAtMs = latestEventMs(events, nodes, (message) => /^Finished recovery for cache nodes/i.test(message));
  return {
    ...shard,
    recoveredAtMs,
    failedOverAtMs: latestEventMs(events, [group, ...nodes], (message) =>
      nodes.includes(failedOver.exec(message)?.[1] ?? ""),
    ),
    ...(isUnderWay(calledMs, recoveredAtMs, nowMs) && { status: "replacing a node" }),
  };
}

function toCache(cluster: CacheCluster): CacheState {
  const { CacheClusterId: name = "", ARN: arn = "", CacheClusterStatus: status = "unknown", CacheNodes = [] } = cluster;
  return {
    service: "elasticache",
    type: "cache-cluster",
    id: arn,
    arn,
    name,
    status,
    owners: [],
    members: CacheNodes.map(({ CustomerAvailabilityZone = cluster.PreferredAvailabilityZone, CacheNodeStatus }) => ({
      name,
      zone: CustomerAvailabilityZone ?? "",
      isPrimary: true,
      isAvailable: isWorking(CacheNodeStatus),
    })),
    noFailover: "has no replicas",
  };
}
