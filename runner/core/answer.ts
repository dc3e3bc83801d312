import { formatDuration } from '../../scenarios/duration.ts';

/** Good, bad, or: it can't be told, which is never counted as good. */
export type Value = 'good' | 'bad' | 'unknown';

/** The answer to one question. */
export interface Answer {
  readonly value: Value;
  /** Why it is bad or unknown, in few words that come again for the same cause (they are counted and shown). */
  readonly why?: string;
  /** Facts for the timeline, such as who answered after how many tries. Small; left out when it says nothing new. */
  readonly detail?: Readonly<Record<string, string | number | boolean>>;
  /** It is bad and can't become good again, as what was lost: nobody has to wait for it. */
  readonly forGood?: true;
}

/** The reason of a probe that ran into its timeout, which is written as in the drill. */
export function timedOut(timeoutMs: number): string {
  return `no answer within ${formatDuration(timeoutMs)}`;
}
