import { z } from "zod";
import { managedTarget, primaryOf, type ManagedResource } from "../../../core/index.ts";
import { defineFault } from "../../../kinds/index.ts";
import { managedReadActions } from "../../../platform/index.ts";
import {
  checkFailover,
  findCandidates,
  managedSelects,
  optInNote,
  pickManaged,
  statesOf,
  strikeEach,
  zonesOf,
} from "../managed-services/managed.ts";

/** One or two minutes are typical, but crash recovery after a large transaction takes longer. */
const failoverWithinMs = 10 * 60_000;

const settingsSchema = z.object({ promote: z.record(z.string(), z.string()) });

export default defineFault({
  summary: "fails RDS and Aurora databases over to another zone",
  description:
    "A Multi-AZ instance is rebooted with a failover. An Aurora or Multi-AZ cluster promotes a reader in another zone. With `select.zone`, it hits the databases whose primary is there. They are not failed back.",
  notes: [
    optInNote,
    "A database is back when RDS reports it available. Add a probe that writes to it, to see whether its clients reconnect.",
  ],
  example: { select: { tags: { team: "shop" }, pick: 1 } },
  schema: z.strictObject({}),
  selects: managedSelects,
  traits: { wording: { clause: "{targets} {was|were} made to fail over" } },
  permissions: { iam: [...managedReadActions.rds, "rds:FailoverDBCluster", "rds:RebootDBInstance"] },

  candidateZones: async (spec, context) => zonesOf(await findCandidates("rds", spec, context), spec, context),

  async plan(spec, context) {
    const { picked, objections } = pickManaged(await findCandidates("rds", spec, context), spec, context);
    const promote = Object.fromEntries(
      picked.flatMap((one) => readerToPromote(one).map((name) => [one.id, name] as const)),
    );
    const steps = picked.map(
      ({ id, name, type }) => `${name} to ${promote[id] ?? (type === "db-instance" ? "its standby" : "a reader")}`,
    );
    const calls = new Set(
      picked.map(({ type }) => (type === "db-instance" ? "RebootDBInstance" : "FailoverDBCluster")),
    );
    return {
      targets: picked.map(managedTarget),
      says: `fail over ${steps.join(", ")} (${[...calls].join(", ")}; not undone: the new primary stays)`,
      undo: null,
      objections,
      settings: { promote },
      before: statesOf(picked),
      effectWithinMs: failoverWithinMs,
    };
  },

  async inject({ targets, settings }, context) {
    const { promote } = settingsSchema.parse(settings);
    const rds = await context.world.rds();
    await strikeEach(targets, context, ({ id }) => rds.failOver(id, promote[id], context.signal));
  },

  async observe(plan, { world, signal }) {
    const rds = await world.rds();
    return Promise.all(
      plan.targets.map(async (target) => checkFailover(plan, target, await rds.find(target.id, signal))),
    );
  },
});

/** Aurora might choose a reader in the writer's zone. A Multi-AZ cluster has none there, and with MySQL accepts no choice. */
function readerToPromote(database: ManagedResource): string[] {
  if (database.type !== "db-cluster" || database.engine === "mysql") return [];
  const from = primaryOf(database)?.zone;
  const reader = database.members.find(({ zone, isAvailable }) => isAvailable && zone !== "" && zone !== from);
  return reader ? [reader.name] : [];
}
