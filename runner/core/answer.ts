import { formatDuration } from "../../scenarios/duration.ts";

/** Good, bad or unknown; unknown never counts as good. */
export type Value = "good" | "bad" | "unknown";

/** The result of one check. */
export interface Answer {
  readonly value: Value;
  /** Why it is bad or unknown, in a few words that are the same for the same cause: reasons are counted and shown. */
  readonly why?: string;
  /**
   * Facts for the timeline, such as who answered after how many tries. Keep it small, and leave it out if it adds
   * nothing.
   */
  readonly detail?: Readonly<Record<string, string | number | boolean>>;
  /** It is bad and can't recover, as with lost data, so there is no point in waiting. */
  readonly forGood?: true;
}

/** The reason of a probe that ran into its timeout, which is written as in the drill. */
export function timedOut(timeoutMs: number): string {
  return `no answer within ${formatDuration(timeoutMs)}`;
}
