import type { z } from "zod";
import type { requestSchema } from "../../../scenarios/traffic.ts";
import { ascending, quantile, type Answer, type ConnectionFailure } from "../../core/index.ts";

export type RequestSpec = z.output<typeof requestSchema> & {
  readonly perPod?: PerPod | undefined;
  /** Other addresses that lead to the same service. They take turns with the URL's host. */
  readonly waysIn?: readonly PodAddress[] | undefined;
};

export interface PodAddress {
  readonly name: string;
  readonly address: string;
  readonly port: number;
}

/** The pods behind a request's host, each of which gets connections of its own. */
export interface PerPod {
  readonly pods: readonly PodAddress[];
  /** For all of them together, including the slow requests. */
  readonly perSecond: number;
}

/** How often each pod gets a slow request. They take at most half of the rate. */
export function slowEveryMs({ pods, perSecond }: PerPod): number {
  return Math.max(500, (2_000 * pods.length) / perSecond);
}

/** With these headers, a proxy such as linkerd sends a request anywhere, whatever its URL says. */
const routes: ReadonlySet<string> = new Set(["l5d-dtab", "l5d-ctx-dtab", "dtab-local"]);
/** Proxies take a destination from headers such as these: `x-forwarded-host`, `x-envoy-original-dst-host`, `x-upstream`. */
const namesHost = /(^|-)(host|authority|dst|destination|upstream|backend)(-override)?$/i;

/**
 * Where a request goes, as `host:port`: its target, and any proxy in between. A proxy may also route by headers: by one
 * that names a host, or by a routing header, which is reported by name.
 *
 * @param isProxied also true for a node-local proxy
 */
export function hostsOfRequest(
  { url, proxy, headers }: Pick<RequestSpec, "url" | "proxy" | "headers">,
  isProxied = proxy !== undefined,
): string[] {
  const hostOf = ({ hostname, port, protocol }: URL): string =>
    `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
  const own = hostOf(new URL(url));
  const byHeaders = Object.entries(isProxied ? headers : {}).flatMap(([name, value]) => {
    if (namesHost.test(name)) return [URL.canParse(`http://${value}`) ? hostOf(new URL(`http://${value}`)) : value];
    return routes.has(name.toLowerCase()) ? [`wherever ${name} says`] : [];
  });
  return [...new Set([own, ...(proxy === undefined ? [] : [proxy]), ...byHeaders])];
}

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
  /** Of another protocol, which only the original error explains. */
  | "error"
  | `${number}, expected ${string}`;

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
  /** The body may be compared, but not quoted. */
  readonly isPrivate?: true;
}

/** Responses are held until their counterparts arrive, and there may be many. */
export const mostHeard = 65_536;

/** Learns which address a request goes to, if the name has several, or which pod. Undefined takes that back. */
export type SentTo = (address: string | undefined) => void;

/** What else is known about a request, besides its outcome. */
export interface RequestDetails {
  /** That of its response, if one came. */
  readonly status?: number;
  /** For an unknown outcome: its cause, in a few words that are the same each time. */
  readonly why?: string;
  /** For a failure, or with `why`: the original error, masked, and any remedy. Too slow to call for every request. */
  explain?(): string;
  /** The server closed its connection as it was on its way, so it was sent again on a new one. */
  readonly wasResent?: boolean;
}

/**
 * `readable`: the request could not safely be sent again, but a read of its key was answered. `unknown`: the key can't
 * be followed any further.
 */
export type FollowUpResult = "failed" | "served" | "readable" | "unknown";

/** Asks again for the key of one failed request, in a way that changes no data twice. */
export type FollowUp = (timeoutMs: number, signal: AbortSignal) => Promise<FollowUpResult>;

/** How follow-ups fit into the traffic that a probe has declared. */
export interface KeyPolicy {
  /** On average, there is at most one follow-up for this many requests. */
  readonly everyNth: number;
  /** How many unused follow-ups can be saved up, so that a short outage is measured too. */
  readonly burst: number;
  /** The probe has no traffic to spare, so a follow-up is sent instead of a request. */
  readonly replacesRequest: boolean;
}

