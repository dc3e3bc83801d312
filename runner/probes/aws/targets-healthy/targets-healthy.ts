import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  messageOf,
  withDeadline,
  type Answer,
  type AskedTarget,
  type Followed,
  type Moment,
  type PodAnswers,
} from "../../../core/index.ts";
import { defineProbe, hasDefaultInterval } from "../../../kinds/index.ts";
import {
  rateLimitOf,
  unlessDenied,
  type LoadBalancingClient,
  type PlatformWatch,
  type RegisteredTarget,
  type TargetGroup,
  type World,
} from "../../../platform/index.ts";
import { needsEach } from "../../affected-by.ts";
import { registeredIn } from "./registered.ts";
import { isDeregistered, successorOf } from "./releases.ts";
import { coalesced, maxInFlight, readInBatches, selectTargetGroups } from "./target-groups.ts";
import { targetKey, TargetStandings, type TargetStanding } from "./target-standings.ts";
import { atLeastSchema, namesOf, wantedOfThoseThere, worstOf, type AtLeast } from "../../counts.ts";
import { servesInLostZone, shortfallOf, withSpared } from "../../lost-zones.ts";
import { watchedStream } from "../../kubernetes/watching/watches.ts";

/** Reading more target groups than this would keep `plan` waiting for AWS's rate limit. */
const maxPreflightGroups = 20;
const searchAgainMs = 15_000;

