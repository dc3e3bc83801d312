// Whether an Auto Scaling Group would terminate a member, were its health checks running.
import { z } from "zod";
import { messageOf, shortName, type Group, type GroupMember } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import type { FaultContext, HitMachine } from "../../../kinds/index.ts";
import { replacingProcesses, usuallyNoticedMs, type RegisteredTarget } from "../../../platform/index.ts";
import { awsCommand } from "../../../undoing/index.ts";

type LiveGroup = Omit<Group, "roles">;
type Reader = Pick<FaultContext, "world" | "signal">;

export const healthPermissions = ["elasticloadbalancing:DescribeTargetHealth"];

/** The load balancers whose health checks a group goes by. */
export const healthChecksSchema = z.strictObject({ targetGroups: z.array(z.string()), classic: z.array(z.string()) });
type HealthChecks = z.output<typeof healthChecksSchema>;

export function healthChecksOf({ healthCheckedBy = [], healthCheckedByClassic = [] }: LiveGroup): HealthChecks {
  return { targetGroups: [...healthCheckedBy], classic: [...healthCheckedByClassic] };
}

/** Nothing checks such a target, so it can't fail. */
function isUnchecked({ state, reason }: RegisteredTarget): boolean {
  return state === "unavailable" || reason === "Target.NotInUse" || reason === "Target.NotRegistered";
}

/**
 * By instance id: how it fails the group's load balancers, as a clause that starts with a verb.
 *
 * @throws if one of them can't be read
 */
export async function failedChecks(group: LiveGroup, { world, signal }: Reader): Promise<Map<string, string>> {
  if (group.isCheckedByLattice) throw new Error("firedrill doesn't read the health checks of VPC Lattice");
  const { targetGroups, classic } = healthChecksOf(group);
  const failed = new Map<string, string>();
  for (const arn of targetGroups)
    for (const target of await (await world.loadBalancing()).targets(arn, signal)) {
      const { id, state, reason } = target;
      if (state !== "healthy" && !isUnchecked(target))
        failed.set(id, `is ${state} in target group ${arn.split("/")[1] ?? arn}${reason ? ` (${reason})` : ""}`);
    }
  if (classic.length > 0) throw new Error("firedrill doesn't read Classic Load Balancers");
  return failed;
}

/** The members that are in service or on their way there, of those that were hit; all of them if that is unknown. */
export function membersAmong({ members }: LiveGroup, hit: readonly HitMachine[] | undefined): GroupMember[] {
  return members.filter(
    ({ instanceId, lifecycle }) =>
      /^(InService|Pending)/.test(lifecycle) && (hit?.some(({ id }) => id === instanceId) ?? true),
  );
}

/**
 * One clause for each machine that the group would terminate.
 *
 * @param notStarted these count as stopped, whatever EC2 reports: it may be reporting the time before the fault
 */
export async function membersAtRisk(
  group: LiveGroup,
  context: FaultContext,
  notStarted: ReadonlySet<string>,
): Promise<string[]> {
  const { world, clock, signal, hitMachines } = context;
  const members = membersAmong(group, hitMachines);
  if (members.length === 0) return [];
  const instances = await (await world.ec2()).instances({ ids: members.map(({ instanceId }) => instanceId), signal });
  const alive = instances.filter(({ state }) => state !== "shutting-down" && state !== "terminated");
  if (alive.length === 0) return [];
  const [failed] = await Promise.allSettled([failedChecks(group, context)]);
  signal.throwIfAborted();
  const isBalanced = Object.values(healthChecksOf(group)).flat().length > 0;
  const isProtecting = group.suspended.some((process) => replacingProcesses.includes(process));
  const riskOf = (id: string, state: string): string | undefined => {
    if (state !== "running") return `is ${state}`;
    if (notStarted.has(id)) return "has not been started yet";
    if (!members.find(({ instanceId }) => instanceId === id)!.healthy)
      return `is marked as unhealthy by the group (if it is well, run ${markHealthy(id, world.environment)})`;
    // Whoever has resumed the group by hand has settled what we can't find out.
    if (failed.status === "rejected")
      return isProtecting ? `may be failing its health checks (${messageOf(failed.reason)})` : undefined;
    const { downAtMs = -Infinity } = hitMachines?.findLast((one) => one.id === id) ?? {};
    const isTooEarly = isBalanced && clock.wall() < downAtMs + usuallyNoticedMs;
    return failed.value.get(id) ?? (isTooEarly ? "went down too recently for its load balancer to tell" : undefined);
  };
  return alive.flatMap(({ id, name, state }) => {
    const risk = riskOf(id, state);
    return risk === undefined ? [] : `${name === id ? id : `${shortName(name)} (${id})`} ${risk}`;
  });
}

function markHealthy(id: string, environment: Environment): string {
  return awsCommand(
    environment,
    "autoscaling",
    "set-instance-health",
    "--instance-id",
    id,
    "--health-status",
    "Healthy",
  );
}

/** Commands that only succeed once the group's machines run and pass its health checks. */
export function awaitHealthByHand(group: string, checks: HealthChecks | undefined, environment: Environment): string[] {
  const members = [
    `Name=tag:aws:autoscaling:groupName,Values=${group}`,
    "Name=instance-state-name,Values=pending,running,stopping,stopped",
  ];
  return [
    ["ec2", "wait", "instance-running", "--filters", ...members],
    ...(checks?.targetGroups ?? []).map((arn) => ["elbv2", "wait", "target-in-service", "--target-group-arn", arn]),
    ...(checks?.classic ?? []).map((name) => ["elb", "wait", "instance-in-service", "--load-balancer-name", name]),
  ].map((words) => awsCommand(environment, ...words));
}
