import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import {
  ignoreError,
  matchesPattern,
  messageOf,
  NothingSelected,
  type Answer,
  type EcsService,
} from "../../../core/index.ts";
import { defineProbe, describeSelect, hasDefaultInterval, type HitTarget } from "../../../kinds/index.ts";
import { isNotServed, managedReadActions, type World } from "../../../platform/index.ts";
import { endsItsTasks } from "../../../targets/index.ts";
import { atLeastSchema, namesOf, wantedOfThoseThere, worstOf, type AtLeast } from "../../counts.ts";
import { servesInLostZone, shortfallOf, withSpared } from "../../lost-zones.ts";

type Task = Awaited<ReturnType<typeof listTasks>>[number];

const defaults = { everyMs: 2_000, timeoutMs: 10_000 };
/** Half of firedrill's share of ECS's limit: faults and the targets' records need the rest. */
const callsPerSecond = 5;

export default defineProbe<{ atLeast?: AtLeast | undefined }>({
  summary: "checks that ECS services have enough running, healthy tasks",
  description:
    "The result is good while each service has as many tasks as at the start. If its desired count is lowered, that count is enough, but it always needs at least one task. `names` takes a service, a cluster or `cluster/service`; without `select`, it watches the services that lose a task or a host. If the drill simulates the outage of a zone, replacement tasks in that zone don't count, because they couldn't start in a real outage. With many clusters or tasks, the default `every` and `timeout` are longer.",
  example: { select: { names: ["web"] }, atLeast: "50%" },
  schema: z.strictObject({
    atLeast: atLeastSchema.optional().describe("How many tasks each service needs, such as `2` or `50%`"),
  }),
  traits: { wording: { failed: "ECS services were short of tasks", still: "ECS services were still short of tasks" } },
  selects: ["names"],
  permissions: { iam: managedReadActions.ecs },
  defaults,

  async resolve(spec, { world, hit, cutSubnets }) {
    if (!world.environment.aws) return { spec };
    const tasks = await listTasks(world);
    const ids = new Set(hit.map(({ id, machine = id }) => machine));
    const isHit = ({ id, host = "", subnet = "" }: Task) =>
      ids.has(id) || ids.has(host) || cutSubnets?.includes(subnet);
    const names = spec.select?.names ?? servicesOf(tasks.filter(isHit)).map(fullName);
    if (names.length === 0) throw new NothingSelected("no ECS service loses a task or a host");
    const services = selected(tasks, { names });
    const zones = await zonesOf(services, world);
    const every = Math.max(defaults.everyMs, Math.ceil(callsPerCheck(services, tasks) / callsPerSecond) * 1_000);
    return {
      spec: {
        ...spec,
        select: { names },
        ...(hasDefaultInterval(spec) && { every, timeout: spec.timeout ?? 5 * every }),
      },
      warnings: services.flatMap(({ name }, index) =>
        zones[index]!.length === 1 ? [`watches service ${name}, which only has subnets in ${zones[index]![0]}`] : [],
      ),
    };
  },

  async open({ select = {}, atLeast }, context) {
    const { name, world, hit } = context;
    const ecs = await world.ecs();
    const atFirst = await listTasks(world);
    const services = selected(atFirst, select);
    const zones = await zonesOf(services, world);
    /** The tasks from before the faults. */
    const hosts = new Map(atFirst.map(({ id, host }) => [id, host]));

    const check = async (signal: AbortSignal): Promise<Answer> => {
      const [read] = await Promise.allSettled([ecs.services(services, signal)]);
      if (read.status === "rejected") return { value: "unknown", why: `AWS: ${messageOf(read.reason)}` };
      const down = new Map(hit().flatMap((one) => (takesTasksDown(one) ? [[one.id, one]] : [])));
      const lost = context.lostZones?.() ?? [];
      const answers = services.map((service, index): Answer => {
        const { desired, tasks } = read.value[index]!;
        const own = zones[index]!;
        if (own.length > 0 && own.every((zone) => lost.includes(zone)))
          return { value: "bad", why: `${service.name}: all its subnets are in ${own.join(" and ")}` };
        const wasHit = atFirst.some(
          ({ id, host = "", ecsService }) => ecsService === service && (down.has(id) || down.has(host)),
        );
        const count = { good: 0, unknown: 0, spared: 0, down: 0 };
        for (const { arn, zone } of tasks) {
          const by = down.get(arn) ?? down.get(hosts.get(arn) ?? "");
          if (by) count[by.isUnsure ? "unknown" : "down"] += 1;
          else if (lost.includes(zone) && isCutOff(zone, down)) count.unknown += 1;
          else if (lost.includes(zone) && wasHit) count[hosts.has(arn) ? "spared" : "unknown"] += 1;
          else count.good += 1;
        }
        const { good, unknown } = withSpared(count);
        const wanted = wantedOfThoseThere(atLeast, Math.min(service.serving, service.desired, desired));
        if (good >= wanted) return { value: "good" };
        if (good + unknown < wanted)
          return { value: "bad", why: `${service.name}: ${shortfallOf(count, wanted, "tasks serving", desired)}` };
        const why = lost.length > 0 ? servesInLostZone("tasks", lost) : "a fault is being injected";
        return { value: "unknown", why: `${service.name}: ${why}` };
      });
      return worstOf(answers);
    };
    return { streams: [{ name, indirect: true, check }], close: async () => {} };
  },
});

