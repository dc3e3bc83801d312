/** How many replicas the workloads of a probe need, while others resize them. */
import {
  isDaemon,
  type Answer,
  type WatchedCollection,
  type WatchedNode,
  type WatchedPod,
  type WatchedWorkload,
} from "../../../core/index.ts";
import { workloadKey, type ProbeContext } from "../../../kinds/index.ts";
import { firstLevel, nextLevel, scaledInNodes, type ReplicaLevel } from "../../../kubernetes-model/index.ts";
import { countText, wantedOf, type AtLeast } from "../../counts.ts";
import { keyOfWorkload } from "./custom-workloads.ts";
import { Standings } from "./standing.ts";

/** A DaemonSet that tolerates every taint wants a pod on a node until the autoscaler has deleted it. */
export interface LeavingDaemons {
  /** Whether it is a DaemonSet's pod on a node that an autoscaler removes. */
  isLeaving(pod: WatchedPod): boolean;
  /** The size of a workload without such pods. */
  sizeOf(workload: WatchedWorkload): number;
  close(): void;
}

export function followLeavingDaemons(
  context: ProbeContext,
  { pods, nodes }: { readonly pods: WatchedCollection<WatchedPod>; readonly nodes: WatchedCollection<WatchedNode> },
): LeavingDaemons {
  const standings = new Standings(context, nodes.items);
  let scaledIn: ReadonlySet<string> = new Set();
  /** By name. */
  const leaving = new Set<string>();
  /** By DaemonSet: the nodes that have had its pod. */
  const homes = new Map<string, Set<string>>();
  const sawNode = (node: WatchedNode): void => {
    standings.takeHits();
    scaledIn = scaledInNodes(scaledIn, [node], () => standings.node(node) === "ready");
    if (scaledIn.has(node.uid)) leaving.add(node.name);
    else leaving.delete(node.name);
  };
  const sawPod = (pod: WatchedPod): void => {
    if (pod.node !== undefined && isDaemon(pod))
      homes.set(workloadKey(pod), (homes.get(workloadKey(pod)) ?? new Set()).add(pod.node));
  };
  nodes.items.forEach(sawNode);
  pods.items.forEach(sawPod);
  const ends = [
    nodes.onChange(({ after }) => after && sawNode(after)),
    pods.onChange(({ after }) => after && sawPod(after)),
  ];
  return {
    isLeaving: (pod) => leaving.has(pod.node ?? "") && isDaemon(pod),
    sizeOf(workload) {
      const own = homes.get(keyOfWorkload(workload)) ?? new Set();
      const gone = [...leaving].filter((name) => own.has(name)).length;
      return gone > 0 ? Math.min(workload.desired, own.size - gone) : workload.desired;
    },
    close: () => ends.forEach((end) => end()),
  };
}

/**
 * Follows the size of each workload: as before the faults, or as someone else has scaled it since.
 *
 * @param counted which of its controller's counts the probe judges
 * @returns a function that has to be given each change of a workload
 */
export function followLevels(
  atFirst: readonly WatchedWorkload[],
  counted: "ready" | "available",
  { hit, inForce, note }: Pick<ProbeContext, "hit" | "inForce" | "note">,
  daemons: LeavingDaemons | undefined,
): (workload: WatchedWorkload) => ReplicaLevel {
  const levels = new Map(atFirst.map((one) => [one.uid, firstLevel({ desired: one.desired, ready: one[counted] })]));
  // A command of the drill scales under the name of whatever program it runs.
  const isOurs = ({ uid, scaledBy = "firedrill" }: WatchedWorkload): boolean =>
    inForce("command") !== undefined ||
    (scaledBy === "firedrill" && hit().some(({ kind, id }) => kind === "workload" && id === uid));
  return (workload) => {
    const { uid, ref, scaledBy = "someone else", [counted]: ready } = workload;
    const last = levels.get(uid) ?? firstLevel({ desired: workload.desired, ready });
    const size = daemons?.sizeOf(workload) ?? workload.desired;
    const desired = last.desired === size || isOurs(workload) ? last.desired : size;
    const level = nextLevel(last, { desired, ready });
    levels.set(uid, level);
    // A DaemonSet's size follows the nodes, which have a probe and records of their own.
    if (isDaemon(workload)) return { ...level, scaledAway: undefined };
    if (desired !== last.desired)
      note(
        `${ref} was scaled from ${last.desired} to ${desired} replicas by ${scaledBy}; using the new value from now on`,
      );
    return level;
  };
}

/** The answer for a workload that has all the pods that it requires. */
export function answerAtLevel(
  ref: string,
  { desired, required, scaledAway }: ReplicaLevel,
  atLeast: AtLeast | undefined,
): Answer {
  if (scaledAway && scaledAway.ready < wantedOf(atLeast, scaledAway.required)) {
    const state = countText(scaledAway.ready, scaledAway.required, "ready");
    return { value: "unknown", why: `${ref} was scaled down with ${state}, and no pod has become ready since` };
  }
  return required < wantedOf(atLeast, desired)
    ? { value: "good", inProgress: true, why: `${ref} is being scaled up: ${countText(required, desired, "ready")}` }
    : { value: "good" };
}
