import { z } from "zod";
import { dataVolumes, shortName, type Volume } from "../../../core/index.ts";
import {
  defineFault,
  machineSelects,
  matchMachines,
  pickFrom,
  requireInstances,
  targetOf,
} from "../../../kinds/index.ts";
import { awsCommand, codeOf, type Ec2Client, type Ec2Instance } from "../../../platform/index.ts";
import {
  changedResources,
  restoreAll,
  taggable,
  taggedByAnother,
  taggedRecord,
  tagsRecord,
  undoWithinMs,
  type Standing,
  type UndoContext,
} from "../../../undoing/index.ts";
import { keyPermission, saysOfKeys } from "../../undo-records.ts";
import { deleteOnTerminationCommand } from "../instances/data-volumes.ts";

/** Stored on each volume, since a detached volume does not record where it was attached. */
const left = z.strictObject({
  device: z.string(),
  card: z.number().optional(),
  instance: z.string(),
  name: z.string(),
  /** Whether it is deleted with its instance; reattaching turns that off. */
  deleteOnTermination: z.literal(true).optional(),
});
const volumeRecord = left.extend({ id: z.string() });
const record = z.strictObject({ volumes: z.array(volumeRecord), marks: tagsRecord });
const volumeTags = changedResources({ resource: taggable.volume, list: "volumes", left });
type DetachedVolume = z.output<typeof volumeRecord>;

export default defineFault({
  name: "volume-detach",
  summary: "detaches the data volumes of running EC2 instances",
  description: "The detach is forced: nothing is unmounted first.",
  undoneBy: "attaching them again",
  triesUndo: true,
  example: { for: "1m", select: { role: "etcd", follower: true, pick: 1 } },
  schema: z.strictObject({}),
  selects: machineSelects,
  permissions: {
    iam: [
      "ec2:DescribeInstances",
      "ec2:DescribeVolumes",
      "ec2:DetachVolume",
      "ec2:AttachVolume",
      "ec2:ModifyInstanceAttribute",
      "ec2:CreateTags",
      "ec2:DeleteTags",
      keyPermission,
    ],
  },
  sparesZone: true,
  wording: { clause: "{targets} lost {its disk|their disks}" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { inventory, rng } = context;
    const select = spec.select ?? {};
    const having = matchMachines(inventory, select).filter((instance) => dataVolumes(instance).length > 0);
    const picked = pickFrom(having, select.pick ?? "all", rng);
    requireInstances(picked, spec, inventory, "running instance with a data volume");
    const volumes = picked.flatMap((instance) =>
      dataVolumes(instance).map(({ id, device, card, deleteOnTermination }) => ({
        id,
        device,
        ...(card === undefined ? {} : { card }),
        instance: instance.id,
        name: shortName(instance.name),
        ...(deleteOnTermination ? { deleteOnTermination } : {}),
      })),
    );
    const ids = volumes.map(({ id }) => id);
    const { live, marked } = await volumeTags.inspect(ids, context);
    const noRoom = volumes.flatMap((one) =>
      volumeTags.noRoom(live.find(({ id }) => id === one.id) ?? one, one, context),
    );
    context.plan({
      targets: picked.map((instance) => ({ ...targetOf(instance, inventory), survives: true as const })),
      says: `detach ${volumes.map(({ id, name }) => `${id} from ${name}`).join(", ")} (DetachVolume with force, undone by AttachVolume unless something else has attached it; the OS may need a reboot before it can reuse the device name)${saysOfKeys(live)}`,
      objections: [
        ...marked,
        ...noRoom,
        ...live
          .filter(({ isMultiAttach }) => isMultiAttach)
          .map(
            ({ id }) =>
              `volume ${id} has Multi-Attach enabled, and firedrill can't tell its attachments apart to restore one; use disk-fail`,
          ),
      ],
    });
    return { volumes, marks: {} };
  },

  async inject(_settings, context) {
    const { volumes } = await volumeTags.mark(context.state, context);
    const ec2 = await context.world.ec2();
    for (const { id, instance } of volumes)
      await context.strike([instance], () => ec2.forceDetach(id, instance, context.signal));
  },

  async isActive(_settings, { state: { volumes }, targets, world, signal }) {
    const now = await (await world.ec2()).volumes({ ids: volumes.map(({ id }) => id), signal });
    return targets.map(({ id: instance, name }) => {
      const still = now
        .filter(({ attachment }) => attachment?.instanceId === instance && attachment.state === "attached")
        .map(({ id }) => id);
      return {
        id: instance,
        active: still.length === 0,
        says:
          still.length === 0 ? `${name} has lost its data volumes` : `${still.join(", ")} is still attached to ${name}`,
      };
    });
  },

  async undo(_settings, context) {
    const { volumes, marks } = context.state;
    const { world, clock, signal } = context;
    const ec2 = await world.ec2();
    const inUseSinceMs = new Map<string, number>();
    let standings: readonly Standing[] = [];
    const said = await restoreAll(context, {
      resources: volumes,
      stepsOf: ({ id }) => [id],
      otherwise: (some) => `still not reattached: ${some.map(({ id, name }) => `${id} of ${name}`).join(", ")}`,
      steadyMs: 1_000,
      async look() {
        const [now, machines] = await Promise.all([
          ec2.volumes({ ids: volumes.map(({ id }) => id), signal }),
          ec2.instances({ ids: volumes.map(({ instance }) => instance), signal }),
        ]);
        standings = volumes.map((volume) => standingOf(volume, now, machines, context));
        for (const [index, { id }] of volumes.entries())
          if (typeof standings[index] === "object") context.progress?.done(`deletion of ${id}`);
        return standings;
      },
      async restore(volume, looks) {
        const { id, name } = volume;
        const sinceMs = inUseSinceMs.get(id);
        const isLeaving = clock.now() - (sinceMs ?? -Infinity) < leavesWithinMs;
        if (isLeaving && looks === "as before") return undefined;
        const answer = await attach(ec2, volume, signal);
        if (answer === "in use") inUseSinceMs.set(id, sinceMs ?? clock.now());
        if (answer === "in use" && sinceMs !== undefined && !isLeaving) return `${id} is attached to ${name}`;
        return answer === "attached" ? `reattached ${id} to ${name}` : undefined;
      },
    });
    // Use the last check, which was confirmed: another one may return stale data.
    for (const [index, { id, instance, device, deleteOnTermination }] of volumes.entries()) {
      if (deleteOnTermination && standings[index] === "as before")
        await ec2.setDeleteOnTermination(instance, device, signal);
      context.progress?.done(`deletion of ${id}`);
    }
    await volumeTags.unmark(volumes, { marks }, context);
    return said.join("; ");
  },

  timeouts: { undoMs: undoWithinMs },
  earlyEnd: "watched",
  ...taggedRecord(record, [volumeTags]),
  byHand: ({ volumes }, { environment, isPending }) =>
    volumes.flatMap(({ id, instance, device, card, deleteOnTermination }) => {
      const attaching = awsCommand(
        environment,
        "ec2",
        "attach-volume",
        "--volume-id",
        id,
        "--instance-id",
        instance,
        "--device",
        device,
        ...(card === undefined ? [] : ["--ebs-card-index", String(card)]),
      );
      return [
        ...(isPending(id) ? [attaching] : []),
        ...(deleteOnTermination && isPending(`deletion of ${id}`)
          ? [deleteOnTerminationCommand(environment, instance, device, true)]
          : []),
      ];
    }),
});

