import { z } from "zod";
import type { Select } from "../../scenarios/select.ts";
import {
  ExpectedError,
  messageOf,
  type Answer,
  type AskedTarget,
  type Followed,
  type Moment,
  type PodAnswers,
} from "../core/index.ts";
import { defineProbe, describeSelect } from "../kinds/index.ts";
import type { LoadBalancingClient, PlatformWatch, RegisteredTarget, TargetGroup } from "../platform/index.ts";
import { namesOf } from "./shared/few-names.ts";
import { targetKey, TargetStandings, type TargetStanding } from "./shared/target-standing.ts";
import { atLeastSchema, countText, wantedOfThoseThere, type AtLeast } from "./shared/watched-select.ts";
import { watchedStream } from "./shared/watched-stream.ts";

/** Does a load balancer have enough targets to send traffic to? */
export default defineProbe<{ atLeast?: AtLeast | undefined }>({
  summary: "checks that target groups have enough healthy targets",
  description:
    "Good while each selected target group of a load balancer has as many healthy targets as at the start. `names` lists target groups; without `select`, all that have a healthy target are watched. A target that a fault has hit counts again once it has answered, or the load balancer has had time to check it.",
  example: { select: { names: ["web"] } },
  schema: z.strictObject({
    atLeast: atLeastSchema
      .optional()
      .describe("How many healthy targets each group needs: a number, or a percentage of those at the start"),
  }),
  selects: ["names"],
  permissions: { iam: ["elasticloadbalancing:DescribeTargetGroups", "elasticloadbalancing:DescribeTargetHealth"] },
  asksTargets: true,
  defaults: { everyMs: 1_000, timeoutMs: 5_000 },

  async suits({ select = {} }, { name, world }) {
    if (world.environment.aws) await groupsWithTargets(await world.loadBalancing(), select, name);
  },

  async open({ select = {}, atLeast }, context) {
    const { name, clock, timeoutMs, hit, world, platform, answers } = context;
    const client = await world.loadBalancing();
    const all = await client.targetGroups();
    const groups = (await groupsWithTargets(client, select, name)).map(({ group, healthy }) => ({
      group,
      wanted: wantedOfThoseThere(atLeast, healthy.length),
    }));
    const standings = new TargetStandings(context);
    const turned = new Set<(moment: Moment) => void>();
    let looks = new Map<string, Look>();

    const lookAt = async (some: readonly TargetGroup[], signal?: AbortSignal): Promise<Look[]> =>
      Promise.all(
        some.map(async (group) => ({ group, askedMs: clock.now(), targets: await client.targets(group.arn, signal) })),
      );
    const look = async (signal?: AbortSignal): Promise<void> => {
      const before = looks;
      const own = await lookAt(
        groups.map(({ group }) => group),
        signal,
      );
      const behind = all.filter(
        (group) => !own.some((one) => one.group.arn === group.arn) && own.some((one) => isBehind(group, one)),
      );
      const now = [...own, ...(await lookAt(behind, signal))];
      looks = new Map(now.map((one) => [one.group.arn, one]));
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
        return others.includes("unknown") ? "unknown" : "bad";
      });
    const judge = (): Answer => {
      const short = groups.flatMap(({ group, wanted }) => {
        const all = looks.get(group.arn);
        const [good, unknown] = (["good", "unknown"] as const).map(
          (how) => (all ? standing(all) : []).filter((one) => one === how).length,
        ) as [number, number];
        return good >= wanted
          ? []
          : [{ says: `${group.name}: ${countText(good, wanted, "targets healthy")}`, isSure: good + unknown < wanted }];
      });
      const sure = short.filter(({ isSure }) => isSure);
      if (sure.length > 0) return { value: "bad", why: namesOf(sure.map(({ says }) => says)) };
      return short.length === 0
        ? { value: "good" }
        : {
            value: "unknown",
            why: hit().some(({ isUnsure }) => isUnsure)
              ? "a fault is being injected"
              : `${namesOf(short.map(({ says }) => says))}: the reports on the others are from before the fault ended`,
          };
    };

    await look();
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
          async ask(signal) {
            try {
              await look(signal);
            } catch (error) {
              return { value: "unknown", why: `AWS: ${messageOf(error)}` };
            }
            return stream.ask(signal);
          },
        },
      ],
      close: async () => {},
    };
  },
});

/** A report on a group. */
interface Look {
  readonly group: TargetGroup;
  readonly targets: readonly RegisteredTarget[];
  readonly askedMs: number;
}

/** Whether a group belongs to a load balancer that is itself a target. */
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
    const address =
      group.targetType === "ip" ? target.id : platform?.latest()?.instances.find(({ id }) => id === target.id)?.address;
    if (address === undefined || target.checkPort === undefined) return [];
    return [
      {
        uid: targetKey(group, target),
        name: `${target.id} of target group ${group.name}`,
        workload: `target group ${group.name}`,
        machine,
        address,
        question: { ...check, port: target.checkPort },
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

/**
 * The selected target groups, each with its healthy targets.
 *
 * @throws ExpectedError when there is none, or one that is named has no healthy target
 */
async function groupsWithTargets(
  client: LoadBalancingClient,
  { names }: Select,
  probe: string,
): Promise<{ readonly group: TargetGroup; readonly healthy: readonly RegisteredTarget[] }[]> {
  const all = await client.targetGroups();
  const unknown = names?.find((name) => !all.some((group) => group.name === name));
  if (unknown !== undefined)
    throw new ExpectedError(
      `probe ${probe}: there is no target group ${unknown}; there are ${namesOf(all.map(({ name }) => name)) || "(none)"}`,
    );
  const meant = all.filter(({ name, balancers }) => names?.includes(name) ?? balancers.length > 0);
  const found = await Promise.all(
    meant.map(async (group) => ({ group, healthy: (await client.targets(group.arn)).filter(isHealthy) })),
  );
  const empty = found.find(({ healthy }) => healthy.length === 0);
  if (names && empty)
    throw new ExpectedError(
      `probe ${probe}: target group ${empty.group.name} has no healthy target, so there is nothing to watch`,
    );
  const used = found.filter(({ healthy }) => healthy.length > 0);
  if (used.length === 0)
    throw new ExpectedError(
      `probe ${probe}: select ${describeSelect({ ...(names && { names }) })} matches no target group with a healthy target`,
    );
  return used;
}
