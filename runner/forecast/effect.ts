import { hasKind } from "../core/index.ts";
import { staysOnLostNodeMs } from "../kubernetes-model/index.ts";
import { admissionOf, webhooksIn } from "./admission.ts";
import { isLost, placeAsThing, zoneOf, type Place, type Thing } from "./places.ts";
import { candidatesFor, movedBy, surelyFits, type Candidate, type Room } from "./room.ts";
import { unreadOf, type Service } from "./services.ts";
import type { SeenGroup, SeenPod, Snapshot } from "./snapshot.ts";

export type Back =
  /** It moves to the remaining nodes. */
  | "elsewhere"
  /** Its machines are replaced by their groups. */
  | "replaced"
  /** Not until what failed is back. */
  | "stays"
  | "unknown";

export interface Effect {
  readonly state: "fine" | "weaker" | "down" | "unknown";
  /** How many of its replicas keep working; the minimum if that is uncertain. */
  readonly left: number;
  /** Only set if it is down. */
  readonly back?: Back;
  /** Roughly when that starts, in milliseconds after the failure; only for `elsewhere`. */
  readonly afterMs?: number;
  /** Why the state, or how it comes back, is unknown. */
  readonly why?: string;
}

export const worstFirst = { down: 0, unknown: 1, weaker: 2, fine: 3 } as const;

export interface Cell extends Effect {
  readonly things: readonly Thing[];
}

/** What a service loses immediately when these fail together, before anything is replaced. */
export function lossOf(
  { replicas, besides, needs, unknown, quorum }: Pick<Service, "replicas" | "besides" | "needs" | "unknown" | "quorum">,
  things: readonly Thing[],
): Effect {
  if (unknown !== undefined) return { state: "unknown", left: 0, why: unknown };
  if (quorum && lossOf(quorum, things).state === "down") {
    const loss = lossOf({ replicas, needs, ...(besides && { besides }) }, things);
    return loss.state === "weaker" ? { state: "down", left: 0 } : loss;
  }
  const own = lossAmong(replicas, needs, things);
  if (!besides) return own;
  const all = [own, ...besides.map((places) => lossAmong(places, needs, things))];
  const worst = all.toSorted((a, b) => worstFirst[a.state] - worstFirst[b.state])[0]!;
  return { ...worst, left: Math.min(...all.map(({ left }) => left)) };
}

function lossAmong(replicas: readonly Place[], needs: number, things: readonly Thing[]): Effect {
  let [lost, doubtful] = [0, 0];
  for (const place of replicas) {
    const is = isLost(place, things);
    if (is === true) lost += 1;
    else if (is === undefined) doubtful += 1;
  }
  const most = replicas.length - lost;
  const left = most - doubtful;
  if (most < needs) return { state: "down", left };
  if (doubtful > 0) return { state: "unknown", left, why: "the zones of some of its machines are not known" };
  return { state: lost === 0 ? "fine" : "weaker", left };
}

/** How a service that is down comes back. */
export type Comeback = Pick<Effect, "afterMs" | "why"> & { readonly back: Back };

export interface Returns {
  /** The nodes that could take one more pod like this now. */
  candidates(pod: SeenPod): readonly Candidate[];
  of(service: Service, things: readonly Thing[]): Comeback;
}

export function returnsOn(snapshot: Snapshot, room: Room): Returns {
  const volumes = new Map(snapshot.volumes.map((volume) => [`${volume.namespace}/${volume.claim}`, volume]));
  const groups = new Map(snapshot.groups.map((group) => [group.name, group]));
  const known = new Map<string, readonly Candidate[]>();
  const candidates: Returns["candidates"] = (pod) => {
    // Pods of one workload without their own volumes all have the same needs.
    const key = [pod.needs, ...(pod.claims ?? []).map((claim) => `${pod.namespace}/${claim}`)].join();
    const found = known.get(key) ?? candidatesFor(pod, room, volumes);
    known.set(key, found);
    return found;
  };
  const control = controlPlaneOf(room);
  const webhooks = webhooksIn(room);
  const backOf: Returns["of"] = (service, things) => {
    const { pod } = service;
    if (pod && pod.workload === undefined) return { back: "stays", why: "nothing recreates this pod" };
    if (service.kind === "subset")
      return { back: "unknown", why: "another pod has to get the labels that the Service selects, as in a failover" };
    const admission = pod && admissionOf(pod, things, webhooks);
    if (admission) return admission;
    const left = pod ? candidates(pod).filter(({ place }) => isLost(place, things) === false) : [];
    if (!pod || left.length === 0) return withNewMachines(service, things, groups, snapshot);
    if (control && lossAmong(control.places, control.needs, things).state === "down")
      return { back: "unknown", why: "the control plane would lose its majority, and may not start new pods" };
    const doubt = doubtAbout(pod, snapshot);
    if (doubt !== undefined) return { back: "unknown", why: doubt };
    const needs = snapshot.needs[pod.needs]!;
    const staysMs = staysOnLostNodeMs(needs);
    if (staysMs === Infinity)
      return {
        back: "unknown",
        why: "it tolerates an unreachable node indefinitely, so no new pod is created until that node is removed from the cluster",
      };
    return surelyFits(left, needs, movedBy(things, room))
      ? { back: "elsewhere", afterMs: noticedAfterMs + staysMs }
      : { back: "unknown", why: "other pods may use up the remaining capacity" };
  };
  const isLostWith = ({ node = "" }: SeenPod, things: readonly Thing[]): boolean => {
    const place = room.byName.get(node)?.place;
    return !place || isLost(place, things) !== false;
  };
  return {
    candidates,
    of(service, things) {
      const lost = (service.members ?? []).filter((pod) => isLostWith(pod, things));
      const answers =
        lost.length > 0 ? lost.map((pod) => backOf({ ...service, pod }, things)) : [backOf(service, things)];
      const answer = answers.find(({ back }) => back !== "stays") ?? answers[0]!;
      const doubt = doubtAfterReturn[service.kind];
      // New pods are registered by whatever registered the old ones.
      const isSure =
        doubt === undefined ||
        answer.back === "stays" ||
        answer.back === "unknown" ||
        (service.kind === "targets" && answer.back === "elsewhere");
      return isSure ? answer : { back: "unknown", why: doubt };
    },
  };
}

