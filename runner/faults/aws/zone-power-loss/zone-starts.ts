// Anything may launch or start a machine in a zone that is meant to have no power. This notices it.
import type { Select } from "../../../../scenarios/select.ts";
import {
  clusterNameOf,
  isStranger,
  listed,
  matchesPatterns,
  nodePoolKey,
  poolOf,
  shortName,
  type Instance,
  type Target,
} from "../../../core/index.ts";
import {
  managedObjections,
  matchesInstance,
  type ActiveCheck,
  type ObserveContext,
  type PlanContext,
} from "../../../kinds/index.ts";
import { listWithManaged } from "../../../platform/index.ts";
import { denialOfMachine } from "../../../undoing/index.ts";

interface ZoneBaseline {
  readonly select: Select & { readonly zone: string };
  /** The zone's machines at planning time, except those that were stopped. */
  readonly known: readonly string[];
}

export function hasPower({ state }: Pick<Instance, "state">): boolean {
  return state === "running" || state === "pending";
}

/** Reads the zone itself: the inventory lacks what EC2 hides, what has not opted in, and what other faults hit. */
export async function surveyZone(
  select: ZoneBaseline["select"],
  { world, inventory, signal }: PlanContext,
): Promise<{ baseline: ZoneBaseline; objections: string[] }> {
  const all = await listWithManaged(world, { zone: select.zone, signal });
  const known = all.filter(({ state }) => state !== "stopped" && state !== "stopping").map(({ id }) => id);
  const visible = new Set(inventory.instances.map(({ id }) => id));
  const hidden = all.filter((one) => !visible.has(one.id) && hasPower(one) && matchesInstance(one, select));
  return { baseline: { select, known: known.sort() }, objections: select.optedIn ? [] : managedObjections(hidden) };
}

/** Fails if a machine has got power that matches the selection, or belongs to a target's group or pool. */
export async function startedInZone(
  { select, known }: ZoneBaseline,
  { targets, world, signal, undoneMs = Infinity }: ObserveContext & { readonly targets: readonly Target[] },
): Promise<ActiveCheck> {
  const { zone } = select;
  const { environment } = world;
  const old = new Set(known);
  const owners = new Set(targets.flatMap(({ group, pool }) => group ?? pool ?? []));
  const isAllowed = (one: Instance): boolean =>
    one.managedBy === undefined &&
    !isStranger(one, environment) &&
    matchesPatterns(one.tags, environment.optIn?.tags ?? {}) &&
    !denialOfMachine(environment, one);
  const all = await listWithManaged(world, { zone, signal });
  // Any pool may launch a node for the lost pods, even if these were on a node group.
  const hit = new Set(targets.map(({ id }) => id));
  const clusters = new Set(all.filter(({ id }) => hit.has(id)).flatMap((one) => clusterNameOf(one) ?? []));
  const started = all
    .filter((one) => hasPower(one) && !old.has(one.id))
    // The undo allows launches. Their times are rounded down to seconds.
    .filter(({ launchedAtMs = 0 }) => launchedAtMs + 1_000 <= undoneMs)
    .filter(
      (one) =>
        owners.has(one.group ?? poolOf(one) ?? "") ||
        (nodePoolKey in one.tags && clusters.has(clusterNameOf(one) ?? "")) ||
        (matchesInstance(one, select) && (!select.optedIn || isAllowed(one))),
    )
    .map(({ id, name }) => (name === id ? id : `${shortName(name)} (${id})`));
  return started.length === 0
    ? { id: zone, active: true, says: `no machine has started in ${zone}` }
    : {
        id: zone,
        active: false,
        says: `${listed(started.sort(), 3)} started in ${zone}, which should have had no power`,
      };
}
