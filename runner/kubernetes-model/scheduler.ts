import { capacityOf, isEnough, nodesWithRoom, occupy, type NodeCapacity } from "./capacity.ts";
import { labelsOf, workloadIdOf, type Cluster, type ClusterVolume, type Constraints } from "./cluster.ts";
import { selectsNode, toleratesNode } from "./nodes.ts";
import type { PlacementRule, SeenNode, SeenPod } from "./schemas.ts";
import { matchesSelector } from "./selectors.ts";

/**
 * Places pods by the filters of kube-scheduler. Among the nodes that pass, it spreads a workload over zones and nodes,
 * which the real one prefers by default but doesn't guarantee. It preempts nothing.
 */
export class Scheduler {
  readonly #cluster: Cluster;
  readonly #nodes: ReadonlyMap<string, NodeCapacity>;
  readonly #volumes: ReadonlyMap<string, ClusterVolume>;
  readonly #specs: ReadonlyMap<string, Constraints | undefined>;
  readonly #constraints = new WeakMap<SeenPod, Constraints>();
  /** By workload. */
  readonly #pods = new Map<string, Set<SeenPod>>();
  /** Those that keep other pods away, with anti-affinity or a host port. */
  readonly #repelling = new Set<SeenPod>();

  /** The cluster is left as it is. Its `needs` and `podLabels` may grow while the scheduler is in use. */
  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#nodes = new Map(cluster.nodes.map((node) => [node.name, capacityOf(node)]));
    this.#volumes = new Map(cluster.volumes.map((volume) => [`${volume.namespace}/${volume.claim}`, volume]));
    this.#specs = new Map(cluster.workloads.map(({ namespace, ref, spec }) => [`${namespace}/${ref}`, spec]));
    for (const pod of cluster.pods) this.add(pod);
  }

  pods(): SeenPod[] {
    return [...this.#pods.values()].flatMap((own) => [...own]);
  }

  /** @param workload `shop/deployment/web` */
  podsOf(workload: string): SeenPod[] {
    return [...(this.#pods.get(workload) ?? [])];
  }

  nodeOf({ node = "" }: SeenPod): SeenNode | undefined {
    return this.#nodes.get(node)?.node;
  }

  /** Adds a pod where it says that it is. @param constraints by default those of its workload in the cluster */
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
    if (this.#cluster.unread.volumes === undefined && pod.claims?.some((claim) => this.#isMissing(pod, claim)))
      return [];
    const filters = [
      ...rules.filter(({ required }) => required).map((rule) => this.#filterOf(rule, pod)),
      this.#notRepelled(pod, hostPorts),
    ];
    const siblings = this.podsOf(workloadIdOf(pod));
    const inZone = Map.groupBy(siblings, (one) => this.nodeOf(one)?.zone);
    const onNode = Map.groupBy(siblings, ({ node }) => node);
    return this.#withRoom(pod)
      .filter(({ left }) => isEnough(left))
      .map(({ on: { node }, left }) => ({ node, left }))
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
    return this.#withRoom(pod).some(({ left }) => !isEnough(left));
  }

  #withRoom(pod: SeenPod) {
    return nodesWithRoom(pod, this.#cluster.needs[pod.needs]!, [...this.#nodes.values()], this.#volumes);
  }

  /** Claims that are named after their pod are created with it. */
  #isMissing({ namespace, name }: SeenPod, claim: string): boolean {
    return !claim.includes(name) && !this.#volumes.has(`${namespace}/${claim}`);
  }

  #constraintsOf(pod: SeenPod): Constraints {
    return this.#constraints.get(pod) ?? this.#specs.get(workloadIdOf(pod)) ?? { rules: [], hostPorts: [] };
  }

  #book(pod: SeenPod, pods: 1 | -1): void {
    const room = this.#nodes.get(pod.node ?? "");
    if (room) occupy(room, this.#cluster.needs[pod.needs]!, pods);
  }

  #matches({ namespaces, selector, sameLabels }: PlacementRule, owner: SeenPod, other: SeenPod): boolean {
    if (!namespaces.includes(other.namespace)) return false;
    const [own, labels] = [labelsOf(owner, this.#cluster), labelsOf(other, this.#cluster)];
    return matchesSelector(selector, labels) && sameLabels.every((key) => !(key in own) || own[key] === labels[key]);
  }

  #filterOf(rule: PlacementRule, pod: SeenPod): (node: SeenNode) => boolean {
    const { kind, topologyKey, namespaces, maxSkew = 1, minDomains = 1, honorsTaints } = rule;
    const needs = this.#cluster.needs[pod.needs]!;
    const nodes = new Set(
      this.#cluster.nodes.filter(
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

export const repels = ({ kind, required }: PlacementRule): boolean => required && kind === "anti-affinity";

/** The cluster once these of its pods are scheduled. Those that fit somewhere are ready. */
export function schedulePending<T extends Cluster>(cluster: T, pending: readonly SeenPod[]): T {
  const scheduler = new Scheduler(cluster);
  for (const pod of pending) {
    scheduler.remove(pod);
    const [node] = scheduler.nodesFor(pod);
    scheduler.add(node ? { ...pod, node: node.name, ready: true } : pod);
  }
  return { ...cluster, pods: scheduler.pods() };
}
