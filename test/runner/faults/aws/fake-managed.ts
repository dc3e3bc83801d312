// RDS, ElastiCache and ECS in memory. They answer the SDKs' commands, so that our real clients run on top of them.
import type { Service, Task } from "@aws-sdk/client-ecs";
import type { ReplicationGroup } from "@aws-sdk/client-elasticache";
import type { DBCluster, DBInstance, Filter } from "@aws-sdk/client-rds";
import { ecsClient } from "../../../../runner/platform/aws/ecs.ts";
import { elastiCacheClient } from "../../../../runner/platform/aws/elasticache.ts";
import { rdsClient } from "../../../../runner/platform/aws/rds.ts";
import type { ServiceEvent } from "../../../../runner/platform/aws/service-events.ts";
import { zones } from "../../sample-platform.ts";
import { awsError } from "../fake-errors.ts";

const arn = (service: string, rest: string): string => `arn:aws:${service}:eu-west-1:123456789012:${rest}`;
const tags = Object.entries({ chaos: "allowed", team: "shop" });
const TagList = tags.map(([Key, Value]) => ({ Key, Value }));
const [a, b, c] = zones;
const stepMs = 8_000;

export function hitsManaged({
  selects,
  permissions,
}: {
  selects: readonly string[];
  permissions: { iam: readonly string[] };
}): boolean {
  return selects.length > 0 && permissions.iam.some((action) => /^(rds|elasticache|ecs):/.test(action));
}

/** Stands in for an SDK's module: each command only keeps its name and input. */
const sdk = new Proxy(
  {},
  {
    get: (_module, name: string) =>
      function (input: object) {
        return { action: name.replace(/Command$/, ""), input };
      },
  },
) as never;

type Input = Record<string, string | undefined> & { Filters?: Filter[]; tasks: string[]; containerInstances: string[] };
type Carry = (action: string, call: () => Promise<void>) => Promise<void>;
type Handlers = Record<string, (input: Input) => object | void>;

export class FakeManaged {
  instances: DBInstance[] = [];
  clusters: DBCluster[] = [];
  groups: ReplicationGroup[] = [];
  tasks: Task[] = [];
  readonly service: Service = {
    serviceName: "web",
    status: "ACTIVE",
    desiredCount: 3,
    runningCount: 3,
    tags: [{ key: "tier", value: "front" }],
  };
  readonly events: ServiceEvent[] = [];
  /** The truth: what was hit and doesn't serve again yet. */
  readonly down = new Set<string>();
  /** `never`: it stays down, and says so. `claimed`: the status says that all is well, though a part is missing. */
  recovery: "works" | "never" | "claimed" = "works";
  /** By default, everything happens at once. */
  later = (_afterMs: number, happen: () => void): void => happen();
  wall = (): number => Date.UTC(2026, 0, 1) + this.events.length;
  readonly #change: (what: string, effect: () => void) => Promise<void>;

  constructor(change: (what: string, effect: () => void) => Promise<void>) {
    this.#change = change;
  }

  /** Two databases and two caches with their primaries in zone b, and a service with a task in each zone. */
  populate(): this {
    this.addInstance("ledger", b, { MultiAZ: true, SecondaryAvailabilityZone: c });
    this.addCluster("orders", [b, b, a]);
    for (const name of ["carts", "sessions"]) this.addCache(name);
    for (const zone of zones) this.addTask(zone);
    return this;
  }

  addInstance(name: string, AvailabilityZone: string, more: DBInstance = {}): void {
    this.instances.push({
      DBInstanceIdentifier: name,
      DBInstanceArn: arn("rds", `db:${name}`),
      DBInstanceStatus: "available",
      DBSubnetGroup: { VpcId: "vpc-1" },
      AvailabilityZone,
      TagList,
      ...more,
    });
  }

  /** @param memberZones the writer's first */
  addCluster(name: string, memberZones: readonly string[], Engine = "aurora-postgresql"): void {
    const DBClusterMembers = memberZones.map((zone, index) => {
      this.addInstance(`${name}-${index + 1}`, zone, { DBClusterIdentifier: name, TagList: [] });
      return { DBInstanceIdentifier: `${name}-${index + 1}`, IsClusterWriter: index === 0 };
    });
    this.clusters.push({
      DBClusterIdentifier: name,
      DBClusterArn: arn("rds", `cluster:${name}`),
      Status: "available",
      Engine,
      TagList,
      DBClusterMembers,
    });
  }

