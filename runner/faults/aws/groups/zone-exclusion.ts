import { z } from "zod";
import { ExpectedError, listed, shortName, type Damage, type FaultPlan, type Group } from "../../../core/index.ts";
import type {
  ActiveCheck,
  ByHandContext,
  FaultPreflightContext,
  ObserveContext,
  PlanContext,
} from "../../../kinds/index.ts";
import {
  alreadyTagged,
  changedResources,
  isTaggedBy,
  notBegun,
  restoreAll,
  taggable,
  taggedByAnother,
  type MarkingContext,
  type Standing,
  type UndoContext,
} from "../../../undoing/index.ts";
import { requireToUndo } from "../../undo-records.ts";
import { lostByRebalancing } from "./rebalancing.ts";
import {
  groupCommand,
  isChanged,
  preflightSuspension,
  resume,
  resumeByHand,
  suspend,
  suspensionRecord,
} from "./suspension.ts";

type LiveGroup = Omit<Group, "roles">;

/** Where a group launches. One in a default VPC may name zones instead of subnets. */
const placement = z.strictObject({
  by: z.enum(["subnets", "zones"]),
  original: z.array(z.string()).min(2),
  removed: z.array(z.string()).min(1),
});
type Placement = z.output<typeof placement>;

/** Stored on each group. Without `placement`, it is kept out of the zone by suspending Launch. */
const left = z.strictObject({ suspends: z.array(z.string()), placement: placement.optional() });

/** Every suspension record is also a valid exclusion record. */
export const exclusionRecord = suspensionRecord.extend({
  groups: z.array(left.extend({ name: z.string() })),
  /** The zone, and from the injection on, the groups' members in it. Absent if no group's placement changes. */
  zone: z.strictObject({ name: z.string(), members: z.array(z.string()).optional() }).optional(),
});
export type ExclusionRecord = z.output<typeof exclusionRecord>;

export const exclusionTags = changedResources({ resource: taggable.group, list: "groups", left, isChanged });

/** Needed besides `suspensionPermissions`, and only for groups that span several zones. */
export const exclusionPermissions = ["autoscaling:UpdateAutoScalingGroup", "ec2:DescribeSubnets"] as const;

/** Either would move members that were not selected out of a zone that the group no longer has. */
const movingProcesses = ["AZRebalance", "InstanceRefresh"];

/** Each group takes seven calls, which are paced. */
const perGroupMs = 5_000;

interface ExclusionPlan {
  readonly record: ExclusionRecord;
  /** What is done and how it is undone, starting with a verb. */
  readonly says: string;
  readonly objections: readonly string[];
  readonly damage: readonly Damage[];
  /** To be spread into the fault's plan. */
  readonly plan: Pick<FaultPlan, "refills" | "waitsMs">;
}

/**
 * Whether a group would launch in other zones if this one failed. A balanced-only group keeps trying in the failed zone:
 * taking that zone away would let it refill as it never does in a real outage.
 */
export function refillsElsewhere({ zones, isBalancedOnly }: LiveGroup, zone: string): boolean {
  return !isBalancedOnly && zones.some((other) => other !== zone);
}

/**
 * Plans to keep groups from launching in a zone. Those that would refill elsewhere lose the zone, and the others have
 * Launch suspended.
 *
 * @param alsoSuspend more processes to suspend, since a group can carry the tags of only one record
 */
