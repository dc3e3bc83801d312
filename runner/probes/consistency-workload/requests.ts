import type { Rng } from "../../core/index.ts";
import type { Compare, Step } from "../../platform/index.ts";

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
  | { readonly op: "grant"; readonly lease: string; readonly ttl: number }
  | { readonly op: "revoke"; readonly lease: string };

/** What a client has learned from its own responses. */
export interface Memory {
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
export const leaseTtlSeconds = 5;

/** The relative frequency of each kind of request. */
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
  /** A client's next request. */
  next(client: number, memory: Memory, nowMs: number): Request;
  /** A unique value. */
  value(client: number): string;
}

/**
 * Picks the clients' requests: every kind, on few keys so that they conflict. Every value is unique.
 *
 * @param keys the number of keys
 */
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
