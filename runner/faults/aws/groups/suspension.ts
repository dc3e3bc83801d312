import { z } from "zod";
import { listed, messageOf, Refused, shortName, type Group, type UndoRecord } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import {
  type ConditionalPermissions,
  type EffectCheck,
  type FaultContext,
  type FaultPreflightContext,
  type InjectContext,
  type IsPending,
  type ObserveContext,
  type TaggedResource,
} from "../../../kinds/index.ts";
import { awsCommand, isDenied, replacingProcesses } from "../../../platform/index.ts";
import {
  inTags,
  noRoomFor,
  notBegun,
  ownershipTagsFor,
  readLeft,
  removeOwnershipTags,
  restoreAll,
  taggedByAnother,
  tagsRecord,
  undoWithinMs,
} from "../../../undoing/index.ts";
import { hasNotBegun, requireToUndo } from "../../undo-records.ts";
import { awaitHealthByHand, failedChecks, membersAtRisk } from "./group-health.ts";

export const processNames = [
  "Launch",
  "Terminate",
  "AddToLoadBalancer",
  "AlarmNotification",
  "AZRebalance",
  "HealthCheck",
  "InstanceRefresh",
  "ReplaceUnhealthy",
  "ScheduledActions",
] as const;

/** Stored on each group in which we suspend processes. */
const left = z.strictObject({ suspends: z.array(z.string()) });

/** What was suspended in which group, excluding what was already suspended. */
export const suspensionRecord = z.strictObject({
  fault: z.string(),
  lastsMs: z.number(),
  groups: z.array(left.extend({ name: z.string() })),
  marks: tagsRecord,
  /** From the injection on: the target groups that each protected group goes by, for the commands that a human is given. */
  healthCheckedBy: z.record(z.string(), z.array(z.string())).optional(),
});
type SuspensionRecord = z.output<typeof suspensionRecord>;

export const suspensionPermissions = [
  "autoscaling:DescribeAutoScalingGroups",
  "autoscaling:SuspendProcesses",
  "autoscaling:ResumeProcesses",
  "autoscaling:CreateOrUpdateTags",
  "autoscaling:DeleteTags",
] as const;

export function planSuspension(
  groups: readonly Pick<Group, "name" | "suspended">[],
  processes: readonly string[],
  { fault, lastsMs }: { fault: string; lastsMs: number },
): SuspensionRecord {
  return {
    fault,
    lastsMs,
    marks: {},
    groups: groups.map(({ name, suspended }) => ({
      name,
      suspends: processes.filter((process) => !suspended.includes(process)),
    })),
  };
}

export function noRoomToSuspend(
  groups: readonly Pick<Group, "name" | "tags">[],
  processes: readonly string[],
  environment: Environment,
): string[] {
  return groups.flatMap(({ name, tags }) =>
    noRoomFor(`group ${shortName(name)}`, tags, { suspends: processes }, environment.name),
  );
}

export function suspensionFromTags(fault: string, things: readonly TaggedResource[]): SuspensionRecord {
  return {
    fault,
    lastsMs: 0,
    groups: readLeft(things, "auto-scaling-group", left).map(({ id, left: { suspends } }) => ({ name: id, suspends })),
  };
}

type GroupRecord = SuspensionRecord["groups"][number];

/** A record that extends this one may have more to undo in a group. That goes into the same tags. */
function changesOf({ name: _name, ...changes }: GroupRecord): object {
  return changes;
}

function isChanged({ name: _name, suspends, ...others }: GroupRecord): boolean {
  return suspends.length > 0 || Object.keys(others).length > 0;
}

export function changedGroups({ groups }: Pick<SuspensionRecord, "groups">): string[] {
  return groups.filter(isChanged).map(({ name }) => name);
}

const isReplacing = (process: string): boolean => replacingProcesses.includes(process);
const isProtecting = ({ suspends }: GroupRecord): boolean => suspends.some(isReplacing);

/** For `aws.protects`, of any record that extends a suspension. */
export function protectedGroups(record: UndoRecord): Pick<Group, "name" | "suspended">[] {
  const groups = z.array(suspensionRecord.shape.groups.element.loose()).safeParse(record["groups"]).data ?? [];
  return groups.filter(isProtecting).map(({ name, suspends }) => ({ name, suspended: suspends }));
}

/** Terraform allows a machine ten minutes to start, and a target group's default checks take another three. */
const healthyWithinMs = 15 * 60_000;
const healthPollMs = 2_000;

/** For `Fault.undoWithinMs`. */
export function resumeWithinMs(record?: UndoRecord): number {
  return record && protectedGroups(record).length > 0 ? healthyWithinMs : undoWithinMs;
}