export async function planExclusion(
  groups: readonly LiveGroup[],
  { zone, alsoSuspend }: { zone: string; alsoSuspend?: (group: string) => readonly string[] },
  context: PlanContext,
): Promise<ExclusionPlan> {
  const { world, signal } = context;
  const inZone = groups.filter(({ zones }) => zones.includes(zone));
  const narrowed = inZone.filter((group) => refillsElsewhere(group, zone));
  const blocked = inZone.filter((group) => !narrowed.includes(group));
  const ids = [...new Set(narrowed.flatMap(({ subnets = [] }) => subnets))];
  const subnets = ids.length === 0 ? [] : await (await world.ec2()).subnets({ "subnet-id": ids }, signal);
  const zoneOf = new Map(subnets.map((subnet) => [subnet.id, subnet.zone]));
  const { damage, objections } = await lostByRebalancing(narrowed, [zone], context);
  const planned = groups.map((group) => {
    const needed = narrowed.includes(group) ? movingProcesses : blocked.includes(group) ? ["Launch"] : [];
    const change = {
      suspends: [...new Set([...needed, ...(alsoSuspend?.(group.name) ?? [])])].filter(
        (process) => !group.suspended.includes(process),
      ),
      ...(narrowed.includes(group) && { placement: placementWithout(zone, group, zoneOf) }),
    };
    const what = `group ${shortName(group.name)}`;
    const unknown = (change.placement && group.subnets?.filter((id) => !zoneOf.has(id))) ?? [];
    if (unknown.length > 0)
      objections.push(
        `${what} lists ${unknown.join(", ")}, which EC2 doesn't report, so its subnets could not be restored: remove what was deleted from the group`,
      );
    else if (change.placement && (change.placement.removed.length === 0 || remaining(change.placement).length === 0))
      objections.push(
        `the subnets of ${what} don't match its zones (${group.zones.join(", ")}): if it has just been changed, try again in a few minutes`,
      );
    if (group.managedBy !== undefined)
      objections.push(
        `${what} can only be changed by ${group.managedBy}, which manages it: leave it out of the selection, or use zone-partition`,
      );
    objections.push(...exclusionTags.noRoom(group, change, { world }));
    return { name: group.name, ...change };
  });
  // A fault that suspends replacements can't expect any.
  const refills = inZone
    .filter(({ name, zones }) => zones.length > 1 && !alsoSuspend?.(name).length)
    .map(({ name }) => name);
  return {
    record: { marks: {}, groups: planned, ...(narrowed.length > 0 && { zone: { name: zone } }) },
    says: describe(narrowed, blocked, zone),
    objections,
    damage,
    plan: {
      ...(refills.length > 0 && { refills }),
      ...(narrowed.length > 0 && { waitsMs: narrowed.length * perGroupMs }),
    },
  };
}

function placementWithout(zone: string, { subnets, zones }: LiveGroup, zoneOf: ReadonlyMap<string, string>): Placement {
  return subnets
    ? { by: "subnets", original: [...subnets], removed: subnets.filter((id) => zoneOf.get(id) === zone) }
    : { by: "zones", original: zones.toSorted(), removed: [zone] };
}

function describe(narrowed: readonly LiveGroup[], blocked: readonly LiveGroup[], zone: string): string {
  const about = (groups: readonly LiveGroup[], clause: (names: string) => string): string[] =>
    groups.length === 0 ? [] : [clause(groups.map(({ name }) => shortName(name)).join(", "))];
  const suspendLaunch = (names: string): string =>
    `suspend Launch of ${names} (undone by ResumeProcesses: then the groups replace what is missing)`;
  const rebalances = ({ suspended }: LiveGroup): boolean => !suspended.includes("AZRebalance");
  const clauses = [
    ...about(
      narrowed,
      (names) =>
        `take ${zone} out of ${names}, with ${movingProcesses.join(" and ")} suspended (UpdateAutoScalingGroup, undone by putting the zone back)`,
    ),
    ...about(blocked, suspendLaunch),
    ...about(
      blocked.filter(({ zones }) => zones.length > 1),
      (names) =>
        `the balanced-only distribution of ${names} waits for a failed zone, so nothing is launched in the other zones either`,
    ),
    ...about(
      narrowed.filter(rebalances),
      (names) => `afterwards AWS rebalances ${names}, which terminates instances in the other zones`,
    ),
    ...about(
      narrowed.filter((group) => !rebalances(group)),
      (names) => `${names} will not spread out again, because AZRebalance is already suspended`,
    ),
    ...about(
      narrowed.filter(({ hasWarmPool }) => hasWarmPool),
      (names) =>
        `stopped instances in the warm pool of ${names} are not hit, and the drill can't hold if one enters service in ${zone}`,
    ),
    ...about(
      narrowed.filter(({ tags }) => "eks:nodegroup-name" in tags),
      (names) =>
        `EKS may report the node group of ${names} as degraded, and refuse to update it, until the zone is back`,
    ),
  ];
  return clauses.join("; ") || suspendLaunch("no group");
}

