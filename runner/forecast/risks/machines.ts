import { advice } from "../../core/index.ts";
import { whyNoLaunch } from "../effect.ts";
import { identify, type Evidence, type Finding, type Seen } from "../risk.ts";
import { unreadOf } from "../services.ts";
import { afterwards, fallsOf } from "./workloads.ts";

export function groupsThatFall({ snapshot, outlook: { places }, forecasts }: Seen): Finding[] {
  // Without these, a group looks empty, or its nodes and members like plain machines. The forecast is inconclusive.
  const isEtcdUnplaced = forecasts.some(
    ({ forecast }) => forecast.kind === "etcd" && forecast.incomplete !== undefined,
  );
  if (isEtcdUnplaced || unreadOf(snapshot, "machines", "nodes", "etcd") !== undefined) return [];
  // Targets and brokers often have a group in each zone: what counts is their target group or topic.
  const judgedElsewhere = new Set([
    ...(snapshot.targetGroups ?? []).flatMap(({ targets = [] }) =>
      targets.map(({ id, on = id }) => places.byKey.get(on)),
    ),
    ...forecasts.flatMap(({ service: { kind, replicas, besides = [] } }) =>
      kind === "topic" ? [replicas, ...besides].flat() : [],
    ),
    // A machine that has yet to join etcd, or has left it.
    ...(snapshot.etcd ? places.all.filter(({ roles }) => roles?.includes("etcd")) : []),
  ]);
  return forecasts.flatMap(({ service: { kind, replicas }, forecast }): Finding[] => {
    const { id, name, works, wants } = forecast;
    if (kind !== "group" || (works > 0 && replicas.every((place) => judgedElsewhere.has(place)))) return [];
    return fallsOf(forecast).map((fall) => ({
      ...identify(fall.kind, id),
      severity: "high",
      service: id,
      part: "groups",
      evidence: [{ object: name, field: "machines in service", value: `${works} of ${wants}` }],
      ...(fall.kind === "down"
        ? {
            says: `${name} is down: it has no machine in service`,
            leads: "It is not serving any requests.",
            fix: "The group's scaling activities show why.",
          }
        : {
            says: `${name} goes down if ${fall.name} is lost`,
            leads: afterwards(fall.cell),
            fix: "Run at least two machines, in different zones. If it holds state, set up replication first.",
          }),
    }));
  });
}

export function groupsThatCannotReplace({ snapshot: { groups, etcd } }: Seen): Finding[] {
  const members = new Set(etcd?.members.map(({ on }) => on));
  return groups.flatMap((group): Finding[] => {
    const why = whyNoLaunch(group);
    if (why === undefined) return [];
    const { name, suspended, lostTemplate, machines } = group;
    const hasMember = machines.some((id) => members.has(id));
    return [
      {
        ...identify("group-no-launch", name),
        severity: hasMember ? "high" : "medium",
        says: `group ${name} would not replace a lost machine`,
        evidence: [
          lostTemplate === undefined
            ? { object: `Auto Scaling Group ${name}`, field: "SuspendedProcesses", value: suspended.join(", ") }
            : {
                object: `Auto Scaling Group ${name}`,
                field: "LaunchTemplate",
                value: `${lostTemplate}, which is gone`,
              },
        ],
        leads: hasMember
          ? "An etcd member on it stays down until someone steps in."
          : "Whatever ran on it has to fit on the other machines until someone notices.",
        // Killing a machine that nothing replaces would prove it, but leave the platform short, so the drill is for
        // after the fix.
        fix: `${lostTemplate === undefined ? "Resume the group's suspended processes" : "Give the group a launch template that exists"}; then check that it works: ${advice("run", hasMember ? "etcd-member-loss" : "node-loss")}`,
      },
    ];
  });
}

