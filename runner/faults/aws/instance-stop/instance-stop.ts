import { z } from "zod";
import { lostDisks, poolOf, type Instance } from "../../../core/index.ts";
import { defineFault, machineSelects, pickInstances, targetOf, type PlanContext } from "../../../kinds/index.ts";
import { unlessDenied } from "../../../platform/index.ts";
import { taggedRecord, undoWithinMs } from "../../../undoing/index.ts";
import {
  instanceTags,
  isReplaced,
  saysOfStopping,
  startAgain,
  startByHand,
  stopInstances,
  stoppedEntry,
  stoppedRecord,
  stopPermissions,
  stopTargets,
  taggingObjections,
  whyUnstoppable,
} from "../instances/stopped-instances.ts";
import { volumesLostToo } from "../instances/data-volumes.ts";
import { checkStates, protectedOnes } from "../instances/termination.ts";

export default defineFault({
  name: "instance-stop",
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
  wording: { participle: "stopped" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { inventory, world } = context;
    const picked = pickInstances(spec, context);
    const ofTags = await taggingObjections(picked, context);
    const replaced = picked.filter((instance) => isReplaced(instance, inventory));
    const instances = picked.map((instance) => stoppedEntry(instance, replaced.includes(instance)));
    const persistent = await mayBePersistent(picked, context);
    context.plan({
      targets: stopTargets(
        picked.map((instance) => targetOf(instance, inventory)),
        instances,
      ),
      says: saysOfStopping(picked, replaced, inventory, { shutdown: spec.how !== "crash" }),
      damage: lostDisks(replaced, picked),
      objections: [
        ...picked
          .filter(({ id }) => !persistent.includes(id))
          .flatMap((one) => whyUnstoppable(one) ?? [])
          .map((why) => `${why}; select other instances, or use instance-terminate`),
        ...(await protectedOnes(picked, ["disableApiStop"], world)),
        ...volumesLostToo(replaced, world.environment),
        ...ofTags,
      ],
    });
    return { instances, marks: {} };
  },
  inject: ({ how }, context) => stopInstances(context.state, context, { shutdown: how !== "crash" }),
  isActive: (_settings, context) => checkStates(context.targets, context),
  undo: async (_settings, context) => (await startAgain(context.state, context)).join("; "),

  timeouts: { undoMs: undoWithinMs },
  earlyEnd: "watched",
  ...taggedRecord(stoppedRecord, [instanceTags]),
  byHand: ({ instances }, context) => startByHand(instances, context),
});

/**
 * The Spot Instances that can be stopped. Groups and pools make no persistent requests. If we may not read the others'
 * requests, EC2 decides at the injection, and a refusal there changes nothing.
 */
async function mayBePersistent(picked: readonly Instance[], { world, signal }: PlanContext): Promise<string[]> {
  const ids = picked.filter((one) => one.isSpot && (one.group ?? poolOf(one)) === undefined).map(({ id }) => id);
  if (ids.length === 0) return [];
  return (await unlessDenied((await world.ec2()).persistentSpot(ids, signal))) ?? ids;
}