  /** Several shards mean cluster mode, in which no roles are reported. */
  addCache(name: string, shards = ["0001"]): void {
    const NodeGroups = shards.map((NodeGroupId) => ({
      NodeGroupId,
      NodeGroupMembers: [b, c].map((zone, index) => ({
        CacheClusterId: `${name}-${NodeGroupId}-00${index + 1}`,
        PreferredAvailabilityZone: zone,
        ...(shards.length === 1 && { CurrentRole: index === 0 ? "primary" : "replica" }),
      })),
    }));
    this.groups.push({
      ReplicationGroupId: name,
      ARN: arn("elasticache", `replicationgroup:${name}`),
      Status: "available",
      AutomaticFailover: "enabled",
      NodeGroups,
    });
  }

  addTask(availabilityZone: string, more: Task = {}): void {
    this.tasks.push({
      taskArn: arn("ecs", `task/shop/t${this.tasks.length + 1}`),
      group: "service:web",
      lastStatus: "RUNNING",
      desiredStatus: "RUNNING",
      healthStatus: "HEALTHY",
      tags: tags.map(([key, value]) => ({ key, value })),
      availabilityZone,
      ...more,
    });
  }

  log(SourceIdentifier: string, Message: string): void {
    this.events.push({ SourceIdentifier, Message, Date: new Date(this.wall()) });
  }

  deleteAll(): void {
    [this.instances, this.clusters, this.groups] = [[], [], []];
    for (const task of this.tasks) task.lastStatus = task.desiredStatus = "STOPPED";
  }

