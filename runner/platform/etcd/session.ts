import { connect as connectHttp2, constants, type ClientHttp2Session, type IncomingHttpHeaders } from "node:http2";
import { connect as connectTcp } from "node:net";
import { connect as connectTls } from "node:tls";
import type { Clock, EtcdAlarm } from "../../core/index.ts";
import { nameOf } from "../network.ts";
import type { EtcdSelf } from "./data.ts";
import { EtcdFailure, failureOf } from "./failure.ts";

export interface TlsFiles {
  readonly ca: Buffer | undefined;
  readonly cert: Buffer | undefined;
  readonly key: Buffer | undefined;
}

export interface GrpcSessionInput {
  readonly endpoint: URL;
  /** Where to dial: one of the endpoint's addresses. */
  readonly address: string;
  readonly port: number;
  readonly tls: TlsFiles | undefined;
  readonly clock: Clock;
  readonly userAgent: string;
}

/**
 * One HTTP/2 connection, for Put and Status. Probes make these two calls hundreds of times a second, and `etcd3`
 * takes twice the CPU time for them. It also redials silently, where a probe has to notice that the connection broke;
 * this never redials. It carries HashKV too, since `etcd3`'s `hashKV` calls a method that its gRPC client lacks, and
 * the read that tries a token out, so that Put and Status need no second connection.
 */
interface GrpcSession {
  /**
   * @param path such as `/etcdserverpb.KV/Put`
   * @param message without gRPC's prefix
   * @throws EtcdFailure
   */
  ask(path: string, message: Buffer, timeoutMs: number, token: string | undefined): Promise<Buffer>;
  isLost(): boolean;
  /** Over TLS, etcd refuses the newest calls in flight. */
  close(): void;
}

/** Dials. Returns at once: questions wait for the connection. */
export function openGrpcSession({ endpoint, address, port, tls, clock, userAgent }: GrpcSessionInput): GrpcSession {
  let session: ClientHttp2Session | undefined = connectHttp2(endpoint, {
    createConnection: () => {
      const to = { host: address, port, noDelay: true };
      if (endpoint.protocol !== "https:") return connectTcp(to);
      const servername = nameOf(endpoint);
      return connectTls({
        ...to,
        ...(servername === undefined ? {} : { servername }),
        ALPNProtocols: ["h2"],
        ca: tls?.ca,
        cert: tls?.cert,
        key: tls?.key,
      });
    },
  });
  let broken: EtcdFailure | undefined;
  let isGoingAway = false;
  const lose = (why: EtcdFailure): void => {
    broken ??= why;
    session = undefined;
  };
  session.on("error", (error) => lose(failureOf(error)));
  session.on("goaway", () => {
    isGoingAway = true;
    lose(new EtcdFailure("lost", "connection lost"));
  });
  session.on("close", () => lose(new EtcdFailure("lost", "connection lost")));
  // The timers of pending calls keep the process alive; an idle or hung connection must not.
  session.unref();

  return {
    ask(path, message, timeoutMs, token) {
      const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
      if (!session) {
        reject(isGoingAway ? notTaken() : (broken ?? new EtcdFailure("lost", "closed")));
        return promise;
      }
      const headers = {
        ":method": "POST",
        ":path": path,
        "content-type": "application/grpc",
        te: "trailers",
        "user-agent": userAgent,
        "grpc-timeout": `${Math.max(1, Math.ceil(timeoutMs))}m`,
      };
      const stream = session.request(token === undefined ? headers : { ...headers, token });
      const deadlineMs = clock.now() + timeoutMs;
      // etcd cancels a call at its deadline, and that can arrive before our own timer fires.
      const timedOut = (): EtcdFailure | undefined =>
        stream.rstCode === constants.NGHTTP2_CANCEL && clock.now() >= deadlineMs
          ? new EtcdFailure("silent", "no answer")
          : undefined;
      const takeBack = clock.schedule(deadlineMs, () => {
        reject(new EtcdFailure("silent", "no answer"));
        stream.close(constants.NGHTTP2_CANCEL);
      });
      let body: Buffer | undefined;
      let isFinished = false;
      const onClose = (): void => {
        // Only a full collection frees the stream, and it would keep the whole call alive until then.
        stream.removeAllListeners();
        // Creating an error that nobody gets would take a tenth of the call's CPU time.
        if (isFinished) return;
        takeBack();
        reject(broken ?? timedOut() ?? new EtcdFailure("lost", "connection lost"));
      };
      const finish = (fields: IncomingHttpHeaders): void => {
        takeBack();
        isFinished = true;
        const failure = failureIn(fields);
        if (failure) reject(failure);
        else resolve(body?.subarray(prefixBytes) ?? Buffer.alloc(0));
      };
      stream.on("response", (fields) => {
        // An error may come alone, in the first and only headers.
        if (fields["grpc-status"] !== undefined || fields[":status"] !== 200) finish(fields);
      });
      stream.on("data", (chunk: Buffer) => {
        body = body ? Buffer.concat([body, chunk]) : chunk;
      });
      stream.on("trailers", finish);
      stream.on("error", (error) => {
        takeBack();
        reject(stream.rstCode === constants.NGHTTP2_REFUSED_STREAM ? notTaken() : failureOf(error));
      });
      stream.on("close", onClose);
      stream.end(framed(message));
      return promise;
    },
    isLost: () => session === undefined,
    close() {
      session?.close();
      session = undefined;
    },
  };
}

