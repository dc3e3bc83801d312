import type { Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import { mayHitAnything, poolOf, type Inventory, type Plan, type Target } from "../core/index.ts";
import { wallsOf, lookupOf, withCandidates } from "../environment/index.ts";
import { lookupsHitBy, matchGroups, matchInstances, selectsPods, type Kinds, type Polled } from "../kinds/index.ts";
import { needsFocus, type Focus, type World } from "../platform/index.ts";

interface FocusInput {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly kinds: Kinds;
  readonly world: Pick<World, "environment">;
  /** What the plan was made from. */
  readonly inventory: Inventory;
}

/**
 * The part of an AWS account that a drill concerns: what its probes watch, and all that its faults could pick, in every
 * zone. Undefined if that is the whole region, or reading all of it is as cheap.
 *
 * @param followed what others may take down
 */
export function focusOf(input: FocusInput, followed: readonly Target[] = []): Focus | undefined {
  const { plan, inventory, world } = input;
  if (!needsFocus(inventory)) return undefined;
  const { roles } = world.environment;
  const polled = [...polledByProbes(input), ...pickedByFaults(input)];
  const ofInstances = [
    ...polled.flatMap(({ instances = [] }) => instances),
    ...[...new Set(followed.flatMap((target) => target.roles))].map((role) => ({ role })),
  ]
    .filter((select) => !selectsPods(select))
    .map(byTagsAndNames);
  const ofGroups = polled.flatMap(({ groups = [] }) => groups).map(byTagsAndNames);

  function byTagsAndNames({ role, tags, names }: Select) {
    return { tags: { ...(role !== undefined && roles[role]), ...tags }, ...(names && { names }) };
  }

  const instanceTags = ofInstances.flatMap((select) => {
    if (!select.names || Object.keys(select.tags).length > 0) return [select.tags];
    // A machine may be selected by its id or short name, and its replacement is recognised by its name.
    const names = [...select.names, ...matchInstances(inventory, select).map(({ name }) => name)];
    return names.flatMap((Name) => [{ Name }, { Name: `${Name}.*` }]);
  });
  if (inventory.scope === undefined && instanceTags.some((tags) => Object.keys(tags).length === 0)) return undefined;

  const faults = [...plan.faults, ...(plan.responses ?? [])];
  const targets = faults.flatMap((fault) => fault.targets);
  const hitsNodes = targets.some(({ kind, node }) => kind === "node" || (kind === "instance" && node !== undefined));
  // A fault that doesn't say what it hits may hit any candidate of a role lookup or health check.
  const untargeted = plan.faults.filter((fault) => mayHitAnything(fault.targets));
  const candidates = lookupsHitBy(untargeted, inventory, world.environment).flatMap((one) => one.candidates);
  const ids = new Set([
    ...candidates.map(({ id }) => id),
    ...targets.map(({ id, machine = id }) => machine),
    ...ofInstances.flatMap((select) => matchInstances(inventory, select).map(({ id }) => id)),
    ...(inventory.etcd?.members ?? []).map(({ instanceId }) => instanceId),
    ...(hitsNodes ? (inventory.kubernetes?.nodes ?? []) : []).map(({ instanceId }) => instanceId),
  ]);
  const known = inventory.instances.filter(({ id }) => ids.has(id));
  return {
    instanceTags,
    groupSelects: ofGroups.filter(({ names }) => names?.some((name) => name.includes("*")) ?? true),
    ids: known.map(({ id }) => id),
    groups: [
      ...known.flatMap(({ group }) => group ?? []),
      ...faults.flatMap(({ groups = [] }) => groups),
      ...ofGroups.flatMap((select) => matchGroups(inventory.groups, select).map(({ name }) => name)),
      ...ofGroups.flatMap(({ names = [] }) => names.filter((name) => !name.includes("*"))),
    ],
    pools: known.flatMap((one) => poolOf(one) ?? []),
  };
}

function polledByProbes({ scenario, kinds, world }: FocusInput): Polled[] {
  return Object.values({ ...scenario.probes, ...wallsOf(world.environment).probes }).flatMap(
    (spec) => kinds.probes[spec.kind]?.polls?.(spec) ?? [],
  );
}

function pickedByFaults({ scenario, plan, kinds, world }: FocusInput): Polled[] {
  return scenario.faults.flatMap((spec) => {
    const { id, kind, peers } = spec as typeof spec & { peers?: Select };
    const select = withCandidates(spec.select, world.environment) ?? {};
    const candidates = [spec.select, peers].flatMap(
      (one) => lookupOf(one?.notRole ?? one?.role, world.environment)?.among ?? [],
    );
    const planned = plan.faults.find((fault) => fault.id === id);
    if (!planned || !["role", "tags"].every((key) => kinds.faults[kind]?.selects.includes(key))) return [];
    const hitsMachines = planned.targets.some((target) => target.kind === "instance" || target.kind === "process");
    const own = select.optedIn ? { ...select, tags: { ...world.environment.optIn?.tags, ...select.tags } } : select;
    return [{ instances: hitsMachines ? [own, ...candidates] : [], groups: planned.groups?.length ? [own] : [] }];
  });
}
