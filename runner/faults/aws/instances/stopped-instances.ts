import { z } from "zod";
import { nodePoolKey, shortName, type Instance, type Inventory, type Target } from "../../../core/index.ts";
import type { ByHandContext, PlanContext } from "../../../kinds/index.ts";
import { awsCommand, batchesOf, codeOf, replacingProcesses } from "../../../platform/index.ts";
import {
  changedResources,
  restoreAll,
  taggable,
  taggedByAnother,
  tagsRecord,
  waitUntil,
  type MarkingContext,
  type UndoContext,
} from "../../../undoing/index.ts";
import { keyPermission, saysOfKeys } from "../../undo-records.ts";

export const stoppedRecord = z.strictObject({
  instances: z.array(
    z.strictObject({
      id: z.string(),
      name: z.string(),
      /** Its group or Karpenter is expected to replace it. */ replaced: z.literal(true).optional(),
    }),
  ),
  marks: tagsRecord,
});
type Stopped = z.output<typeof stoppedRecord>;
export type StoppedInstance = Stopped["instances"][number];

export const instanceTags = changedResources({ resource: taggable.instance, list: "instances" });

export const stopPermissions = [
  "ec2:StopInstances",
  "ec2:StartInstances",
  "ec2:CreateTags",
  "ec2:DeleteTags",
  keyPermission,
];

/** How long to wait for a machine that is still starting: EC2 can't stop it until it runs. */
export const pendingWithinMs = 60_000;

/** What a machine loses by being stopped; appended to the text about starting it again. */
export const lostByStopping = "; the public address changes unless it is an Elastic IP";

const gone: readonly string[] = ["shutting-down", "terminated"];

/**
 * Whether its group or Karpenter replaces a stopped instance. Groups leave instances in standby alone, as those are
 * meant to be stopped and started.
 */
export function isReplaced({ id, group: name, tags }: Instance, { groups }: Inventory): boolean {
  if (name === undefined) return nodePoolKey in tags;
  const group = groups.find((one) => one.name === name);
  const isStandby = group?.members.some(({ instanceId, lifecycle }) => instanceId === id && lifecycle === "Standby");
  return !isStandby && !group?.suspended.some((process) => replacingProcesses.includes(process));
}

/** Only a persistent Spot request allows a stop, and even then there may be no capacity to start it again. */
export function whyUnstoppable({ name, isSpot, hasEphemeralRoot }: Instance): string | undefined {
  if (isSpot) return `${shortName(name)} is a Spot Instance, which can't be stopped and reliably started again`;
  return hasEphemeralRoot && `${shortName(name)} boots from instance store, so it can't be stopped`;
}

export function stoppedEntry({ id, name }: Instance, replaced: boolean): StoppedInstance {
  return { id, name: shortName(name), ...(replaced && { replaced }) };
}

/** Marks the targets that are stopped and not replaced: they have to come back themselves. */
export function stopTargets(targets: readonly Target[], stopped: readonly StoppedInstance[]): Target[] {
  const survivors = new Set(stopped.filter(({ replaced }) => !replaced).map(({ id }) => id));
  return targets.map((target) => (survivors.has(target.id) ? { ...target, survives: true, silenced: true } : target));
}

export function saysOfStopping(
  instances: readonly Instance[],
  replaced: readonly Instance[],
  { volumes }: Inventory,
  { shutdown }: { shutdown: boolean },
): string {
  const names = (some: readonly Instance[]): string => some.map(({ name }) => shortName(name)).join(", ");
  const clauses = [
    `StopInstances${shutdown ? "" : " without an OS shutdown"}`,
    `started again afterwards${replaced.length === 0 ? "" : " if it still exists"}`,
    ...[...Map.groupBy(replaced, ({ group }) => group !== undefined)].map(([isInGroup, some]) =>
      isInGroup
        ? `Auto Scaling treats a stopped instance as dead and replaces ${names(some)}`
        : `Karpenter may replace ${names(some)}`,
    ),
  ];
  const attached = volumes.filter(({ attachment }) => instances.some(({ id }) => id === attachment?.instanceId));
  return `stop ${names(instances)} (${clauses.join("; ")})${lostByStopping}${saysOfKeys(attached)}`;
}

/** Why these instances can't take ownership tags. */
export async function taggingObjections(instances: readonly Instance[], context: PlanContext): Promise<string[]> {
  if (instances.length === 0) return [];
  const ids = instances.map(({ id }) => id);
  const { live, marked } = await instanceTags.inspect(ids, context);
  return marked.length > 0 ? marked : live.flatMap((one) => instanceTags.noRoom(one, {}, context));
}