  /** @param carry wraps each call that changes something */
  clients(carry: Carry = (_action, call) => call()) {
    const clock = { wall: () => this.wall() };
    return {
      rds: async () => rdsClient(sdk, this.#serve(this.#rds(), carry), clock),
      elasticache: async () => elastiCacheClient(sdk, this.#serve(this.#elastiCache(), carry), clock),
      ecs: async () => ecsClient(sdk, this.#serve(this.#ecs(), carry)),
    };
  }

  #serve(handlers: Handlers, carry: Carry): never {
    const send = async ({ action, input }: { action: string; input: Input }) => {
      if (action === "DescribeEvents")
        return { Events: having(this.events, "SourceIdentifier", input["SourceIdentifier"]) };
      if (/^(Describe|List)/.test(action)) return structuredClone(handlers[action]!(input));
      const what = [action, ...Object.values(input).filter(Boolean)].join(" ");
      return carry(action, () => this.#change(what, () => void handlers[action]!(input)));
    };
    return { send, sendOnce: send, close: () => {} } as never;
  }

  /** Nothing shows at first, as on AWS. Each step follows the previous one after a while. */
  #disrupt(id: string, steps: { begin(): void; claim(): void; finish(): void }): void {
    this.down.add(id);
    this.later(stepMs, () => steps.begin());
    if (this.recovery !== "never") this.later(2 * stepMs, () => steps.claim());
    if (this.recovery !== "works") return;
    this.later(3 * stepMs, () => {
      steps.finish();
      this.down.delete(id);
    });
  }

  #rds(): Handlers {
    return {
      DescribeDBInstances: ({ Filters: [filter] = [] }) => ({
        DBInstances: having(
          this.instances,
          filter?.Name === "db-cluster-id" ? "DBClusterIdentifier" : "DBInstanceIdentifier",
          filter?.Values![0],
        ),
      }),
      DescribeDBClusters: ({ Filters }) => ({
        DBClusters: having(this.clusters, "DBClusterIdentifier", Filters?.[0]!.Values![0]),
      }),
      // The reported zone stays as it was.
      RebootDBInstance: ({ DBInstanceIdentifier: name = "" }) => {
        const instance = only(this.instances, "DBInstanceIdentifier", name, "DBInstanceNotFoundFault");
        this.#disrupt(name, {
          begin: () => {
            instance.DBInstanceStatus = "rebooting";
            this.log(name, "Multi-AZ instance failover started.");
          },
          claim: () => (instance.DBInstanceStatus = "available"),
          finish: () => this.log(name, "Multi-AZ instance failover completed"),
        });
      },
      FailoverDBCluster: ({ DBClusterIdentifier: name = "", TargetDBInstanceIdentifier = `${name}-2` }) => {
        const cluster = only(this.clusters, "DBClusterIdentifier", name, "DBClusterNotFoundFault");
        const members = cluster.DBClusterMembers!;
        const [old] = having(
          this.instances,
          "DBInstanceIdentifier",
          members.find((one) => one.IsClusterWriter)!.DBInstanceIdentifier,
        );
        this.#disrupt(name, {
          begin() {
            cluster.Status = "failing-over";
            old!.DBInstanceStatus = "rebooting";
            for (const one of members) one.IsClusterWriter = one.DBInstanceIdentifier === TargetDBInstanceIdentifier;
          },
          claim: () => (cluster.Status = "available"),
          finish: () => (old!.DBInstanceStatus = "available"),
        });
      },
    };
  }

  #elastiCache(): Handlers {
    const nodes = () =>
      this.groups.flatMap(({ ReplicationGroupId, NodeGroups, Status }) =>
        NodeGroups!
          .flatMap((shard) => shard.NodeGroupMembers!)
          .map(({ CacheClusterId }) => ({
            CacheClusterId,
            ReplicationGroupId,
            CacheClusterStatus: Status === "snapshotting" ? Status : "available",
            CacheSubnetGroupName: "caches",
          })),
      );
    return {
      DescribeReplicationGroups: ({ ReplicationGroupId }) => ({
        ReplicationGroups: having(this.groups, "ReplicationGroupId", ReplicationGroupId),
      }),
      DescribeCacheClusters: ({ CacheClusterId }) => ({
        CacheClusters: having(nodes(), "CacheClusterId", CacheClusterId),
      }),
      DescribeCacheSubnetGroups: () => ({ CacheSubnetGroups: [{ CacheSubnetGroupName: "caches", VpcId: "vpc-1" }] }),
      ListTagsForResource: ({ ResourceName }) => {
        if (having(this.groups, "ARN", ResourceName)[0]?.Status === "snapshotting")
          throw awsError("InvalidReplicationGroupStateFault", "not available");
        return { TagList };
      },
      TestFailover: ({ ReplicationGroupId: name = "", NodeGroupId }) => {
        const group = only(this.groups, "ReplicationGroupId", name, "ReplicationGroupNotFoundFault");
        if (this.down.has(name)) throw awsError("InvalidReplicationGroupStateFault", "A node is being replaced");
        const [old, next] = having(group.NodeGroups!, "NodeGroupId", NodeGroupId)[0]!.NodeGroupMembers!;
        this.log(name, `Test Failover API called for node group ${NodeGroupId}`);
        this.#disrupt(name, {
          begin: () => {
            group.Status = "modifying";
            [old!.CurrentRole, next!.CurrentRole] = [next!.CurrentRole, old!.CurrentRole];
            this.log(name, `Failover to replica node ${next!.CacheClusterId} completed`);
          },
          claim: () => (group.Status = "available"),
          finish: () => this.log(old!.CacheClusterId!, "Finished recovery for cache nodes 0001"),
        });
      },
    };
  }

  #ecs(): Handlers {
    return {
      ListClusters: () => ({ clusterArns: [arn("ecs", "cluster/shop")] }),
      ListTasks: () => ({ taskArns: this.tasks.map(({ taskArn }) => taskArn) }),
      DescribeTasks: ({ tasks }) => ({ tasks: this.tasks.filter(({ taskArn }) => tasks.includes(taskArn!)) }),
      // Each is named after its machine.
      DescribeContainerInstances: ({ containerInstances }) => ({
        containerInstances: containerInstances.map((id) => ({ containerInstanceArn: id, ec2InstanceId: id })),
      }),
      DescribeServices: () => ({ services: [this.service] }),
      StopTask: ({ task: id = "" }) => {
        const task = only(this.tasks, "taskArn", id, "InvalidParameterException");
        let replacement: Task;
        this.#disrupt(id, {
          begin: () => (task.lastStatus = task.desiredStatus = "STOPPED"),
          claim: () => {
            this.addTask(task.availabilityZone!, { healthStatus: "UNKNOWN" });
            replacement = this.tasks.at(-1)!;
          },
          finish: () => (replacement.healthStatus = "HEALTHY"),
        });
      },
    };
  }
}

function having<T>(all: readonly T[], key: keyof T, value: string | undefined): T[] {
  return all.filter((one) => value === undefined || one[key] === value);
}

function only<T>(all: readonly T[], key: keyof T, value: string, code: string): T {
  const [one] = having(all, key, value);
  if (!one) throw awsError(code, `${value} not found`);
  return one;
}