/** ECS goes on reporting such tasks as running. */
function takesTasksDown(hit: HitTarget): boolean {
  return hit.kind === "task" || endsItsTasks(hit) || (hit.isCutOff === true && hit.restoredMs === undefined);
}

/** A partition also takes the tasks in its subnets, which are no targets. */
function isCutOff(zone: string, down: ReadonlyMap<string, HitTarget>): boolean {
  return [...down.values()].some((one) => one.isCutOff && one.zone === zone);
}

async function listTasks(world: World) {
  return (await ignoreError(isNotServed, (await world.ecs()).list())) ?? [];
}

const fullName = ({ cluster, name }: EcsService): string => `${cluster}/${name}`;

function servicesOf(tasks: readonly Task[]): EcsService[] {
  const services = new Set(tasks.flatMap(({ ecsService }) => (ecsService?.serving ? ecsService : [])));
  return [...services].sort((a, b) => fullName(a).localeCompare(fullName(b), "en"));
}

function selected(tasks: readonly Task[], { names = ["*"] }: Select): EcsService[] {
  const all = servicesOf(tasks);
  const matches = (service: EcsService, pattern: string): boolean =>
    [service.name, service.cluster, fullName(service)].some((one) => matchesPattern(one, pattern));
  const unknown = names.filter((pattern) => !all.some((service) => matches(service, pattern)));
  if (unknown.length === 0) return all.filter((service) => names.some((pattern) => matches(service, pattern)));
  throw new NothingSelected(
    `select ${describeSelect({ names: unknown })} matches no ECS service with a healthy task; there are ${namesOf(all.map(fullName)) || "(none)"}`,
  );
}

/** For each service: the zones of its subnets, if it has any. */
async function zonesOf(services: readonly EcsService[], world: World): Promise<string[][]> {
  const states = await (await world.ecs()).services(services);
  const all = states.some(({ subnets }) => subnets.length > 0) ? await (await world.ec2()).subnets({}) : [];
  return states.map(({ subnets }) => [...new Set(all.flatMap(({ id, zone }) => (subnets.includes(id) ? zone : [])))]);
}

/** A cluster's tasks are listed and then described, a hundred at a time. */
function callsPerCheck(services: readonly EcsService[], tasks: readonly Task[]): number {
  const byCluster = Map.groupBy(tasks, ({ owners }) => owners[0]!.name);
  const clusters = [...new Set(services.map(({ cluster }) => cluster))];
  return clusters.reduce((sum, cluster) => sum + 2 * Math.ceil(byCluster.get(cluster)!.length / 100), 0);
}
