import { z } from "zod";
import { managedTarget, primaryOf, type ManagedResource } from "../../../core/index.ts";
import { defineFault } from "../../../kinds/index.ts";
import { managedReadActions } from "../../../platform/index.ts";
import {
  callsAtOnce,
  checkFailover,
  findCandidates,
  managedSelects,
  optInNote,
  pickManaged,
  stateOf,
  zonesOf,
} from "../managed-services/managed.ts";

export default defineFault({
  name: "rds-failover",
  summary: "fails RDS and Aurora databases over to another zone",
  description:
    "A Multi-AZ instance is rebooted with a failover. An Aurora or Multi-AZ cluster promotes a reader in another zone. With `select.zone`, it hits the databases whose primary is there. They are not failed back.",
  notes: [
    optInNote,
    "A database has recovered when RDS reports it working, with as many available members as before. Add a probe that writes to it, to see whether its clients reconnect.",
  ],
  example: { select: { tags: { team: "shop" }, pick: 1 } },
  schema: z.strictObject({}),
  wording: { clause: "{targets} {was|were} made to fail over" },
  concurrency: callsAtOnce,
  // One or two minutes are typical, but crash recovery after a large transaction takes longer.
  timeouts: { effectMs: 10 * 60_000 },

  prepare(_settings, { target: { id, name }, found }) {
    const database = found as ManagedResource;
    const isInstance = database.type === "db-instance";
    return { id, name, isInstance, reader: readerToPromote(database), ...stateOf(database) };
  },
  describe(_settings, { states }) {
    const steps = states.map((one) => `${one.name} to ${one.reader ?? (one.isInstance ? "its standby" : "a reader")}`);
    const calls = new Set(states.map(({ isInstance }) => (isInstance ? "RebootDBInstance" : "FailoverDBCluster")));
    return `fail over ${steps.join(", ")} (${[...calls].join(", ")}; not undone: the new primary stays)`;
  },
  inject: async (_settings, { state, world, signal }) => (await world.rds()).failOver(state.id, state.reader, signal),
  isActive: async (_settings, { state, world, signal }) =>
    checkFailover(state, state.name, await (await world.rds()).find(state.id, signal)),

  permissions: { iam: [...managedReadActions.rds, "rds:FailoverDBCluster", "rds:RebootDBInstance"] },
  selects: managedSelects,
  candidateZones: async (spec, context) => zonesOf(await findCandidates("rds", spec, context), spec, context),
  async pick(spec, context) {
    const { picked, objections } = pickManaged(await findCandidates("rds", spec, context), spec, context);
    return { targets: picked.map(managedTarget), found: picked, objections };
  },
  isKnownInactive: true,
});

/** Aurora might choose a reader in the writer's zone. A Multi-AZ cluster has none there, and with MySQL accepts no choice. */
function readerToPromote(database: ManagedResource): string | undefined {
  if (database.type !== "db-cluster" || database.engine === "mysql") return undefined;
  const from = primaryOf(database)?.zone;
  return database.members.find(({ zone, isAvailable }) => isAvailable && zone !== "" && zone !== from)?.name;
}