/** Refuses unless the groups can be given their zone and their processes back. */
export async function preflightExclusion(
  record: ExclusionRecord,
  context: FaultPreflightContext & { readonly fault: string },
): Promise<void> {
  await preflightSuspension(record, context);
  const autoScaling = await context.world.autoScaling();
  await requireToUndo(
    narrowedIn(record),
    async (group) => {
      await requireAsPlanned(group, context);
      await autoScaling.setPlacement(group.name, group.by, group.original, context.signal);
    },
    () =>
      "autoscaling:UpdateAutoScalingGroup (and, if AWS checks the launch template, ec2:RunInstances and iam:PassRole)",
  );
}

/** Tags the groups, suspends their processes, and only then takes the zone away. @returns the saved state */
export async function excludeZone<State extends ExclusionRecord>(
  record: State,
  context: MarkingContext<State>,
): Promise<State> {
  const { zone } = record;
  if (!zone) return suspend(record, context, exclusionTags);
  const { world, signal } = context;
  const autoScaling = await world.autoScaling();
  const narrowed = narrowedIn(record);
  const members: string[] = [];
  for (const group of narrowed) {
    const live = await requireAsPlanned(group, context);
    members.push(...live.members.filter((one) => one.zone === zone.name).map(({ instanceId }) => instanceId));
  }
  const saved = await suspend({ ...record, zone: { ...zone, members } }, context, exclusionTags);
  for (const group of narrowed) {
    await requireAsPlanned(group, context);
    await autoScaling.setPlacement(group.name, group.by, remaining(group), signal);
  }
  return saved;
}

/** The update replaces the whole list and takes no precondition, so each one is preceded by a read. */
async function requireAsPlanned(
  { name, by, original }: NarrowedGroup,
  context: ObserveContext & { readonly fault: string },
): Promise<LiveGroup> {
  const [group] = await (await context.world.autoScaling()).groups({ names: [name], signal: context.signal });
  if (!group || !isSameSet(group[by], original))
    throw new ExpectedError(
      `the ${by} of group ${shortName(name)} changed after planning and are left as they are: run the drill again`,
    );
  const taken = alreadyTagged(`group ${shortName(name)}`, group.tags);
  if (taken !== undefined && !isTaggedBy(group.tags, context.fault, context)) throw new ExpectedError(taken);
  return group;
}

/** One check for each group that loses the zone or has Launch suspended. */
export async function checkExcluded(
  record: ExclusionRecord,
  { world, signal }: ObserveContext,
): Promise<ActiveCheck[]> {
  const groups = record.groups.filter((group) => group.placement ?? group.suspends.includes("Launch"));
  const now = await (await world.autoScaling()).groups({ names: groups.map(({ name }) => name), signal });
  return groups.map(({ name: id, placement: planned }) => {
    const group = now.find(({ name }) => name === id);
    if (!group) return { id, active: false, says: `group ${shortName(id)} is gone` };
    if (!planned) {
      const active = group.suspended.includes("Launch");
      return { id, active, says: `Launch of ${shortName(id)} is ${active ? "" : "not "}suspended` };
    }
    const zone = record.zone?.name ?? "";
    const active = !group.zones.includes(zone);
    return { id, active, says: `${shortName(id)} ${active ? "can't" : "can still"} launch in ${zone}` };
  });
}

/** AWS doesn't document whether a group draws on warm instances in a zone that it no longer has. */
function launchedAnyway({ name, members }: LiveGroup, { zone }: ExclusionRecord): string | undefined {
  const known = zone?.members;
  if (!known) return undefined;
  const ids = members
    .filter((one) => one.zone === zone.name && one.lifecycle === "InService" && !known.includes(one.instanceId))
    .map(({ instanceId }) => instanceId);
  return ids.length === 0 ? undefined : `${shortName(name)} put ${listed(ids, 3)} into service in ${zone.name}`;
}

