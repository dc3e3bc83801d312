/** What the controllers do to a workload's pods. Each function changes the pods in the scheduler. */
import { formatWorkloadId } from "../core/index.ts";
import type { ClusterWorkload, Constraints } from "./cluster.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SeenNode, SeenPod, Strategy } from "./schemas.ts";
import { rolloutLimits } from "./strategy.ts";

/** Makes a Pending pod: the one with an ordinal, or the successor of a live one, whose name it keeps. */
export type PodMaker = (slot: number | SeenPod) => SeenPod;

export interface Rollout {
  readonly scheduler: Scheduler;
  readonly workload: ClusterWorkload & { readonly spec: Constraints & { readonly strategy: Strategy } };
  readonly makePod: PodMaker;
  /** Its pods are replaced. */
  readonly rolls: boolean;
  /** An autoscaler adds a node for the extra pod of a rollout, if there is no room for it. */
  readonly surgeGetsNode: boolean;
  /**
   * Where a new pod goes. Picking other nodes without a reason would invent a difference, so it gets its predecessor's
   * node: always, or if that is allowed, or not on purpose if it has a new rule to spread by.
   */
  readonly staysPut: "always" | "if-allowed" | "no";
}

const ordinalOf = ({ name }: SeenPod): number => Number(name.split("-").at(-1));
const podsOf = ({ scheduler, workload: { namespace, ref } }: Rollout): SeenPod[] =>
  scheduler.podsOf(formatWorkloadId(namespace, ref));
const isPlaced = ({ node }: SeenPod): boolean => node !== undefined;

/** Adds a pod on the best node, or as Pending. */
function schedule({ scheduler, workload: { spec } }: Rollout, pod: SeenPod, only?: string): SeenPod {
  const node = scheduler.nodesFor(pod, spec).find(({ name }) => name === (only ?? name));
  return scheduler.add(node ? { ...pod, node: node.name, ready: true } : pod, spec);
}

/** Replaces these pods, all at once. @returns their successors */
function replace(rollout: Rollout, old: readonly SeenPod[]): SeenPod[] {
  const { scheduler, workload, makePod, staysPut } = rollout;
  for (const pod of old) scheduler.remove(pod);
  const placed: SeenPod[] = [];
  const stays = (pod: SeenPod): boolean => {
    const [home, successor] = [scheduler.nodeOf(pod), makePod(pod)];
    if (staysPut === "no" || !isPlaced(pod) || home?.cordoned || home?.ready === false) return false;
    if (staysPut === "if-allowed" && !scheduler.nodesFor(successor, workload.spec).includes(home!)) return false;
    placed.push(scheduler.add({ ...successor, node: pod.node, ready: pod.ready }, workload.spec));
    return true;
  };
  // A spread constraint may admit a pod only after others are placed.
  let left = old;
  for (let count = Infinity; left.length < count; left = left.filter((pod) => !stays(pod))) count = left.length;
  return [...placed, ...left.map((pod) => schedule(rollout, makePod(pod)))];
}

/** @param kept the pods that are left after scaling down */
export function rollDeployment(rollout: Rollout, kept: readonly SeenPod[]): void {
  const { scheduler, workload, makePod, rolls } = rollout;
  const reset = (): void => {
    for (const pod of podsOf(rollout)) scheduler.remove(pod);
    for (const pod of kept) scheduler.add(pod);
  };
  reset();
  if (rolls) {
    // Without their nodes, nothing can be tried.
    const mayGetStuck = !rollout.surgeGetsNode && kept.some((pod) => scheduler.nodeOf(pod));
    if (mayGetStuck && !tryRollingUpdate(rollout, kept)) return;
    reset();
    replace(rollout, kept);
  }
  for (let index = kept.length; index < workload.wants; index += 1) schedule(rollout, makePod(index));
}

/** Goes through a Deployment's rollout step by step. @returns false if it gets stuck, with the pods left as they then are */
function tryRollingUpdate(rollout: Rollout, kept: readonly SeenPod[]): boolean {
  const { scheduler, workload, makePod } = rollout;
  const { ref, spec, wants } = workload;
  const { surge, unavailable } = rolloutLimits(ref, spec.strategy, wants);
  const old = kept.toSorted((a, b) => Number(b.ready) - Number(a.ready));
  let running = 0;
  while (old.length > 0) {
    if (old.length + running > wants - unavailable) {
      scheduler.remove(old.pop()!);
    } else if (isPlaced(schedule(rollout, makePod(running)))) {
      running += 1;
    } else {
      const created = Math.min(wants, wants + surge - old.length);
      for (let index = running + 1; index < created; index += 1) scheduler.add(makePod(index), spec);
      return false;
    }
  }
  return true;
}