/** For reads, which are simply sent again. */
export const repeatedKeys: KeyPolicy = { everyNth: 10, burst: 10, replacesRequest: true };

/** A request that failed, or a follow-up of it. */
export interface KeyAttempt {
  /** Numbers the followed keys of a stream. */
  readonly key: number;
  readonly sentMs: number;
  readonly answeredMs: number;
  readonly result: FollowUpResult;
}

/** Sends requests that are all alike. */
export interface Sender {
  /**
   * Set if each request has a new key, and failed ones can be followed. An `http` probe follows none with `perPod` or
   * `via: node-local`, or if it runs in an observer, as one with `service` may without the key `observers`.
   */
  readonly keys?: KeyPolicy;
  /**
   * Waits for its first token, if it logs in.
   *
   * @throws LoginFailed
   */
  ready?(): Promise<void>;
  /**
   * Sends one, with no deadline.
   *
   * @param done called at most once, and never after a cancellation, with the outcome, and with the response if the
   *   sender reports those. If the outcome takes time to work out, it is called when the response arrives, with a
   *   promise
   * @param isBehind this process can't keep up: a request that needs a new connection may be left out, as unknown
   * @param n the value of `{{n}}`; by default the sender counts from 0
   * @param onKey with `keys`: learns how to follow this request if it fails
   * @returns a function that cancels it and closes its connection
   */
  send(
    done: (outcome: Outcome | Promise<Outcome>, answer?: HeardAnswer, details?: RequestDetails) => void,
    isBehind?: boolean,
    sentTo?: SentTo,
    n?: number,
    onKey?: (followUp: FollowUp) => void,
  ): () => void;
  close(): void;
}

/** A response, without any secrets that it echoes. It may be private, so put none of its text into a message. */
export interface Reply {
  readonly status: number;
  header(name: string): string | undefined;
  /** @throws if the body can't be read in full */
  text(): string;
}

export interface Exchange {
  readonly outcome: Outcome;
  readonly reply: Reply | undefined;
  /** For any outcome but `ok`: the error, masked, and any remedy. */
  explain(): string;
}

/** Sends different requests to one host, and returns their responses. */
export interface Requester extends Required<Pick<Sender, "ready" | "close">> {
  /**
   * @param n the value of `{{n}}`
   * @throws the signal's reason
   */
  send(request: Pick<RequestSpec, "url" | "headers" | "body">, n: number, signal: AbortSignal): Promise<Exchange>;
}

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

/** Counts of the requests that were due in one period, whenever they were answered. Times are in milliseconds. */
export interface RequestWindow {
  readonly fromMs: number;
  readonly toMs: number;
  readonly endMs: number;
  readonly ok: number;
  readonly failed: FailureCounts;
  readonly unknown: number;
  /** How many responses had each status; omitted if there were only the `ok` ones, with 200. */
  readonly statuses?: Readonly<Record<string, number>>;
  /** The cause of an unknown outcome, if the sender gave one. */
  readonly whyUnknown?: string;
  /** How many were sent twice; each also counts by its outcome. */
  readonly resent?: number;
  /** The original error of each kind of failure that its stream had not seen before. */
  readonly errors?: Readonly<Record<string, string>>;
  /** By kind of failure: how many had each message. At a high rate, only some are counted. */
  readonly messages?: Readonly<Record<string, FailureCounts>>;
  /** Only while the name has several addresses. With {@link PerPod}, by the pods' names. */
  readonly byAddress?: Readonly<Record<string, [ok: number, failed: number]>>;
  /** Of keys that failed in this window or earlier. They are in none of the counts. */
  readonly followUps?: readonly KeyAttempt[];
  /** How many requests were left out to make room for follow-ups, since the previous window. */
  readonly replaced?: number;
  /** The harness's longest delay in sending one. */
  readonly lateMs: number;
  /** From when each was due until it was answered, for those that were ok: an HdrHistogram, see `encodeLatencies`. */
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
  readonly answeredMs: number;
  /** If the first one had to wait: when the last request before its answer was sent. */
  readonly sentMs?: number;
}

