import type { ClientRequest, IncomingMessage } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import { buffer } from "node:stream/consumers";
import { messageOf } from "../../errors.ts";
import type { KubeObject } from "../objects.ts";

export interface ConnectionOptions {
  readonly server: string;
  readonly token: string;
  readonly ca: string;
  /** The name in its certificate, where that isn't the one in `server`. */
  readonly servername?: string;
  readonly userAgent?: string;
  /** How long an answer may take; 10 s by default. Streams have no such limit. */
  readonly timeoutMs?: number;
}

export interface Call {
  readonly method: string;
  /** With its query. */
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly timeoutMs?: number;
}

export interface Connection {
  /** @throws ApiError for an error response, ConnectionError for none */
  call(call: Call): Promise<unknown>;
  /** For an endless response. Resolves once the headers have arrived, and throws as `call` does. */
  stream(path: string, signal: AbortSignal): Promise<IncomingMessage>;
  close(): void;
}

const usualTimeoutMs = 10_000;

/** TCP keep-alive detects a peer that died silently: it is probed after this long, and given up 10 s later. */
const tcpKeepAliveMs = 5_000;

export function openConnection(options: ConnectionOptions): Connection {
  const { server, token, ca, userAgent = "firedrill-lab", timeoutMs: patienceMs = usualTimeoutMs } = options;
  const agent = new Agent({
    ca,
    servername: options.servername,
    keepAlive: true,
    keepAliveMsecs: tcpKeepAliveMs,
    maxFreeSockets: 4,
  });

  const send = ({ method, path, body, contentType }: Call): { outgoing: ClientRequest; what: string } => {
    const text = body === undefined ? undefined : JSON.stringify(body);
    const outgoing = httpsRequest(new URL(path, server), {
      method,
      agent,
      headers: {
        accept: "application/json",
        authorization: `Bearer ${token}`,
        "user-agent": userAgent,
        ...(text === undefined
          ? {}
          : { "content-type": contentType ?? "application/json", "content-length": Buffer.byteLength(text) }),
      },
    });
    outgoing.on("socket", (socket) => socket.setKeepAlive(true, tcpKeepAliveMs).setNoDelay(true));
    outgoing.end(text);
    return { outgoing, what: `${method} ${path.split("?")[0]}` };
  };

  const once = (call: Call): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const { outgoing, what } = send(call);
      const timeoutMs = call.timeoutMs ?? patienceMs;
      const timer = setTimeout(() => outgoing.destroy(new Error(`no answer within ${timeoutMs} ms`)), timeoutMs);
      const fail = (error: Error): void => {
        clearTimeout(timer);
        reject(
          outgoing.reusedSocket && "code" in error && error.code === "ECONNRESET"
            ? new StaleConnection(what, { cause: error })
            : new ConnectionError(`${what}: ${error.message}`, { cause: error }),
        );
      };
      outgoing.on("error", fail);
      outgoing.on("response", (response) => {
        response.on("error", fail);
        readJson(response).then((parsed) => {
          clearTimeout(timer);
          const code = response.statusCode ?? 0;
          if (code >= 200 && code < 300) resolve(parsed);
          else reject(new ApiError(what, code, statusOf(parsed)));
        }, fail);
      });
    });

  return {
    async call(call) {
      try {
        return await once(call);
      } catch (error) {
        // The server closed the kept-alive connection just as it was reused. Retrying non-idempotent requests is left
        // to the caller.
        if (error instanceof StaleConnection && call.method !== "POST") return once(call);
        throw error;
      }
    },
    stream: (path, signal) =>
      new Promise((resolve, reject) => {
        const { outgoing, what } = send({ method: "GET", path });
        const timer = setTimeout(() => outgoing.destroy(new Error(`no answer within ${patienceMs} ms`)), patienceMs);
        const abort = (): void => void outgoing.destroy(new Error("closed"));
        signal.addEventListener("abort", abort, { once: true });
        outgoing.on("close", () => {
          clearTimeout(timer);
          signal.removeEventListener("abort", abort);
        });
        outgoing.on("error", (error) => reject(new ConnectionError(`${what}: ${error.message}`, { cause: error })));
        outgoing.on("response", (response) => {
          clearTimeout(timer);
          const code = response.statusCode ?? 0;
          if (code === 200) return resolve(response);
          readJson(response).then((parsed) => reject(new ApiError(what, code, statusOf(parsed))), reject);
        });
        if (signal.aborted) abort();
      }),
    close: () => agent.destroy(),
  };
}