/** Tags the instances, and stops them in one call if it can. Those that were terminated meanwhile are spared. */
export async function stopInstances<State extends Partial<Stopped>>(
  state: State,
  context: MarkingContext<State>,
  { shutdown }: { shutdown: boolean },
): Promise<void> {
  const { world, signal } = context;
  const ec2 = await world.ec2();
  const all = state.instances?.map(({ id }) => id) ?? [];
  await instanceTags.mark(state, context);
  const waiting = new Set(all);
  const tryToStop = async (ids: readonly string[]): Promise<void> => {
    try {
      await context.strike(ids, () => ec2.stop(ids, { shutdown, signal }));
      for (const id of ids) waiting.delete(id);
    } catch (error) {
      // One machine that is pending or terminated fails the call for all of them.
      if (codeOf(error) !== "IncorrectInstanceState") throw error;
    }
  };
  await tryToStop(all);
  if (waiting.size === 0) return;
  context.allMarked?.();
  await waitUntil(
    context,
    pendingWithinMs,
    "a machine that is still starting can't be stopped: try again once it runs",
    async () => {
      const now = await ec2.instances({ ids: [...waiting], signal });
      for (const { id } of now.filter(({ state }) => gone.includes(state))) {
        context.spareTargets([id], "it was already terminated");
        waiting.delete(id);
      }
      const ready = now.filter(({ id, state }) => waiting.has(id) && state !== "pending").map(({ id }) => id);
      if (ready.length > 0) await tryToStop(ready);
      return waiting.size === 0;
    },
  );
}

/** Each instance that may have been replaced gets its own command, as a terminated instance fails the whole call. */
export function startByHand(
  instances: readonly StoppedInstance[],
  { environment, isPending }: ByHandContext,
): string[] {
  const pending = instances.filter(({ id }) => isPending(id));
  const together = [...Map.groupBy(pending, ({ id, replaced }) => replaced && id).values()];
  return together
    .flatMap((some) => batchesOf("ec2 instances", some))
    .map((some) => awsCommand(environment, "ec2", "start-instances", "--instance-ids", ...some.map(({ id }) => id)));
}

/** EC2 accepts a start by credentials that may not use a volume's key, and then stops the machine again. */
function whyStopped(reason: string | undefined): string {
  if (reason === undefined) return "";
  const advice = /^Client\.(InternalError|InvalidKMSKey)/.test(reason)
    ? `; if a volume is encrypted, its key has to be enabled, and whoever starts the machine needs ${keyPermission} on it`
    : "";
  return ` (EC2 stopped it: ${reason}${advice})`;
}

/**
 * Starts instances again, and removes the marks from all marked ones.
 *
 * @param which the instances that were stopped; defaults to all marked ones
 * @returns what was done with each
 */
export async function startAgain(
  { instances, marks }: Stopped,
  context: UndoContext,
  which = instances,
): Promise<string[]> {
  const { world, signal } = context;
  const ec2 = await world.ec2();
  const called = new Map(which.map(({ id, name }) => [id, name]));
  // One machine that can't start, for lack of capacity or of a key, must not keep the others down.
  const failures: unknown[] = [];
  const stopReasons = new Map<string, string>();
  const said = await restoreAll(context, {
    resources: which,
    stepsOf: ({ id }) => [id],
    otherwise: (some) =>
      `still not running: ${some.map(({ id }) => `${called.get(id)}${whyStopped(stopReasons.get(id))}`).join(", ")}`,
    steadyMs: 1_000,
    async look() {
      if (failures.length > 0) throw failures[0];
      const now = await ec2.instances({ ids: which.map(({ id }) => id), signal });
      return which.map(({ id, name, replaced = false }) => {
        const instance = now.find((one) => one.id === id);
        if (instance?.state === "running") stopReasons.delete(id);
        else if (instance?.stopReason) stopReasons.set(id, instance.stopReason);
        if (!instance || gone.includes(instance.state))
          return { left: `${name} was replaced by its group, or terminated: left unchanged`, expected: replaced };
        called.set(id, shortName(instance.name));
        const left = taggedByAnother(name, instance.tags, marks?.[id], context);
        if (left !== undefined) return { left };
        return ({ stopped: "ours", running: "as before" } as const)[instance.state] ?? "between";
      });
    },
    async restore({ id }, looks) {
      try {
        await ec2.start([id], { signal });
        context.aws?.markRestarted?.([id]);
        return looks === "ours" ? `started ${called.get(id)}` : `${called.get(id)} is running`;
      } catch (error) {
        // Its group has already terminated it, or it is changing state; the next check will show which.
        if (!["IncorrectInstanceState", "IncorrectState", "InvalidInstanceID.NotFound"].includes(codeOf(error)))
          failures.push(error);
        return undefined;
      }
    },
  });
  await instanceTags.unmark(instances, { marks }, context);
  return said;
}
