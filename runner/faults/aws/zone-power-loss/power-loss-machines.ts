// Which machines lose power with their zone, and which of them are stopped or terminated.
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import {
  lostDisks,
  byName,
  forEachConcurrently,
  listed,
  nodePoolKey,
  poolOf,
  Refused,
  shortName,
  type Damage,
  type Instance,
  type Inventory,
} from "../../../core/index.ts";
import { isOutOfService, matchesInstance, requireInstances, type PlanContext } from "../../../kinds/index.ts";
import {
  isReplaced,
  saysOfStopping,
  stoppedEntry,
  taggingObjections,
  whyUnstoppable,
  type StoppedInstance,
} from "../instances/stopped-instances.ts";
import { protectedOnes, termination } from "../instances/termination.ts";
import { refillsElsewhere } from "../groups/zone-exclusion.ts";
import { hasPower } from "./zone-starts.ts";

export type PowerOff = "terminate" | "stop";

/** While these are suspended, a group doesn't replace a member that is stopped. */
export const healthProcesses = ["HealthCheck", "ReplaceUnhealthy"];

const concurrentChecks = 5;

interface Fate {
  readonly instance: Instance;
  readonly isStopped: boolean;
  /** It is terminated: by the fault, or by its group or pool once it is stopped. */
  readonly isDestroyed: boolean;
  /** The group whose health checks are suspended, so that it survives. */
  readonly keptBy?: string;
}

interface MachinesPlan {
  readonly lost: readonly Instance[];
  /** The rest of `lost` is terminated. */
  readonly stopped: StoppedInstance[];
  /** The groups that need {@link healthProcesses} suspended. */
  readonly keptBy: readonly string[];
  /** Clauses that start with a verb. */
  readonly says: readonly string[];
  readonly saysOfLeftOut: string | undefined;
  readonly objections: readonly string[];
  readonly damage: readonly Damage[];
}

/**
 * Under `select.optedIn`, machines that can't be hit are left out. Otherwise they are objections.
 *
 * @throws NothingSelected if no machine matches; Refused if all are left out
 */
export async function planMachines(
  spec: FaultSpec & { machines?: PowerOff },
  zone: string,
  context: PlanContext,
): Promise<MachinesPlan> {
  const { inventory } = context;
  const { select = {}, machines: how = "terminate" } = spec;
  const matching = inventory.instances.filter((one) => hasPower(one) && matchesInstance(one, select)).sort(byName);
  requireInstances(matching, spec, inventory);
  const all = matching.map((instance) => fateOf(instance, how, zone, inventory));
  const obstacles = new Map<Fate, string[]>();
  const failures = await forEachConcurrently(all, concurrentChecks, async (fate) => {
    const ofGroup = select.optedIn ? groupObstacles(fate.instance, inventory) : [];
    obstacles.set(fate, [...ofGroup, ...(await obstaclesTo(fate, context))]);
  });
  if (failures.length > 0) throw failures[0];
  const reasons = all.flatMap((fate) => obstacles.get(fate)!);
  const fates = select.optedIn ? all.filter((fate) => obstacles.get(fate)!.length === 0) : all;
  if (fates.length === 0) throw new Refused(reasons.map((reason) => `fault ${spec.id}: ${reason}`));

  const stopped = fates.filter(({ isStopped }) => isStopped);
  const keptBy = [...new Set(fates.flatMap((fate) => fate.keptBy ?? []))];
  const leftOut = instancesOf(all.filter((fate) => !fates.includes(fate))).map(({ name, id }) =>
    name === id ? id : `${shortName(name)} ${id}`,
  );
  return {
    lost: instancesOf(fates),
    stopped: stopped.map(({ instance, isDestroyed }) => stoppedEntry(instance, isDestroyed)),
    keptBy,
    damage: lostDisks(instancesOf(fates.filter(({ isDestroyed }) => isDestroyed)), instancesOf(stopped)),
    says: describe(fates, keptBy, how, inventory),
    saysOfLeftOut:
      leftOut.length === 0
        ? undefined
        : `leave out ${listed(leftOut, 3)} (${leftOut.length > 1 ? "for example, " : ""}${reasons[0]!})`,
    objections: [...(select.optedIn ? [] : reasons), ...(await taggingObjections(instancesOf(stopped), context))],
  };
}

function fateOf(instance: Instance, how: PowerOff, zone: string, inventory: Inventory): Fate {
  const isReplaceable = (instance.group ?? poolOf(instance)) !== undefined;
  if (how === "terminate" || (whyUnstoppable(instance) && isReplaceable))
    return { instance, isStopped: false, isDestroyed: true };
  const group = inventory.groups.find(({ name }) => name === instance.group);
  // A group that can refill elsewhere does so in a real outage too, so its health checks go on.
  if (group && !refillsElsewhere(group, zone) && !isOutOfService(instance, inventory))
    return { instance, isStopped: true, isDestroyed: false, keptBy: group.name };
  return { instance, isStopped: true, isDestroyed: isReplaced(instance, inventory) };
}

async function obstaclesTo({ instance, isDestroyed }: Fate, { world }: PlanContext): Promise<string[]> {
  if (isDestroyed) return termination.objections([instance], world);
  const why = whyUnstoppable(instance);
  if (why) return [`${why}, and nothing would replace it; select other instances, or use machines: terminate`];
  return protectedOnes([instance], ["disableApiStop"], world);
}

/** The inventory only has the groups that the environment allows. */
function groupObstacles({ group: name }: Instance, { groups }: Inventory): string[] {
  if (name === undefined) return [];
  const group = groups.find((one) => one.name === name);
  if (!group) return [`group ${shortName(name)} has not opted in, so it can't be kept out of the zone`];
  return group.managedBy === undefined ? [] : [`group ${shortName(name)} can only be changed by ${group.managedBy}`];
}

function describe(fates: readonly Fate[], keptBy: readonly string[], how: PowerOff, inventory: Inventory): string[] {
  const stopped = fates.filter(({ isStopped }) => isStopped);
  const replaced = instancesOf(stopped.filter(({ isDestroyed }) => isDestroyed));
  const killed = instancesOf(fates.filter(({ isStopped }) => !isStopped));
  const otherPools = new Set(
    fates.flatMap(({ instance }) => (nodePoolKey in instance.tags ? [] : (poolOf(instance) ?? []))),
  );
  const why = how === "stop" ? "Spot and instance-store machines can't be stopped: " : "";
  return [
    stopped.length > 0 && saysOfStopping(instancesOf(stopped), replaced, inventory, { shutdown: false }),
    killed.length > 0 &&
      `kill ${killed.map(({ name }) => shortName(name)).join(", ")} (${why}TerminateInstances without an OS shutdown, not undone)`,
    keptBy.length > 0 &&
      `suspend ${healthProcesses.join(" and ")} of ${keptBy.map(shortName).join(", ")} until the stopped machines are back`,
    otherPools.size > 0 &&
      `leave pool ${listed([...otherPools], 3)} alone, as firedrill can't block it: the drill can't hold if it launches in the zone`,
  ].filter((clause) => clause !== false);
}

function instancesOf(fates: readonly Fate[]): Instance[] {
  return fates.map(({ instance }) => instance);
}