export const protectionPermissions: ConditionalPermissions = {
  neededFor: "groups with ELB health checks, while it keeps them from replacing machines",
  iam: ["elasticloadbalancing:DescribeTargetHealth"],
  whenPlanned: ({ undo }) => undo !== null && protectedGroups(undo).length > 0,
};

/** Refuses unless the processes can be resumed, and it can be told when that is safe. */
export async function preflightSuspension({ groups }: SuspensionRecord, context: FaultPreflightContext): Promise<void> {
  const { world, signal } = context;
  const { hitMachines } = context.aws;
  const changed = groups.filter(({ suspends }) => suspends.length > 0);
  if (changed.length === 0) return;
  const autoScaling = await world.autoScaling();
  const live = await autoScaling.groups({ names: changed.map(({ name }) => name), signal });
  for (const planned of changed) {
    const group = live.find(({ name }) => name === planned.name);
    const isHit = group?.members.some(({ instanceId }) => hitMachines.some(({ id }) => id === instanceId));
    if (!group || !isHit || !isProtecting(planned)) continue;
    await failedChecks(group, context).catch((error: unknown) => {
      if (!isDenied(error)) throw error;
      throw new Refused([
        `its undo couldn't tell when the machines of group ${shortName(group.name)} are healthy again: ${messageOf(error)}`,
      ]);
    });
  }
  // What others have suspended since the plan was made is not ours to resume.
  const isRunning = (name: string, process: string): boolean =>
    live.some((group) => group.name === name && !group.suspended.includes(process));
  await requireToUndo(
    changed,
    ({ name, suspends }) =>
      autoScaling.resume(
        name,
        suspends.filter((process) => isRunning(name, process)),
        signal,
      ),
    () => "autoscaling:ResumeProcesses",
  );
}

export async function suspend(record: SuspensionRecord, context: InjectContext): Promise<void> {
  const { fault, lastsMs, groups } = record;
  const autoScaling = await context.world.autoScaling();
  const protecting = await autoScaling.groups({
    names: groups.filter(isProtecting).map(({ name }) => name),
    signal: context.signal,
  });
  const changed = groups.filter(({ suspends }) => suspends.length > 0);
  // Groups with the same changes are tagged in one call.
  const alike = [...Map.groupBy(groups.filter(isChanged), (group) => JSON.stringify(changesOf(group))).values()].map(
    (some) => ({
      names: some.map(({ name }) => name),
      tags: inTags(ownershipTagsFor(fault, lastsMs, changesOf(some[0]!), context)),
    }),
  );
  await context.amend({
    ...record,
    marks: Object.fromEntries(alike.flatMap(({ names, tags }) => names.map((name) => [name, tags]))),
    ...(protecting.length > 0 && {
      healthCheckedBy: Object.fromEntries(protecting.map(({ name, healthCheckedBy = [] }) => [name, healthCheckedBy])),
    }),
  });
  for (const { names, tags } of alike) await autoScaling.tag(names, tags, context.signal);
  for (const { name, suspends } of changed) await autoScaling.suspend(name, suspends, context.signal);
}

export async function seenSuspended(
  { groups }: SuspensionRecord,
  processes: readonly string[],
  { world, signal }: ObserveContext,
): Promise<EffectCheck[]> {
  const now = await (await world.autoScaling()).groups({ names: groups.map(({ name }) => name), signal });
  return groups.map(({ name }) => {
    const runs = processes.filter((process) => !now.find((group) => group.name === name)?.suspended.includes(process));
    return {
      id: name,
      took: runs.length === 0,
      says:
        runs.length === 0
          ? `${processes.join(", ")} of ${shortName(name)} is suspended`
          : `${runs.join(", ")} of ${shortName(name)} is not suspended`,
    };
  });
}

/** Pasted as they stand, the commands hand no machine back to its group before it is healthy. */
export function resumeByHand(
  { groups, healthCheckedBy }: SuspensionRecord,
  environment: Environment,
  isPending: IsPending,
): string[] {
  return groups.flatMap(({ name, suspends }) => {
    const command = (processes: readonly string[]): string =>
      awsCommand(
        environment,
        "autoscaling",
        "resume-processes",
        "--auto-scaling-group-name",
        name,
        "--scaling-processes",
        ...processes,
      );
    const { replacing, others } = Object.groupBy(
      suspends.filter((process) => isPending(resumeStep(name, process))),
      (process) => (isReplacing(process) ? "replacing" : "others"),
    );
    return [
      ...(others ? [command(others)] : []),
      ...(replacing
        ? [[...awaitHealthByHand(name, healthCheckedBy?.[name] ?? [], environment), command(replacing)].join(" && ")]
        : []),
    ];
  });
}

function resumeStep(group: string, process: string): string {
  return `resume ${process} of ${group}`;
}