export default defineProbe<{ atLeast?: AtLeast | undefined }>({
  summary: "checks that target groups have enough healthy targets",
  description:
    "The result is good while each selected target group of a load balancer has as many healthy targets as at the start. `names` lists the target groups. Without `select`, it watches all groups within `aws.scope.vpcs` that have a healthy target. If a blue/green release replaces one of those groups, the probe switches to the new group. It doesn't switch if a target of the old group was hit or failed a health check. A load balancer is slow to notice a failure, so the probe doesn't trust its view of a target that a fault took down. That target counts as healthy again once it passes firedrill's own health check, or once the load balancer has checked it afresh.",
  example: { select: { names: ["web"] } },
  schema: z.strictObject({
    atLeast: atLeastSchema
      .optional()
      .describe("How many healthy targets each group needs: a number, or a percentage of those at the start"),
  }),
  traits: {
    wording: {
      failed: "target groups were short of healthy targets",
      still: "target groups were still short of healthy targets",
    },
  },
  countsOtherZones: true,
  affectedBy: ({ select = {} }, context) => registeredIn(select, context),
  needsTargets: needsEach,
  selects: ["names"],
  permissions: { iam: ["elasticloadbalancing:DescribeTargetGroups", "elasticloadbalancing:DescribeTargetHealth"] },
  checksTargetsDirectly: true,
  defaults: { everyMs: 1_000, timeoutMs: 5_000 },

  async resolve(spec, { world }) {
    if (!world.environment.aws || !hasDefaultInterval(spec)) return { spec };
    // The check of permissions reports that.
    const all = (await unlessDenied((await world.loadBalancing()).targetGroups())) ?? [];
    const { length } = selectTargetGroups(all, spec.select?.names, world);
    // A call a second is left for other probes and for faults.
    const perSecond = rateLimitOf("elasticloadbalancing", "DescribeTargetHealth").perSecond - 1;
    if (length <= perSecond) return { spec };
    const every = Math.ceil(length / perSecond) * 1_000;
    return {
      spec: { ...spec, every, timeout: Math.max(spec.timeout ?? 0, 2 * every + 5_000) },
      warnings: [
        `checks its ${length} target groups only every ${formatDuration(every)}, to stay within AWS's rate limit`,
      ],
    };
  },

  async preflight({ select = {} }, { name, world }) {
    if (!world.environment.aws) return {};
    const client = await world.loadBalancing();
    const selected = requireGroups(await client.targetGroups(), select, name, world);
    const { length: perCheck } =
      selected.length > maxPreflightGroups ? selected : await groupsWithTargets(client, selected, select, name);
    const remedy = perCheck > 1 && { remedy: "name fewer target groups in select.names" };
    return { awsCalls: { service: "elasticloadbalancing", action: "DescribeTargetHealth", perCheck, ...remedy } };
  },

  async open({ select = {}, atLeast }, context) {
    const { name, clock, timeoutMs, hit, world, platform, answers } = context;
    const client = await world.loadBalancing();
    const all = await client.targetGroups();
    const selected = requireGroups(all, select, name, world);
    let groups = (await groupsWithTargets(client, selected, select, name)).map(({ group, healthy }) => ({
      group,
      all: healthy.length,
      wanted: wantedOfThoseThere(atLeast, healthy.length),
    }));
    const standings = new TargetStandings(context);
    const turned = new Set<(moment: Moment) => void>();
    let looks = new Map<string, Look>();

    const closed = new AbortController();
    // The checks of many groups can outlast their interval. They then share a round, which none of them may abort.
    const isShared = groups.length > maxInFlight;

    const read = ({ arn, name: group }: TargetGroup, signal?: AbortSignal): Promise<RegisteredTarget[]> =>
      isShared && signal
        ? withDeadline(clock, timeoutMs, `target group ${group}`, (own) => client.targets(arn, own), signal)
        : client.targets(arn, signal);
    const lookAt = (some: readonly TargetGroup[], signal?: AbortSignal): Promise<Look[]> =>
      readInBatches(some, async (group) => ({ group, askedMs: clock.now(), targets: await read(group, signal) }));
    const watched = new Set(groups.map(({ group }) => group.arn));
    /** By group: when it was last found to have no successor. */
    const searchedMs = new Map<string, number>();
    /** A named group has to keep its targets, whoever removes them. */
    const mayBeReleased = (group: TargetGroup): boolean => !select.names && standings.isUnharmed(group);
    const followRelease = async (old: Look, signal?: AbortSignal): Promise<Look[]> => {
      const { group, targets } = old;
      const isDue = clock.now() >= (searchedMs.get(group.arn) ?? -Infinity) + searchAgainMs;
      if (!isDue || !mayBeReleased(group) || !targets.every(isDeregistered)) return [old];
      const next = await successorOf(group, watched, client, signal);
      if (!next) searchedMs.set(group.arn, clock.now());
      const others = groups.filter((one) => one.group !== group);
      // With nothing left to watch, the probe would always pass.
      if (!next || (next === "retired" && others.length === 0)) return [old];
      const heirs = next === "retired" ? [] : await lookAt([next.group], signal);
      // An overlapping check may have got here first.
      if (!groups.some((one) => one.group === group)) return heirs;
      groups = groups.filter((one) => one.group !== group);
      watched.delete(group.arn);
      if (next !== "retired") {
        groups.push({ group: next.group, all: next.healthy, wanted: wantedOfThoseThere(atLeast, next.healthy) });
        watched.add(next.group.arn);
      }
      context.note(
        `target group ${group.name}, which no fault hit, was taken out of service; probe ${name} ${next === "retired" ? "no longer watches it" : `watches ${next.group.name} instead`}`,
      );
      return heirs;
    };
    const look = async (signal?: AbortSignal): Promise<void> => {
      const before = looks;
      const own: Look[] = [];
      for (const one of await lookAt(
        groups.map(({ group }) => group),
        signal,
      )) {
        standings.saw(one.group, one.targets, one.askedMs);
        own.push(...(await followRelease(one, signal)));
      }
      const behind = all.filter(
        (group) => !own.some((one) => one.group.arn === group.arn) && own.some((one) => isBehind(group, one)),
      );
      const now = [...own, ...(await lookAt(behind, signal))];
      looks = new Map(now.map((one) => [one.group.arn, one]));
      standings.learnMachines();
      for (const { group, targets, askedMs } of now) standings.saw(group, targets, askedMs);
      answers?.askTargets(
        name,
        now.flatMap((one) => askable(one, standings, platform)),
      );
      const sinceMs = Math.min(...[...looks].map(([arn, now]) => turnedAfter(before.get(arn), now, answers)));
      if (sinceMs < Infinity) for (const tell of turned) tell({ notYetMs: sinceMs, seenMs: clock.now(), live: true });
    };
    const standing = ({ group, targets, askedMs }: Look): TargetStanding[] =>
      targets.map((target) => {
        const own = standings.of(group, target, askedMs);
        const behind =
          group.targetType === "alb" && own === "good"
            ? [...looks.values()].filter((one) => one.group.balancers.includes(target.id))
            : [];
        const others = behind.flatMap(standing);
        if (others.length === 0 || others.includes("good")) return own;
        return others.every((one) => one === "bad") ? "bad" : "unknown";
      });
    const judgeOne = ({ group, wanted, all }: (typeof groups)[number]): Answer => {
      const seen = looks.get(group.arn);
      if (!seen) return { value: "unknown", why: `${group.name} is yet to be read` };
      const each = standing(seen);
      const count = (how: TargetStanding): number => each.filter((one) => one === how).length;
      const counts = { good: count("good"), unknown: count("unknown"), spared: count("spared") };
      const { good, unknown } = withSpared(counts);
      if (good >= wanted) return { value: "good" };
      const says = `${group.name}: ${shortfallOf(counts, wanted, "targets healthy", all)}`;
      const isOrderly = seen.targets.every(
        (one, index) => each[index] === "good" || isDeregistered(one) || one.state === "initial",
      );
      // A rolling release or a scale-in looks the same as a few crashes.
      if (good > 0 && isOrderly && mayBeReleased(group) && hit().some(({ kind }) => kind === "instance"))
        return { value: "unknown", why: `${says}: the others were deregistered, though no fault hit them` };
      if (good + unknown < wanted) return { value: "bad", why: says };
      if (hit().some(({ isUnsure }) => isUnsure)) return { value: "unknown", why: "a fault is being injected" };
      return seen.targets.some((target) => isHealthy(target) && standings.isInLostZone(group, target))
        ? { value: "unknown", why: `${group.name}: ${servesInLostZone("targets", context.lostZones!())}` }
        : { value: "unknown", why: `${says}: the reports on the others are from before the fault ended` };
    };
    const judge = (): Answer => worstOf(groups.map(judgeOne));

    await look();
    const nextRound = coalesced(() => look(closed.signal));
    const tooMany = `reading ${groups.length} target groups within its rate limit`;
    const reports: Followed = {
      doubt: () => undefined,
      settled: async () => {},
      onChange: (tell) => (turned.add(tell), () => void turned.delete(tell)),
    };
    const stream = watchedStream({
      name,
      clock,
      timeoutMs,
      collections: answers ? [reports, answers] : [reports],
      judge,
      hit,
    });
    return {
      streams: [
        {
          ...stream,
          async check(signal) {
            try {
              // Slightly shorter than the check's own timeout, so that the reason can be given.
              await (isShared ? withDeadline(clock, timeoutMs * 0.9, tooMany, nextRound, signal) : look(signal));
            } catch (error) {
              return { value: "unknown", why: `AWS: ${messageOf(error)}` };
            }
            return stream.check(signal);
          },
        },
      ],
      close: async () => closed.abort(new Error("the run ended")),
    };
  },
});

