import { z } from "zod";
import { allFinished, shortName } from "../../../core/index.ts";
import { defineFault, pickGroupNames, type ObserveContext, type TaggedResource } from "../../../kinds/index.ts";
import { unitsOf, type Activity, type AutoScalingClient } from "../../../platform/index.ts";
import {
  createdResources,
  onceVisible,
  ownershipFilter,
  ownIds,
  ownRecord,
  removeOnceFree,
  restoreAll,
  taggedRecord,
  tagsRecord,
  undoWithinMs,
  type Standing,
  type UndoContext,
} from "../../../undoing/index.ts";
import { nameFor, requireAsPlanned, rightToLaunch, unrestorableTemplates } from "./launch-templates.ts";
import { groupCommand, suspensionPermissions } from "../groups/suspension.ts";
import {
  checkExcluded,
  excludeZone,
  exclusionPermissions,
  exclusionRecord,
  exclusionTags,
  planExclusion,
  preflightExclusion,
  restoreZone,
  restoreZoneByHand,
  type ExclusionRecord,
} from "../groups/zone-exclusion.ts";
import { requireToUndo } from "../../undo-records.ts";

const template = z.strictObject({ id: z.string(), version: z.string() });
/** Stored on our template, which is created before any group points to it. */
const left = z.strictObject({ groups: z.array(z.strictObject({ name: z.string(), original: template })) });
const record = left.extend({
  own: ownRecord,
  /** The groups that are kept out of a zone instead. */
  exclusion: exclusionRecord.omit({ marks: true }).strip().optional(),
  marks: tagsRecord,
});
type Stored = z.output<typeof record>;

const ownTemplate = createdResources({
  type: "launch-template",
  noun: "launch template",
  left,
  claims: ({ groups }) => groups.map(({ name }) => name),
});
const excludedGroups = {
  type: exclusionTags.type,
  claims: ({ exclusion }: Stored) => exclusion?.groups.map(({ name }) => name) ?? [],
  toRecord: (resources: readonly TaggedResource[]) => ({ exclusion: exclusionTags.toRecord(resources) }),
};

/** The runner looks for `marks` at the top of a record. */
function nested({ marks, ...exclusion }: ExclusionRecord) {
  return { exclusion, marks };
}

/**
 * The groups get a launch template that bids too little for spot instances: a capacity of zero would terminate their
 * instances, and an invalid image is refused when the template is set. It is a separate template, because a new version
 * of the group's own would become `$Latest` for others too.
 */
