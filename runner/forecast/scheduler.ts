import type { Labels } from "../core/index.ts";
import { matchesSelector } from "../kubernetes-model/index.ts";
import type { PlacementRule } from "./declared.ts";
import { placesOf } from "./places.ts";
import { candidatesFor, occupy, roomOf, selectsNode, toleratesNode, type Room } from "./room.ts";
import type { SeenNode, SeenPod, Snapshot, WorkloadSpec } from "./snapshot.ts";

type Constraints = Pick<WorkloadSpec, "rules" | "hostPorts">;

/**
 * Places pods by the filters of kube-scheduler. Among the nodes that pass, it spreads a workload over zones and nodes,
 * which the real one prefers by default but doesn't guarantee. It preempts nothing.
 */
export class Scheduler {
  readonly #snapshot: Snapshot;
  readonly #room: Room;
  readonly #volumes: ReadonlyMap<string, Snapshot["volumes"][number]>;
  readonly #specs: ReadonlyMap<string, Constraints | undefined>;
  readonly #constraints = new WeakMap<SeenPod, Constraints>();
  /** By workload. */
  readonly #pods = new Map<string, Set<SeenPod>>();
  /** Those that keep other pods away, with anti-affinity or a host port. */
  readonly #repelling = new Set<SeenPod>();

  /** The snapshot is left as it is. Its `needs` and `podLabels` may grow while the scheduler is in use. */
  constructor(snapshot: Snapshot) {
    this.#snapshot = snapshot;
    this.#room = roomOf({ ...snapshot, pods: [] }, placesOf(snapshot).byKey);
    this.#volumes = new Map(snapshot.volumes.map((volume) => [`${volume.namespace}/${volume.claim}`, volume]));
    this.#specs = new Map(snapshot.workloads.map(({ namespace, ref, spec }) => [`${namespace}/${ref}`, spec]));
    for (const pod of snapshot.pods) this.add(pod);
  }

