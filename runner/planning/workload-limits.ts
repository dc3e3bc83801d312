/** How many pods of one workload may be down at once. */
import type { Scenario } from "../../scenarios/schema.ts";
import { hasKind, matchesPattern, type Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { ownerKey, type Unproven } from "../targets/index.ts";
import { mostDown, podsAtOnce, workloadSums } from "./blast-radius.ts";
import { allHarmed, goesDown, type Harm } from "./harm.ts";
import { passedLimits } from "./limits.ts";
import { namedWorkloads } from "./other-workloads.ts";
import { already } from "./quorum.ts";

interface WorkloadInput {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly inventory: Inventory;
  readonly unproven?: Unproven | undefined;
  readonly harms: readonly Harm[];
  /** Those of the faults that the run has already injected. */
  readonly earlier: readonly Harm[];
}

/** The environment's `podsOfWorkload` for one workload. */
export function podLimitOf(
  { limits: { podsOfWorkload, exemptWorkloads = [] } }: Pick<Environment, "limits">,
  { namespace, ref }: { readonly namespace: string; readonly ref: string },
): Environment["limits"]["podsOfWorkload"] {
  return exemptWorkloads.some((pattern) => matchesPattern(`${namespace}/${ref}`, pattern)) ? "all" : podsOfWorkload;
}

/**
 * A drill must say explicitly that it takes every replica of a workload that it names; the environment may forbid that.
 * Only the environment can let it take the last replica of another workload.
 */
export function tooManyPodsOfWorkload(input: WorkloadInput): string[] {
  const { scenario, environment, inventory, harms } = input;
  const cluster = inventory.kubernetes;
  if (!cluster) return [];
  const named = namedWorkloads(scenario, cluster);
  const podsOf = (some: readonly Harm[]) => some.flatMap((harm) => podsAtOnce(harm, cluster));
  const ownersIn = (some: readonly Harm[]): Set<string> =>
    new Set(workloadSums(podsOf(some), cluster).map(({ namespace, ref }) => ownerKey({ namespace, name: ref })));
  const apartFromNodes = ownersIn(harms.filter((harm) => !allHarmed(harm).some(({ kind }) => kind === "node")));
  const apartFromDrains = ownersIn(harms.filter(({ fault }) => !fault.isMaintenance));
  return workloadSums(podsOf(harms), cluster, notServing(input)).flatMap(({ namespace, ref, desired, down, taken }) => {
    if (taken === 0) return [];
    const total = down + taken;
    const key = ownerKey({ namespace, name: ref });
    const [isJob, isNamed, takesNodes] = [hasKind(ref, "job"), named.has(key), !apartFromNodes.has(key)];
    // A drill can't know what else runs on a node, so unless it sets a limit, the environment decides about that.
    const isLifted =
      scenario.limits.podsOfOtherWorkloads === undefined
        ? scenario.limits.podsOfWorkload === undefined && takesNodes && !isNamed
        : isJob || !isNamed;
    const limits = isLifted ? { ...scenario.limits, podsOfWorkload: "all" as const } : scenario.limits;
    const ofEnvironment = podLimitOf(environment, { namespace, ref });
    const sum = `${total} of ${desired} pods of ${ref} in ${namespace} would be down${already(down, "not ready")}`;
    // A Job is run again, and a DaemonSet's pod serves the node that it goes down with.
    const isOutage = total >= desired && !hasKind(ref, "job", "daemonset");
    // A drill decides what it names, so that alone must not lift the environment's limit.
    const isExempt = isJob || !(isNamed || isOutage || apartFromDrains.has(key));
    if (isLifted && isOutage && ofEnvironment !== "all") {
      const exempt = [...(environment.limits.exemptWorkloads ?? []), `${namespace}/${ref}`];
      return [
        `${sum}, leaving none of a workload that the drill doesn't name; ${takesNodes ? "select another node" : "select others"}, or accept its outage under limits in environment ${environment.name} with exemptWorkloads: ${JSON.stringify(exempt)}`,
      ];
    }
    const podsOfWorkload = isExempt && environment.limits.podsOfOtherWorkloads ? "all" : ofEnvironment;
    const needsReplica = desired === 1 && !isJob && (isNamed || !takesNodes);
    const needsExemption = isExempt && total <= mostDown(limits.podsOfWorkload, desired);
    const passed = passedLimits(
      {
        scenario: { ...scenario, limits },
        environment: podsOfWorkload === "all" ? { ...environment, limits: { podsOfWorkload } } : environment,
      },
      "podsOfWorkload",
      (limit) => total > mostDown(limit, desired),
      needsExemption
        ? `add podsOfOtherWorkloads: all to the environment's limits, which exempts only Jobs and the other workloads on a drained node`
        : needsReplica
          ? "give it a second replica"
          : takesNodes
            ? "select another node"
            : undefined,
    );
    if (passed !== undefined) return [`${sum}, ${passed}`];
    const noneStays = limits.podsOfWorkload === undefined && total > mostDown(undefined, desired);
    return noneStays ? [`${sum}, leaving none; if that is intended, set limits.podsOfWorkload: all in the drill`] : [];
  });
}

/**
 * What counts as down whatever Kubernetes reports, which is late by up to a minute: the pods that went with an earlier
 * target that is not proven back, and those on machines that EC2 reports as not running.
 */
function notServing({ inventory: { instances, kubernetes }, unproven, earlier }: WorkloadInput): Unproven {
  const { away = new Set<string>(), serving = new Map() } = unproven ?? {};
  const withTargets = earlier.flatMap(allHarmed).filter((one) => goesDown(one) && away.has(one.goesWith ?? one.id));
  const stopped = new Set<string | undefined>(instances.filter(({ state }) => state !== "running").map(({ id }) => id));
  const dead = new Set(kubernetes?.nodes.filter(({ instanceId }) => stopped.has(instanceId)).map(({ name }) => name));
  const onDead = kubernetes?.pods.filter(({ node = "" }) => dead.has(node)) ?? [];
  return { away: new Set([...away, ...withTargets.map(({ id }) => id), ...onDead.map(({ uid }) => uid)]), serving };
}
