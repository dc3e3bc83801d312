import { hasKind } from "../core/index.ts";
import {
  addAmounts,
  capacityOf,
  isEnough,
  noAmounts,
  nodeResources,
  nodesWithRoom,
  occupy,
  type Amounts,
  type NodeCapacity,
} from "../kubernetes-model/index.ts";
import type { Place, Thing } from "./places.ts";
import type { PodNeeds, SeenPod, Snapshot } from "./snapshot.ts";

interface NodeRoom extends NodeCapacity {
  readonly place: Place;
  /** What has to be found elsewhere if the node is lost. */
  readonly moves: Amounts;
}

export interface Room {
  readonly nodes: readonly NodeRoom[];
  readonly byName: ReadonlyMap<string, NodeRoom>;
  /** What has to be found elsewhere if a zone is lost; nodes in an unknown zone are under `undefined`. */
  readonly movesOf: ReadonlyMap<string | undefined, Amounts>;
  /** What Pending pods are already waiting for. */
  readonly waits: Amounts;
  readonly snapshot: Snapshot;
}

/** `places` is keyed by node name. */
export function roomOf(snapshot: Snapshot, places: ReadonlyMap<string, Place>): Room {
  const waits = noAmounts();
  const nodes = snapshot.nodes.map((node): NodeRoom => ({
    ...capacityOf(node),
    place: places.get(node.name)!,
    moves: noAmounts(),
  }));
  const byName = new Map(nodes.map((room) => [room.node.name, room]));
  for (const pod of snapshot.pods) {
    const needs = snapshot.needs[pod.needs]!;
    if (pod.node === undefined) {
      addAmounts(waits, needs);
      continue;
    }
    const room = byName.get(pod.node);
    if (!room) continue;
    occupy(room, needs, 1);
    if (isMadeAgainElsewhere(pod)) addAmounts(room.moves, needs);
  }
  const movesOf = new Map<string | undefined, Amounts>();
  for (const { place, moves } of nodes) {
    const sum = movesOf.get(place.zone) ?? noAmounts();
    movesOf.set(place.zone, sum);
    addAmounts(sum, moves);
  }
  return { nodes, byName, movesOf, waits, snapshot };
}

/** DaemonSet pods belong to their node, and bare pods are not recreated. */
export function isMadeAgainElsewhere({ workload }: SeenPod): boolean {
  return workload !== undefined && !hasKind(workload, "daemonset");
}

/** A node on which a pod could run now, if it were the only one moving. */
export interface Candidate {
  readonly place: Place;
  /** What would still be free there; negative if other pods would have to be preempted. */
  readonly left: Amounts;
}

export function candidatesFor(
  pod: SeenPod,
  { nodes, snapshot }: Room,
  volumes: ReadonlyMap<string, Snapshot["volumes"][number]>,
): Candidate[] {
  const needs = snapshot.needs[pod.needs]!;
  return nodesWithRoom(pod, needs, nodes, volumes).map(({ on: { place }, left }) => ({ place, left }));
}

/** What needs a new node once these have failed, including the pods of nodes that may or may not be affected. */
export function movedBy(things: readonly Thing[], { byName, movesOf, waits }: Room): Amounts {
  const sum = { ...waits };
  const zones = new Set<string | undefined>(things.flatMap(({ kind, name }) => (kind === "zone" ? [name] : [])));
  if (zones.size > 0) zones.add(undefined);
  for (const zone of zones) addAmounts(sum, movesOf.get(zone) ?? noAmounts());
  for (const { kind, name } of things) {
    const lost = kind === "zone" ? undefined : byName.get(name);
    if (lost && !zones.has(lost.place.zone)) addAmounts(sum, lost.moves);
  }
  return sum;
}

/**
 * Whether a pod fits on one of these nodes, whichever of the other moved pods are scheduled first.
 *
 * To keep it off a node, the others must exhaust one resource there, and what they request can only be spent once. So
 * if the shares that the nodes would absorb add up to more than the number of resources that can run out, some node has
 * room.
 *
 * @param moved including the pod itself
 */
export function surelyFits(
  candidates: readonly Candidate[],
  { cpuMilli, memoryBytes }: PodNeeds,
  moved: Amounts,
): boolean {
  const others: Amounts = {
    cpuMilli: moved.cpuMilli - cpuMilli,
    memoryBytes: moved.memoryBytes - memoryBytes,
    pods: moved.pods - 1,
  };
  const free = candidates.filter(({ left }) => isEnough(left));
  const scarce = nodeResources.filter((resource) => free.some(({ left }) => left[resource] < others[resource]));
  let shares = 0;
  for (const { left } of free) {
    const share = Math.min(...scarce.map((resource) => left[resource] / others[resource]));
    if (share >= 1) return true;
    shares += share;
  }
  return shares >= scarce.length && free.length > 0;
}
