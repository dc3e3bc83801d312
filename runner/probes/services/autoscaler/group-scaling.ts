/** Follows an Auto Scaling Group's scaling policies: the alarms that make it grow, its size, and its launches. */
import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  listed,
  messageOf,
  withDeadline,
  type Answer,
  type Group,
  type ScalingObstacle,
} from "../../../core/index.ts";
import { describeSelect, matchGroups, type OpenProbe, type ProbeContext } from "../../../kinds/index.ts";
import { membersThere, unitsOf, type Activity, type Alarm } from "../../../platform/index.ts";
import { scalingRecorder } from "./scaling.ts";
import { requireGroups, requirePlatform } from "../../aws/fleet/instances.ts";
import { MemberHealth } from "../../aws/fleet/member-health.ts";

const readWithinMs = 30_000;

/**
 * The selected group, with the names of the policies and alarms that make it grow.
 *
 * @throws ExpectedError unless exactly one group is selected, and it has such an alarm
 */
export async function selectedPolicies(
  groups: readonly Group[],
  select: Select,
  { name, world, clock }: Pick<ProbeContext, "name" | "world" | "clock">,
) {
  requireGroups(groups, select, name);
  const matching = matchGroups(groups, select);
  if (matching.length > 1) {
    const names = matching.map((one) => one.name);
    const reason = `select ${describeSelect(select)} matches several groups (${listed(names, 5)}); select one`;
    throw ExpectedError.ofProbe(name, reason);
  }
  const group = matching[0]!;
  const [autoScaling, cloudWatch] = await Promise.all([world.autoScaling(), world.cloudWatch()]);
  const [policies, alarms] = [new Set<string>(), new Set<string>()];
  await withDeadline(clock, readWithinMs, "scaling policies", async (signal) => {
    for (const policy of await autoScaling.policies(group.name, signal)) {
      const adds = policy.adjustments.some((one) => one > (policy.setsSize ? group.desired : 0));
      for (const alarm of await cloudWatch.triggersOf(policy.arn, signal)) {
        if (!(policy.tracksTarget ? alarm.firesAbove : adds)) continue;
        policies.add(policy.name);
        alarms.add(alarm.name);
      }
    }
  });
  if (alarms.size === 0) {
    const reason = `no alarm makes group ${group.name} grow; add a scaling policy, or enable it and its alarm's actions`;
    throw ExpectedError.ofProbe(name, reason);
  }
  return { group, policies: [...policies], alarms: [...alarms] };
}

export async function followGroupScaling(select: Select, context: ProbeContext): Promise<OpenProbe> {
  const { name, clock, world } = context;
  const platform = requirePlatform(context);
  const first =
    platform.latest() ?? (await withDeadline(clock, readWithinMs, "groups", (signal) => platform.next(signal)));
  const selected = await selectedPolicies(first.groups, select, context);
  const target = selected.group.name;
  const [cloudWatch, health] = await Promise.all([
    world.cloudWatch(),
    MemberHealth.of([selected.group], platform, context),
  ]);
  const recorder = scalingRecorder(context, {
    target,
    autoscaler: selected.policies.map((one) => `policy ${one}`).join(", "),
  });
  const earlier = new Set(platform.activities().map(({ id }) => id));
  let notYetMs = first.askedMs;

  const read = async (signal: AbortSignal): Promise<Answer> => {
    const askedMs = clock.now();
    const view = await platform.next(signal);
    // After the group, so that a decision is never seen before its alarm.
    const [alarms] = await Promise.all([cloudWatch.alarms(selected.alarms, signal), health.update(view)]);
    const group = view.groups.find((one) => one.name === target);
    if (!group) return { value: "bad", why: `group ${target} is gone` };
    const unhealthy = health.unhealthy(group, view);
    const killed = context.hit().filter(({ survives }) => !survives);
    const activities = platform.activities().filter((one) => one.group === target && !earlier.has(one.id));
    const reading = {
      ...(alarms.some(isFiring) && { isAboveTarget: true as const }),
      desired: group.desired,
      ready: unitsOf(membersThere(group, view, new Set([...unhealthy, ...killed].map(({ id }) => id)))),
      max: group.max,
      terminating: group.members.filter(isLeaving).length,
      obstacles: groupObstacles(group, alarms, activities),
    };
    // Weighted members may add up to more than is desired, and stay so.
    if (group.members.some(({ weight = 1 }) => weight > 1)) reading.ready = Math.min(reading.ready, group.desired);
    recorder.record(reading, { notYetMs, seenMs: clock.now() });
    notYetMs = Math.min(askedMs, ...unhealthy.map((one) => one.askedMs));
    return recorder.answer();
  };
  const check = (signal: AbortSignal): Promise<Answer> =>
    read(signal).catch((error: unknown) => ({ value: "unknown", why: `AWS: ${messageOf(error)}` }));
  return { streams: [{ name, indirect: true, check }], close: async () => {} };
}

/** A retained instance stays in its group until somebody terminates it. */
export const isLeaving = ({ lifecycle }: Pick<Group["members"][number], "lifecycle">): boolean =>
  lifecycle.startsWith("Terminating") && lifecycle !== "Terminating:Retained";

const isFiring = ({ state }: Pick<Alarm, "state">): boolean => state === "ALARM";

/** @param activities the group's own during the run, newest first */
export function groupObstacles(
  { desired, max, members }: Pick<Group, "desired" | "max" | "members">,
  alarms: readonly Pick<Alarm, "name" | "state">[],
  activities: readonly Pick<Activity, "status" | "statusMessage">[],
): ScalingObstacle[] {
  const obstacles: ScalingObstacle[] = [];
  if (alarms.every(({ state }) => state === "INSUFFICIENT_DATA"))
    obstacles.push({
      code: "no-metric",
      detail: alarms[0] ? `alarm ${alarms[0].name} has insufficient data` : "its alarms are gone",
    });
  const detail = activities.find(({ status }) => status === "Failed")?.statusMessage;
  if (detail && unitsOf(members) < desired) {
    if (/vCPU limit|instance limit|quota|count ?exceeded/i.test(detail)) obstacles.push({ code: "quota", detail });
    else if (/sufficient.*capacity|no Spot capacity/i.test(detail)) obstacles.push({ code: "no-node-fits", detail });
  }
  if (desired >= max && alarms.some(isFiring)) obstacles.push({ code: "at-maximum" });
  return obstacles;
}
