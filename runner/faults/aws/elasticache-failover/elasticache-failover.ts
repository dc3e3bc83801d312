import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { listed, managedTarget, NothingSelected, primaryOf, type ManagedResource } from "../../../core/index.ts";
import { defineFault, type PlanContext } from "../../../kinds/index.ts";
import { managedReadActions } from "../../../platform/index.ts";
import {
  checkFailover,
  findCandidates,
  managedSelects,
  optInNote,
  pickManaged,
  stateOf,
  strikeEach,
  unlessServed,
  zonesOf,
} from "../managed-services/managed.ts";

/** From the API reference of TestFailover. */
const maxShardsPerDay = 15;
const failoverWithinMs = 10 * 60_000;

export default defineFault({
  name: "elasticache-failover",
  summary: "fails ElastiCache shards over to a replica",
  description:
    "ElastiCache takes a shard's primary down, promotes a replica and replaces the node. With `select.zone`, it hits the shards whose primary is there. `select.names` takes a replication group, such as `sessions`, or one of its shards, such as `sessions/0002`.",
  notes: [
    optInNote,
    `AWS allows failover tests on ${maxShardsPerDay} shards in 24 hours, and on one shard of a replication group at a time. Use \`rolling\` to hit several shards.`,
    "A shard has recovered when its node has been replaced, which can take over 10 minutes. Set `recovery.timeout` accordingly.",
  ],
  example: { select: { tags: { team: "shop" }, pick: 1 } },
  schema: z.strictObject({}),
  selects: managedSelects,
  wording: { clause: "{targets} {was|were} made to fail over" },
  isSelfVerifying: true,
  permissions: { iam: [...managedReadActions.elasticache, "elasticache:TestFailover"] },
  conditionalPermissions: [
    {
      neededFor: "finding the zone of a primary in cluster mode",
      iam: ["cloudwatch:GetMetricData"],
      whenSet: needsZones,
    },
  ],

  candidateZones: async (spec, context) => zonesOf((await findShards(spec, context)).shards, spec, context),

  async prepare(spec, context) {
    const { shards, tested } = await findShards(spec, context);
    const { picked: all, objections } = pickManaged(shards, spec, context);
    const concurrent = spec.rolling
      ? []
      : [...Map.groupBy(all, ({ arn }) => arn).values()].flatMap((same) => same.slice(1));
    const quota = `ElastiCache allows ${maxShardsPerDay} test failovers in 24 hours, and has had ${tested}`;
    const left = Math.max(0, maxShardsPerDay - tested);
    const picked = spec.select?.optedIn ? all.filter((one) => !concurrent.includes(one)).slice(0, left) : all;
    if (picked.length === 0) throw NothingSelected.ofFault(spec.id, quota);
    if (picked.length > left)
      objections.push(`${quota}, so ${picked.length} more would be too many; select fewer, or try again later`);
    if (picked.some((one) => concurrent.includes(one)))
      objections.push(
        `ElastiCache fails over one shard of a replication group at a time, so ${namesOf(concurrent)} would have to wait; add rolling: true, or pick: 1`,
      );
    const skipped = all.filter((one) => !picked.includes(one));
    context.plan({
      targets: picked.map(managedTarget),
      says: `fail over ${namesOf(picked)} (TestFailover; not undone: ElastiCache replaces the old primary)${skipped.length === 0 ? "" : `; ElastiCache's limits leave out ${namesOf(skipped)}`}`,
      objections,
      effectWithinMs: failoverWithinMs,
    });
    return Object.fromEntries(picked.map((one) => [one.id, stateOf(one)]));
  },

  async inject(_settings, context) {
    const caches = await context.world.elasticache();
    await strikeEach(context.targets, context, ({ id }) => caches.failOver(id, context.signal));
  },

  async isActive(_settings, { targets, state: before, world, signal }) {
    const caches = await world.elasticache();
    return Promise.all(
      targets.map(async ({ id, name }) => {
        const now = await caches.find(id, signal, { withNodes: false });
        return { id, ...checkFailover(before[id]!, name, now) };
      }),
    );
  },

  // A shard can be reported available before any event of its failover is listed.
  async checkRecovery(_settings, { targets, state: before, world, signal }) {
    const caches = await world.elasticache();
    const found = targets.map(async ({ id, name }) => {
      const now = await caches.find(id, signal);
      const isReplaced = (now?.recoveredAtMs ?? 0) > before[id]!.recoveredAtMs;
      return isReplaced || !checkFailover(before[id]!, name, now).active
        ? []
        : [{ id, says: `the old primary of ${name} has not been replaced` }];
    });
    return (await Promise.all(found)).flat();
  },
});

function needsZones({ select }: FaultSpec): boolean {
  return select?.zone !== undefined || select?.pick === "one-per-zone";
}

async function findShards(spec: FaultSpec, context: Pick<PlanContext, "world" | "inventory" | "signal">) {
  const { world, signal = new AbortController().signal } = context;
  const candidates = await findCandidates("elasticache", spec, context);
  const caches = await world.elasticache();
  const { shards, tested } = await caches.history(candidates, signal).catch(unlessServed("elasticache", spec.id));
  const located = shards.map(async (shard) =>
    needsZones(spec) && !primaryOf(shard) ? caches.withPrimary(shard, await world.cloudWatch(), signal) : shard,
  );
  return { shards: await Promise.all(located), tested };
}

function namesOf(shards: readonly ManagedResource[]): string {
  return listed(
    shards.map(({ name }) => name),
    maxShardsPerDay,
  );
}
