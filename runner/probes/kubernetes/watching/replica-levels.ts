/** How many replicas the workloads of a probe need, while others resize them. */
import { isDaemon, type Answer, type WatchedWorkload } from "../../../core/index.ts";
import type { ProbeContext } from "../../../kinds/index.ts";
import { firstLevel, nextLevel, type ReplicaLevel } from "../../../kubernetes-model/index.ts";
import { countText, wantedOf, type AtLeast } from "../../counts.ts";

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
): (workload: WatchedWorkload) => ReplicaLevel {
  const levels = new Map(atFirst.map((one) => [one.uid, firstLevel({ desired: one.desired, ready: one[counted] })]));
  // A command of the drill scales under the name of whatever program it runs.
  const isOurs = ({ uid, scaledBy = "firedrill" }: WatchedWorkload): boolean =>
    inForce("command") !== undefined ||
    (scaledBy === "firedrill" && hit().some(({ kind, id }) => kind === "workload" && id === uid));
  return (workload) => {
    const { uid, ref, scaledBy = "someone else", [counted]: ready } = workload;
    const last = levels.get(uid) ?? firstLevel({ desired: workload.desired, ready });
    const desired = last.desired === workload.desired || isOurs(workload) ? last.desired : workload.desired;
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