/** Puts the zone back before it resumes AZRebalance, which would otherwise empty the zone. */
export async function restoreZone(
  record: ExclusionRecord,
  context: UndoContext,
  notStarted?: ReadonlySet<string>,
): Promise<string> {
  // The injection saves its marks before it changes a group.
  if (record.marks && Object.keys(record.marks).length === 0) return notBegun;
  const narrowed = narrowedIn(record);
  if (narrowed.length === 0) return resume(record, context, notStarted);
  const { world, signal } = context;
  const autoScaling = await world.autoScaling();
  const names = narrowed.map(({ name }) => name);
  const restored = new Set<string>();
  /** One group that AWS rejects must not keep the others out of the zone. */
  const failures = new Map<string, unknown>();
  const said = await restoreAll(context, {
    resources: narrowed,
    stepsOf: ({ name }) => [`zones of ${name}`],
    otherwise: (some) => `still without one of their zones: ${some.map(({ name }) => name).join(", ")}`,
    async look() {
      const now = await autoScaling.groups({ names, signal });
      for (const group of now.filter(({ name }) => !restored.has(name))) {
        const launched = launchedAnyway(group, record);
        if (launched !== undefined) context.hadEnded?.(launched);
      }
      return narrowed.map((one) => (failures.has(one.name) ? "failed" : standingOf(one, now, record, context)));
    },
    async restore({ name, by, original }, looks) {
      const what = `the ${by} of ${shortName(name)}`;
      if (looks === "as before") context.hadEnded?.(`${what} were restored by someone else`, { reportedLate: true });
      try {
        await autoScaling.setPlacement(name, by, original, signal);
      } catch (error) {
        failures.set(name, error);
        return undefined;
      }
      restored.add(name);
      return looks === "ours" ? `restored ${what}` : `${what} were already restored`;
    },
  });
  const groups = record.groups.filter(({ name }) => !failures.has(name));
  const resumed = await resume({ ...record, groups }, context, notStarted);
  if (failures.size > 0) throw failures.values().next().value;
  return [...new Set([...said, resumed])].join("; ");
}

function standingOf(
  planned: NarrowedGroup,
  groups: readonly LiveGroup[],
  { marks }: ExclusionRecord,
  context: UndoContext,
): Standing {
  const { name, by, original } = planned;
  const what = `group ${shortName(name)}`;
  const group = groups.find((one) => one.name === name);
  if (!group) return { left: `${what} is gone` };
  const taken = taggedByAnother(what, group.tags, marks?.[name], context);
  if (taken !== undefined) return { left: taken };
  const gainedSubnets = by === "zones" && group.subnets !== undefined;
  if (!gainedSubnets && isSameSet(group[by], remaining(planned))) return "ours";
  if (!gainedSubnets && isSameSet(group[by], original)) return "as before";
  // Stale data: these are the tags and subnets of an earlier fault.
  if (alreadyTagged(what, group.tags) !== undefined && !isTaggedBy(group.tags, context.fault, context))
    return "between";
  return {
    left: `${what} was set to ${(group.subnets ?? group.zones).join(", ")} by someone else: left unchanged (before the drill it had ${original.join(", ")})`,
  };
}

export function restoreZoneByHand(record: ExclusionRecord, context: ByHandContext): string[] {
  const { environment, isPending } = context;
  const pending = narrowedIn(record).filter(({ name }) => isPending(`zones of ${name}`));
  const updates = pending.map(({ name, by, original }) => {
    const options =
      by === "subnets" ? ["--vpc-zone-identifier", original.join(",")] : ["--availability-zones", ...original];
    return groupCommand(environment, "update-auto-scaling-group", name, ...options);
  });
  return [...updates, ...resumeByHand(record, context)];
}

type NarrowedGroup = Placement & { readonly name: string };

function narrowedIn({ groups }: ExclusionRecord): NarrowedGroup[] {
  return groups.flatMap((group) => (group.placement ? [{ name: group.name, ...group.placement }] : []));
}

function remaining({ original, removed }: Placement): string[] {
  return original.filter((one) => !removed.includes(one));
}

function isSameSet(a: readonly string[] | undefined, b: readonly string[]): boolean {
  return a?.toSorted().join() === b.toSorted().join();
}
