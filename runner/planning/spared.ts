/** What else lives in the zones that a drill aims at. A real outage would take it too. */
import type { FaultSpec } from "../../scenarios/schema.ts";
import {
  byName,
  machineOfNode,
  shortName,
  type Inventory,
  type Node,
  type Plan,
  type SparedInZone,
} from "../core/index.ts";
import { runningInstances } from "../kinds/index.ts";
import { allMachines } from "../platform/index.ts";
import { machineOf } from "./blast-radius.ts";
import { withZones } from "./choose-zones.ts";
import type { PlanInput } from "./plan.ts";
import { sparedOnAws, type Hit, type Resident, type SurveyInput } from "./spared-aws.ts";

const maxNames = 100;
/** What most often decides whether a platform survives comes first. */
const typeOrder = ["database", "cache", "NAT gateway", "machine", "node", "ECS task"];

/** Adds {@link Plan.spared}. What can't be listed is said to be unknown, and never stops a drill. */
export async function withSpared(plan: Plan, input: PlanInput & SurveyInput): Promise<Plan> {
  const { scenario, world, inventory } = input;
  const zones = [...new Set(scenario.faults.flatMap((spec) => zonesAimedAt(spec, plan, input)))].sort();
  if (zones.length === 0) return plan;
  const outages = plan.faults.filter(({ sparesZone }) => !sparesZone);
  const hit: Hit = {
    ids: new Set(outages.flatMap(({ targets, bystanders = [] }) => [...targets, ...bystanders].map(machineOf))),
    subnets: new Set(outages.flatMap(({ subnets = [] }) => subnets)),
  };
  const others = world.environment.aws
    ? await sparedOnAws(zones, hit, input)
    : { residents: [], unknown: ["what the environment file doesn't cover"] };
  const machines = sparedMachines({ ...inventory, instances: allMachines(world, inventory.instances) }, hit);
  const residents = [...new Map([...others.residents, ...machines].map((one) => [one.id, one])).values()];
  const spared = zones.map((zone) => ({
    zone,
    resources: byType(residents.filter((one) => one.zone === zone)),
    unknown: others.unknown,
  }));
  return { ...plan, spared };
}

/** Not a zone whose only machine happens to be picked. */
function zonesAimedAt(spec: FaultSpec, { faults, zones, blastRadius }: Plan, { kinds }: PlanInput): string[] {
  const { zone, pick = "all" } = withZones(spec, zones).select ?? {};
  const { hitsZone, sparesZone, selects } = kinds.faults[spec.kind]!;
  const planned = faults.find(({ id }) => id === spec.id);
  const targets = planned?.targets ?? [];
  const ofMachines = targets.flatMap((one) => (one.kind === "instance" || one.kind === "node" ? one.zone : []));
  if (hitsZone ?? planned?.hitsZone) return typeof zone === "string" ? [zone] : ofMachines;
  if (sparesZone || pick !== "all") return [];
  // Another tool selects the targets of a kind without `select`.
  return ofMachines.filter((one) => (selects.length === 0 ? blastRadius.zonesLost.includes(one) : one === zone));
}

function sparedMachines(inventory: Inventory, { ids }: Hit): Resident[] {
  const nodes = inventory.kubernetes?.nodes ?? [];
  const idOf = (node: Node): string => machineOfNode(node, inventory.instances)?.id ?? node.instanceId ?? node.name;
  const hitAsNodes = new Set(nodes.filter(({ uid }) => ids.has(uid)).map(idOf));
  const known = new Set(inventory.instances.map(({ id }) => id));
  return [
    ...runningInstances(inventory).map(({ id, name, zone }) => ({ type: "machine", id, name: shortName(name), zone })),
    ...nodes
      .map((node) => ({ type: "node", id: idOf(node), name: shortName(node.name), zone: node.zone }))
      .filter(({ id }) => !known.has(id)),
  ].filter(({ id }) => !ids.has(id) && !hitAsNodes.has(id));
}

function byType(residents: readonly Resident[]): SparedInZone["resources"] {
  const rank = (type: string): number => (typeOrder.includes(type) ? typeOrder.indexOf(type) : typeOrder.length);
  return [...Map.groupBy(residents.toSorted(byName), ({ type }) => type)]
    .sort(([a], [b]) => rank(a) - rank(b) || a.localeCompare(b, "en"))
    .map(([type, some]) => ({
      type,
      count: some.length,
      names: [...new Set(some.map(({ name }) => name))].slice(0, maxNames),
    }));
}
