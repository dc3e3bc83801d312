import { DeadlineExceeded, withDeadline, type Clock, type Target } from "../core/index.ts";
import type { Activity, AutoScalingClient } from "../platform/index.ts";

/** After this long, the activities of a whole account are not worth waiting for. */
const patienceMs = 3_000;

export interface ScalingActivitiesInput {
  readonly autoScaling: Pick<AutoScalingClient, "activities">;
  readonly clock: Clock;
  /** What the faults have hit so far. */
  hit(): readonly Target[];
}

/**
 * What Auto Scaling does, by one request each time: of all groups together, and where an account has so many that this
 * takes long, of those that were hit, in turn.
 */
export function scalingActivities({
  autoScaling,
  clock,
  hit,
}: ScalingActivitiesInput): (signal: AbortSignal) => Promise<readonly Activity[]> {
  const begunMs = clock.wall();
  let isLarge = false;
  let turn = 0;
  return async (signal) => {
    if (!isLarge) {
      try {
        return await withDeadline(
          clock,
          patienceMs,
          "scaling activities",
          (own) => autoScaling.activities({ signal: own }),
          signal,
        );
      } catch (error) {
        if (!(error instanceof DeadlineExceeded)) throw error;
        isLarge = true;
      }
    }
    const groups = [...new Set(hit().flatMap(({ group }) => group ?? []))];
    const group = groups[turn % groups.length];
    turn += 1;
    // There is no earlier list to compare with, so those that began before the drill count as old.
    return group === undefined
      ? []
      : (await autoScaling.activities({ group, signal })).filter(({ startedAtMs }) => startedAtMs >= begunMs);
  };
}
