import { z } from "zod";
import { shortName } from "../../../core/index.ts";
import { definePlatformFault, pickGroupNames, type FaultContext, type ObserveContext } from "../../../kinds/index.ts";
import { awsCommand, unitsOf, type Activity, type AutoScalingClient } from "../../../platform/index.ts";
import {
  inTags,
  liveGroups,
  noRoomFor,
  onceVisible,
  ownershipFilter,
  ownershipTagsFor,
  ownIds,
  readLeft,
  removeOnceFree,
  restoreAll,
  tagsRecord,
  undoWithinMs,
  waitOutStaleTags,
  type Standing,
} from "../../../undoing/index.ts";
import { nameFor, notTheirOwn, requireAsPlanned, rightToLaunch } from "./launch-templates.ts";
import { suspensionPermissions } from "../groups/suspension.ts";
import {
  excludeZone,
  exclusionFromTags,
  exclusionPermissions,
  exclusionRecord,
  planExclusion,
  preflightExclusion,
  restoreZone,
  restoreZoneByHand,
  seenExcluded,
  type ExclusionRecord,
} from "../groups/zone-exclusion.ts";
import { requireToUndo } from "../../undo-records.ts";

const template = z.strictObject({ id: z.string(), version: z.string() });
/** Stored on our template, which is created before any group points to it. */
const left = z.strictObject({ groups: z.array(z.strictObject({ name: z.string(), original: template })) });
const record = left.extend({
  fault: z.string(),
  lastsMs: z.number(),
  /** The ids of our launch templates: empty until it is created, absent from journals that don't record it. */
  own: z.array(z.string()).optional(),
  /** The groups that are kept out of a zone instead. */
  exclusion: exclusionRecord.omit({ marks: true }).optional(),
  marks: tagsRecord,
});

/** The runner looks for `marks` at the top of a record. */
function nested({ marks, ...exclusion }: ExclusionRecord) {
  return { exclusion, marks };
}

/**
 * The groups get a launch template that bids too little for spot instances: a capacity of zero would terminate their
 * instances, and an invalid image is refused when the template is set. It is a separate template, because a new version
 * of the group's own would become `$Latest` for others too.
 */
