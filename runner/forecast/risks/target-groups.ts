import { identify, type Evidence, type Finding, type Proof, type Seen } from "../risk.ts";
import type { Service } from "../services.ts";
import type { SeenTargetGroup, Snapshot } from "../snapshot.ts";
import { afterwards, fallsOf, proofOf } from "./workloads.ts";

export function targetGroupsThatFall({ snapshot, outlook, forecasts }: Seen): Finding[] {
  const groups = byServiceId(snapshot);
  return forecasts.flatMap(({ service, forecast }): Finding[] => {
    const group = groups.get(service.id);
    if (!group) return [];
    const { id, name, works, wants } = forecast;
    const healthy = { object: name, field: "healthy targets (TargetHealth)", value: `${works} of ${wants}` };
    return fallsOf(forecast).map((fall): Finding => {
      const base = { severity: "high", service: id, part: "balancers", ...identify(fall.kind, id) } as const;
      if (fall.kind === "down") {
        return {
          ...base,
          says: `${name} is down: none of its ${wants} targets is healthy`,
          evidence: [healthy],
          leads: `${inFront(group, "L")} may send requests to all of them, healthy or not.`,
          fix: "The health status of its targets shows why.",
        };
      }
      const isMachine = fall.kind === "one-machine";
      const zone = isMachine ? outlook.places.all.find((place) => place.name === fall.name)?.zone : fall.name;
      return {
        ...base,
        says: `${name} goes down if ${fall.name} is lost`,
        evidence: [
          healthy,
          { object: name, field: `${isMachine ? "machine" : "zone"} of all healthy targets`, value: fall.name },
        ],
        leads: `${inFront(group, "L")} has no target to send requests to. ${afterwards(fall.cell)}`,
        fix:
          wants === 1
            ? "Register at least two targets, on machines in different zones."
            : `Register targets ${isMachine ? "on several machines, in" : "in"} different zones.`,
        ...shownBy(service, zone, snapshot),
      };
    });
  });
}

/**
 * Load balancers without cross-zone balancing that have at most one machine in some zone. When a zone loses its last
 * target, AWS removes its addresses from DNS, for all target groups.
 */
export function zonesWithFewTargets({ snapshot, forecasts }: Seen): Finding[] {
  const groups = byServiceId(snapshot);
  return forecasts.flatMap(({ service, forecast }): Finding[] => {
    const group = groups.get(service.id);
    if (!group || group.crossZone !== false || forecast.unknown !== undefined || fallsOf(forecast).length > 0)
      return [];
    const few = group.zones.flatMap((zone): Evidence[] => {
      const machines = new Set(service.replicas.filter((place) => place.zone === zone)).size;
      return machines > 1
        ? []
        : [{ object: forecast.name, field: `machines with a healthy target in ${zone}`, value: String(machines) }];
    });
    if (few.length === 0) return [];
    return [
      {
        ...identify("few-in-zone", forecast.id),
        severity: "medium",
        part: "balancers",
        says: `${forecast.name} has at most one machine in ${few.length === 1 ? "a zone" : `each of ${few.length} zones`} of ${inFront(group, "l")}`,
        evidence: [{ object: forecast.name, field: "load_balancing.cross_zone.enabled", value: "false" }, ...few],
        leads: "Without a healthy target in a zone, the addresses there stop answering until DNS drops them.",
        fix: "Keep at least two machines in each zone, or turn cross-zone load balancing on.",
      },
    ];
  });
}

function byServiceId({ targetGroups = [] }: Snapshot): Map<string, SeenTargetGroup> {
  return new Map(targetGroups.map((group) => [`target-group/${group.name}`, group]));
}

/** @param l the first letter: lowercase within a sentence, uppercase at its start */
function inFront({ balancers }: SeenTargetGroup, l: "l" | "L"): string {
  return `${l}oad balancer ${balancers.join(", ") || "(name unknown)"}`;
}

/**
 * The drill that demonstrates it. It counts a Service's addresses, so it can't settle a claim about a load balancer.
 */
function shownBy(service: Service, zone: string | undefined, snapshot: Snapshot): { proof?: Proof } {
  const { proof } = service.pod ? proofOf(service, zone, snapshot) : {};
  if (proof) return { proof: { drill: proof.drill, set: proof.set } };
  return zone && service.replicas.every(({ kind }) => kind === "node")
    ? { proof: { drill: "zone-power-loss-workers", set: { zone } } }
    : {};
}
