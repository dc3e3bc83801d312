/** `euw1-az1` is the same place in every AWS account, `eu-west-1a` is not. Everything past this file sees only names. */
import type { Scenario } from "../../scenarios/schema.ts";
import { NothingSelected, type Subject } from "../core/index.ts";
import { keepDefaultInterval } from "../kinds/index.ts";
import { listedMachines } from "../platform/index.ts";
import type { PlanInput } from "./plan.ts";

/** AWS's cloud controller gives it to nodes. */
const zoneIdLabel = "topology.k8s.aws/zone-id";

/** The keys that say where something is. Elsewhere, as among tags or headers, `zone` is the user's own word. */
const placeKeys = new Set(["select", "from", "to", "peers", "observers", "machines"]);

/**
 * The drill with the names of zones in place of their ids.
 *
 * @throws NothingSelected if it names a zone that the region lacks: as `notZone`, that would select every zone
 */
export async function withZoneNames({
  scenario,
  world,
  inventory,
}: Pick<PlanInput, "scenario" | "world" | "inventory">): Promise<Scenario> {
  const { environment } = world;
  const nodes = inventory.kubernetes?.nodes ?? [];
  const inUse = new Set([...inventory.instances, ...listedMachines(environment), ...nodes].map(({ zone }) => zone));
  const named: string[] = [];
  mapZones(scenario, (zone) => (named.push(zone), zone));
  if (named.every((zone) => inUse.has(zone))) return scenario;

  const zones = environment.aws
    ? Object.entries(await (await world.ec2()).zoneIds())
    : nodes.map(({ zone, labels }) => [zone, labels[zoneIdLabel]] as const);
  return mapZones(scenario, (zone, subject) => {
    const name = inUse.has(zone) ? zone : zones.find((one) => one.includes(zone))?.[0];
    if (name !== undefined || !environment.aws) return name ?? zone;
    const real = zones.map(([one, id]) => `${one} (${id})`).sort();
    const reason = `there is no zone ${zone}; ${environment.aws.region} has ${real.join(", ")}`;
    throw new NothingSelected(reason, undefined, { subject });
  });
}

function mapZones(scenario: Scenario, map: (zone: string, subject: Subject) => string): Scenario {
  const within = <T>(value: T, subject: Subject, isPlace = false): T => {
    if (Array.isArray(value)) return value.map((one: unknown) => within(one, subject, isPlace)) as T;
    if (typeof value !== "object" || value === null) return value;
    const changed = Object.entries(value).flatMap(([key, one]: [string, unknown]): [string, unknown][] => {
      if (isPlace && (key === "zone" || key === "notZone") && typeof one === "string")
        return [[key, map(one, subject)]];
      return placeKeys.has(key) ? [[key, within(one, subject, true)]] : [];
    });
    return changed.length === 0 ? value : { ...value, ...Object.fromEntries(changed) };
  };
  const { faults, respond, probes } = scenario;
  return {
    ...scenario,
    faults: faults.map((spec) => within(spec, { kind: "fault", id: spec.id })),
    ...(respond && { respond: respond.map((spec) => within(spec, { kind: "response", id: spec.id })) }),
    probes: Object.fromEntries(
      Object.entries(probes).map(([name, spec]) => [
        name,
        keepDefaultInterval(spec, within(spec, { kind: "probe", id: name })),
      ]),
    ),
  };
}
