import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { listed, managedTarget, NothingSelected, primaryOf, type ManagedResource } from "../../../core/index.ts";
import { definePlatformFault, type PlanContext } from "../../../kinds/index.ts";
import { managedReadActions } from "../../../platform/index.ts";
import {
  checkFailover,
  findCandidates,
  managedSelects,
  optInNote,
  pickManaged,
  stateBefore,
  stateOf,
  strikeEach,
  unlessServed,
  zonesOf,
} from "../managed-services/managed.ts";

/** From the API reference of TestFailover. */
const maxShardsPerDay = 15;
const failoverWithinMs = 10 * 60_000;

export default definePlatformFault({
  summary: "fails ElastiCache shards over to a replica",
  description:
    "ElastiCache takes a shard's primary down, promotes a replica and replaces the node. With `select.zone`, it hits the shards whose primary is there. `select.names` takes a replication group, or one of several shards as `sessions/0002`.",
  notes: [
    optInNote,
    `AWS allows ${maxShardsPerDay} shards in 24 hours. It takes one shard of a replication group at a time: use \`rolling\` for several.`,
    "A shard has recovered when its node has been replaced, which can take over 10 minutes. Set `recovery.timeout` accordingly.",
  ],
  example: { select: { tags: { team: "shop" }, pick: 1 } },
  schema: z.strictObject({}),
  selects: managedSelects,
  traits: { wording: { clause: "{targets} {was|were} made to fail over" } },
  permissions: { iam: [...managedReadActions.elasticache, "elasticache:TestFailover"] },
  conditionalPermissions: [
    {
      neededFor: "finding the zone of a primary in cluster mode",
      iam: ["cloudwatch:GetMetricData"],
      whenSet: needsZones,
    },
  ],

  candidateZones: async (spec, context) => zonesOf((await findShards(spec, context)).shards, spec, context),

  async plan(spec, context) {
    const { shards, tested } = await findShards(spec, context);
    const { picked: all, objections } = pickManaged(shards, spec, context);
    const concurrent = spec.rolling
      ? []
      : [...Map.groupBy(all, ({ arn }) => arn).values()].flatMap((same) => same.slice(1));
    const quota = `ElastiCache allows ${maxShardsPerDay} test failovers in 24 hours, and has had ${tested}`;
    const left = Math.max(0, maxShardsPerDay - tested);
    const picked = spec.select?.optedIn ? all.filter((one) => !concurrent.includes(one)).slice(0, left) : all;
    if (picked.length === 0) throw new NothingSelected(`fault ${spec.id}: ${quota}`);
    if (picked.length > left)
      objections.push(`${quota}, so ${picked.length} more would be too many; select fewer, or try again later`);
    if (picked.some((one) => concurrent.includes(one)))
      objections.push(
        `ElastiCache fails over one shard of a replication group at a time, so ${namesOf(concurrent)} would have to wait; add rolling: true, or pick: 1`,
      );
    const skipped = all.filter((one) => !picked.includes(one));
    return {
      targets: picked.map(managedTarget),
      says: `fail over ${namesOf(picked)} (TestFailover; not undone: ElastiCache replaces the old primary)${skipped.length === 0 ? "" : `; ElastiCache's limits leave out ${namesOf(skipped)}`}`,
      undo: null,
      objections,
      before: Object.fromEntries(picked.map((one) => [one.id, stateOf(one)])),
      effectWithinMs: failoverWithinMs,
    };
  },

  async inject({ targets }, context) {
    const caches = await context.world.elasticache();
    await strikeEach(targets, context, ({ id }) => caches.failOver(id, context.signal));
  },

  async observe(plan, { world, signal }) {
    const caches = await world.elasticache();
    return Promise.all(
      plan.targets.map(async ({ id, name }) => {
        const now = await caches.find(id, signal, { withNodes: false });
        const { active, ...seen } = checkFailover(stateBefore(plan, id), name, now);
        return { id, took: active, ...seen };
      }),
    );
  },

  // A shard can be reported available before any event of its failover is listed.
  async missing(plan, { world, signal }) {
    const caches = await world.elasticache();
    const found = plan.targets.map(async ({ id, name }) => {
      const now = await caches.find(id, signal);
      const isReplaced = (now?.recoveredAtMs ?? 0) > (stateBefore(plan, id).recoveredAtMs ?? 0);
      return isReplaced || !checkFailover(stateBefore(plan, id), name, now).active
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