export default definePlatformFault({
  summary: "makes launches fail in Auto Scaling Groups",
  description:
    "Gives the groups a launch template whose spot price is too low. With `select.zone`, a group that has several zones, mixed instances or a launch configuration is kept out of that zone instead. A balanced-only group then launches in no zone at all.",
  undoneBy: "restoring the original launch template, or zones and processes",
  triesUndo: true,
  example: { for: "2m", select: { role: "etcd", zone: "any" } },
  schema: z.strictObject({}),
  selects: ["role", "zone", "notZone", "tags", "names", "pick"],
  permissions: {
    iam: [
      "autoscaling:DescribeAutoScalingGroups",
      "autoscaling:DescribeScalingActivities",
      "autoscaling:UpdateAutoScalingGroup",
      "ec2:DescribeLaunchTemplates",
      "ec2:DescribeLaunchTemplateVersions",
      "ec2:CreateLaunchTemplate",
      "ec2:CreateTags",
      "ec2:DeleteLaunchTemplate",
      "ec2:RunInstances",
      // Needed to restore a template that has an instance profile.
      "iam:PassRole",
    ],
  },
  conditionalPermissions: [
    {
      neededFor: "groups that are kept out of a zone",
      iam: [...suspensionPermissions, ...exclusionPermissions],
      whenSet: ({ select }) => select?.zone !== undefined,
      whenPlanned: ({ undo }) => undo?.["exclusion"] !== undefined,
    },
  ],
  traits: { wording: { clause: "instance launches were blocked" } },

  async plan(spec, context) {
    const { world } = context;
    const zone = typeof spec.select?.zone === "string" ? spec.select.zone : undefined;
    const picked = pickGroupNames(spec, context);
    const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
    const { live, marked } = await waitOutStaleTags(context, async () => {
      const now = await liveGroups(picked, world);
      return { ...now, marked: [...now.marked, ...(await notTheirOwn(ec2, now.live))] };
    });
    // A template fails launches in every zone, and swapping a mixed instances policy may replace running instances.
    const excluded = live.filter(
      ({ zones, launchTemplate }) => zone !== undefined && (zones.length > 1 || !launchTemplate),
    );
    const swapped = live.filter((group) => !excluded.includes(group));
    const exclusion =
      zone !== undefined && excluded.length > 0
        ? await planExclusion(excluded, { fault: spec.id, zone }, context)
        : undefined;
    const groups = swapped.flatMap(({ name, launchTemplate: original }) =>
      original ? [{ name, original: { ...original } }] : [],
    );
    const without = swapped.filter(({ launchTemplate }) => launchTemplate === undefined);
    const names = swapped.map(({ name }) => name);
    const failed = (await failedLaunches(autoScaling, names)).map(({ id }) => id);
    const members = excluded.flatMap((group) => group.members.map(({ instanceId }) => instanceId));
    const swap =
      `make every launch of ${names.map(shortName).join(", ")} fail, using a temporary launch template ` +
      "that bids below any spot price (UpdateAutoScalingGroup, undone by restoring the original template)";
    return {
      ...exclusion?.plan,
      targets: [],
      before: { failed, members },
      effectWithinMs: launchesWithinMs,
      groups: live.map(({ name }) => name),
      says: [...(swapped.length > 0 ? [swap] : []), ...(exclusion ? [exclusion.says] : [])].join("; "),
      undo: { fault: spec.id, lastsMs: context.lastsMs, groups, own: [], ...(exclusion && nested(exclusion.record)) },
      objections: [
        ...without.map(
          ({ name }) =>
            `group ${shortName(name)} does not use a launch template directly (it has a launch configuration or mixed instances); choose a zone with select.zone, or use asg-suspend`,
        ),
        ...(exclusion?.objections ?? []),
        ...marked,
        ...noRoomFor("our launch template", undefined, { groups }, world.environment.name),
      ],
    };
  },

  claims(undoRecord) {
    const { groups, exclusion } = record.parse(undoRecord);
    return [...groups, ...(exclusion?.groups ?? [])].map(({ name }) => name);
  },

  async preflight({ undo }, context) {
    const { groups, exclusion } = record.parse(undo);
    const { world, signal } = context;
    const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
    await requireAsPlanned(groups, autoScaling, ec2, signal);
    await requireToUndo(
      groups,
      ({ name, original }) => autoScaling.setLaunchTemplate(name, original, signal),
      ({ original }) => rightToLaunch(ec2, original, signal),
    );
    if (exclusion) await preflightExclusion(exclusion, context);
  },

  async inject({ undo }, context) {
    let planned = record.parse(undo);
    const { fault, lastsMs, groups } = planned;
    const { world, run, clock, signal } = context;
    const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
    const requireUnchanged = (some: typeof groups): Promise<void> => requireAsPlanned(some, autoScaling, ec2, signal);
    await requireUnchanged(groups);
    if (planned.exclusion)
      await excludeZone(planned.exclusion, {
        ...context,
        amend(amended) {
          planned = { ...planned, ...nested(exclusionRecord.parse(amended)) };
          return context.amend(planned);
        },
      });
    const first = groups[0]?.original;
    if (!first) return;
    const basics = await ec2.launchBasics(first.id, first.version, signal);
    const own = await ec2.createHopelessTemplate(
      { name: nameFor(fault, run), basics, tags: inTags(ownershipTagsFor(fault, lastsMs, { groups }, context)) },
      signal,
    );
    await context.amend({ ...planned, own: [own] });
    for (const group of groups) {
      // The previous group may have taken a while.
      await requireUnchanged([group]);
      await onceVisible(clock, signal, () =>
        autoScaling.setLaunchTemplate(group.name, { id: own, version: "1" }, signal),
      );
    }
  },

  leavesTrace: true,
  /** A group that needs no new instance shows no effect. */
  async observe({ undo, before }, context) {
    const { world, signal, undoneMs = Infinity } = context;
    const { groups, exclusion } = record.parse(undo);
    const known = beforeSchema.parse(before);
    const autoScaling = await world.autoScaling();
    const names = groups.map(({ name }) => name);
    const failed = (await failedLaunches(autoScaling, names, signal)).find(
      ({ id, startedAtMs }) => !known.failed.includes(id) && startedAtMs <= undoneMs,
    );
    const says = failed
      ? `a launch of ${shortName(failed.group)} failed: ${failed.statusMessage ?? failed.description}`
      : exclusion && (await blockedLaunch(exclusion, known.members, context));
    const isOne = groups.length + (exclusion?.groups.length ?? 0) === 1;
    const notYet = `no launch has failed yet: ${isOne ? "the group has" : "the groups have"} not tried to launch`;
    return [
      { id: "launches", took: says !== undefined, says: says ?? notYet },
      ...(exclusion ? await seenExcluded(exclusion, context) : []),
    ];
  },

  undoWithinMs,
  async undo(undoRecord, context) {
    const planned = record.parse(undoRecord);
    const { exclusion, marks, groups } = planned;
    // Neither part is skipped because the other fails.
    const parts = [
      ...(exclusion ? [restoreZone({ ...exclusion, marks }, context)] : []),
      ...(groups.length > 0 || !exclusion ? [restoreTemplates(planned, context)] : []),
    ];
    await Promise.allSettled(parts);
    return (await Promise.all(parts)).join("; ");
  },

  fromTags(fault, things) {
    const excluded = things.filter(({ type }) => type === "auto-scaling-group");
    const templates = things.filter((thing) => !excluded.includes(thing));
    const found = readLeft(templates, "launch-template", left);
    return {
      fault,
      lastsMs: 0,
      groups: found.flatMap(({ left: { groups } }) => groups),
      own: found.map(({ id }) => id),
      ...(excluded.length > 0 && { exclusion: exclusionFromTags(fault, excluded) }),
    };
  },

  byHand(undoRecord, environment, _run, isPending) {
    const { groups, exclusion } = record.parse(undoRecord);
    const pending = groups.filter(({ name }) => isPending(`template of ${name}`));
    const templates = pending.map(({ name, original }) =>
      awsCommand(
        environment,
        "autoscaling",
        "update-auto-scaling-group",
        "--auto-scaling-group-name",
        name,
        "--launch-template",
        `LaunchTemplateId=${original.id},Version=${original.version}`,
      ),
    );
    return [...templates, ...(exclusion ? restoreZoneByHand(exclusion, environment, isPending) : [])];
  },
});