/** HTTP/2 guarantees that such a request was not processed (RFC 9113, section 8.7). */
const notTaken = (): EtcdFailure => new EtcdFailure("lost", "connection lost", { unsent: true });

/** gRPC puts a flag, not compressed, and the length before each message. */
const prefixBytes = 5;

function framed(message: Buffer): Buffer {
  const frame = Buffer.allocUnsafe(prefixBytes + message.length);
  frame.writeUInt8(0, 0);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, prefixBytes);
  return frame;
}

function failureIn(fields: IncomingHttpHeaders): EtcdFailure | undefined {
  const status = fields["grpc-status"];
  if (status === "0") return undefined;
  if (status === undefined) return new EtcdFailure("answered", `HTTP ${String(fields[":status"])} in place of gRPC`);
  const message = unescape(String(fields["grpc-message"] ?? ""));
  // The deadline expired on the server: it is up, but still gave no answer.
  if (String(status) === deadlineExceeded) return new EtcdFailure("answered", "no answer");
  return new EtcdFailure("answered", message || `gRPC status ${String(status)}`);
}

const deadlineExceeded = "4";

/** gRPC percent-encodes messages; anything that isn't encoded is taken as is. */
function unescape(text: string): string {
  return text.replaceAll(/(?:%[0-9a-f]{2})+/gi, (escaped) =>
    Buffer.from(escaped.replaceAll("%", ""), "hex").toString(),
  );
}

// The messages of these calls, as protocol buffers according to etcd's `rpc.proto`.
const kindVarint = 0;
const kindFixed64 = 1;
const kindBytes = 2;
const kindFixed32 = 5;

/** `PutRequest { bytes key = 1; bytes value = 2; int64 lease = 3; }` */
export function encodePut(key: Buffer, value: Buffer, lease?: string): Buffer {
  const parts = [fieldStart(1, kindBytes, key.length), key, fieldStart(2, kindBytes, value.length), value];
  if (lease !== undefined) parts.push(fieldStart(3, kindVarint, BigInt.asUintN(64, BigInt(lease))));
  return Buffer.concat(parts);
}

/** The revision in `PutResponse { ResponseHeader header = 1; … }`. */
export function revisionOfPut(message: Buffer): number {
  return Number(numberOf(fieldsOf(bytesOf(fieldsOf(message), 1)), 3));
}

/** `RangeRequest { bytes key = 1; … bool serializable = 7; }` */
export function encodeLocalRead(key: Buffer): Buffer {
  return Buffer.concat([fieldStart(1, kindBytes, key.length), key, fieldStart(7, kindVarint, 1)]);
}

/** `HashKVRequest { int64 revision = 1; }` */
export function encodeHashKv(revision: number): Buffer {
  return fieldStart(1, kindVarint, BigInt.asUintN(64, BigInt(revision)));
}

/** `HashKVResponse { … uint32 hash = 2; int64 compact_revision = 3; }`, in decimal. */
export function decodeHashKv(message: Buffer): { hash: string; compactRevision: string } {
  const fields = fieldsOf(message);
  return { hash: String(numberOf(fields, 2)), compactRevision: String(BigInt.asIntN(64, numberOf(fields, 3))) };
}

