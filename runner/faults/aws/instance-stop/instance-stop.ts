import { z } from "zod";
import { poolOf, type Instance } from "../../../core/index.ts";
import {
  definePlatformFault,
  machineSelects,
  pickInstances,
  targetOf,
  type PlanContext,
} from "../../../kinds/index.ts";
import { isDenied } from "../../../platform/index.ts";
import { notBegun, undoWithinMs } from "../../../undoing/index.ts";
import { hasNotBegun } from "../../undo-records.ts";
import {
  isReplaced,
  saysOfStopping,
  startAgain,
  startByHand,
  stopInstances,
  stoppedEntry,
  stoppedFromTags,
  stoppedRecord,
  stopPermissions,
  stopTargets,
  taggingObjections,
  whyUnstoppable,
} from "../instances/stopped-instances.ts";
import { observeStates, protectedOnes, volumesLostToo } from "../instances/termination.ts";

export default definePlatformFault<{ how?: "shutdown" | "crash" }>({
  summary: "stops EC2 instances; their groups may replace them",
  undoneBy: "starting them again",
  triesUndo: true,
  example: { for: "2m", select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({
    how: z.enum(["shutdown", "crash"]).optional().meta({
      default: "shutdown",
      description: "`shutdown` lets the OS shut down first, `crash` cuts the power at once",
    }),
  }),
  selects: machineSelects,
  permissions: { iam: ["ec2:DescribeInstances", "ec2:DescribeInstanceAttribute", ...stopPermissions] },
  traits: { wording: { participle: "stopped" } },

  async plan(spec, context) {
    const { inventory, world, lastsMs } = context;
    const picked = pickInstances(spec, context);
    const ofTags = await taggingObjections(picked, context);
    const replaced = picked.filter((instance) => isReplaced(instance, inventory));
    const instances = picked.map((instance) => stoppedEntry(instance, replaced.includes(instance)));
    const persistent = await mayBePersistent(picked, context);
    return {
      targets: stopTargets(
        picked.map((instance) => targetOf(instance, inventory)),
        instances,
      ),
      says: saysOfStopping(picked, replaced, inventory, { shutdown: spec.how !== "crash" }),
      undo: { fault: spec.id, lastsMs, instances, marks: {} },
      ...(spec.how === "crash" && { settings: { how: spec.how } }),
      objections: [
        ...picked
          .filter(({ id }) => !persistent.includes(id))
          .flatMap((one) => whyUnstoppable(one) ?? [])
          .map((why) => `${why}; select other instances, or use instance-terminate`),
        ...(await protectedOnes(picked, ["disableApiStop"], world)),
        ...volumesLostToo(replaced, world.environment),
        ...ofTags,
      ],
    };
  },

  claims: (undoRecord) => stoppedRecord.parse(undoRecord).instances.map(({ id }) => id),

  inject: ({ undo, settings }, context) =>
    stopInstances(stoppedRecord.parse(undo), context, { shutdown: settings?.["how"] !== "crash" }),

  observe: ({ targets }, context) => observeStates(targets, context),

  undoWithinMs,
  isOnlyWatched: true,
  async undo(undoRecord, context) {
    const known = stoppedRecord.parse(undoRecord);
    if (hasNotBegun(known)) return notBegun;
    return (await startAgain(known, context)).join("; ");
  },

  fromTags: stoppedFromTags,
  byHand: (undoRecord, environment, _run, isPending) =>
    startByHand(stoppedRecord.parse(undoRecord).instances, environment, isPending),
});

/**
 * The Spot Instances that can be stopped. Groups and pools make no persistent requests. If we may not read the others'
 * requests, EC2 decides at the injection, and a refusal there changes nothing.
 */
async function mayBePersistent(picked: readonly Instance[], { world, signal }: PlanContext): Promise<string[]> {
  const ids = picked.filter((one) => one.isSpot && (one.group ?? poolOf(one)) === undefined).map(({ id }) => id);
  if (ids.length === 0) return [];
  return (await world.ec2()).persistentSpot(ids, signal).catch((error: unknown) => {
    if (isDenied(error)) return ids;
    throw error;
  });
}