/** Data that is deleted with the machine of an etcd member. */
export function disksThatDie({ snapshot: { machines, etcd } }: Seen): Finding[] {
  const memberOn = new Map(etcd?.members.map(({ on, name }) => [on, name]));
  return machines.flatMap(({ id, name, diesWithIt }): Finding[] => {
    const member = memberOn.get(id);
    if (member === undefined || diesWithIt.length === 0) return [];
    return [
      {
        ...identify("etcd-disk-dies", name, "etcd"),
        severity: "high",
        says: `the data of etcd member ${member} is deleted with its machine`,
        evidence: diesWithIt.map((disk) => ({
          object: `instance ${id}`,
          field: `BlockDeviceMappings ${disk} DeleteOnTermination`,
          value: "true",
        })),
        leads:
          "Its replacement starts empty and does not rejoin by itself. If that happens to a majority, the data of the cluster is lost.",
        fix: `Set DeleteOnTermination to false in the block device mappings of instance ${id}.`,
      },
    ];
  });
}

/** Groups that would have no free address to replace one lost machine, or all machines of a lost zone. */
export function subnetsWithoutAddresses({ snapshot: { groups, subnets = [], machines, nodes } }: Seen): Finding[] {
  const ofNodes = new Set(nodes.flatMap(({ machine }) => machine ?? []));
  const zoneOf = new Map(machines.map(({ id, zone }) => [id, zone]));
  const byId = new Map(subnets.map((subnet) => [subnet.id, subnet]));
  return groups.flatMap(({ name, subnets: ids = [], machines: members }): Finding[] => {
    const own = ids.flatMap((id) => byId.get(id) ?? []);
    const zones = [...Map.groupBy(members, (id) => zoneOf.get(id) ?? "")].filter(([zone]) => zone !== "");
    const full = own.filter(({ zone, freeAddresses }) => freeAddresses === 0 && zones.some(([one]) => one === zone));
    const short = zones.flatMap(([zone, lost]): { zone: string; seen: Evidence }[] => {
      const others = own.filter((subnet) => subnet.zone !== zone);
      const free = others.reduce((sum, { freeAddresses }) => sum + freeAddresses, 0);
      return others.length === 0 || free >= lost.length
        ? []
        : [
            {
              zone,
              seen: {
                object: `subnets ${others.map(({ id }) => id).join(", ")}`,
                field: "AvailableIpAddressCount",
                value: `${free}, and ${zone} has ${lost.length} machines of the group`,
              },
            },
          ];
    });
    if (full.length === 0 && short.length === 0) return [];
    const zone = short[0]?.zone ?? full[0]!.zone;
    return [
      {
        ...identify("subnet-full", name),
        ...(short.length > 0 && { lostZone: zone }),
        severity: "medium",
        part: "subnets",
        says: `group ${name} has ${short.length > 0 ? `too few free addresses if ${zone} is lost` : `no free address in ${zone}`}`,
        evidence: [
          ...full.map(({ id, zone: at }) => ({
            object: `subnet ${id} in ${at}`,
            field: "AvailableIpAddressCount",
            value: "0",
          })),
          ...short.map(({ seen }) => seen),
        ],
        leads:
          short.length > 0
            ? `If ${short.map((one) => one.zone).join(" or ")} is lost, not all of its machines are replaced elsewhere.`
            : "A lost machine can only be replaced there once its own address is released.",
        fix: "Give the group a larger subnet in each zone, or release unused addresses.",
        ...(members.some((id) => ofNodes.has(id))
          ? { proof: { drill: "zone-power-loss-workers", set: { zone } } }
          : {}),
      },
    ];
  });
}

export function groupsThatCannotGrow({ snapshot: { groups, nodes } }: Seen): Finding[] {
  const ofNodes = new Set(nodes.flatMap(({ machine }) => machine ?? []));
  return groups
    .filter(({ min, max, desired, machines }) => min < max && desired >= max && machines.some((id) => ofNodes.has(id)))
    .map(({ name, max }) => ({
      ...identify("group-at-maximum", name),
      severity: "low",
      says: `group ${name} has reached its maximum of ${max}`,
      evidence: [{ object: `Auto Scaling Group ${name}`, field: "MaxSize", value: String(max) }],
      leads: "It cannot add a machine when pods are Pending.",
      fix: "Raise the maximum.",
    }));
}
