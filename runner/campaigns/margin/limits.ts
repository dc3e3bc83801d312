/** How far a margin may go: the environment's limits stay, and the drill's own go up with its range. */
import { isDeepStrictEqual } from "node:util";
import type { Limits } from "../../../scenarios/schema.ts";
import { Refused, type Plan } from "../../core/index.ts";
import { approvalRule, type Environment } from "../../environment/index.ts";
import { allowedOf, type PlanAt } from "./propose.ts";
import { valuesIn, type Range } from "./range.ts";

/** There is no --allow-protected here, and nobody can approve runs whose values aren't known yet. */
export function requireUnprotected(environment: Environment): void {
  const why = environment.protected ? "is protected" : approvalRule(environment) && "requires approvals";
  if (why)
    throw new Refused([
      `environment ${environment.name} ${why}, and margin goes beyond what a platform can take, on purpose; run it where that does no harm`,
    ]);
}

interface RangeInput {
  readonly range: Range;
  readonly environment: Environment;
  /** Only then can the value change what is hit. */
  readonly isInFault: boolean;
  /** Plans the drill with these limits in place of its own. */
  planner(limits: Limits | undefined): PlanAt;
}

/** The values that the environment allows, and the drill's limits for them; undefined where its own will do. */
export async function planRange({ range, environment, isInFault, planner }: RangeInput) {
  const asWritten = planner(undefined);
  const radiusAt = async (value: number) => (await asWritten(value)).prepared.plan.blastRadius;
  const limitsAt = async (value: number) => (await asWritten(value)).scenario.limits;
  const all = valuesIn(range);
  if (!isInFault || isDeepStrictEqual(await radiusAt(range.to), await radiusAt(range.from)))
    return { ...(await allowedOf(all, asWritten)), limits: undefined, planAt: asWritten };
  const unlimited = planner(lifted(await limitsAt(range.from), environment));
  const allowed = await allowedOf(all, unlimited);
  const upTo = allowed.values.at(-1)!;
  const limits = raised(await limitsAt(upTo), (await unlimited(upTo)).prepared.plan);
  return { ...allowed, limits, planAt: planner(limits) };
}

/** A drill's limits with nothing left of how much it may hit, so that only those of the environment apply. */
function lifted({ bystanders, namespaces, quorumLoss }: Limits, environment: Environment): Limits {
  return {
    ...(bystanders && { bystanders }),
    ...(namespaces && { namespaces }),
    podsOfWorkload: "all",
    podsOfOtherWorkloads: "all",
    quorumLoss: environment.limits.quorumLoss === "never" ? quorumLoss : "expected",
  };
}

/**
 * A drill's limits, raised to what the plan of its highest value hits. Zones, shares of groups and the pods on lost
 * nodes depend on which targets each run draws, and are left to the environment's limits.
 */
export function raised(own: Limits, { blastRadius, quorum }: Plan): Limits {
  const { zones: _zones, groupPercent: _share, pods, ...kept } = own;
  const hitsMachines = blastRadius.instances > 0 || (blastRadius.nodes ?? 0) > 0;
  const limits: Limits = { ...kept, ...(!hitsMachines && pods !== undefined && { pods }) };
  for (const key of [
    "instances",
    "etcdMembersDown",
    "nodes",
    "pods",
    "databases",
    "caches",
    "tasks",
    "external",
  ] as const)
    if (limits[key] !== undefined) limits[key] = Math.max(limits[key], blastRadius[key] ?? 0);
  if (blastRadius.pods) limits.podsOfWorkload = "all";
  // With this key, only the environment can let another workload on a node lose its last pod.
  if (blastRadius.pods && hitsMachines) limits.podsOfOtherWorkloads = "all";
  if (blastRadius.tasks) limits.tasksOfService = "all";
  if (quorum?.holds === false) limits.quorumLoss = "expected";
  return limits;
}