const beforeSchema = z.object({ failed: z.array(z.string()), members: z.array(z.string()) });
/** A group may take minutes to notice that an instance is gone. */
const launchesWithinMs = 5 * 60_000;

/** A group that is kept out of a zone records no failure: it launches elsewhere, or stays short. */
async function blockedLaunch(
  { groups, zone }: ExclusionRecord,
  known: readonly string[],
  { world, signal }: ObserveContext,
): Promise<string | undefined> {
  const now = await (await world.autoScaling()).groups({ names: groups.map(({ name }) => name), signal });
  for (const { name, zones, suspended, members, desired } of now) {
    if (!suspended.includes("Launch") && (!zone || zones.includes(zone.name))) continue;
    const standing = members.filter(({ healthy, lifecycle }) => healthy && /^(InService|Pending)/.test(lifecycle));
    const launched = standing.find((one) => zone && one.zone !== zone.name && !known.includes(one.instanceId));
    if (launched) return `${shortName(name)} launched ${launched.instanceId} in ${launched.zone} instead`;
    if (unitsOf(standing) < desired) return `${shortName(name)} is below capacity while its launches are blocked`;
  }
  return undefined;
}

/** One call per group: listing the activities of a large account is slow. */
async function failedLaunches(
  autoScaling: AutoScalingClient,
  groups: readonly string[],
  signal?: AbortSignal,
): Promise<Activity[]> {
  const activities = await Promise.all(
    groups.map((group) => autoScaling.activities({ group, ...(signal ? { signal } : {}) })),
  );
  // A failed launch may also be reported as cancelled, but so is one that was abandoned for reasons other than our bid.
  return activities
    .flat()
    .filter(
      ({ status, description, statusMessage = "" }) =>
        /^Launch/.test(description) && (status === "Failed" || (status === "Cancelled" && /spot/i.test(statusMessage))),
    );
}

async function restoreTemplates(
  { fault, groups, own: known }: z.output<typeof record>,
  context: FaultContext,
): Promise<string> {
  const { world, run, signal } = context;
  const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
  const own = await ownIds(
    known,
    async () => [
      ...(await ec2.launchTemplates({ "launch-template-name": [nameFor(fault, run)] }, signal)),
      ...(await ec2.launchTemplates(ownershipFilter(fault, context), signal)),
    ],
    context,
  );
  if (own.length === 0) return "this run created no launch template: every group still has its own";
  const said = await restoreAll(context, {
    things: groups,
    stepsOf: ({ name }) => [`template of ${name}`],
    otherwise: `our launch template ${own.join(", ")} is still in use`,
    async look() {
      const now = await autoScaling.groups({ names: groups.map(({ name }) => name), signal });
      return Promise.all(
        groups.map(async ({ name, original }): Promise<Standing> => {
          const group = now.find((one) => one.name === name);
          if (!group) return { left: `group ${shortName(name)} is gone` };
          const { id, version } = group.launchTemplate ?? {};
          if (id !== undefined && own.includes(id)) return "ours";
          if (id === original.id && version === original.version) return "as before";
          // Stale data: this is the template of an earlier run.
          if ((await notTheirOwn(ec2, [group])).length > 0) return "between";
          return {
            left: `${shortName(name)} was switched to ${id ?? "no launch template"} by someone else: left unchanged`,
          };
        }),
      );
    },
    async restore({ name, original }, looks) {
      if (looks === "as before")
        context.hadEnded?.(`the launch template of ${shortName(name)} was restored by someone else`, {
          reportedLate: true,
        });
      await autoScaling.setLaunchTemplate(name, original, signal);
      return `restored the launch template of ${shortName(name)}`;
    },
  });
  await removeOnceFree(
    {
      ids: own,
      restore: async () => {},
      remove: (id) => ec2.deleteLaunchTemplate(id, signal),
      otherwise: `our launch template ${own.join(", ")} still exists; delete it by hand`,
    },
    context,
  );
  return [...said, "deleted our launch template"].join("; ");
}
