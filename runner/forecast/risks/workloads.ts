import { inMinutes, parseWorkloadId } from "../../core/index.ts";
import type { Cell } from "../effect.ts";
import type { ServiceForecast } from "../forecast.ts";
import { identify, type Evidence, type Finding, type Proof, type Seen } from "../risk.ts";
import type { Service } from "../services.ts";
import type { Snapshot } from "../snapshot.ts";

/** Names the workload of a service: `Deployment bank/payments`. */
export function objectOf({ pod, name, id }: Pick<Service, "pod" | "name" | "id">): string {
  const workload = parseWorkloadId(id);
  return `${kindNames[workload.kind] ?? workload.kind} ${pod ? `${workload.namespace}/${workload.name}` : name}`;
}

const kindNames: Readonly<Record<string, string>> = {
  deployment: "Deployment",
  statefulset: "StatefulSet",
  replicaset: "ReplicaSet",
  rollout: "Rollout",
  pod: "Pod",
};

export function workloadsThatFall({ snapshot, outlook, forecasts }: Seen): Finding[] {
  return forecasts.flatMap(({ service, forecast }): Finding[] => {
    const { id, name, kind, wants, works, worst, zones, unknown, at } = forecast;
    if (kind !== "workload" || unknown !== undefined) return [];
    const object = objectOf(service);
    const base = { severity: "high", service: id } as const;
    const replicas = { object, field: "spec.replicas", value: String(wants) };
    if (works === 0) {
      return [
        {
          ...base,
          ...identify("down", id),
          says: `${name} is down: none of its ${wants} pods is ready`,
          evidence: [{ object, field: "status.readyReplicas", value: "0" }],
          leads: "It is not serving any requests.",
          fix: "The status and events of its pods show why.",
        },
      ];
    }
    const place = outlook.places.byKey.get(worst!.things[0]!.name);
    if (worst?.state === "down") {
      return [
        {
          ...base,
          ...identify("one-machine", id),
          says: `${name} goes down if ${at[0]} is lost`,
          evidence: [
            replicas,
            {
              object,
              field: works === 1 ? "node of its ready pod" : `node of all its ${works} ready pods`,
              value: at[0]!,
            },
          ],
          leads: afterwards(worst),
          fix:
            wants === 1
              ? "Run at least two replicas, on nodes in different zones (topologySpreadConstraints). If it holds state, set up replication first."
              : "Keep its replicas on different nodes: topologySpreadConstraints by kubernetes.io/hostname, or anti-affinity.",
          ...proofOf(service, place?.zone, snapshot),
        },
      ];
    }
    return zones
      .filter(({ state }) => state === "down")
      .map((cell) => {
        const zone = cell.things[0]!.name;
        return {
          ...base,
          ...identify("one-zone", id),
          says: `${name} goes down if ${zone} is lost`,
          evidence: [replicas, { object, field: `zone of all its ${works} ready pods`, value: zone }],
          leads: afterwards(cell),
          fix: "Spread its replicas over the zones: topologySpreadConstraints by topology.kubernetes.io/zone.",
          ...proofOf(service, zone, snapshot),
        };
      });
  });
}

export function partialServicesThatFall({ forecasts }: Seen): Finding[] {
  return forecasts
    .filter(({ service }) => service.kind === "subset")
    .flatMap(({ service: { id, name, pod }, forecast }) =>
      fallsOf(forecast).map((fall): Finding => ({
        ...identify(fall.kind, id),
        severity: "high",
        service: id,
        part: "services",
        says: fall.kind === "down" ? `${name} is down` : `${name} goes down if ${fall.name} is lost`,
        evidence: [
          {
            object: name,
            field: "spec.selector",
            value: `matched by ${forecast.wants} of the pods of ${pod?.workload}`,
          },
        ],
        leads: fall.kind === "down" ? "It is not serving any requests." : afterwards(fall.cell),
        fix: "If it stands for a primary, measure the failover with a drill, and accept this risk. Otherwise let it select pods in other zones too.",
      })),
    );
}

