import { formatWorkloadId, hasKind, parseRef } from "../core/index.ts";
import { workloadIdOf } from "../kubernetes-model/index.ts";
import { unknownPlace, type Place, type Places } from "./places.ts";
import type { Part, SeenPod, SeenTargetGroup, SeenTopic, Snapshot } from "./snapshot.ts";

/** Something that others depend on, and that stays up while enough of its replicas work. */
export interface Service {
  /** `bank/deployment/payments`, `etcd`, `group/web`, `target-group/web`, `topic/orders` */
  readonly id: string;
  /** The display name: `bank/payments`. */
  readonly name: string;
  readonly kind: "etcd" | "workload" | "subset" | "group" | "targets" | "topic";
  readonly wants: number;
  /** With fewer it is down. */
  readonly needs: number;
  /** The place of each working replica. */
  readonly replicas: readonly Place[];
  /** Further sets that each need as many: the replicas of a topic's other partitions. */
  readonly besides?: readonly (readonly Place[])[];
  /** Kafka's controllers. Without them a topic keeps working, but can't get over the loss of any replica. */
  readonly quorum?: Service | undefined;
  /** One of its pods, as the model for replacements. */
  readonly pod?: SeenPod | undefined;
  /** All of its pods, if each has its own data and none can stand in for another. */
  readonly members?: readonly SeenPod[];
  /** Zones that are served only by their own replicas, as with a load balancer that doesn't send across zones. */
  readonly apart?: readonly string[];
  /** Why it is unknown which of its replicas share a machine. */
  readonly vague?: string | undefined;
  readonly unknown?: string | undefined;
}

/**
 * All services of a platform: etcd, workloads by name, groups of machines that run neither, target groups and topics.
 */
export function servicesOf(snapshot: Snapshot, places: Places): Service[] {
  return [
    ...etcdOf(snapshot, places),
    ...workloadsOf(snapshot, places),
    ...partialServicesOf(snapshot, places),
    ...groupsOf(snapshot, places),
    ...targetGroupsOf(snapshot, places),
    ...topicsOf(snapshot, places),
  ];
}

function etcdOf({ etcd, unread }: Snapshot, { byKey }: Places): Service[] {
  const base = { id: "etcd", name: "etcd", kind: "etcd" } as const;
  if (!etcd)
    return unread.etcd === undefined ? [] : [{ ...base, wants: 0, needs: 0, replicas: [], unknown: unread.etcd }];
  const voters = etcd.members.filter(({ learner }) => !learner);
  return [
    {
      ...base,
      wants: voters.length,
      needs: Math.floor(voters.length / 2) + 1,
      replicas: voters.filter(({ healthy }) => healthy).map(({ on }) => byKey.get(on)!),
    },
  ];
}

