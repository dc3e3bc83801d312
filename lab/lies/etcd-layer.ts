import { once } from "node:events";
import {
  connect as connectHttp2,
  constants,
  createServer as createHttp2Server,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

interface EtcdLayerOptions {
  readonly host: string;
  readonly port: number;
  /** Where etcd listens, without TLS. */
  readonly target: { readonly host: string; readonly port: number };
  readonly lies: EtcdLies;
}

interface EtcdLies {
  readonly staleReads: boolean;
  readonly watchGap: boolean;
}

interface EtcdLayer {
  readonly port: number;
  close(): void;
}

const preface = "PRI * HTTP/2.0";
const paths = { range: "/etcdserverpb.KV/Range", watch: "/etcdserverpb.Watch/Watch" } as const;
/** A response to the same request from this long ago is replayed. */
const pastMs = 500;
const remembered = { questions: 500, answers: 40 };
/** One in this many watch responses with events is dropped. */
const leaveOutEvery = 7;

/** A proxy in front of one etcd member that lies where it is told to. HTTP/1, such as health checks, passes through. */
export async function startEtcdLayer({ host, port, target, lies }: EtcdLayerOptions): Promise<EtcdLayer> {
  const sockets = new Set<Socket>();
  const past = new Past();
  const grpc = createHttp2Server();
  let told = 0;
  const isLeftOut = (): boolean => (told += 1) % leaveOutEvery === 0;
  grpc.on("session", (session) => {
    const upstream = connectHttp2(`http://${target.host}:${target.port}`);
    upstream.on("error", () => session.destroy());
    upstream.on("close", () => session.destroy());
    session.on("error", () => upstream.destroy());
    session.on("close", () => upstream.destroy());
    session.on("stream", (stream, headers) => {
      if (lies.staleReads && headers[":path"] === paths.range) answerFromPast(stream, headers, upstream, past);
      else handOn(stream, headers, upstream, lies.watchGap && headers[":path"] === paths.watch ? isLeftOut : undefined);
    });
  });
  grpc.listen(0, "127.0.0.1");
  await once(grpc, "listening");
  const behind = { host: "127.0.0.1", port: (grpc.address() as AddressInfo).port };

  const front = createServer((socket) => {
    keep(sockets, socket);
    socket.once("data", (first: Buffer) => {
      const there = connect(first.toString("latin1").startsWith(preface) ? behind : target);
      keep(sockets, there);
      there.write(first);
      socket.pipe(there).pipe(socket);
      socket.on("close", () => there.destroy());
      there.on("close", () => socket.destroy());
    });
  });
  front.listen(port, host);
  await once(front, "listening");
  return {
    port: (front.address() as AddressInfo).port,
    close() {
      front.close();
      grpc.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

function keep(sockets: Set<Socket>, socket: Socket): void {
  sockets.add(socket);
  // How a connection breaks is seen by its other end.
  socket.on("error", () => socket.destroy());
  socket.on("close", () => sockets.delete(socket));
}

/** @param isLeftOut called for each message with events; if omitted, all are forwarded */
function handOn(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  upstream: ClientHttp2Session,
  isLeftOut: (() => boolean) | undefined,
): void {
  const there = upstream.request(headers);
  tie(stream, there);
  stream.pipe(there);
  handBack(stream, there, isLeftOut);
}

function tie(stream: ServerHttp2Stream, there: ClientHttp2Stream): void {
  stream.on("error", () => there.close(constants.NGHTTP2_CANCEL));
  stream.on("close", () => there.close(constants.NGHTTP2_CANCEL));
  there.on("error", () => stream.close(there.rstCode || constants.NGHTTP2_INTERNAL_ERROR));
}

function handBack(
  stream: ServerHttp2Stream,
  there: ClientHttp2Stream,
  isLeftOut?: () => boolean,
  onWhole?: (body: Buffer) => Buffer,
): void {
  let trailers: IncomingHttpHeaders | undefined;
  let wanted = false;
  let rest: Buffer = Buffer.alloc(0);
  const whole: Buffer[] = [];
  const sendTrailers = (): void => {
    if (wanted && trailers && !stream.closed) stream.sendTrailers(plain(trailers));
  };
  stream.on("wantTrailers", () => {
    wanted = true;
    sendTrailers();
  });
  there.on("response", (fields, flags) => {
    if (stream.closed) return;
    // An error may come alone, in the first and only headers.
    const isAll = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
    stream.respond(plain(fields), isAll ? { endStream: true } : { waitForTrailers: true });
  });
  there.on("trailers", (fields) => {
    trailers = fields;
    sendTrailers();
  });
  there.on("data", (chunk: Buffer) => {
    if (stream.closed) return;
    if (onWhole) return void whole.push(chunk);
    if (!isLeftOut) return void stream.write(chunk);
    const { frames, left } = framesIn(Buffer.concat([rest, chunk]));
    rest = left;
    for (const frame of frames) if (!hasEvents(frame) || !isLeftOut()) stream.write(frame);
  });
  there.on("end", () => {
    if (stream.closed || !stream.headersSent || stream.writableEnded) return;
    if (onWhole && whole.length > 0) stream.write(onWhole(Buffer.concat(whole)));
    stream.end();
  });
}

/** Replays an earlier response to the same request, if there is one; the member still gets the request. */
function answerFromPast(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  upstream: ClientHttp2Session,
  past: Past,
): void {
  const there = upstream.request(headers);
  tie(stream, there);
  const question: Buffer[] = [];
  stream.on("data", (chunk: Buffer) => question.push(chunk));
  stream.on("end", () => there.end(Buffer.concat(question)));
  handBack(stream, there, undefined, (answer) => past.instead(Buffer.concat(question).toString("base64"), answer));
}

/** Fields as received, without HTTP/2's pseudo-headers, except the status. */
function plain(fields: IncomingHttpHeaders): Record<string, string | string[] | number> {
  return Object.fromEntries(
    Object.entries(fields).filter((entry): entry is [string, string | string[]] => entry[1] !== undefined),
  );
}

class Past {
  readonly #answers = new Map<string, { atMs: number; answer: Buffer }[]>();

  instead(question: string, answer: Buffer): Buffer {
    const nowMs = performance.now();
    const known = this.#answers.get(question) ?? [];
    const old = known.findLast(({ atMs }) => nowMs - atMs >= pastMs);
    known.push({ atMs: nowMs, answer });
    if (known.length > remembered.answers) known.shift();
    this.#answers.delete(question);
    this.#answers.set(question, known);
    if (this.#answers.size > remembered.questions) this.#answers.delete(this.#answers.keys().next().value!);
    return old?.answer ?? answer;
  }
}

/** gRPC puts a flag and the length before each message. */
const prefixBytes = 5;
/** `WatchResponse { … repeated Event events = 11; }`, by etcd's `rpc.proto`. */
const eventsField = 11;
const kinds = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 } as const;

export function framesIn(bytes: Buffer): { readonly frames: readonly Buffer[]; readonly left: Buffer } {
  const frames: Buffer[] = [];
  let at = 0;
  while (bytes.length - at >= prefixBytes) {
    const end = at + prefixBytes + bytes.readUInt32BE(at + 1);
    if (end > bytes.length) break;
    frames.push(bytes.subarray(at, end));
    at = end;
  }
  return { frames, left: bytes.subarray(at) };
}

export function hasEvents(frame: Buffer): boolean {
  let at = prefixBytes;
  const varint = (): number => {
    let value = 0;
    for (let shift = 1; at < frame.length; shift *= 128) {
      const byte = frame[at++]!;
      value += (byte & 0x7f) * shift;
      if (byte < 0x80) break;
    }
    return value;
  };
  while (at < frame.length) {
    const tag = varint();
    if (Math.floor(tag / 8) === eventsField) return true;
    const kind = tag % 8;
    if (kind === kinds.varint) varint();
    else if (kind === kinds.bytes) {
      const length = varint();
      at += length;
    } else at += kind === kinds.fixed64 ? 8 : 4;
  }
  return false;
}