interface Look {
  readonly group: TargetGroup;
  readonly targets: readonly RegisteredTarget[];
  readonly askedMs: number;
}

function isBehind({ balancers }: TargetGroup, { group, targets }: Look): boolean {
  return group.targetType === "alb" && targets.some(({ id }) => balancers.includes(id));
}

function askable(
  { group, targets }: Look,
  standings: TargetStandings,
  platform: PlatformWatch | undefined,
): AskedTarget[] {
  const { check } = group;
  if (!check || !["instance", "ip"].includes(group.targetType)) return [];
  return targets.filter(isHealthy).flatMap((target) => {
    const machine = standings.machineOf(target);
    const address = group.targetType === "ip" ? target.id : platform?.addressOf(target.id);
    if (address === undefined || target.checkPort === undefined) return [];
    return [
      {
        uid: targetKey(group, target),
        name: `${target.id} of target group ${group.name}`,
        workload: `target group ${group.name}`,
        machine,
        address,
        healthChecks: [{ ...check, port: target.checkPort }],
      },
    ];
  });
}

/** The earliest time at which a state may have changed between two reports; Infinity if none has. */
function turnedAfter(before: Look | undefined, { group, targets }: Look, answers: PodAnswers | undefined): number {
  if (!before) return Infinity;
  const times = before.targets.flatMap((was) => {
    const key = targetKey(group, was);
    const state = targets.find((target) => targetKey(group, target) === key)?.state;
    if (state === was.state) return [];
    // Unless we asked it directly, it has already been failing for several health checks.
    return was.state === "healthy" && state === "unhealthy" && !answers?.of(key)
      ? before.askedMs - (group.noticedMs ?? 0)
      : before.askedMs;
  });
  return Math.min(...times, targets.length > before.targets.length ? before.askedMs : Infinity);
}

const isHealthy = ({ state }: RegisteredTarget): boolean => state === "healthy";

function requireGroups(all: readonly TargetGroup[], { names }: Select, probe: string, world: World): TargetGroup[] {
  const unknown = names?.find((name) => !all.some((group) => group.name === name));
  if (unknown !== undefined) {
    const reason = `there is no target group ${unknown}; there are ${namesOf(all.map(({ name }) => name)) || "(none)"}`;
    throw ExpectedError.ofProbe(probe, reason);
  }
  const selected = selectTargetGroups(all, names, world);
  const vpcs = world.environment.aws?.scope?.vpcs;
  if (vpcs && selected.length === 0)
    throw ExpectedError.ofProbe(probe, `no target group is in use in aws.scope (${vpcs.join(", ")})`);
  return selected;
}

/** Throws if no group has a healthy target, or a named one has none. */
async function groupsWithTargets(
  client: LoadBalancingClient,
  selected: readonly TargetGroup[],
  { names }: Select,
  probe: string,
): Promise<{ readonly group: TargetGroup; readonly healthy: readonly RegisteredTarget[] }[]> {
  const found = await readInBatches(selected, async (group) => ({
    group,
    healthy: (await client.targets(group.arn)).filter(isHealthy),
  }));
  const empty = found.find(({ healthy }) => healthy.length === 0);
  if (names && empty) {
    const reason = `target group ${empty.group.name} has no healthy target, so there is nothing to watch`;
    throw ExpectedError.ofProbe(probe, reason);
  }
  const used = found.filter(({ healthy }) => healthy.length > 0);
  if (used.length === 0) throw ExpectedError.ofProbe(probe, "there is no target group with a healthy target");
  return used;
}
