import type { IKeyValue, IRangeResponse, IRequestOp, IResponseOp } from "etcd3";
import type { Clock } from "../../core/index.ts";
import type { Compare, Kv, Relation, Row, Step, StepAnswer, Target } from "./data.ts";
import type { EtcdLink } from "./link.ts";
import { encodePut, revisionOfPut } from "./session.ts";
import { watchBelow, type WatchListener, type WatchRequest, type WatchStream } from "./watch.ts";

export interface ReadOptions {
  readonly serializable?: boolean;
  readonly at?: number;
}

/** What every answer has: `r`, the revision in its header. */
export interface Answered {
  readonly r: number;
}

interface TxnAnswer extends Answered {
  readonly succeeded: boolean;
  readonly responses: readonly StepAnswer[];
}

/**
 * The keys under a prefix on one member, in the format of a history's records; keys are passed and returned without the
 * prefix. No retries: each request is sent once, with its own deadline, `timeoutMs` from now. All throw EtcdFailure.
 */
export interface EtcdStore {
  put(k: string, v: string, lease: string | undefined, timeoutMs: number): Promise<Answered>;
  get(k: string, options: ReadOptions, timeoutMs: number): Promise<Answered & { readonly kv: Kv | null }>;
  /** From `k` up to, but not including, `end`. */
  range(
    k: string,
    end: string,
    options: ReadOptions,
    timeoutMs: number,
  ): Promise<Answered & { readonly rows: readonly Row[] }>;
  delete(k: string, timeoutMs: number): Promise<Answered & { readonly deleted: number }>;
  txn(
    compare: readonly Compare[],
    success: readonly Step[],
    failure: readonly Step[],
    timeoutMs: number,
  ): Promise<TxnAnswer>;
  /** @param ttl in seconds; the answer's is the one that was granted */
  grant(lease: string, ttl: number, timeoutMs: number): Promise<Answered & { readonly ttl: number }>;
  revoke(lease: string, timeoutMs: number): Promise<Answered>;
  /**
   * Watches all the keys until the stream is closed or ends, which it does at the latest when its connection closes.
   *
   * @param timeoutMs how long to wait for the member to confirm the watchers
   */
  watch(request: WatchRequest, listener: WatchListener, timeoutMs: number): Promise<WatchStream>;
}

interface StoreInput {
  readonly prefix: string;
  readonly link: EtcdLink;
  readonly clock: Clock;
}

export function storeBelow(input: StoreInput): EtcdStore {
  const { prefix, link } = input;
  const at = (key: string): Buffer => Buffer.from(prefix + key);
  const read = async (
    key: Buffer,
    end: Buffer | undefined,
    { serializable = false, at: revision = 0 }: ReadOptions,
    timeoutMs: number,
  ): Promise<IRangeResponse> => {
    const request = { key, ...(end ? { range_end: end } : {}), serializable, revision };
    return link.ask(timeoutMs, (client, options) => client.kv.range(request, options));
  };
  const rowOf = (pair: IKeyValue): Row => [pair.key.toString().slice(prefix.length), ...kvOf(pair)];
  const stepOf = (step: Step): IRequestOp => requestOf(step, at);
  return {
    async put(k, v, lease, timeoutMs) {
      // A history needs to know which writes were certainly never sent.
      link.forgetIfLost();
      return { r: revisionOfPut(await link.put(encodePut(at(k), Buffer.from(v), lease), timeoutMs)) };
    },
    async get(k, options, timeoutMs) {
      const { header, kvs } = await read(at(k), undefined, options, timeoutMs);
      return { r: Number(header.revision), kv: kvs[0] ? kvOf(kvs[0]) : null };
    },
    async range(k, end, options, timeoutMs) {
      const { header, kvs } = await read(at(k), at(end), options, timeoutMs);
      return { r: Number(header.revision), rows: kvs.map(rowOf) };
    },
    async delete(k, timeoutMs) {
      const { header, deleted } = await link.ask(timeoutMs, (client, options) =>
        client.kv.deleteRange({ key: at(k) }, options),
      );
      return { r: Number(header.revision), deleted: Number(deleted) };
    },
    async txn(compare, success, failure, timeoutMs) {
      const request = {
        compare: compare.map((one) => comparisonOf(one, at)),
        success: success.map(stepOf),
        failure: failure.map(stepOf),
      };
      const { header, succeeded, responses } = await link.ask(timeoutMs, (client, options) =>
        client.kv.txn(request, options),
      );
      const taken = succeeded ? success : failure;
      return {
        r: Number(header.revision),
        succeeded,
        responses: responses.map((one, index) => answerOf(taken[index]!, one, rowOf)),
      };
    },
    async grant(lease, ttl, timeoutMs) {
      const { header, TTL } = await link.ask(timeoutMs, (client, options) =>
        client.leaseClient.leaseGrant({ ID: lease, TTL: ttl }, options),
      );
      return { r: Number(header.revision), ttl: Number(TTL) };
    },
    async revoke(lease, timeoutMs) {
      const { header } = await link.ask(timeoutMs, (client, options) =>
        client.leaseClient.leaseRevoke({ ID: lease }, options),
      );
      return { r: Number(header.revision) };
    },
    watch: (request, listener, timeoutMs) => watchBelow(input, request, listener, timeoutMs),
  };
}

function kvOf({ value, mod_revision, create_revision, version, lease }: IKeyValue): Kv {
  const kv = [value.toString(), Number(mod_revision), Number(create_revision), Number(version)] as const;
  return lease === "0" ? kv : [...kv, lease];
}

function requestOf(step: Step, at: (key: string) => Buffer): IRequestOp {
  if (step[0] === "put") {
    const [, key, value, lease] = step;
    return { request_put: { key: at(key), value: Buffer.from(value), ...(lease === undefined ? {} : { lease }) } };
  }
  const [kind, key, end, revision] = step;
  const range = { key: at(key), ...(end === undefined ? {} : { range_end: at(end) }) };
  if (kind === "delete") return { request_delete_range: range };
  return { request_range: { ...range, ...(revision === undefined ? {} : { revision }) } };
}

function answerOf(
  [kind]: Step,
  { response_range, response_delete_range }: IResponseOp,
  rowOf: (pair: IKeyValue) => Row,
): StepAnswer {
  if (kind === "put") return null;
  if (kind === "delete") return Number(response_delete_range.deleted);
  if (kind === "range") return response_range.kvs.map(rowOf);
  return response_range.kvs[0] ? kvOf(response_range.kvs[0]) : null;
}

const relationNames = { "=": "Equal", "!=": "NotEqual", "<": "Less", ">": "Greater" } as const satisfies Record<
  Relation,
  string
>;
const targetNames = {
  value: "Value",
  version: "Version",
  create: "Create",
  mod: "Mod",
  lease: "Lease",
} as const satisfies Record<Target, string>;
const operandNames = {
  value: "value",
  version: "version",
  create: "create_revision",
  mod: "mod_revision",
  lease: "lease",
} as const satisfies Record<Target, string>;

function comparisonOf([key, target, relation, operand]: Compare, at: (key: string) => Buffer) {
  const value = target === "value" ? Buffer.from(String(operand)) : operand;
  return { key: at(key), target: targetNames[target], result: relationNames[relation], [operandNames[target]]: value };
}
