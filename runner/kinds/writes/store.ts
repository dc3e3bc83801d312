/** What a probe that writes and reads back has to provide. */
import type { FailureKind } from "../../platform/index.ts";

/** The result of one attempt. It is `refused` only if it certainly had no effect. */
export type Attempt =
  | { readonly outcome: "acknowledged" }
  | {
      readonly outcome: "refused" | "unanswered";
      /** The error, of which the first of each kind is recorded. */
      readonly why: string;
      /**
       * What it is counted as; by default `refused`, or `error` if it is unanswered. `unknown` says that firedrill is to
       * blame rather than the service.
       */
      readonly failure?: FailureKind | "unknown";
    };

export interface WriteStore {
  /**
   * Makes one attempt. A thrown error counts as unanswered.
   *
   * @param id a UUID, which a retry repeats
   */
  write(id: string, signal: AbortSignal): Promise<Attempt>;
  /**
   * @returns each of these ids once for each stored copy; other ids are ignored
   * @throws if it can't tell
   */
  readBack(ids: readonly string[], signal: AbortSignal): Promise<readonly string[]>;
  /** Whether `readBack` would show a second copy. It is read after the first read, and after the read-back. */
  readonly seesDuplicates: boolean;
  /**
   * How many ids `readBack` takes: by default a batch of up to 1000. Otherwise it has to set deadlines for its own
   * requests, and with `one`, calls overlap.
   */
  readonly reads?: "one" | "all";
  /** What to check if reads are wrong before any fault. */
  readonly remedy?: string;
  /** Called after the read-back, or instead of it. */
  close(): Promise<void>;
}

/**
 * Waits until the traffic limits allow one more read request.
 *
 * @throws when they allow no more
 */
export type Throttle = (signal: AbortSignal) => Promise<void>;

/** For one read request, unless the probe's `timeout` is longer. */
export const minReadTimeoutMs = 5_000;
