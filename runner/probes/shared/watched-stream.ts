import { scheduleOnceRead, type Answer, type Clock, type Followed } from "../../core/index.ts";
import type { HitTarget, ProbeStream, Turn } from "../../kinds/index.ts";

export interface WatchedStreamInput {
  readonly name: string;
  readonly clock: Clock;
  /** How long a check may take. */
  readonly timeoutMs: number;
  /** Everything that `judge` reads. */
  readonly collections: readonly Followed[];
  /** The answer for the current state of the collections. */
  judge(): Answer;
  /** What the faults have hit so far, if `judge` excludes that from its count. */
  hit?(): readonly HitTarget[];
}

/**
 * A stream that answers from watches: at once while they are known to be current, otherwise as soon as they are, or
 * unknown if the check times out first. A change that flips the answer is reported as it arrives.
 */
export function watchedStream({
  name,
  clock,
  timeoutMs,
  collections,
  judge,
  hit = () => [],
}: WatchedStreamInput): ProbeStream {
  /** The last known answer, and its time. */
  let last: Answer | undefined;
  let lastMs = -Infinity;
  /** Since when the answer may have flipped unnoticed. */
  let unknownMs = Infinity;
  const know = (is: Answer): void => {
    last = is;
    lastMs = clock.now();
    unknownMs = Infinity;
  };
  /** A fault or its undo may have flipped the answer before the change that shows it arrived. */
  const struckMs = (sinceMs: number): number =>
    Math.min(
      ...hit().flatMap(({ sentMs = -Infinity, undoingMs = -Infinity }) =>
        [sentMs, undoingMs].filter((ms) => ms >= sinceMs),
      ),
    );

  const settle = async (signal: AbortSignal): Promise<boolean> => {
    const late = new AbortController();
    // Slightly shorter than the check's own timeout, so that the reason can be given.
    const takeBack = scheduleOnceRead(clock, clock.now() + timeoutMs * 0.9, () => late.abort(new Error("too late")));
    const stop = AbortSignal.any([signal, late.signal]);
    try {
      while (collections.some((one) => one.doubt() !== undefined))
        await Promise.all(collections.map((one) => one.settled(stop)));
      return true;
    } catch (error) {
      if (!stop.aborted) throw error;
      return false;
    } finally {
      takeBack();
    }
  };

  return {
    name,
    indirect: true,
    async ask(signal) {
      if (collections.some((one) => one.doubt() !== undefined) && !(await settle(signal))) {
        return {
          value: "unknown",
          why: collections.map((one) => one.doubt()).find((why) => why !== undefined) ?? "the watch caught up too late",
        };
      }
      const is = judge();
      if (is.value !== "unknown") know(is);
      return is;
    },
    follow(tell: (turn: Turn) => void) {
      const ends = collections.map((one) =>
        one.onChange(({ live, notYetMs, seenMs, sureMs = seenMs }) => {
          // After a gap, changes are replayed one by one, and the states in between never existed.
          if (!live) return;
          const is = judge();
          if (is.value === "unknown") {
            unknownMs = Math.min(unknownMs, notYetMs);
            return;
          }
          const [was, sinceMs] = [last, Math.min(notYetMs, unknownMs, struckMs(lastMs))];
          know(is);
          if (was && was.value !== is.value) tell({ was, notYetMs: sinceMs, is, seenMs, sureMs });
        }),
      );
      return () => {
        for (const end of ends) end();
      };
    },
  };
}
