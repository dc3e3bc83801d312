import type { OperationRecord } from "../../consistency/index.ts";
import { messageOf, slackMs, withDeadline, type Clock } from "../../core/index.ts";
import { EtcdFailure, type EtcdStore } from "../../platform/index.ts";
import type { Request } from "./requests.ts";

export interface AskInput {
  readonly client: number;
  readonly store: EtcdStore;
  readonly request: Request;
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Converts a clock time to the history's time, in milliseconds. */
  time(clockMs: number): number;
}

/** Sends one request and returns its record. Never throws, and never exceeds the deadline. */
export async function ask({ client, store, request, timeoutMs, clock, time }: AskInput): Promise<OperationRecord> {
  const callMs = clock.now();
  try {
    const answer = await withDeadline(clock, timeoutMs + slackMs, "etcd", () => answerTo(store, request, timeoutMs));
    return { c: client, t: [time(callMs), time(clock.now())], ...request, ...answer };
  } catch (error) {
    const is = outcomeOf(request, error);
    const why = error instanceof EtcdFailure ? error.message : messageOf(error);
    return { c: client, t: [time(callMs), is === "failed" ? time(clock.now()) : null], ...request, is, why };
  }
}

function answerTo(store: EtcdStore, request: Request, timeoutMs: number) {
  switch (request.op) {
    case "put":
      return store.put(request.k, request.v, request.lease, timeoutMs);
    case "get":
      return store.get(request.k, request, timeoutMs);
    case "range":
      return store.range(request.k, request.end, request, timeoutMs);
    case "delete":
      return store.delete(request.k, timeoutMs);
    case "txn":
      return store.txn(request.compare, request.success, request.failure, timeoutMs);
    case "grant":
      return store.grant(request.lease, request.ttl, timeoutMs);
    case "revoke":
      return store.revoke(request.lease, timeoutMs);
  }
}

/** Errors that etcd returns before proposing a request, or after finding that it can't be applied. */
const certainlyNot =
  /too many requests|requested lease not found|lease already exists|required revision|database space exceeded|permission denied|user name is empty|invalid auth token|not capable/;

/**
 * A failed read had no effect. Neither had a write that was never sent, or that etcd definitely rejected. Anything else
 * is ambiguous: even requests that fail with "request timed out" or "leader changed" may take effect later.
 */
export function outcomeOf({ op }: Pick<Request, "op">, error: unknown): "failed" | "ambiguous" {
  if (op === "get" || op === "range") return "failed";
  if (!(error instanceof EtcdFailure)) return "ambiguous";
  return error.unsent || (error.kind === "answered" && certainlyNot.test(error.message)) ? "failed" : "ambiguous";
}
