import { z } from "zod";
import { listed, managedTarget, type Target } from "../../../core/index.ts";
import { defineFault, type ObserveContext } from "../../../kinds/index.ts";
import { managedReadActions } from "../../../platform/index.ts";
import {
  findCandidates,
  managedSelects,
  optInNote,
  pickManaged,
  strikeEach,
  zonesOf,
} from "../managed-services/managed.ts";

/** A task first drains from its load balancer, for five minutes by default. */
const stopsWithinMs = 10 * 60_000;
const perCallMs = 100;

/** The states after its containers have exited. */
const stopped: ReadonlySet<string> = new Set(["DEPROVISIONING", "STOPPED", "DELETED"]);

export default defineFault({
  name: "ecs-task-stop",
  summary: "stops ECS tasks, which their service has to replace",
  description:
    "ECS drains each task, sends SIGTERM and, after its stop timeout, SIGKILL. `select.names` takes a service, a cluster, `cluster/service` or a task's ARN.",
  notes: [
    optInNote,
    "firedrill reads the tags of the task, so the service has to propagate its tags to its tasks.",
    "Stopping a task is gentler than a crash, and ECS may start the replacement in the same zone.",
  ],
  example: { select: { names: ["web"], pick: 1 } },
  schema: z.strictObject({}),
  selects: managedSelects,
  wording: { participle: "stopped" },
  isSelfVerifying: true,
  permissions: { iam: [...managedReadActions.ecs, "ecs:StopTask"] },

  candidateZones: async (spec, context) => zonesOf(await findCandidates("ecs", spec, context), spec, context),

  async pick(spec, context) {
    const { picked, objections } = pickManaged(await findCandidates("ecs", spec, context), spec, context);
    const names = picked.map(({ name }) => name);
    return {
      targets: picked.map(managedTarget),
      says: `stop ${listed(names, 10)} (StopTask; not undone: ECS has to replace ${picked.length === 1 ? "it" : "them"})`,
      objections,
      waitsMs: picked.length * perCallMs,
      effectWithinMs: stopsWithinMs,
    };
  },

  async inject(_settings, context) {
    const { targets, world, run, signal } = context;
    // StopTask also succeeds for a task that has stopped by itself.
    const statuses = await statusesOf(targets, context);
    const isRunning = ({ id }: Target): boolean => statuses.get(id) === "RUNNING";
    context.spareTargets(
      targets.flatMap((target) => (isRunning(target) ? [] : [target.id])),
      "it was no longer running",
    );
    const ecs = await world.ecs();
    await strikeEach(targets.filter(isRunning), context, (target) =>
      ecs.stop(clusterOf(target), target.id, `firedrill run ${run.id}`, signal),
    );
  },

  async isActive(_settings, context) {
    const { targets } = context;
    const statuses = await statusesOf(targets, context);
    return targets.map(({ id, name }) => {
      const status = statuses.get(id) ?? "not listed";
      return { id, active: stopped.has(status), says: `task ${name} is ${status.toLowerCase()}` };
    });
  },
});

/** The plan objects to a task without a service. */
function clusterOf({ managed }: Target): string {
  return managed!.service!.cluster;
}

async function statusesOf(targets: readonly Target[], { world, signal }: ObserveContext): Promise<Map<string, string>> {
  const ecs = await world.ecs();
  const byCluster = [...Map.groupBy(targets, clusterOf)].map(([cluster, tasks]) => {
    const ids = tasks.map(({ id }) => id);
    return ecs.statuses(cluster, ids, signal);
  });
  return new Map((await Promise.all(byCluster)).flatMap((statuses) => [...statuses]));
}