/** The span of some of a window's requests, and the good ones just before and after it in that window. */
export interface Hole {
  /** When the first and the last of them were due. */
  readonly firstMs: number;
  readonly lastMs: number;
  readonly settledMs: number;
  /** When the last good one before the first was due; null where there is none in this window. */
  readonly beforeMs: number | null;
  /** When the first good one after the last was due, and when the first later one was answered; null likewise. */
  readonly afterMs: number | null;
  readonly answeredMs: number | null;
  /** As in {@link GoodEdges}, of the first good one after the last. */
  readonly sentMs?: number;
}

export function failedIn({ failed }: Pick<RequestWindow, "failed">): number {
  return Object.values(failed).reduce((sum, count) => sum + count, 0);
}

/**
 * How far apart requests were due, in milliseconds: the median, as the last window may have been cut off.
 *
 * @param windows at least one
 */
export function spacingOf(windows: readonly RequestWindow[]): number {
  const distances = windows.map(
    (window) => (window.toMs - window.fromMs) / (window.ok + failedIn(window) + window.unknown),
  );
  return quantile(distances.sort(ascending), 0.5)!;
}

export function failuresOf(windows: readonly Pick<RequestWindow, "failed">[]): RequestWindow["failed"] {
  const sum: Record<string, number> = {};
  for (const { failed } of windows) {
    for (const [kind, count] of Object.entries(failed)) sum[kind] = (sum[kind] ?? 0) + count;
  }
  return sum;
}

export function sumByAddress(windows: readonly RequestWindow[]): { address: string; failed: number; of: number }[] {
  const sums = new Map<string, { address: string; failed: number; of: number }>();
  for (const { byAddress = {} } of windows) {
    for (const [address, [ok, failed]] of Object.entries(byAddress)) {
      const sum = sums.get(address) ?? { failed: 0, of: 0 };
      sums.set(address, { address, failed: sum.failed + failed, of: sum.of + ok + failed });
    }
  }
  return [...sums.values()];
}

/** The most frequent failure, with the address if it is the only one of several that failed: `refused at 10.0.1.7`. */
export function whyFailed(windows: readonly RequestWindow[]): string {
  const kind = mostFailed(failuresOf(windows)) ?? "";
  const address = failingAddress(windows);
  return address === undefined ? kind : `${kind} at ${address}`;
}

/** Undefined unless exactly one failed. */
export function failingAddress(windows: readonly RequestWindow[]): string | undefined {
  const failing = sumByAddress(windows).filter(({ failed }) => failed > 0);
  return failing.length === 1 ? failing[0]!.address : undefined;
}

const connectionFailures: Readonly<Record<string, ConnectionFailure>> = {
  refused: "closed",
  reset: "closed",
  timeout: "silent",
  unreachable: "silent",
} satisfies Partial<Record<FailureKind, ConnectionFailure>>;

/** Of the kind of failure that {@link whyFailed} names. */
export function connectionFailureOf({ failed }: RequestWindow): ConnectionFailure | undefined {
  return connectionFailures[mostFailed(failed) ?? ""];
}

export function mostFailed(failed: FailureCounts): string | undefined {
  return Object.entries(failed).sort((a, b) => b[1] - a[1])[0]?.[0];
}

/**
 * A window as a single answer: bad if more than `badAbove` of the requests with a known outcome failed, unknown if most
 * outcomes are unknown.
 *
 * @param badAbove 0 to 1; 0: any failure makes it bad
 */
export function valueOfWindow(window: RequestWindow, badAbove: number): Answer {
  const failed = failedIn(window);
  const known = window.ok + failed;
  if (known > 0 && failed / known > badAbove)
    return { value: "bad", why: whyFailed([window]), failureKind: mostFailed(window.failed) };
  return known > window.unknown
    ? { value: "good" }
    : { value: "unknown", why: window.whyUnknown ?? "skipped or unobserved" };
}