async function readJson(response: IncomingMessage): Promise<unknown> {
  const text = (await buffer(response)).toString();
  try {
    return JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return { message: text.trim().slice(0, 200) };
  }
}

function statusOf(parsed: unknown): Status {
  return typeof parsed === "object" && parsed !== null ? parsed : {};
}

export interface Status {
  readonly status?: string;
  readonly message?: string;
  readonly reason?: string;
  readonly code?: number;
  readonly details?: {
    readonly causes?: { readonly reason?: string; readonly message?: string }[];
  };
}

export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly code: number;
  /** Such as `NotFound`, `AlreadyExists`, `Conflict`; empty when the answer had none. */
  readonly reason: string;
  readonly status: Status;
  constructor(what: string, code: number, status: Status) {
    super(`${what}: ${code} ${status.message ?? status.reason ?? ""}`.trim());
    this.code = code;
    this.reason = status.reason ?? "";
    this.status = status;
  }
}

/** No answer: the connection failed or the deadline passed. Whether a write was done is not known. */
export class ConnectionError extends Error {
  override readonly name = "ConnectionError";
}

export function isNotFound(error: unknown): boolean {
  return error instanceof ApiError && error.code === 404;
}

export function isAlreadyExists(error: unknown): boolean {
  return error instanceof ApiError && error.reason === "AlreadyExists";
}

export function isConflict(error: unknown): boolean {
  return error instanceof ApiError && error.code === 409 && error.reason !== "AlreadyExists";
}

/** Whether the object was deleted or changed since the caller read it. */
export const isOutdated = (error: unknown): boolean => isNotFound(error) || isConflict(error);

/** Whether the API refused a call or could not be reached. */
export const isApiFailure = (error: unknown): boolean => error instanceof ApiError || error instanceof ConnectionError;

/** The resource version is too old to resume from: list again. */
export function isGone(error: unknown): boolean {
  return error instanceof ApiError && error.code === 410;
}

export interface WatchEvent<T extends KubeObject> {
  /** A bookmark's object has nothing but its `resourceVersion`. */
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK";
  readonly object: T;
}

/** @throws ApiError for an ERROR event (410: the position is too old), ConnectionError if the stream breaks */
export async function* readWatch<T extends KubeObject>(
  response: IncomingMessage,
  what: string,
): AsyncGenerator<WatchEvent<T>, void, undefined> {
  try {
    for await (const line of linesOf(response)) {
      const { type, object } = JSON.parse(line) as { type: string; object: unknown };
      if (type === "ERROR") {
        const status = object as Status;
        throw new ApiError(what, status.code ?? 500, status);
      }
      yield { type, object } as WatchEvent<T>;
    }
  } catch (error) {
    if (error instanceof ApiError) throw error;
    throw new ConnectionError(`${what}: ${messageOf(error)}`, { cause: error });
  } finally {
    response.destroy();
  }
}

/**
 * The complete lines of a stream. Anything after the last newline is half an object from a broken stream, and is
 * dropped.
 */
async function* linesOf(response: IncomingMessage): AsyncGenerator<string, void, undefined> {
  let pending: Buffer[] = [];
  for await (const chunk of response as AsyncIterable<Buffer>) {
    let start = 0;
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
      pending.push(chunk.subarray(start, end));
      const line = pending.length === 1 ? pending[0]!.toString() : Buffer.concat(pending).toString();
      pending = [];
      start = end + 1;
      if (line.trim() !== "") yield line;
    }
    if (start < chunk.length) pending.push(chunk.subarray(start));
  }
}

class StaleConnection extends ConnectionError {}