/** What else has to happen once the lost machines or pods are replaced. */
const doubtAfterReturn: Readonly<Partial<Record<Service["kind"], string>>> = {
  targets: "a new machine has to be registered as a target first",
  topic: "a new broker has to replicate the data of the lost one first",
};

/** With default settings, a node counts as lost 40 s after its last heartbeat, or 50 s in newer versions. */
const noticedAfterMs = 45_000;

/** What could keep a pod off a node that has room for it. The pod's host ports are assumed to be free there. */
function doubtAbout(pod: SeenPod, snapshot: Snapshot): string | undefined {
  const unclear = snapshot.needs[pod.needs]!.unclear;
  if (unclear !== undefined) return `its ${unclear} may keep it off the remaining nodes`;
  if (hasKind(pod.workload, "statefulset"))
    return "a StatefulSet creates no new pod until the lost node is removed from the cluster";
  if (pod.claims !== undefined && snapshot.unread.volumes !== undefined) return unreadOf(snapshot, "volumes");
  return snapshot.namespaces === undefined
    ? unreadOf(snapshot, "webhooks")
    : "pods in other namespaces were not read, and they need capacity too";
}

/** No remaining node can run it: it needs the machines back, or replacements. */
function withNewMachines(
  { replicas, needs, kind }: Service,
  things: readonly Thing[],
  groups: ReadonlyMap<string, SeenGroup>,
  snapshot: Snapshot,
): Comeback {
  const unread = unreadOf(snapshot, "groups", "templates");
  if (unread !== undefined) return { back: "unknown", why: unread };
  if (groups.size === 0) return { back: "unknown", why: "it is not known whether anything replaces its machines" };
  const isZoneLost = (zone = ""): boolean => things.some((thing) => thing.kind === "zone" && thing.name === zone);
  let [there, elsewhere] = [0, 0];
  let why: string | undefined;
  for (const place of replicas) {
    const group = groups.get(place.group ?? "");
    const blocked = group && whyNoLaunch(group);
    why ??= blocked;
    if (isLost(place, things) === false) there += 1;
    else if (!group || blocked !== undefined) continue;
    else if (!isZoneLost(place.zone)) there += 1;
    // A member's data is tied to its zone.
    else if (kind !== "etcd" && !group.zones.every(isZoneLost)) elsewhere += 1;
  }
  if (there >= needs) return { back: "replaced" };
  if (there + elsewhere >= needs) return { back: "unknown", why: "its group may launch machines in other zones" };
  return { back: "stays", ...(why === undefined ? {} : { why }) };
}

/** The processes without which a group doesn't replace a machine that has failed. */
const replacing = ["Launch", "Terminate", "HealthCheck", "ReplaceUnhealthy"];

/** Why a group would not replace a machine; undefined when it would. */
export function whyNoLaunch({ name, suspended, lostTemplate }: SeenGroup): string | undefined {
  const paused = suspended.filter((process) => replacing.includes(process));
  if (paused.length > 0) return `group ${name} has ${paused.join(", ")} suspended`;
  return lostTemplate === undefined ? undefined : `the launch template ${lostTemplate} of group ${name} is gone`;
}

export interface ControlPlane {
  /** The working nodes. */
  readonly places: readonly Place[];
  /** The majority. With fewer, nothing is scheduled or replaced. */
  readonly needs: number;
  readonly wants: number;
}

/** The labels of these nodes. If etcd has its own nodes, those need the majority. */
const roles = [
  "node-role.kubernetes.io/etcd",
  "node-role.kubernetes.io/control-plane",
  "node-role.kubernetes.io/master",
];

