import type { Compare, Kv, Row, Step, StepAnswer, WatchEvent } from "../platform/index.ts";

/** The file's format; readers take this and every older one. */
export const historyVersion = 1;
export const historyFileName = "etcd-history.ndjson";

export interface HistoryHead {
  readonly firedrill: "etcd-history";
  readonly version: number;
  /** The member that each client asks, by the client's number. */
  readonly members?: readonly string[];
  /** When the clock of this history was zero, UTC. */
  readonly startedAt?: string;
  /** The prefix of all keys: it was empty at the start, and nobody else writes there. */
  readonly prefix?: string;
  /** The latencies of sequential writes before the workload began, in milliseconds. */
  readonly alone?: readonly number[];
}

/**
 * One operation. `c`: its client. `t`: call and return in milliseconds on one monotonic clock (null: it never
 * returned). `r`: the revision in the response header. `is` is omitted for a success; `failed` means that it certainly
 * had no effect.
 */
interface Asked {
  readonly c: number;
  readonly t: readonly [callMs: number, returnMs: number | null];
  readonly is?: "failed" | "ambiguous";
  readonly why?: string;
  readonly r?: number;
  /** The member, if it isn't the client's usual one. */
  readonly m?: string;
}

interface PutRecord extends Asked {
  readonly op: "put";
  readonly k: string;
  readonly v: string;
  readonly lease?: string;
  /** The key's previous value, if requested. */
  readonly prev?: Kv | null;
}
export interface GetRecord extends Asked {
  readonly op: "get";
  readonly k: string;
  readonly serializable?: true;
  /** The revision that was asked for. */
  readonly at?: number;
  readonly kv?: Kv | null;
}
interface RangeRecord extends Asked {
  readonly op: "range";
  readonly k: string;
  readonly end: string;
  readonly serializable?: true;
  readonly at?: number;
  readonly rows?: readonly Row[];
  /** There were more keys than the limit: nothing is known about those after the last. */
  readonly more?: true;
}
interface DeleteRecord extends Asked {
  readonly op: "delete";
  readonly k: string;
  readonly end?: string;
  readonly deleted?: number;
  readonly prev?: readonly Row[];
}
interface TxnRecord extends Asked {
  readonly op: "txn";
  readonly compare: readonly Compare[];
  readonly success: readonly Step[];
  readonly failure?: readonly Step[];
  /** Whether the comparisons held, by the answer. */
  readonly succeeded?: boolean;
  /** The answers to the steps of the branch that was taken. */
  readonly responses?: readonly StepAnswer[];
}
/** `ttl` is in seconds, as granted rather than as requested. */
interface LeaseRecord extends Asked {
  readonly op: "grant" | "keepalive" | "revoke";
  readonly lease: string;
  readonly ttl?: number;
}
/** A request to discard the revisions before `at`. Others may compact too, so a history need not have them all. */
interface CompactRecord extends Asked {
  readonly op: "compact";
  readonly at: number;
}
export type OperationRecord =
  | PutRecord
  | GetRecord
  | RangeRecord
  | DeleteRecord
  | TxnRecord
  | CompactRecord
  | LeaseRecord;

/**
 * A message on a watch. `watch`: the stream, the same after it is resumed. `from`: it was opened or resumed at this
 * revision. `compacted`: everything before this revision is gone. `r`: the header's revision; without events (a
 * progress notification), everything up to it has been sent.
 */
export interface WatchRecord {
  readonly watch: string;
  readonly m: string;
  readonly t: number;
  readonly from?: number;
  readonly r?: number;
  readonly compacted?: number;
  readonly events?: readonly WatchEvent[];
}

/** A member's HashKV at a revision; only hashes with the same `compact` revision are comparable. */
export interface HashRecord {
  readonly hash: string;
  readonly m: string;
  readonly t: number;
  readonly at: number;
  readonly compact: number;
}

export type HistoryRecord = OperationRecord | WatchRecord | HashRecord;

/** An invalid record. The file's reader adds the location. */
export class BadRecord extends Error {
  override readonly name = "BadRecord";
}

/** A record as its line in the file, with the line's end. */
export function recordLine(record: HistoryHead | HistoryRecord): string {
  return `${JSON.stringify(record)}\n`;
}

/** A key or a value, as a finding shows it. */
export function short(text: string): string {
  return text === "" ? '""' : text.length > 24 ? `${text.slice(0, 10)}…${text.slice(-10)}` : text;
}
