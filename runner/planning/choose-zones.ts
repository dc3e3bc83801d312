import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type { Select, ZoneChoice } from "../../scenarios/select.ts";
import { NothingSelected, seeded, seedFor, type Inventory, type Plan } from "../core/index.ts";
import {
  describeSelect,
  machinesIn,
  matchInstances,
  matchPods,
  selectsPods,
  whatIsThere,
  type Kinds,
} from "../kinds/index.ts";
import type { World } from "../platform/index.ts";
import { selectableBy } from "./opted-in.ts";
import { ownMachines, withOwnPod } from "./own-machine.ts";
import { scopeHint } from "./scope.ts";
import { ownZone } from "./own-place.ts";

interface ZonesInput {
  readonly scenario: Scenario;
  readonly world: World;
  readonly kinds: Kinds;
  readonly inventory: Inventory;
  readonly seed: number;
}

/**
 * One zone for each `any`, among the zones where its first user (faults before probes) matches something. If all its
 * faults are optional, it is enough that one of them does.
 */
export async function chooseZones(input: ZonesInput, chosen: Plan["zones"] = {}): Promise<Plan["zones"]> {
  const { scenario, world, inventory, seed } = input;
  const own = ownZone(withOwnPod(world.ownPlace, world.ownHost, inventory), inventory) ?? zoneOfSelectedHost(input);
  const zones = { ...chosen };
  const faults = scenario.faults
    .toSorted((a, b) => Number(!!a.optional) - Number(!!b.optional))
    .map((spec) => ({ subject: { kind: "fault", id: spec.id } as const, select: spec.select }));
  const probes = Object.entries(scenario.probes).map(([name, spec]) => ({
    subject: { kind: "probe", id: name } as const,
    select: spec.select,
  }));
  for (const { subject, select } of [...faults, ...probes]) {
    const { zone, notZone, ...rest } = select ?? {};
    for (const choice of [zone, notZone]) {
      if (typeof choice !== "object" || zones[choice.any] !== undefined) continue;
      const fault = scenario.faults.find((spec) => spec.select === select);
      const listed = fault && (await zonesOfFault(fault, choice.any, input));
      const candidates = [...new Set(listed ?? zonesWith(rest, inventory))].filter((one) => one !== "").sort();
      // The harness stays out of what it breaks, where it can.
      const elsewhere = candidates.filter((one) => one !== own);
      const [drawn] = seeded(seedFor(seed, `zone ${choice.any}`)).sample(
        elsewhere.length > 0 ? elsewhere : candidates,
        1,
      );
      if (drawn === undefined) {
        const reason =
          zonesWith(rest, inventory).length > 0
            ? `nothing that matches ${describeSelect(rest)} has a zone; machines get theirs in the environment file, nodes from the label topology.kubernetes.io/zone`
            : `no zone has anything that matches ${describeSelect(rest)}; ${whatIsThere(rest, inventory)}${scopeHint(inventory)}`;
        throw new NothingSelected(reason, undefined, { subject });
      }
      zones[choice.any] = drawn;
    }
  }
  return zones;
}

/** Only if a fault may select this machine: otherwise the choice, and so the plan's id, is the same on every machine. */
function zoneOfSelectedHost({ scenario, kinds, world, inventory }: ZonesInput): string | undefined {
  const own = ownMachines(world.ownHost, inventory);
  if (own.length === 0 || world.environment.reach?.local) return undefined;
  return scenario.faults.flatMap((spec) => {
    const kind = kinds.faults[spec.kind];
    const { zone: _zone, notZone: _notZone, ...select } = spec.select ?? {};
    if (!kind?.selects.includes("role") || kind.sparesZone || selectsPods(select)) return [];
    return matchInstances(selectableBy(spec, kind, { ...inventory, instances: own }, world.environment), select);
  })[0]?.zone;
}

/** Undefined if nothing can be hit anywhere: any zone will then do for the plan to say why. */
async function zonesOfFault(first: FaultSpec, choice: string, input: ZonesInput): Promise<string[] | undefined> {
  const { scenario, kinds, inventory, world } = input;
  const sharesChoice = ({ select }: FaultSpec): boolean =>
    [select?.zone, select?.notZone].some((one) => typeof one === "object" && one.any === choice);
  const found: string[] = [];
  for (const spec of first.optional ? scenario.faults.filter(sharesChoice) : [first]) {
    const kind = kinds.faults[spec.kind];
    const { zone: _zone, notZone: _notZone, ...select } = spec.select ?? {};
    const listed = await kind?.candidateZones?.(spec, input).catch((error: unknown) => {
      if (spec.optional && error instanceof NothingSelected) return [];
      throw error;
    });
    const selectable = kind ? selectableBy(spec, kind, inventory, world.environment) : inventory;
    found.push(...new Set(listed ?? zonesWith(select, selectable)));
  }
  return found.length > 0 ? found : undefined;
}

/**
 * The zones of what a selection matches: pods if it selects pods, otherwise machines, or nodes if it names no machines.
 */
function zonesWith(select: Select, { kubernetes, ...inventory }: Inventory): string[] {
  if (selectsPods(select)) return kubernetes ? matchPods(kubernetes, select).map(({ zone }) => zone) : [];
  if (select.optedIn) return matchInstances(inventory, select).map(({ zone }) => zone);
  const bare =
    select.role === undefined &&
    select.tags === undefined &&
    select.leader === undefined &&
    select.follower === undefined;
  if (kubernetes && bare) return kubernetes.nodes.map(({ zone }) => zone);
  return matchInstances(machinesIn(inventory), select).map(({ zone }) => zone);
}

/** The selection of a fault or a probe with the zones that the plan chose in place of each `any`. */
export function withZones(
  { select }: { readonly select?: Select | undefined },
  zones: Plan["zones"],
): { select?: Select } {
  if (!select) return {};
  const chosen = (zone: ZoneChoice | undefined): string | undefined =>
    typeof zone === "object" ? zones[zone.any] : zone;
  const { zone, notZone, ...rest } = select;
  return {
    select: {
      ...rest,
      ...(zone === undefined ? {} : { zone: chosen(zone) }),
      ...(notZone === undefined ? {} : { notZone: chosen(notZone) }),
    },
  };
}