function workloadsOf({ workloads, pods, unread }: Snapshot, { byKey }: Places): Service[] {
  const podsOf = Map.groupBy(pods, workloadIdOf);
  const wanted = new Map(workloads.map(({ namespace, ref, wants }) => [formatWorkloadId(namespace, ref), wants]));
  // The only workload of a custom resource goes by that resource's name.
  const byOwner = Map.groupBy(
    workloads.filter(({ owner, wants }) => owner && wants > 0),
    ({ namespace, owner }) => formatWorkloadId(namespace, owner),
  );
  const owners = new Map(
    [...byOwner.values()]
      .filter(({ length }) => length === 1)
      .flat()
      .map((one) => [formatWorkloadId(one.namespace, one.ref), one.owner]),
  );
  const refs = new Map(
    [...workloads, ...pods.map(({ namespace, workload, name }) => ({ namespace, ref: workload ?? `pod/${name}` }))].map(
      ({ namespace, ref }) => [formatWorkloadId(namespace, ref), { namespace, ref }],
    ),
  );
  const services = [...refs].flatMap(([id, { namespace, ref }]): Service[] => {
    const own = podsOf.get(id) ?? [];
    const wants = wanted.get(id) ?? own.length;
    // DaemonSet pods are part of their node, and Job pods are meant to finish.
    if (wants === 0 || hasKind(ref, "daemonset", "job", "node")) return [];
    const replicas = placesOfReady(own, byKey);
    return [
      {
        id,
        name: `${namespace}/${parseRef(owners.get(id) ?? ref).name}`,
        kind: "workload",
        wants,
        needs: 1,
        replicas,
        pod: own[0],
        unknown: unread.pods,
      },
    ];
  });
  return services.sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Services that select only some pods of their workloads, and so go down before those do. */
function partialServicesOf({ services, pods }: Snapshot, { byKey }: Places): Service[] {
  const partial = services.filter(({ only }) => only !== undefined);
  const byName = new Map((partial.length > 0 ? pods : []).map((pod) => [`${pod.namespace}/${pod.name}`, pod]));
  return partial.map(({ namespace, name, only = [] }) => {
    const own = only.flatMap((pod) => byName.get(`${namespace}/${pod}`) ?? []);
    return {
      id: `${namespace}/service/${name}`,
      name: `Service ${namespace}/${name}`,
      kind: "subset",
      wants: own.length,
      needs: 1,
      replicas: placesOfReady(own, byKey),
      pod: own[0],
    };
  });
}

function placesOfReady(pods: readonly SeenPod[], byKey: Places["byKey"]): Place[] {
  return pods.flatMap(({ ready, node }) =>
    ready && node !== undefined ? [byKey.get(node) ?? unknownPlace(node)] : [],
  );
}

function groupsOf({ groups, nodes, etcd }: Snapshot, { byKey }: Places): Service[] {
  const carries = new Set([
    ...nodes.flatMap(({ machine }) => machine ?? []),
    ...(etcd?.members.map(({ on }) => on) ?? []),
  ]);
  return groups
    .filter(({ desired, machines }) => desired > 0 && !machines.some((id) => carries.has(id)))
    .map(({ name, desired, machines }) => ({
      id: `group/${name}`,
      name: `group ${name}`,
      kind: "group",
      wants: desired,
      needs: 1,
      replicas: machines.flatMap((id) => byKey.get(id) ?? []),
    }));
}

function targetGroupsOf({ targetGroups = [], pods, unread }: Snapshot, { byKey }: Places): Service[] {
  const serviceOf = ({ name, targets, zones, crossZone }: SeenTargetGroup): Service[] => {
    const base = { id: `target-group/${name}`, name: `target group ${name}`, kind: "targets", needs: 1 } as const;
    if (!targets)
      return [{ ...base, wants: 0, replicas: [], unknown: `its targets could not be read: ${unread.balancers}` }];
    if (targets.length === 0) return [];
    const unchecked = targets.some(({ state }) => state === "unavailable")
      ? "its targets have no health checks"
      : undefined;
    const healthy = targets.filter(({ state }) => state === "healthy");
    // If they are pods of one workload, they are all recreated the same way.
    const workloads = new Set(targets.map(({ workload }) => workload));
    const [workload] = workloads;
    const pod =
      workloads.size === 1 && workload !== undefined
        ? pods.find((one) => formatWorkloadId(one.namespace, one.workload) === workload)
        : undefined;
    const vague =
      healthy.length > 1 && healthy.some(({ on }) => on === undefined)
        ? "it is not known which machines have the addresses of its targets"
        : undefined;
    return [
      {
        ...base,
        wants: targets.length,
        replicas: healthy.map(({ id, on = id }) => byKey.get(on)!),
        pod,
        vague,
        unknown: unchecked,
        ...(crossZone === false ? { apart: zones } : {}),
      },
    ];
  };
  return targetGroups.flatMap(serviceOf);
}

function topicsOf({ topics = [], brokers = [], pods, unread }: Snapshot, { byKey }: Places): Service[] {
  const known = new Map(brokers.map((broker) => [broker.name, broker]));
  const podOf = new Map(
    brokers.some(({ pod }) => pod !== undefined) ? pods.map((pod) => [`${pod.namespace}/${pod.name}`, pod]) : [],
  );
  const placeOf = (name: string): Place => byKey.get(known.get(name)?.on ?? name) ?? unknownPlace(name);
  const isMachine = (on: string | undefined): boolean => on !== undefined && byKey.get(on)?.zone !== undefined;
  const serviceOf = ({ kind, name, copies, needs, inSync, silence }: SeenTopic): Service => {
    const base = {
      id: `${kind}/${name}`,
      name: kind === "quorum" ? "controller quorum" : `${kind} ${name}`,
      kind: "topic",
    } as const;
    if (silence !== undefined)
      return { ...base, wants: copies, needs, replicas: [], unknown: `its brokers don't report it: ${silence}` };
    const own = [...new Set(inSync.flat())].map((broker) => known.get(broker));
    const members = own.flatMap((broker) => podOf.get(broker?.pod ?? "") ?? []);
    // The partition with the fewest replicas comes first and represents the topic.
    const [replicas = [], ...besides] = inSync.map((names) => names.map(placeOf)).sort((a, b) => a.length - b.length);
    const isSomewhere = own.some((broker) => broker?.on === undefined);
    const unseen = own.some((broker) => broker?.pod === undefined && !isMachine(broker?.on))
      ? unreadOf({ unread }, "pods", "nodes", "machines")
      : undefined;
    return {
      ...base,
      wants: copies,
      needs,
      replicas,
      ...(besides.length > 0 ? { besides } : {}),
      ...(members.length > 0 ? { pod: members[0], members } : {}),
      vague: isSomewhere ? "it is not known which machines its brokers are on" : undefined,
      unknown: unseen,
    };
  };
  const [quorum] = topics.filter(({ kind }) => kind === "quorum").map(serviceOf);
  return topics.map((one) => (one.kind === "quorum" ? quorum! : { ...serviceOf(one), ...(quorum && { quorum }) }));
}

/** The first of these parts that could not be read, as the reason why something is unknown. */
export function unreadOf({ unread }: Pick<Snapshot, "unread">, ...parts: readonly Part[]): string | undefined {
  const part = parts.find((one) => unread[one] !== undefined);
  return part && `${part} could not be read: ${unread[part]}`;
}
