import { connect } from "node:net";
import { metadataAddress } from "./names.ts";

export interface Question {
  readonly host: string;
  readonly port?: number;
  readonly method: "GET" | "POST" | "PUT";
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Idle timeout. */
  readonly withinMs: number;
}

export interface Answer {
  readonly status: number;
  readonly text: string;
}

const headEnd = "\r\n\r\n";

/**
 * One HTTP/1.0 request on its own connection: a kept-alive one may belong to a dead machine. A response ends at its
 * length or on close, as etcd leaves some open. Node's own client takes longer to load than Node itself, and nine
 * machines boot at once.
 * @throws without a complete response in time
 */
export function askOnce({
  host,
  port = 80,
  method,
  path,
  headers = {},
  body = "",
  withinMs,
}: Question): Promise<Answer> {
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const chunks: Buffer[] = [];
  const all = {
    host: port === 80 ? host : `${host}:${port}`,
    ...(method === "GET" ? {} : { "content-length": Buffer.byteLength(body) }),
    ...headers,
  };
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
  const socket = connect({ host, port, noDelay: true });
  socket.setTimeout(withinMs, () => socket.destroy(new Error(`does not answer within ${withinMs} ms`)));
  socket.on("error", reject);
  socket.on("data", (chunk: Buffer) => {
    chunks.push(chunk);
    const answer = answerIn(Buffer.concat(chunks), "open");
    if (!answer) return;
    resolve(answer);
    socket.destroy();
  });
  socket.on("close", () => {
    const answer = answerIn(Buffer.concat(chunks), "closed");
    if (answer) resolve(answer);
    else reject(new Error("the connection was closed before the answer was complete"));
  });
  socket.write(`${method} ${path} HTTP/1.0\r\n${lines.join("")}\r\n${body}`);
  return promise;
}

function answerIn(bytes: Buffer, connection: "open" | "closed"): Answer | undefined {
  const end = bytes.indexOf(headEnd);
  const head = bytes.toString("latin1", 0, Math.max(0, end));
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1];
  if (status === undefined) return undefined;
  const body = bytes.subarray(end + headEnd.length);
  const length = /^content-length: *(\d+)/im.exec(head)?.[1];
  return (length === undefined ? connection === "closed" : body.length >= Number(length))
    ? { status: Number(status), text: body.toString() }
    : undefined;
}

const answerWithinMs = 2_000;

/** Reads a path under `/latest/meta-data/`. */
export async function instanceMetadata(path: string): Promise<string> {
  const token = await send("PUT", "/latest/api/token", { "x-aws-ec2-metadata-token-ttl-seconds": "60" });
  return send("GET", `/latest/meta-data/${path}`, { "x-aws-ec2-metadata-token": token });
}

async function send(method: "GET" | "PUT", path: string, headers: Record<string, string>): Promise<string> {
  const { status, text } = await askOnce({ host: metadataAddress, path, method, headers, withinMs: answerWithinMs });
  if (status !== 200) throw new Error(`${path}: ${text}`);
  return text;
}
