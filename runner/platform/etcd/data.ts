import type { EtcdStatus } from "../../core/index.ts";

/**
 * What a key held: its value, mod_revision, create_revision and version; 0 if not reported; the lease's id where it has
 * one.
 */
export type Kv = readonly [value: string, mod: number, create: number, version: number, lease?: string];
export type Row = readonly [key: string, ...Kv];

export type Target = "value" | "version" | "create" | "mod" | "lease";
export type Relation = "=" | "!=" | "<" | ">";
/** A comparison in a transaction. Values and leases are strings; the rest are numbers. */
export type Compare = readonly [key: string, target: Target, relation: Relation, operand: string | number];

/**
 * A request within a transaction. `end` as in etcd's API: the exclusive end of the range, or `\0` for all from `key`
 * on.
 */
export type Step =
  | readonly ["put", key: string, value: string, lease?: string]
  | readonly ["get", key: string]
  | readonly ["range", key: string, end: string, at?: number]
  | readonly ["delete", key: string, end?: string];

/** The answer to a step: a key or none, keys, the number of deleted keys; null for a put. */
export type StepAnswer = Kv | readonly Row[] | number | null;

/** A change to a key, as seen by a watch; numbers as in {@link Kv}, and only the revision for a deletion. */
export type WatchEvent = readonly ["put", ...Row] | readonly ["delete", key: string, mod: number];

export function revisionOf(event: WatchEvent): number {
  return event[0] === "put" ? event[3] : event[2];
}

/** The default of `--quota-backend-bytes`. */
export const defaultQuotaBytes = 2 * 1024 ** 3;

export type EtcdSelf = EtcdStatus & {
  readonly clusterId: string;
  readonly memberId: string;
  /** Of its key-value store: how far it has applied the log. */
  readonly revision: number;
  /** The part of its database file that defragmenting would keep. */
  readonly dbSizeInUseBytes?: number;
  /** It has a leader, and still reports errors. */
  readonly hasErrors?: true;
};