function standingOf(
  { id, instance, name }: DetachedVolume,
  volumes: readonly Volume[],
  machines: readonly Ec2Instance[],
  context: UndoContext & { readonly state: z.output<typeof record> },
): Standing {
  const now = volumes.find((one) => one.id === id);
  if (!now) return { left: `volume ${id} of ${name} is gone` };
  const left = taggedByAnother(id, now.tags, context.state.marks?.[id], context);
  if (left !== undefined) return { left };
  if (now.attachment?.state === "attached") {
    return now.attachment.instanceId === instance
      ? "as before"
      : { left: `${id} is now attached to ${now.attachment.instanceId}: left there` };
  }
  if (now.state !== "available") return "between";
  const machine = machines.find((one) => one.id === instance);
  if (machine && !["shutting-down", "terminated"].includes(machine.state)) return "ours";
  return { left: `${id} is unattached: ${name} (${instance}) is gone, and its replacement will attach it` };
}

/**
 * A volume that EC2 reports as attached may still be detaching. It only counts as attached if it still is after this
 * long.
 */
const leavesWithinMs = 15_000;

async function attach(
  ec2: Ec2Client,
  { id, device, card, instance }: DetachedVolume,
  signal: AbortSignal,
): Promise<"attached" | "in use" | "not now"> {
  try {
    await ec2.attach(id, { instance, device, card }, signal);
    return "attached";
  } catch (error) {
    const code = codeOf(error);
    if (code === "VolumeInUse") return "in use";
    // The machine is changing state; the next check will show the result.
    if (["IncorrectState", "IncorrectInstanceState"].includes(code)) return "not now";
    throw error;
  }
}
