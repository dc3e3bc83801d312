import type { WatchedWorkload } from "../../core/index.ts";
import type { ProbeContext } from "../../kinds/index.ts";

/** The expected replicas of each workload: as before the faults, or as someone else has scaled it since. */
export function wantedSince(
  atFirst: readonly WatchedWorkload[],
  { hit, inForce, note }: Pick<ProbeContext, "hit" | "inForce" | "note">,
): (workload: WatchedWorkload) => number {
  const wanted = new Map(atFirst.map(({ uid, desired }) => [uid, desired]));
  return ({ uid, ref, desired, scaledBy }) => {
    const before = wanted.get(uid);
    if (before === desired) return desired;
    const isHit = inForce("command") !== undefined || hit().some(({ kind, id }) => kind === "workload" && id === uid);
    // A command of the drill scales under the name of whatever program it runs.
    const isOurs = isHit && (scaledBy === undefined || scaledBy === "firedrill" || inForce("command") !== undefined);
    if (isOurs && before !== undefined) return before;
    wanted.set(uid, desired);
    // A DaemonSet's size follows the nodes as they come and go.
    if (before !== undefined && !ref.startsWith("daemonset/"))
      note(
        `${ref} was scaled from ${before} to ${desired} replicas by ${scaledBy ?? "someone else"}; using the new value from now on`,
      );
    return desired;
  };
}