  pods(): SeenPod[] {
    return [...this.#pods.values()].flatMap((own) => [...own]);
  }

  /** @param workload `shop/deployment/web` */
  podsOf(workload: string): SeenPod[] {
    return [...(this.#pods.get(workload) ?? [])];
  }

  nodeOf({ node = "" }: SeenPod): SeenNode | undefined {
    return this.#room.byName.get(node)?.node;
  }

  /** Adds a pod where it says that it is. @param constraints by default those of its workload in the snapshot */
  add(pod: SeenPod, constraints = this.#constraintsOf(pod)): SeenPod {
    this.#constraints.set(pod, constraints);
    this.#pods.set(workloadIdOf(pod), (this.#pods.get(workloadIdOf(pod)) ?? new Set<SeenPod>()).add(pod));
    if (constraints.hostPorts.length > 0 || constraints.rules.some(repels)) this.#repelling.add(pod);
    this.#book(pod, 1);
    return pod;
  }

  remove(pod: SeenPod): void {
    this.#repelling.delete(pod);
    if (this.#pods.get(workloadIdOf(pod))?.delete(pod)) this.#book(pod, -1);
  }

  /** The nodes that can take a pod which hasn't been added, the preferred one first. */
  nodesFor(pod: SeenPod, { rules, hostPorts } = this.#constraintsOf(pod)): SeenNode[] {
    if (this.#snapshot.unread.volumes === undefined && pod.claims?.some((claim) => this.#isMissing(pod, claim)))
      return [];
    const filters = [
      ...rules.filter(({ required }) => required).map((rule) => this.#filterOf(rule, pod)),
      this.#notRepelled(pod, hostPorts),
    ];
    const siblings = this.podsOf(workloadIdOf(pod));
    const inZone = Map.groupBy(siblings, (one) => this.nodeOf(one)?.zone);
    const onNode = Map.groupBy(siblings, ({ node }) => node);
    return candidatesFor(pod, this.#room, this.#volumes)
      .filter(({ left }) => left.cpuMilli >= 0 && left.memoryBytes >= 0 && left.pods >= 0)
      .map(({ place, left }) => ({ node: this.#room.byName.get(place.name)!.node, left }))
      .filter(({ node }) => filters.every((passes) => passes(node)))
      .map((one) => ({
        ...one,
        inZone: inZone.get(one.node.zone)?.length ?? 0,
        onNode: onNode.get(one.node.name)?.length ?? 0,
      }))
      .sort((a, b) => a.inZone - b.inZone || a.onNode - b.onNode || b.left.cpuMilli - a.left.cpuMilli)
      .map(({ node }) => node);
  }

  /** Whether some node would have room for it after evicting pods of a lower priority. */
  mayPreempt(pod: SeenPod): boolean {
    return candidatesFor(pod, this.#room, this.#volumes).some(({ left }) => Math.min(...Object.values(left)) < 0);
  }

  /** Claims that are named after their pod are created with it. */
  #isMissing({ namespace, name }: SeenPod, claim: string): boolean {
    return !claim.includes(name) && !this.#volumes.has(`${namespace}/${claim}`);
  }

  #constraintsOf(pod: SeenPod): Constraints {
    return this.#constraints.get(pod) ?? this.#specs.get(workloadIdOf(pod)) ?? { rules: [], hostPorts: [] };
  }

  #book(pod: SeenPod, pods: 1 | -1): void {
    const room = this.#room.byName.get(pod.node ?? "");
    if (room) occupy(room, pod, this.#snapshot.needs[pod.needs]!, pods);
  }

  #matches({ namespaces, selector, sameLabels }: PlacementRule, owner: SeenPod, other: SeenPod): boolean {
    if (!namespaces.includes(other.namespace)) return false;
    const [own, labels] = [labelsOf(owner, this.#snapshot), labelsOf(other, this.#snapshot)];
    return matchesSelector(selector, labels) && sameLabels.every((key) => !(key in own) || own[key] === labels[key]);
  }

  #filterOf(rule: PlacementRule, pod: SeenPod): (node: SeenNode) => boolean {
    const { kind, topologyKey, namespaces, maxSkew = 1, minDomains = 1, honorsTaints } = rule;
    const needs = this.#snapshot.needs[pod.needs]!;
    const nodes = new Set(
      this.#snapshot.nodes.filter(
        (node) =>
          topologyKey in node.labels &&
          (kind !== "spread" || (selectsNode(needs, node) && (!honorsTaints || toleratesNode(needs, node)))),
      ),
    );
    const matching = [...this.#pods]
      .flatMap(([id, own]) => (namespaces.some((namespace) => id.startsWith(`${namespace}/`)) ? [...own] : []))
      .filter((other) => this.#matches(rule, pod, other) && nodes.has(this.nodeOf(other)!));
    const byDomain = Map.groupBy(matching, (other) => this.nodeOf(other)!.labels[topologyKey]);
    const countAt = ({ labels }: SeenNode): number => byDomain.get(labels[topologyKey])?.length ?? 0;
    const matchesItself = this.#matches(rule, pod, pod);
    if (kind === "anti-affinity") return (node) => countAt(node) === 0;
    // The first of a group of pods that attract each other may go anywhere.
    if (kind === "affinity")
      return (node) => nodes.has(node) && (countAt(node) > 0 || (matching.length === 0 && matchesItself));
    const domains = new Set([...nodes].map(({ labels }) => labels[topologyKey]));
    const min = domains.size < minDomains ? 0 : Math.min(...[...nodes].map(countAt));
    return (node) => nodes.has(node) && countAt(node) + Number(matchesItself) - min <= maxSkew;
  }

  #notRepelled(pod: SeenPod, ports: readonly string[]): (node: SeenNode) => boolean {
    const taken = new Set<SeenNode>();
    const domains: (readonly [string, string])[] = [];
    for (const other of this.#repelling) {
      const node = this.nodeOf(other);
      if (!node) continue;
      const { rules, hostPorts } = this.#constraintsOf(other);
      if (hostPorts.some((port) => ports.includes(port))) taken.add(node);
      for (const rule of rules) {
        const domain = node.labels[rule.topologyKey];
        if (domain !== undefined && repels(rule) && this.#matches(rule, other, pod))
          domains.push([rule.topologyKey, domain]);
      }
    }
    return (node) => !taken.has(node) && domains.every(([key, domain]) => node.labels[key] !== domain);
  }
}

const repels = ({ kind, required }: PlacementRule): boolean => required && kind === "anti-affinity";

/** `shop/deployment/web` */
export function workloadIdOf({ namespace, workload, name }: SeenPod): string {
  return `${namespace}/${workload ?? `pod/${name}`}`;
}

export function labelsOf({ labels }: SeenPod, { podLabels }: Snapshot): Labels {
  return podLabels?.[labels ?? -1] ?? {};
}

/** The snapshot once these of its pods are scheduled. Those that fit somewhere are ready. */
export function schedulePending(snapshot: Snapshot, pending: readonly SeenPod[]): Snapshot {
  const scheduler = new Scheduler(snapshot);
  for (const pod of pending) {
    scheduler.remove(pod);
    const [node] = scheduler.nodesFor(pod);
    scheduler.add(node ? { ...pod, node: node.name, ready: true } : pod);
  }
  return { ...snapshot, pods: scheduler.pods() };
}
