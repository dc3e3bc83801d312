/**
 * How a request may fail. An unexpected status is given together with the expected one, such as `404, expected 2xx`.
 */
export type FailureKind =
  | "refused"
  | "reset"
  | "timeout"
  | "unreachable"
  | "dns"
  | "tls"
  | "5xx"
  | "wrong answer"
  | `${number}, expected ${string}`;

/** How many requests failed, by kind. */
export type FailureCounts = Readonly<Record<string, number>>;

/**
 * The outcome of one request. `unknown`: the harness itself couldn't send it, or couldn't have received its response,
 * so there is no telling what the service would have done.
 */
export type Outcome = "ok" | FailureKind | "unknown";

/** A response as received, whether or not it was the expected one. */
export interface HeardAnswer {
  readonly status: number;
  /** At most its first {@link mostHeard} characters. */
  readonly body: string;
}

/** Responses are held until their counterparts arrive, and there may be many. */
export const mostHeard = 65_536;

/** Sends requests that are all alike. */
export interface Sender {
  /**
   * Sends one, with no deadline and no retry.
   *
   * @param done called at most once, and never after a cancellation, with the outcome, and with the response if the
   *   sender reports those. If the outcome takes time to work out, it is called when the response arrives, with a
   *   promise
   * @returns a function that cancels it and closes its connection
   */
  send(done: (outcome: Outcome | Promise<Outcome>, answer?: HeardAnswer) => void): () => void;
  /** Closes all connections. */
  close(): void;
}

/** How many responses were compared with those to the shadow requests, and the results. */
export interface Compared {
  readonly same: number;
  readonly different: number;
  /** One or both didn't answer in time, or normalizing the bodies took too long. */
  readonly unanswered: number;
  /** The first few differences of the run. */
  readonly told: readonly Difference[];
}

export interface Difference {
  /** Which request, in the order in which they were due, from 0. */
  readonly n: number;
  /** `status 200, and 404 from the shadow`. */
  readonly what: string;
}

/**
 * All requests that were due in one stretch of time, counted. Times are those of one clock, in milliseconds; a request
 * counts in the window in which it was due, whenever it was answered.
 */
export interface RequestWindow {
  readonly fromMs: number;
  readonly toMs: number;
  /** When the last of them was settled. */
  readonly endMs: number;
  readonly ok: number;
  readonly failed: FailureCounts;
  readonly unknown: number;
  /** The harness's longest delay in sending one. */
  readonly lateMs: number;
  /** From when each was due until it was answered, for those that were ok: an HdrHistogram, see `LatencyEncoder`. */
  readonly latencies?: string;
  /** For those that were ok; omitted if there are none. */
  readonly good?: GoodEdges;
  /** Around those that failed, and around those with an unknown outcome. */
  readonly bad?: Hole;
  readonly unsure?: Hole;
}

export interface GoodEdges {
  /** When the first and the last of them were due. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** When the first answer came. */
  readonly answeredMs: number;
  /**
   * If the first of these waited for a while: when another request was last sent before its answer, which had not come
   * by then.
   */
  readonly sentMs?: number;
}

/** The stretch that some requests of a window span, and what is known right before and after it within the window. */
export interface Hole {
  /** When the first and the last of them were due. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** When the outcome of the first was known. */
  readonly settledMs: number;
  /** When the last good one before the first was due; null where there is none in this window. */
  readonly beforeMs: number | null;
  /** When the first good one after the last was due, and when the first later one was answered; null likewise. */
  readonly afterMs: number | null;
  readonly answeredMs: number | null;
  /** As in {@link GoodEdges}, of the first good one after the last. */
  readonly sentMs?: number;
}