/**
 * Resumes what was suspended. A group only gets back the processes that replace members once it would
 * terminate none. Until then it keeps its tags too, so that a sweep finds it.
 *
 * @param notStarted the machines that this undo has yet to start
 */
export async function resume(
  record: SuspensionRecord,
  context: FaultContext,
  notStarted: ReadonlySet<string> = new Set(),
): Promise<string> {
  if (hasNotBegun(record)) return notBegun;
  const { clock, signal, deadlineMs = clock.now() + healthyWithinMs } = context;
  let waiting = record.groups.filter(isChanged);
  const before = record.groups.length - waiting.length;
  const said: string[] = [];
  let told = "";
  for (;;) {
    const risks = await risksIn({ ...record, groups: waiting.filter(isProtecting) }, context, notStarted);
    const { kept = [], free = [] } = Object.groupBy(waiting, ({ name }) => (risks.has(name) ? "kept" : "free"));
    const harmless = kept.map(({ name, suspends }) => ({
      name,
      suspends: suspends.filter((one) => !isReplacing(one)),
    }));
    said.push(...(await resumeNow({ ...record, groups: [...free, ...harmless] }, context)));
    await untag({ ...record, groups: free }, context);
    waiting = kept.map(({ name, suspends }) => ({ name, suspends: suspends.filter(isReplacing) }));
    if (waiting.length === 0) break;
    const says = waiting
      .map(
        ({ name, suspends }) =>
          `group ${shortName(name)} keeps ${suspends.join(" and ")} suspended, as it would otherwise terminate a machine: ${listed(risks.get(name)!, 3)}`,
      )
      .join("; ");
    if (clock.now() > deadlineMs) throw new Error(says);
    context.awaits?.(says);
    if (says !== told && notStarted.size === 0) context.note((told = says));
    await clock.sleep(healthPollMs, signal);
  }
  context.awaits?.(undefined);
  const untouched = before > 0 ? `; ${before} already had it suspended and were left unchanged` : "";
  return `${said.join("; ") || "nothing to resume"}${untouched}`;
}

/** By the name of each group that would terminate machines: which, and why. */
async function risksIn(
  { fault, groups, marks }: SuspensionRecord,
  context: FaultContext,
  notStarted: ReadonlySet<string>,
): Promise<Map<string, string[]>> {
  const risks = new Map<string, string[]>();
  if (groups.length === 0) return risks;
  const autoScaling = await context.world.autoScaling();
  for (const group of await autoScaling.groups({ names: groups.map(({ name }) => name), signal: context.signal })) {
    if (taggedByAnother(group.name, group.tags, marks?.[group.name], fault, context) !== undefined) continue;
    const atRisk = await membersAtRisk(group, context, notStarted);
    if (atRisk.length > 0) risks.set(group.name, atRisk);
  }
  return risks;
}

async function resumeNow({ fault, groups, marks }: SuspensionRecord, context: FaultContext): Promise<string[]> {
  const { world, signal } = context;
  const changed = groups.filter(({ suspends }) => suspends.length > 0);
  if (changed.length === 0) return [];
  const autoScaling = await world.autoScaling();
  const names = changed.map(({ name }) => name);
  return restoreAll(context, {
    things: changed,
    stepsOf: ({ name, suspends }) => suspends.map((process) => resumeStep(name, process)),
    otherwise: `still suspended: ${names.join(", ")}`,
    async look() {
      const now = await autoScaling.groups({ names, signal });
      return changed.map(({ name, suspends }) => {
        const group = now.find((one) => one.name === name);
        if (!group) return { left: `group ${shortName(name)} is gone` };
        const left = taggedByAnother(`group ${shortName(name)}`, group.tags, marks?.[name], fault, context);
        if (left !== undefined) return { left };
        return suspends.some((process) => group.suspended.includes(process)) ? "ours" : "as before";
      });
    },
    async restore({ name, suspends }, looks) {
      const what = `${suspends.join(", ")} of ${shortName(name)}`;
      if (looks === "as before") context.hadEnded?.(`${what} was resumed by someone else`, { reportedLate: true });
      await autoScaling.resume(name, suspends, signal);
      return looks === "ours" ? `resumed ${what}` : `${what} was already resumed`;
    },
  });
}

async function untag({ fault, groups, marks }: SuspensionRecord, context: FaultContext): Promise<void> {
  if (groups.length === 0) return;
  const { world, signal } = context;
  const autoScaling = await world.autoScaling();
  const still = (await autoScaling.groups({ names: groups.map(({ name }) => name), signal })).filter(
    ({ name, tags }) => taggedByAnother(name, tags, marks?.[name], fault, context) === undefined,
  );
  await removeOwnershipTags(
    marks,
    still.map(({ name: id, tags }) => ({ id, tags })),
    (ids, tags) => autoScaling.untag(ids, tags, signal),
  );
}
