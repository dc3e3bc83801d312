import { matchesPatterns, type Instance, type Labels } from "./inventory.ts";
import type { Target } from "./shapes.ts";

export type ManagedService = "rds" | "elasticache" | "ecs";

/** A database instance or a cache node. A task is its own only member. */
export interface ManagedMember {
  readonly name: string;
  /** Empty if AWS doesn't report it. */
  readonly zone: string;
  /** Undefined if AWS doesn't report it, as for a cache in cluster mode. */
  readonly isPrimary: boolean | undefined;
  readonly isAvailable: boolean;
}

export type EcsService = NonNullable<NonNullable<Target["managed"]>["service"]>;

/** What AWS runs for its customer, in the unit that fails over or is replaced. */
export interface ManagedResource {
  readonly service: ManagedService;
  /** A `cache-cluster` is in no replication group. */
  readonly type: "db-instance" | "db-cluster" | "cache-shard" | "cache-cluster" | "task";
  /** Its ARN; for a shard, followed by a slash and the shard's id. */
  readonly id: string;
  /** For a shard, that of its replication group. */
  readonly arn: string;
  /** `orders`, `sessions/0002` for one of several shards, or `web/1a2b3c4d` for a task. */
  readonly name: string;
  readonly tags: Labels;
  readonly vpc: string | undefined;
  /** In the order in which they would be promoted. */
  readonly members: readonly ManagedMember[];
  /** What it belongs to, by which it can be selected and denied: its replication group, or its ECS service and cluster. */
  readonly owners: readonly { readonly name: string; readonly tags?: Labels }[];
  /** The tags of a cluster's instances, by name. */
  readonly memberTags?: Readonly<Record<string, Labels>>;
  /** `available`, or what it is instead: `rebooting`. */
  readonly status: string;
  /** Why it has no failover or replacement, whatever its status, to follow its name: `is in a single zone`. */
  readonly noFailover?: string | undefined;
  readonly engine?: string | undefined;
  /** When its latest failover and node replacement of the past day were completed, by AWS's events and clock. */
  readonly failedOverAtMs?: number | undefined;
  readonly recoveredAtMs?: number | undefined;
  /** When RDS last declined a failover, because there had just been one. */
  readonly abandonedAtMs?: number | undefined;
  /** AWS withholds its tags in this status, so `tags` is empty. */
  readonly hasHiddenTags?: true;
  readonly ecsService?: EcsService | undefined;
  /** The EC2 instance that a task runs on. */
  readonly host?: string | undefined;
  /** That of a task with a network interface of its own. */
  readonly address?: string | undefined;
}

const targetKinds = { rds: "database", elasticache: "cache", ecs: "task" } as const;
export const managedKinds = Object.values(targetKinds);
export type ManagedKind = (typeof managedKinds)[number];

export function isManaged({ kind }: { readonly kind: string }): boolean {
  return managedKinds.some((one) => one === kind);
}

/** The tags that opt a managed resource in. Unlike a machine, it needs them in every environment. */
export function managedOptIn(environment: {
  readonly optIn?: { readonly tags?: Labels | undefined } | undefined;
}): Labels {
  return environment.optIn?.tags ?? { chaos: "allowed" };
}

/** For `select.optedIn`: where the guard asks for no opt-in, a bare zone must not select a whole account. */
export function isStranger(
  { roles, tags }: Pick<Instance, "roles" | "tags">,
  environment: Parameters<typeof managedOptIn>[0],
): boolean {
  return !environment.optIn && roles.length === 0 && !matchesPatterns(tags, managedOptIn(environment));
}

/** The states in which a database or a cache serves as usual. Storage optimisation can last a day. */
const workingStates: ReadonlySet<string | undefined> = new Set([
  "available",
  "backing-up",
  "configuring-enhanced-monitoring",
  "configuring-iam-database-auth",
  "configuring-log-exports",
  "snapshotting",
  "storage-initialization",
  "storage-optimization",
]);

/** Enough to count as back. To be hit, it has to be `available`. */
export function isWorking(status: string | undefined): boolean {
  return workingStates.has(status);
}

export function primaryOf({ members }: Pick<ManagedResource, "members">): ManagedMember | undefined {
  return members.find(({ isPrimary }) => isPrimary);
}

/** Carries all that the guard and the target's record need, as no inventory lists managed resources. */
export function managedTarget(resource: ManagedResource): Target {
  const { service, id, arn, name, tags, members, owners, memberTags, ecsService, address } = resource;
  const others = members.filter((member) => member.name !== name);
  return {
    kind: targetKinds[service],
    id,
    name,
    zone: primaryOf(resource)?.zone ?? "",
    roles: [],
    tags,
    ...(service !== "ecs" && { survives: true, silenced: true }),
    ...(address !== undefined && { addresses: [address] }),
    managed: {
      arn,
      related: [...owners, ...others.map((one) => ({ name: one.name, tags: memberTags?.[one.name] ?? {} }))],
      available: members.filter(({ isAvailable }) => isAvailable).length,
      ...(ecsService && { service: ecsService }),
    },
  };
}