/** A field's tag, and its value or its length. */
function fieldStart(field: number, kind: number, number: number | bigint): Buffer {
  return Buffer.from([(field << 3) | kind, ...varint(number)]);
}

function varint(number: number | bigint): number[] {
  if (number <= 0x7f) return [Number(number)];
  const big = BigInt(number);
  return [Number(big & 0x7fn) | 0x80, ...varint(big >> 7n)];
}

/**
 * `StatusResponse { ResponseHeader header = 1; string version = 2; int64 dbSize = 3; uint64 leader = 4; uint64
 * raftIndex = 5; uint64 raftTerm = 6; … repeated string errors = 8; … int64 dbSizeQuota = 12; }` with `ResponseHeader { uint64 cluster_id = 1;
 * uint64 member_id = 2; int64 revision = 3; … }`. Numbers that are 0 are not sent.
 *
 * @throws if the message is not valid protobuf
 */
export function decodeStatus(message: Buffer): EtcdSelf {
  const errors: string[] = [];
  const fields = fieldsOf(message, (field, value) => {
    if (field === 8) errors.push(value.toString());
  });
  const alarms = errors.flatMap(alarmIn);
  const header = fieldsOf(bytesOf(fields, 1));
  const leader = numberOf(fields, 4);
  const quotaBytes = Number(BigInt.asIntN(64, numberOf(fields, 12)));
  return {
    leader: leader === 0n ? undefined : leader.toString(16),
    term: Number(numberOf(fields, 6)),
    raftIndex: Number(numberOf(fields, 5)),
    dbSizeBytes: Number(numberOf(fields, 3)),
    ...(fields.has(9) && { dbSizeInUseBytes: Number(numberOf(fields, 9)) }),
    ...(quotaBytes !== 0 && { quotaBytes }),
    version: bytesOf(fields, 2).toString(),
    clusterId: numberOf(header, 1).toString(16),
    memberId: numberOf(header, 2).toString(16),
    revision: Number(numberOf(header, 3)),
    ...(alarms.length > 0 ? { alarms } : {}),
    ...(errors.length > 0 && leader !== 0n && { hasErrors: true }),
  };
}

/**
 * Without a quorum, etcd can't be asked for its alarms, and only a member's errors show them. They are in protobuf's text
 * format, such as `memberID:9813 alarm:NOSPACE`, which has no fixed spacing and omits an id of 0.
 */
function alarmIn(error: string): EtcdAlarm[] {
  const [, member = "0", name] = /^\s*(?:memberID:\s*(\d+)\s+)?alarm:\s*(\w+)/.exec(error) ?? [];
  return name === undefined ? [] : [{ name, memberId: BigInt(member).toString(16) }];
}

type Fields = ReadonlyMap<number, bigint | Buffer>;

function numberOf(fields: Fields, field: number): bigint {
  const value = fields.get(field);
  return typeof value === "bigint" ? value : 0n;
}

function bytesOf(fields: Fields, field: number): Buffer {
  const value = fields.get(field);
  return value instanceof Buffer ? value : Buffer.alloc(0);
}

/** The last value of each field; `each` is called for every bytes field. */
function fieldsOf(message: Buffer, each?: (field: number, value: Buffer) => void): Fields {
  const fields = new Map<number, bigint | Buffer>();
  let at = 0;
  const take = (length: number): Buffer => {
    const bytes = message.subarray(at, at + length);
    if (bytes.length < length) throw new Error("a message from etcd is truncated");
    at += length;
    return bytes;
  };
  const number = (): bigint => {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = take(1)[0]!;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
  };
  while (at < message.length) {
    const key = Number(number());
    const field = key >>> 3;
    const kind = key & 7;
    if (kind === kindVarint) fields.set(field, number());
    else if (kind === kindBytes) {
      const value = take(Number(number()));
      fields.set(field, value);
      each?.(field, value);
    } else if (kind === kindFixed64) take(8);
    else if (kind === kindFixed32) take(4);
    else throw new Error(`a message from etcd has a field of wire type ${kind}`);
  }
  return fields;
}