/** Pods are created from the lowest ordinal up and replaced from the highest down, until one stays Pending. */
export function rollStatefulSet(rollout: Rollout): void {
  const { scheduler, workload, makePod, rolls } = rollout;
  const old = new Map(podsOf(rollout).map((pod) => [ordinalOf(pod), pod]));
  for (const [ordinal, pod] of old) if (ordinal >= workload.wants) scheduler.remove(pod);
  for (let ordinal = 0; ordinal < workload.wants; ordinal += 1)
    if (!old.has(ordinal) && !isPlaced(schedule(rollout, makePod(ordinal)))) return;
  if (!rolls) return;
  for (let ordinal = workload.wants - 1; ordinal >= workload.spec.strategy.partition; ordinal -= 1) {
    const pod = old.get(ordinal);
    if (pod && !replace(rollout, [pod]).every(isPlaced)) return;
  }
}

/** @param nodes those that it is to run on */
export function rollDaemonSet(rollout: Rollout, nodes: readonly SeenNode[]): void {
  const { scheduler, workload, makePod, rolls, staysPut } = rollout;
  const { surge, unavailable } = rolloutLimits(workload.ref, workload.spec.strategy, nodes.length);
  const old = new Map(podsOf(rollout).map((pod) => [pod.node, pod]));
  for (const [node, pod] of old) if (!nodes.some(({ name }) => name === node)) scheduler.remove(pod);
  let pending = 0;
  for (const [index, { name, ready, cordoned }] of nodes.entries()) {
    const pod = old.get(name);
    if (!ready || cordoned || (pod && (!rolls || pending >= surge + unavailable))) continue;
    if (pod && surge === 0 && staysPut === "always") {
      replace(rollout, [pod]);
      continue;
    }
    if (pod && surge === 0) scheduler.remove(pod);
    if (!isPlaced(schedule(rollout, makePod(pod ?? index), name))) pending += 1;
    else if (pod) scheduler.remove(pod);
  }
}

/** A forecast tells apart up to this many zones or nodes. */
const maxDistinct = 4;

/**
 * The pods that a ReplicaSet keeps. It first deletes those that aren't ready, then those that share their node with the
 * most others, then the youngest. It pays no attention to zones or to spread constraints.
 *
 * @returns the widest spread that this allows, and whether a narrower one is possible too
 */
export function survivors(
  pods: readonly SeenPod[],
  count: number,
  scheduler: Scheduler,
): { kept: SeenPod[]; mayBeNarrower: boolean } {
  if (count === 0 || count >= pods.length) return { kept: pods.slice(0, count), mayBeNarrower: false };
  const onNode = Map.groupBy(pods, ({ node }) => node);
  const rankOf = (pod: SeenPod): number =>
    pod.ready ? onNode.get(pod.node)!.length : pods.length + (isPlaced(pod) ? 1 : 2);
  const cut = pods.map(rankOf).sort((a, b) => a - b)[count - 1]!;
  const [certain, tied] = [pods.filter((pod) => rankOf(pod) < cut), pods.filter((pod) => rankOf(pod) === cut)];
  const domains = [(pod: SeenPod) => scheduler.nodeOf(pod)?.zone, (pod: SeenPod) => pod.node];
  const kept = new Set(certain);
  for (const domainOf of [...domains, (pod: SeenPod) => pod.name]) {
    const used = new Set([...kept].map(domainOf));
    for (const pod of tied) {
      if (kept.size < count && !used.has(domainOf(pod))) kept.add(pod);
      used.add(domainOf(pod));
    }
  }
  const mayBeNarrower = domains.some((domainOf) => {
    const used = new Set(certain.map(domainOf));
    const crowded = [...Map.groupBy(tied, domainOf)]
      .sort(([a, inA], [b, inB]) => Number(used.has(b)) - Number(used.has(a)) || inB.length - inA.length)
      .flatMap(([, own]) => own);
    const width = (some: readonly SeenPod[]): number => Math.min(maxDistinct, new Set(some.map(domainOf)).size);
    return width([...certain, ...crowded].slice(0, count)) < width([...kept]);
  });
  return { kept: [...kept], mayBeNarrower };
}
