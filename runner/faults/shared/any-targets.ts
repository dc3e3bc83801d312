import type { FaultSpec } from "../../../scenarios/schema.ts";
import type { Target } from "../../core/index.ts";
import {
  clusterOf,
  machinesIn,
  matchMachines,
  matchPods,
  pickFrom,
  podTarget,
  requireOnCluster,
  requireTargets,
  selectsPods,
  targetOf,
  type PlanContext,
} from "../../kinds/index.ts";

/** The keys of `select` that choose machines or pods. */
export const anySelects = [
  "role",
  "zone",
  "notZone",
  "tags",
  "names",
  "leader",
  "follower",
  "namespace",
  "labels",
  "owner",
  "node",
  "pick",
] as const;

/**
 * Resolves a selection: to pods if it uses pod keys, otherwise to machines.
 *
 * @throws ExpectedError when it matches nothing
 */
export function chooseAny(
  { id, select = {} }: Pick<FaultSpec, "id" | "select">,
  { inventory, rng }: Pick<PlanContext, "inventory" | "rng">,
): Target[] {
  const pick = select.pick ?? "all";
  if (selectsPods(select) || select.node !== undefined) {
    const pods = pickFrom(matchPods(clusterOf(inventory, id), select), pick, rng);
    requireOnCluster(pods, { id, select }, "pod", inventory);
    return pods.map(podTarget);
  }
  const machines = machinesIn(inventory);
  const picked = pickFrom(matchMachines(machines, select), pick, rng);
  requireTargets(picked, select, id, "machine", inventory);
  return picked.map((machine) => targetOf(machine, machines));
}
