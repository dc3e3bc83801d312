import { formatWorkloadId, parseWorkloadId } from "../core/index.ts";
import { capacityOf, isEnough, nodesWithRoom, occupy, type NodeCapacity } from "./capacity.ts";
import { labelsOf, workloadIdOf, type Cluster, type ClusterVolume, type Constraints } from "./cluster.ts";
import { selectsNode, toleratesNode } from "./nodes.ts";
import type { PlacementRule, SeenNode, SeenPod } from "./schemas.ts";
import { matchesSelector } from "./selectors.ts";

type Filter = (node: SeenNode) => boolean;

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
    this.#specs = new Map(
      cluster.workloads.map(({ namespace, ref, spec }) => [formatWorkloadId(namespace, ref), spec]),
    );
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
    const required = rules.filter((rule) => rule.required);
    const { spread = [], affinity = [], "anti-affinity": apart = [] } = Object.groupBy(required, ({ kind }) => kind);
    const filters = [
      ...spread.map((rule) => this.#withinSkew(rule, spread, pod)),
      ...apart.map((rule) => this.#awayFrom(rule, pod)),
      this.#nextTo(affinity, pod),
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

  /** The node of each pod that matches all of these rules. */
  #nodesOfMatches(rules: readonly PlacementRule[], owner: SeenPod): SeenNode[] {
    return [...this.#pods]
      .flatMap(([id, own]) => (rules[0]!.namespaces.includes(parseWorkloadId(id).namespace) ? [...own] : []))
      .filter((other) => rules.every((rule) => this.#matches(rule, owner, other)))
      .flatMap((other) => this.nodeOf(other) ?? []);
  }

  #awayFrom(rule: PlacementRule, pod: SeenPod): Filter {
    const countAt = counterBy(rule, this.#nodesOfMatches([rule], pod));
    return (node) => countAt(node) === 0;
  }

  /** Only pods that match every term count for any of them. */
  #nextTo(rules: readonly PlacementRule[], pod: SeenPod): Filter {
    if (rules.length === 0) return () => true;
    const homes = this.#nodesOfMatches(rules, pod);
    const counters = rules.map((rule) => counterBy(rule, homes));
    // The first of a group of pods that attract each other may go anywhere.
    const isFirst = rules.every(
      (rule) => this.#matches(rule, pod, pod) && !homes.some((home) => hasKeys(home, [rule])),
    );
    return (node) => hasKeys(node, rules) && (isFirst || counters.every((countAt) => countAt(node) > 0));
  }

  /** A node that lacks the key of one of `all` constraints counts for none of them. */
  #withinSkew(rule: PlacementRule, all: readonly PlacementRule[], pod: SeenPod): Filter {
    const { topologyKey, selector, sameLabels, maxSkew = 1, minDomains = 1, honorsTaints } = rule;
    const needs = this.#cluster.needs[pod.needs]!;
    const nodes = new Set(
      this.#cluster.nodes.filter(
        (node) => hasKeys(node, all) && selectsNode(needs, node) && (!honorsTaints || toleratesNode(needs, node)),
      ),
    );
    // Unlike anywhere else, an empty selector counts no pod.
    const isEmpty =
      Object.keys(selector.matchLabels).length + selector.matchExpressions.length + sameLabels.length === 0;
    const countAt = counterBy(rule, isEmpty ? [] : this.#nodesOfMatches([rule], pod).filter((node) => nodes.has(node)));
    const itself = Number(this.#matches(rule, pod, pod));
    const domains = new Set([...nodes].map(({ labels }) => labels[topologyKey]));
    const min = domains.size < minDomains ? 0 : Math.min(...[...nodes].map(countAt));
    return (node) => nodes.has(node) && countAt(node) + itself - min <= maxSkew;
  }

  #notRepelled(pod: SeenPod, ports: readonly string[]): Filter {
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

function hasKeys({ labels }: SeenNode, rules: readonly PlacementRule[]): boolean {
  return rules.every(({ topologyKey }) => topologyKey in labels);
}

/** Counts how many of `homes` are in a node's domain. */
function counterBy({ topologyKey }: PlacementRule, homes: readonly SeenNode[]): (node: SeenNode) => number {
  const byDomain = Map.groupBy(homes, ({ labels }) => labels[topologyKey]);
  byDomain.delete(undefined);
  return ({ labels }) => byDomain.get(labels[topologyKey])?.length ?? 0;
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
