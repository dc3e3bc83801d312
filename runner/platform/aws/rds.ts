import type * as Sdk from "@aws-sdk/client-rds";
import type { DBCluster, DBInstance, Filter } from "@aws-sdk/client-rds";
import {
  byName,
  isWorking,
  primaryOf,
  type Clock,
  type ManagedMember,
  type ManagedResource,
} from "../../core/index.ts";
import type { AwsEnvironment } from "./link.ts";
import { allPages, tagsOf, type AwsHooks } from "./sdk.ts";
import { openWithSendOnce, type SendOnceService } from "./send-once.ts";
import { eventWindowMinutes, isUnderWay, latestEventMs, type ServiceEvent } from "./service-events.ts";

/** RDS goes on reporting an instance's old zone for several minutes after a failover. */
const zoneLagMs = 10 * 60_000;

/** RDS and Aurora. The instances of a cluster are its members, not resources of their own. */
export async function connectRds(aws: AwsEnvironment, hooks: AwsHooks) {
  const sdk = await import("@aws-sdk/client-rds");
  return rdsClient(sdk, await openWithSendOnce(sdk.RDSClient, "rds", aws, hooks), hooks.clock);
}

export function rdsClient(sdk: typeof Sdk, { send, sendOnce, close }: SendOnceService, clock: Pick<Clock, "wall">) {
  const instances = (signal?: AbortSignal, Filters?: Filter[]) =>
    allPages<DBInstance>(async (Marker) => {
      const page = await send(new sdk.DescribeDBInstancesCommand({ Filters, Marker }), signal);
      return [page.DBInstances ?? [], page.Marker];
    });
  const clusters = async (signal?: AbortSignal, Filters?: Filter[]) =>
    allPages<DBCluster>(async (Marker) => {
      const page = await send(new sdk.DescribeDBClustersCommand({ Filters, Marker }), signal);
      return [page.DBClusters ?? [], page.Marker];
    });
  const failovers = (signal?: AbortSignal, SourceIdentifier?: string) =>
    allPages<ServiceEvent>(async (Marker) => {
      const input = { SourceIdentifier, EventCategories: ["failover"], Duration: eventWindowMinutes, Marker };
      const page = await send(new sdk.DescribeEventsCommand({ ...input, SourceType: "db-instance" }), signal);
      return [page.Events ?? [], page.Marker];
    });
  return {
    async list(signal?: AbortSignal): Promise<ManagedResource[]> {
      const all = await instances(signal);
      const single = all.filter(({ DBClusterIdentifier }) => !DBClusterIdentifier);
      const events = single.some(({ MultiAZ }) => MultiAZ) ? await failovers(signal) : [];
      return [
        ...single.map((one) => toDatabase(one, events, clock.wall())),
        ...(await clusters(signal)).map((one) => toCluster(one, all)),
      ];
    },
    /** Undefined if it has been deleted. */
    async find(arn: string, signal?: AbortSignal): Promise<ManagedResource | undefined> {
      const { isCluster, name } = parseArn(arn);
      const filters = [{ Name: isCluster ? "db-cluster-id" : "db-instance-id", Values: [name] }];
      if (isCluster) {
        const [cluster] = await clusters(signal, filters);
        return cluster && toCluster(cluster, await instances(signal, filters));
      }
      // Events first, so that the status is never from before a failover that they report.
      const events = await failovers(signal, name);
      const [instance] = await instances(signal, filters);
      return instance && toDatabase(instance, events, clock.wall());
    },
    /** @param promote the instance of a cluster that becomes its writer; by default RDS chooses */
    async failOver(arn: string, promote: string | undefined, signal: AbortSignal): Promise<void> {
      const { isCluster, name } = parseArn(arn);
      if (isCluster) {
        const input = { DBClusterIdentifier: name, TargetDBInstanceIdentifier: promote };
        await sendOnce(new sdk.FailoverDBClusterCommand(input), signal);
      } else
        await sendOnce(new sdk.RebootDBInstanceCommand({ DBInstanceIdentifier: name, ForceFailover: true }), signal);
    },
    close,
  };
}

function parseArn(arn: string): { isCluster: boolean; name: string } {
  const [type, name = ""] = arn.split(":").slice(5);
  return { isCluster: type === "cluster", name };
}

function toDatabase(instance: DBInstance, events: readonly ServiceEvent[], nowMs: number): ManagedResource {
  const { DBInstanceIdentifier: name = "", DBInstanceArn: arn = "", Engine: engine, MultiAZ } = instance;
  const startedMs = latestEventMs(events, [name], (message) => /failover started/i.test(message));
  const failedOverAtMs = latestEventMs(events, [name], (message) => /failover (to standby )?complete/i.test(message));
  const status = isUnderWay(startedMs, failedOverAtMs, nowMs)
    ? "failing-over"
    : (instance.DBInstanceStatus ?? "unknown");
  const isZoneStale = failedOverAtMs !== undefined && nowMs - failedOverAtMs < zoneLagMs;
  const zones = [instance.AvailabilityZone, ...(MultiAZ ? [instance.SecondaryAvailabilityZone] : [])];
  return {
    service: "rds",
    type: "db-instance",
    id: arn,
    arn,
    name,
    engine,
    status,
    failedOverAtMs,
    abandonedAtMs: latestEventMs(events, [name], (message) => /abandoning .*failover/i.test(message)),
    tags: tagsOf(instance.TagList),
    vpc: instance.DBSubnetGroup?.VpcId,
    owners: [],
    members: zones.map((zone = "", index) => ({
      name,
      zone,
      isPrimary: isZoneStale ? undefined : index === 0,
      isAvailable: isWorking(status),
    })),
    ...(engine?.startsWith("custom-") && { noFailover: "is an RDS Custom instance, which the API can't reboot" }),
    ...(!MultiAZ && { noFailover: "is in a single zone, without a standby" }),
  };
}

function toCluster(cluster: DBCluster, instances: readonly DBInstance[]): ManagedResource {
  const { DBClusterIdentifier: name = "", DBClusterArn: arn = "", DBClusterMembers = [] } = cluster;
  const own = new Map(
    instances.filter((one) => one.DBClusterIdentifier === name).map((one) => [one.DBInstanceIdentifier ?? "", one]),
  );
  const members = DBClusterMembers.map((one) => ({ ...one, name: one.DBInstanceIdentifier ?? "" }))
    .sort((a, b) => (a.PromotionTier ?? 1) - (b.PromotionTier ?? 1) || byName(a, b))
    .map((one): ManagedMember => ({
      name: one.name,
      zone: own.get(one.name)?.AvailabilityZone ?? "",
      isPrimary: one.IsClusterWriter === true,
      isAvailable: isWorking(own.get(one.name)?.DBInstanceStatus),
    }));
  const writer = primaryOf({ members });
  const hasReader = members.some(({ zone, isAvailable }) => isAvailable && zone !== "" && zone !== writer?.zone);
  return {
    service: "rds",
    type: "db-cluster",
    id: arn,
    arn,
    name,
    engine: cluster.Engine,
    status:
      isWorking(cluster.Status) && !writer?.isAvailable ? "without an available writer" : (cluster.Status ?? "unknown"),
    tags: tagsOf(cluster.TagList),
    vpc: [...own.values()][0]?.DBSubnetGroup?.VpcId,
    owners: [],
    members,
    memberTags: Object.fromEntries([...own].map(([id, { TagList }]) => [id, tagsOf(TagList)])),
    ...(!hasReader && { noFailover: "has no available reader in another zone" }),
  };
}
