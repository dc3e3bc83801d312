import { z } from "zod";
import { listed, messageOf, Refused, shortName, type Group } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import type {
  ActiveCheck,
  ByHandContext,
  ConditionalPermissions,
  FaultPreflightContext,
  ObserveContext,
} from "../../../kinds/index.ts";
import { awsCommand, isDenied, replacingProcesses } from "../../../platform/index.ts";
import {
  changedResources,
  restoreAll,
  taggable,
  taggedByAnother,
  tagsRecord,
  undoWithinMs,
  type MarkingContext,
  type UndoContext,
} from "../../../undoing/index.ts";
import { requireToUndo } from "../../undo-records.ts";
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
  groups: z.array(left.extend({ name: z.string() })),
  marks: tagsRecord,
  /** From the injection on: the target groups that each protected group goes by, for the commands that a human is given. */
  healthCheckedBy: z.record(z.string(), z.array(z.string())).optional(),
});
type SuspensionRecord = z.output<typeof suspensionRecord>;
type GroupRecord = SuspensionRecord["groups"][number];

/** A record that extends a suspension may have more to undo in a group, in further keys. */
export function isChanged({ name: _name, suspends, ...others }: GroupRecord): boolean {
  return suspends.length > 0 || Object.keys(others).length > 0;
}

export const suspensionTags = changedResources({ resource: taggable.group, list: "groups", left, isChanged });

export const suspensionPermissions = [
  "autoscaling:DescribeAutoScalingGroups",
  "autoscaling:SuspendProcesses",
  "autoscaling:ResumeProcesses",
  "autoscaling:CreateOrUpdateTags",
  "autoscaling:DeleteTags",
] as const;

const isReplacing = (process: string): boolean => replacingProcesses.includes(process);
const isProtecting = ({ suspends }: GroupRecord): boolean => suspends.some(isReplacing);

/** For `aws.protects`, of any record that extends a suspension. */
export function protectedGroups({ groups }: SuspensionRecord): Pick<Group, "name" | "suspended">[] {
  return groups.filter(isProtecting).map(({ name, suspends }) => ({ name, suspended: suspends }));
}

/** Terraform allows a machine ten minutes to start, and a target group's default checks take another three. */
const healthyWithinMs = 15 * 60_000;
const healthPollMs = 2_000;

/** For `timeouts.undoMs`. */
export function resumeWithinMs(record?: SuspensionRecord): number {
  return record && protectedGroups(record).length > 0 ? healthyWithinMs : undoWithinMs;
}

export const protectionPermissions: ConditionalPermissions = {
  neededFor: "suspending the replacement of machines in groups with ELB health checks",
  iam: ["elasticloadbalancing:DescribeTargetHealth"],
  whenPlanned: ({ undo }) => undo !== null && protectedGroups(undo as SuspensionRecord).length > 0,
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
  const stillRunning = ({ name, suspends }: GroupRecord): string[] =>
    suspends.filter((process) => live.some((group) => group.name === name && !group.suspended.includes(process)));
  await requireToUndo(
    changed,
    (group) => autoScaling.resume(group.name, stillRunning(group), signal),
    () => "autoscaling:ResumeProcesses",
  );
}

/** Tags the groups, then suspends their processes. @returns the saved state */
export async function suspend<State extends SuspensionRecord>(
  state: State,
  context: MarkingContext<State>,
  tags: Pick<typeof suspensionTags, "mark"> = suspensionTags,
): Promise<State> {
  const { world, signal } = context;
  const autoScaling = await world.autoScaling();
  const protecting = await autoScaling.groups({ names: protectedGroups(state).map(({ name }) => name), signal });
  const healthCheckedBy = Object.fromEntries(protecting.map((group) => [group.name, group.healthCheckedBy ?? []]));
  const saved = await tags.mark({ ...state, ...(protecting.length > 0 && { healthCheckedBy }) }, context);
  for (const { name, suspends } of state.groups)
    if (suspends.length > 0) await autoScaling.suspend(name, suspends, signal);
  return saved;
}

export async function checkSuspended(
  { groups }: SuspensionRecord,
  processes: readonly string[],
  { world, signal }: ObserveContext,
): Promise<ActiveCheck[]> {
  const now = await (await world.autoScaling()).groups({ names: groups.map(({ name }) => name), signal });
  return groups.map(({ name }) => {
    const runs = processes.filter((process) => !now.find((group) => group.name === name)?.suspended.includes(process));
    const active = runs.length === 0;
    const says = `${(active ? processes : runs).join(", ")} of ${shortName(name)} is ${active ? "" : "not "}suspended`;
    return { id: name, active, says };
  });
}

export function groupCommand(environment: Environment, action: string, group: string, ...options: string[]): string {
  return awsCommand(environment, "autoscaling", action, "--auto-scaling-group-name", group, ...options);
}

/** Pasted as they stand, the commands hand no machine back to its group before it is healthy. */
export function resumeByHand(
  { groups, healthCheckedBy }: SuspensionRecord,
  { environment, isPending }: ByHandContext,
): string[] {
  return groups.flatMap(({ name, suspends }) => {
    const command = (processes: readonly string[]): string =>
      groupCommand(environment, "resume-processes", name, "--scaling-processes", ...processes);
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
  context: UndoContext,
  notStarted: ReadonlySet<string> = new Set(),
): Promise<string> {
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
    await suspensionTags.unmark(free, record, context);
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
  { groups, marks }: SuspensionRecord,
  context: UndoContext,
  notStarted: ReadonlySet<string>,
): Promise<Map<string, string[]>> {
  const risks = new Map<string, string[]>();
  if (groups.length === 0) return risks;
  const autoScaling = await context.world.autoScaling();
  for (const group of await autoScaling.groups({ names: groups.map(({ name }) => name), signal: context.signal })) {
    if (taggedByAnother(group.name, group.tags, marks?.[group.name], context) !== undefined) continue;
    const atRisk = await membersAtRisk(group, context, notStarted);
    if (atRisk.length > 0) risks.set(group.name, atRisk);
  }
  return risks;
}

async function resumeNow({ groups, marks }: SuspensionRecord, context: UndoContext): Promise<string[]> {
  const { world, signal } = context;
  const changed = groups.filter(({ suspends }) => suspends.length > 0);
  if (changed.length === 0) return [];
  const autoScaling = await world.autoScaling();
  const names = changed.map(({ name }) => name);
  return restoreAll(context, {
    resources: changed,
    stepsOf: ({ name, suspends }) => suspends.map((process) => resumeStep(name, process)),
    otherwise: (some) => `still suspended: ${some.map(({ name }) => name).join(", ")}`,
    async look() {
      const now = await autoScaling.groups({ names, signal });
      return changed.map(({ name, suspends }) => {
        const group = now.find((one) => one.name === name);
        if (!group) return { left: `group ${shortName(name)} is gone` };
        const left = taggedByAnother(`group ${shortName(name)}`, group.tags, marks?.[name], context);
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
