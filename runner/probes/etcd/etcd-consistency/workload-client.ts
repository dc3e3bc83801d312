import type { OperationRecord } from "../../../consistency/index.ts";
import { messageOf, slackMs, withDeadline, type Clock, type Rng } from "../../../core/index.ts";
import {
  EtcdFailure,
  type Compare,
  type EtcdMemberClient,
  type EtcdStore,
  type Kv,
  type Step,
} from "../../../platform/index.ts";

interface ClientInput extends Omit<AskInput, "request"> {
  readonly chooser: Chooser;
  readonly firstRevision: number;
  record(record: OperationRecord): void;
}

/** One client: it talks to one member, one request at a time, and never retries. */
export class Client {
  readonly #input: ClientInput;
  readonly #mods = new Map<string, number>();
  #lastRevision: number;
  #lease: Memory["lease"];

  constructor(input: ClientInput) {
    this.#input = input;
    this.#lastRevision = input.firstRevision;
  }

  async next(): Promise<OperationRecord> {
    const { chooser, client, clock, firstRevision } = this.#input;
    const memory = { mods: this.#mods, firstRevision, lastRevision: this.#lastRevision, lease: this.#lease };
    return this.ask(chooser.next(client, memory, clock.now()));
  }

  async ask(request: Request): Promise<OperationRecord> {
    const record = await ask({ ...this.#input, request });
    this.#input.record(record);
    this.#learn(record);
    return record;
  }

  #learn(record: OperationRecord): void {
    const { op, is, r = 0 } = record;
    if (op === "grant")
      this.#lease =
        is === undefined
          ? { id: record.lease, attached: false, endsAtMs: this.#input.clock.now() + leaseTtlSeconds * 1000 }
          : undefined;
    else if (op === "revoke" || (op === "put" && record.lease !== undefined && is !== undefined))
      this.#lease = undefined;
    else if (op === "put" && record.lease !== undefined && this.#lease)
      this.#lease = { ...this.#lease, attached: true };
    if (is !== undefined) return;
    // An inconsistent member may report older revisions.
    this.#lastRevision = Math.max(this.#lastRevision, r);
    if (op === "put") this.#mods.set(record.k, r);
    else if (op === "delete") this.#mods.set(record.k, 0);
    else if (op === "get" && record.at === undefined) this.#mods.set(record.k, record.kv?.[1] ?? 0);
    else if (op === "range") for (const [key, , mod] of record.rows ?? []) this.#mods.set(key, mod);
    else if (op === "txn") this.#learnFrom(record, r);
  }

  #learnFrom(
    { success, failure = [], succeeded = false, responses = [] }: OperationRecord & { readonly op: "txn" },
    r: number,
  ): void {
    for (const [index, [kind, key]] of (succeeded ? success : failure).entries()) {
      if (kind === "put") this.#mods.set(key, r);
      else if (kind === "get") this.#mods.set(key, (responses[index] as Kv | null)?.[1] ?? 0);
    }
  }
}

interface AskInput {
  readonly client: number;
  readonly member: Pick<EtcdMemberClient, "compact">;
  readonly store: EtcdStore;
  readonly request: Request;
  readonly timeoutMs: number;
  readonly clock: Clock;
  time(clockMs: number): number;
}

/** Sends one request and returns its record. Never throws, and never exceeds the deadline. */
export async function ask(input: AskInput): Promise<OperationRecord> {
  const { client, request, timeoutMs, clock, time } = input;
  const callMs = clock.now();
  try {
    const answer = await withDeadline(clock, timeoutMs + slackMs, "etcd", () => answerTo(input));
    return { c: client, t: [time(callMs), time(clock.now())], ...request, ...answer };
  } catch (error) {
    const is = outcomeOf(request, error);
    const why = error instanceof EtcdFailure ? error.message : messageOf(error);
    return { c: client, t: [time(callMs), is === "failed" ? time(clock.now()) : null], ...request, is, why };
  }
}

function answerTo({ member, store, request, timeoutMs }: AskInput) {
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
    case "compact":
      return member.compact(request.at, timeoutMs).then((r) => ({ r }));
    case "grant":
      return store.grant(request.lease, request.ttl, timeoutMs);
    case "revoke":
      return store.revoke(request.lease, timeoutMs);
  }
}

/**
 * Errors that etcd returns before proposing a request, or after finding that it can't be applied. One exception is
 * ignored: etcd may still apply the write that crosses its quota.
 */
const certainlyNot =
  /too many requests|request is too large|requested lease not found|lease already exists|required revision|database space exceeded|permission denied|user name is empty|invalid auth token|not capable/;

/**
 * A failed read had no effect. Neither had a write that was never sent, or that etcd definitely rejected. Anything else
 * is ambiguous: even requests that fail with "request timed out" or "leader changed" may take effect later.
 */
export function outcomeOf(
  { op, success = [], failure = [] }: Pick<Request, "op"> & Partial<Record<"success" | "failure", readonly Step[]>>,
  error: unknown,
): "failed" | "ambiguous" {
  const isRead = (kind: string): boolean => kind === "get" || kind === "range";
  if (op === "txn" ? [...success, ...failure].every(([kind]) => isRead(kind)) : isRead(op)) return "failed";
  if (!(error instanceof EtcdFailure)) return "ambiguous";
  return error.unsent || (error.kind === "answered" && certainlyNot.test(error.message)) ? "failed" : "ambiguous";
}

/** A request to etcd before it is sent, with the same keys as its record. */
export type Request =
  | { readonly op: "put"; readonly k: string; readonly v: string; readonly lease?: string }
  | { readonly op: "get"; readonly k: string; readonly serializable?: true; readonly at?: number }
  | { readonly op: "range"; readonly k: string; readonly end: string; readonly serializable?: true }
  | { readonly op: "delete"; readonly k: string }
  | {
      readonly op: "txn";
      readonly compare: readonly Compare[];
      readonly success: readonly Step[];
      readonly failure: readonly Step[];
    }
  | { readonly op: "compact"; readonly at: number }
  | { readonly op: "grant"; readonly lease: string; readonly ttl: number }
  | { readonly op: "revoke"; readonly lease: string };

interface Memory {
  /** By key: the last mod_revision that it saw; 0 for a missing key. */
  readonly mods: ReadonlyMap<string, number>;
  /** The revision of the history's first response, and the newest one that this client has seen. */
  readonly firstRevision: number;
  readonly lastRevision: number;
  /** Its lease, whether its key is attached, and when it must have expired; undefined if it has none. */
  readonly lease: { readonly id: string; readonly attached: boolean; readonly endsAtMs: number } | undefined;
}

/** All keys begin with letters between these two. */
export const allKeys = { k: "k", end: "m" } as const;
/** The workload's last write: seeing it implies having seen all others. */
export const fenceKey = "k-last";
const leaseTtlSeconds = 5;

const weights = {
  put: 20,
  get: 18,
  serializable: 14,
  older: 5,
  delete: 6,
  compareAndSet: 12,
  multiKey: 6,
  range: 6,
  serializableRange: 5,
  lease: 8,
} as const;
type Choice = keyof typeof weights;
const choices = Object.keys(weights) as Choice[];
const sum = Object.values(weights).reduce((total, weight) => total + weight, 0);

export interface Chooser {
  next(client: number, memory: Memory, nowMs: number): Request;
  value(client: number): string;
}

/** Picks every kind of request, on few keys so that they conflict. Every value is unique. */
export function chooser(rng: Rng, keys: number): Chooser {
  let written = 0;
  const names = Array.from({ length: keys }, (_, index) => `k${index}`);
  const value = (client: number): string => `c${client}-${(written += 1)}`;
  const whole = (below: number): number => Math.floor(rng.next() * below);
  const anyKey = (): string => names[whole(names.length)]!;

  const choose = (): Choice => {
    let left = rng.next() * sum;
    return choices.find((choice) => (left -= weights[choice]) < 0) ?? "put";
  };
  const compareAndSet = (client: number, { mods }: Memory): Request => {
    const key = anyKey();
    return {
      op: "txn",
      compare: [[key, "mod", "=", mods.get(key) ?? 0]],
      success: [["put", key, value(client)]],
      failure: [["get", key]],
    };
  };
  const multiKey = (client: number, { mods }: Memory): Request => {
    const [first = "k0", second = first] = rng.sample(names, 2);
    if (first === second) return { op: "put", k: first, v: value(client) };
    const both: Step[] = [
      ["put", first, value(client)],
      ["put", second, value(client)],
    ];
    return {
      op: "txn",
      compare: [[first, "mod", "=", mods.get(first) ?? 0]],
      success: both,
      failure: [
        ["get", second],
        ["get", first],
      ],
    };
  };
  /** Grants a lease, attaches a key, reads the key, then revokes the lease or lets it expire. */
  const withLease = (client: number, { lease }: Memory, nowMs: number): Request => {
    const k = `l${client}`;
    if (!lease || nowMs > lease.endsAtMs + leaseTtlSeconds * 1000)
      return { op: "grant", lease: String(2 ** 40 + whole(2 ** 40)), ttl: leaseTtlSeconds };
    if (!lease.attached) return { op: "put", k, v: value(client), lease: lease.id };
    return rng.next() < 0.15 ? { op: "revoke", lease: lease.id } : { op: "get", k };
  };
  return {
    value,
    next(client, memory, nowMs) {
      switch (choose()) {
        case "put":
          return { op: "put", k: anyKey(), v: value(client) };
        case "get":
          return { op: "get", k: anyKey() };
        case "serializable":
          return { op: "get", k: anyKey(), serializable: true };
        case "older": {
          const { firstRevision, lastRevision } = memory;
          return { op: "get", k: anyKey(), at: firstRevision + whole(Math.max(1, lastRevision - firstRevision + 1)) };
        }
        case "delete":
          return { op: "delete", k: anyKey() };
        case "compareAndSet":
          return compareAndSet(client, memory);
        case "multiKey":
          return multiKey(client, memory);
        case "range":
          return { op: "range", ...allKeys };
        case "serializableRange":
          return { op: "range", ...allKeys, serializable: true };
        case "lease":
          return withLease(client, memory, nowMs);
      }
    },
  };
}
