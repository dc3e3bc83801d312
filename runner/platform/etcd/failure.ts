import { DeadlineExceeded } from "../../core/index.ts";
import { isOfTls } from "../tls.ts";

/** The reason given when this machine has no network: that says nothing about etcd. */
export const noRoute = "no route to the network";

/**
 * Why a request to a member failed. The message is short, and always the same for the same cause. `silent`: no answer
 * in time. `refused`: no connection. `lost`: the connection broke before the answer. `answered`: the member answered
 * with an error.
 */
export class EtcdFailure extends Error {
  override readonly name = "EtcdFailure";
  readonly kind: "silent" | "refused" | "lost" | "answered";
  /** There was no connection, or it took no more requests: the request certainly had no effect. */
  readonly unsent: boolean;
  /** The id of the cluster that answered instead of ours, if that is the cause. */
  readonly clusterId: string | undefined;
  /** The error of the socket, such as `ECONNREFUSED`. */
  readonly socket: string | undefined;
  constructor(
    kind: EtcdFailure["kind"],
    message: string,
    {
      unsent = false,
      clusterId,
      socket,
      ...options
    }: ErrorOptions & {
      readonly unsent?: boolean;
      readonly clusterId?: string | undefined;
      readonly socket?: string;
    } = {},
  ) {
    super(message, options);
    this.kind = kind;
    this.unsent = unsent;
    this.clusterId = clusterId;
    this.socket = socket;
  }
}

/** Something is listening there, but it isn't one of our members: treated like a refused connection. */
export function otherCluster(clusterId: string): EtcdFailure {
  return new EtcdFailure("refused", `answers for another etcd cluster, ${clusterId}`, { clusterId });
}

/** There is no connection because the TLS handshake fails: somebody has to fix that. */
export class TlsFailure extends EtcdFailure {
  constructor(message: string, options: ErrorOptions) {
    super("refused", message, { unsent: true, ...options });
  }
}

/** Shortens library and socket errors, whose messages contain times and addresses that differ each time. */
export function failureOf(thrown: unknown): EtcdFailure {
  if (thrown instanceof EtcdFailure) return thrown;
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const { message } = error;
  const answered = /etcdserver: .*$|auth: .*$/m.exec(message);
  if (answered) return new EtcdFailure("answered", answered[0], { cause: error });
  if (error instanceof DeadlineExceeded || /DEADLINE_EXCEEDED/.test(message))
    return new EtcdFailure("silent", "no answer", { cause: error });
  const socket = /\b(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT|ECONNRESET|EPIPE|EPERM|EACCES)\b/.exec(
    message,
  )?.[1];
  if (socket)
    return new EtcdFailure(isBroken.has(socket) ? "lost" : "refused", socketReasons[socket] ?? socket, {
      socket,
      cause: error,
    });
  if (isOfTls(error) || /ssl\/tls alert|SSL routines|certificate|altname/i.test(message))
    return new TlsFailure("TLS: the handshake with the member failed", { cause: error });
  if (/UNAVAILABLE|CANCELLED|INTERNAL|already closed|shut down/.test(message)) {
    return new EtcdFailure("lost", "connection lost", { cause: error });
  }
  return new EtcdFailure("answered", message.replace(/^\w+Error: /, ""), { cause: error });
}

/** Whether etcd neither served nor rejected a request: it was silent, out of reach, or without a leader. */
export function isUnanswered(thrown: unknown): boolean {
  const { kind, message } = failureOf(thrown);
  return kind !== "answered" || /no answer|deadline exceeded|timed out|no leader|leader changed/.test(message);
}

const isBroken = new Set(["ECONNRESET", "EPIPE"]);
const socketReasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  EHOSTUNREACH: "no route to the host",
  ENETUNREACH: noRoute,
  ETIMEDOUT: "no answer",
  ECONNRESET: "connection reset",
  EPIPE: "connection reset",
};

/** The placeholder in an environment file that doesn't know the cluster id yet. */
export const anyCluster = "0";

/**
 * Whether the id in an environment file matches this cluster. An all-digit id could be hexadecimal or decimal, so both
 * are tried.
 *
 * @param told in hexadecimal
 */
export function isCluster(named: string, told: string | undefined): boolean {
  if (told === undefined || told === "") return false;
  const id = BigInt(`0x${told}`);
  return BigInt(`0x${named}`) === id || (/^\d+$/.test(named) && BigInt(named) === id);
}