export default defineFault({
  name: "asg-launch-failure",
  summary: "makes launches fail in Auto Scaling Groups",
  description:
    "It gives the groups a launch template whose spot price is too low. To make launches fail in just one zone, set `select.zone`. firedrill then takes that zone away from each group that has several zones, instead of changing its template. If a group in only that zone has mixed instances or a launch configuration, firedrill suspends its `Launch` process. A group with the `balanced-only` distribution doesn't move to other zones, so all its launches are stopped.",
  undoneBy: "restoring each group's original launch template, or its zones and scaling processes",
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
  wording: { clause: "instance launches were blocked" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { world } = context;
    const zone = typeof spec.select?.zone === "string" ? spec.select.zone : undefined;
    const picked = pickGroupNames(spec, context);
    const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
    const { live, marked } = await exclusionTags.inspect(picked, context, (now) => unrestorableTemplates(ec2, now));
    // A template fails launches in every zone, and swapping a mixed instances policy may replace running instances.
    const excluded = live.filter(
      ({ zones, launchTemplate }) => zone !== undefined && (zones.length > 1 || !launchTemplate),
    );
    const swapped = live.filter((group) => !excluded.includes(group));
    const exclusion =
      zone !== undefined && excluded.length > 0 ? await planExclusion(excluded, { zone }, context) : undefined;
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
    context.plan({
      ...exclusion?.plan,
      damage: exclusion?.damage ?? [],
      ...(swapped.length > 0 && { how: "by a Spot price that is too low" }),
      effectWithinMs: launchesWithinMs,
      groups: live.map(({ name }) => name),
      says: [...(swapped.length > 0 ? [swap] : []), ...(exclusion ? [exclusion.says] : [])].join("; "),
      objections: [
        ...without.map(
          ({ name }) =>
            `group ${shortName(name)} does not use a launch template directly (it has a launch configuration or mixed instances); choose a zone with select.zone, or use asg-suspend`,
        ),
        ...(exclusion?.objections ?? []),
        ...marked,
        ...ownTemplate.noRoom({ groups }, context),
      ],
    });
    return { groups, own: [], ...(exclusion && nested(exclusion.record)), before: { failed, members } };
  },

  async preflight(_settings, context) {
    const { groups, exclusion } = context.state;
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

  async inject(_settings, context) {
    let { state } = context;
    const { groups, exclusion } = state;
    const { fault, world, run, clock, signal } = context;
    const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
    const requireUnchanged = (some: typeof groups): Promise<void> => requireAsPlanned(some, autoScaling, ec2, signal);
    await requireUnchanged(groups);
    if (exclusion) {
      const save = (part: ExclusionRecord) => context.save((state = { ...state, ...nested(part) }));
      await excludeZone<ExclusionRecord>(exclusion, { ...context, save });
    }
    const first = groups[0]?.original;
    if (!first) return;
    const basics = await ec2.launchBasics(first.id, first.version, signal);
    const own = await ec2.createHopelessTemplate(
      { name: nameFor(fault, run), basics, tags: ownTemplate.tagsFor(state, context) },
      signal,
    );
    await context.save({ ...state, own: [own] });
    for (const group of groups) {
      // The previous group may have taken a while.
      await requireUnchanged([group]);
      await onceVisible(clock, signal, () =>
        autoScaling.setLaunchTemplate(group.name, { id: own, version: "1" }, signal),
      );
    }
  },

  /** A group that needs no new instance shows no effect. */
  async isActive(_settings, context) {
    const { world, signal, undoneMs = Infinity } = context;
    const { groups, exclusion, before } = context.state;
    const autoScaling = await world.autoScaling();
    const names = groups.map(({ name }) => name);
    const failed = (await failedLaunches(autoScaling, names, signal)).find(
      ({ id, startedAtMs }) => !before.failed.includes(id) && startedAtMs <= undoneMs,
    );
    const says = failed
      ? `a launch of ${shortName(failed.group)} failed: ${failed.statusMessage ?? failed.description}`
      : exclusion && (await blockedLaunch(exclusion, before.members, context));
    const isOne = groups.length + (exclusion?.groups.length ?? 0) === 1;
    const notYet = `no launch has failed yet: ${isOne ? "the group has" : "the groups have"} not tried to launch`;
    return [
      { id: "launches", active: says !== undefined, says: says ?? notYet },
      ...(exclusion ? await checkExcluded(exclusion, context) : []),
    ];
  },

  async undo(_settings, context) {
    const { exclusion, marks, groups } = context.state;
    // Neither part is skipped because the other fails.
    const parts = [
      ...(exclusion ? [restoreZone({ ...exclusion, marks }, context)] : []),
      ...(groups.length > 0 || !exclusion ? [restoreTemplates(context.state, context)] : []),
    ];
    return (await allFinished(parts)).join("; ");
  },

  leavesTrace: true,
  timeouts: { undoMs: undoWithinMs },
  ...taggedRecord(record, [ownTemplate, excludedGroups], { groups: [], own: [] }),
  hasPartialMarks: true,
  byHand({ groups, exclusion }, context) {
    const { environment, isPending } = context;
    const pending = groups.filter(({ name }) => isPending(`template of ${name}`));
    const templates = pending.map(({ name, original }) => {
      const value = `LaunchTemplateId=${original.id},Version=${original.version}`;
      return groupCommand(environment, "update-auto-scaling-group", name, "--launch-template", value);
    });
    return [...templates, ...(exclusion ? restoreZoneByHand(exclusion, context) : [])];
  },
});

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
  const activities = await Promise.all(groups.map((group) => autoScaling.activities({ group, signal })));
  // A failed launch may also be reported as cancelled, but so is one that was abandoned for reasons other than our bid.
  return activities
    .flat()
    .filter(
      ({ status, description, statusMessage = "" }) =>
        /^Launch/.test(description) && (status === "Failed" || (status === "Cancelled" && /spot/i.test(statusMessage))),
    );
}

async function restoreTemplates({ groups, own: known }: Stored, context: UndoContext): Promise<string> {
  const { fault, world, run, signal } = context;
  const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
  const own = await ownIds(
    known,
    async () => [
      ...(await ec2.launchTemplates({ "launch-template-name": [nameFor(fault, run)] }, signal)),
      ...(await ec2.launchTemplates(ownershipFilter(context), signal)),
    ],
    context,
  );
  if (own.length === 0) {
    context.progress?.done(...groups.map(({ name }) => `template of ${name}`));
    return "this run created no launch template: every group still has its own";
  }
  const said = await restoreAll(context, {
    resources: groups,
    stepsOf: ({ name }) => [`template of ${name}`],
    otherwise: () => `our launch template ${own.join(", ")} is still in use`,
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
          if ((await unrestorableTemplates(ec2, [group])).length > 0) return "between";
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