export function afterwards({ back, why, afterMs = 0 }: Cell): string {
  const because = why === undefined ? "" : `: ${why}`;
  switch (back) {
    case "elsewhere":
      return `It is rescheduled on another node once the cluster gives up on the lost one, after about ${inMinutes(afterMs)}.`;
    case "replaced":
      return "No other node can run it: it stays down until a new machine is up.";
    case "stays":
      return `It stays down until the failure is fixed${because}.`;
    default:
      return `It is not known whether it comes back by itself${because}.`;
  }
}

/** The drill that kills all of its pods in a zone and counts the addresses of its Service. */
export function proofOf(
  { pod, name }: Service,
  zone: string | undefined,
  { services }: Pick<Snapshot, "services">,
): { proof?: Proof } {
  const workload = pod?.workload;
  const namespace = pod?.namespace ?? "";
  const before = services.find(
    (one) =>
      one.namespace === namespace && one.ready > 0 && one.workloads.length === 1 && one.workloads[0] === workload,
  );
  if (workload === undefined || name === "" || !before || zone === undefined || zone === "") return {};
  return {
    proof: {
      drill: "pod-kill-zone",
      set: { namespace, workload, service: before.name, zone },
      slo: "the service always has an address",
    },
  };
}

export function zonesWithoutRoom({ outlook: { room, places } }: Seen): Finding[] {
  return places.zones.flatMap((zone): Finding[] => {
    const [inside, outside] = [
      room.nodes.filter(({ place }) => place.zone === zone),
      room.nodes.filter(({ place, node }) => place.zone !== zone && node.ready && !node.cordoned),
    ];
    if (inside.length === 0 || outside.length === 0) return [];
    const lacks = (["cpuMilli", "memoryBytes", "pods"] as const).flatMap((resource): Evidence[] => {
      const moves = inside.reduce((sum, { moves: own }) => sum + own[resource], 0);
      const free = outside.reduce((sum, { free: own }) => sum + Math.max(0, own[resource]), 0);
      return moves > free
        ? [
            {
              object: `nodes outside ${zone}`,
              field: `free ${words[resource].name}`,
              value: `${words[resource].of(free)}, and the pods of ${zone} request ${words[resource].of(moves)}`,
            },
          ]
        : [];
    });
    if (lacks.length === 0) return [];
    return [
      {
        ...identify("no-room", zone),
        severity: "medium",
        says: `the pods of ${zone} don't all fit elsewhere`,
        evidence: lacks,
        leads: "If the zone is lost, some stay Pending until it is back or new nodes are added.",
        fix: "Keep enough spare capacity in the other zones, or a group that can scale out.",
        proof: { drill: "zone-power-loss-workers", set: { zone } },
      },
    ];
  });
}

const words = {
  cpuMilli: { name: "CPU", of: (milli: number) => `${Math.floor(milli / 100) / 10} cores` },
  memoryBytes: { name: "memory", of: (bytes: number) => `${Math.floor(bytes / 1024 ** 2 / 102.4) / 10} GiB` },
  pods: { name: "pod slots", of: String },
} as const;

export type Fall =
  | { readonly kind: "down" }
  /** One machine, or else one zone. */
  | { readonly kind: "one-machine" | "one-zone"; readonly name: string; readonly cell: Cell };

/**
 * The smallest failure that takes a service down: it is already down, one machine, or each zone that does. Empty if it
 * takes more.
 */
export function fallsOf({ works, needs, worst, zones, unknown }: ServiceForecast): Fall[] {
  if (unknown !== undefined) return [];
  if (works < needs || !worst) return [{ kind: "down" }];
  if (worst.state === "down") return [{ kind: "one-machine", name: worst.things[0]!.name, cell: worst }];
  return zones
    .filter(({ state }) => state === "down")
    .map((cell) => ({ kind: "one-zone", name: cell.things[0]!.name, cell }));
}