/** Undefined if the cluster shows none, as with a managed control plane. */
export function controlPlaneOf({ nodes }: Pick<Room, "nodes">): ControlPlane | undefined {
  const own = roles.map((role) => nodes.filter(({ node }) => role in node.labels)).find((some) => some.length > 0);
  if (!own) return undefined;
  return {
    places: own.filter(({ node }) => node.ready).map(({ place }) => place),
    needs: Math.floor(own.length / 2) + 1,
    wants: own.length,
  };
}

export interface WithoutApi extends Cell {
  /** It keeps running, but anything else that fails in the meantime is not replaced. */
  readonly frozen?: true;
}

/**
 * Predicts what is left of each service when the control plane loses its majority, taking the worst such failure for
 * that service.
 *
 * @param nameServers the cluster's DNS workloads
 */
export function lossWithoutApi(
  { places, needs }: ControlPlane,
  nameServers: readonly Service[],
  returns: Returns,
): (service: Service) => WithoutApi {
  const lost = Math.max(1, places.length - needs + 1);
  const worstFor = (replicas: readonly Place[]): Thing[] => {
    const counts = new Map(places.map((place) => [place, replicas.filter((one) => one === place).length]));
    return places
      .toSorted((a, b) => counts.get(b)! - counts.get(a)! || (a.name < b.name ? -1 : 1))
      .slice(0, lost)
      .map(placeAsThing);
  };
  const [first] = nameServers;
  const namesLost = first && worstFor(first.replicas);
  const mayLoseNames = namesLost !== undefined && nameServers.every((one) => lossOf(one, namesLost).state === "down");
  return (service) => {
    const [worst] = [service.replicas, ...(service.besides ?? [])]
      .map((replicas) => {
        const things = worstFor(replicas);
        return { things, ...lossOf(service, things) };
      })
      .sort((a, b) => worstFirst[a.state] - worstFirst[b.state] || a.left - b.left);
    const { state } = worst!;
    // A service that runs directly on machines needs no API server.
    if (!service.pod) return state === "down" ? { ...worst!, ...returns.of(service, worst!.things) } : worst!;
    if (state === "down") return { ...worst!, back: "stays", why: "nothing is rescheduled without an API server" };
    if (state === "unknown") return worst!;
    if (mayLoseNames && !nameServers.includes(service)) {
      return {
        ...worst!,
        things: namesLost,
        state: "unknown",
        why: "names may not resolve in the meantime: the cluster DNS may be lost with these nodes",
      };
    }
    return { ...worst!, frozen: true };
  };
}

/** Failures of more things at once are beyond a forecast. */
const mostAtOnce = 3;

/**
 * The minimal failures that leave fewer than `needs` of these places: every set of up to three things that does, and
 * has no subset that would.
 *
 * Each place is either lost, alone or with its zone, or spared, and at most `needs - 1` can be spared. So the search
 * has few branches, however many places there are.
 *
 * @param places one per replica; several may be the same
 * @returns a single empty set if there are already too few
 */
function smallestFailures(places: readonly Place[], needs: number): Thing[][] {
  const found: Thing[][] = [];
  search(0, [], needs - 1);
  return withoutLarger(found);

  function search(from: number, things: readonly Thing[], maySpare: number): void {
    if (maySpare < 0) return;
    let next = from;
    while (next < places.length && isLost(places[next]!, things) === true) next += 1;
    const place = places[next];
    if (!place) {
      found.push([...things]);
      return;
    }
    if (things.length < mostAtOnce)
      for (const thing of [...zoneOf(place), placeAsThing(place)]) search(next + 1, [...things, thing], maySpare);
    search(next + 1, things, maySpare - 1);
  }
}

/** The same for several sets of places that each need that many: whatever takes down one takes down the service. */
function smallestOfAny(sets: readonly (readonly Place[])[], needs: number): Thing[][] {
  if (sets.length === 1) return smallestFailures(sets[0]!, needs);
  return withoutLarger(sets.flatMap((places) => smallestFailures(places, needs)));
}

/** The same for a service, which may also go down with its quorum and any one replica. */
export function smallestOf({ replicas, besides = [], needs, quorum }: Service): Thing[][] {
  const own = smallestOfAny([replicas, ...besides], needs);
  if (!quorum || quorum.unknown !== undefined) return own;
  const places = [...new Set([replicas, ...besides].flat())];
  const withQuorum = smallestOf(quorum).flatMap((things) =>
    places.some((place) => isLost(place, things) === true)
      ? [things]
      : places.flatMap((place) => [...zoneOf(place), placeAsThing(place)]).map((one) => [...things, one]),
  );
  return withoutLarger([...own, ...withQuorum.filter(({ length }) => length <= mostAtOnce)]);
}

function withoutLarger(sets: readonly Thing[][]): Thing[][] {
  const kept: Thing[][] = [];
  for (const set of sets.toSorted((a, b) => a.length - b.length)) {
    const isInSet = ({ kind, name }: Thing): boolean => set.some((one) => one.name === name && one.kind === kind);
    if (!kept.some((smaller) => smaller.every(isInSet))) kept.push(set);
  }
  return kept;
}
