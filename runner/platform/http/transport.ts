/** What the connections of HTTP/1.1 and of HTTP/2 have in common. */
import type { OnReadOpts, Socket } from "node:net";
import type { Outcome, SentTo } from "./request.ts";

/** A request with its placeholders filled in. */
export interface HttpRequest {
  readonly method: string;
  /** With the query. */
  readonly path: string;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** One character per byte. */
  readonly body: string;
}

export interface HttpResponse {
  readonly status: number;
  /** A line for each header, as in HTTP/1.1. Most responses need none, so they are looked up on demand. */
  readonly head: string;
  /** One character per byte. Reading stops soon after the limit. */
  readonly body: string;
}

/** Why a request got no response. */
export interface Failure {
  readonly outcome: Outcome;
  readonly error?: Error;
  /** What came instead of HTTP, one character per byte. */
  readonly received?: string;
  /** The server had never answered on its connection. */
  readonly isOnNewConnection?: boolean;
}

/** Opens a connection, which can hand over what it reads. */
export type Connect = (onread?: OnReadOpts) => Socket;

export type OnResult = (result: HttpResponse | Failure, wasResent: boolean) => void;

export interface Connections {
  /**
   * Sends a request at once, over an open connection or a new one.
   *
   * @param onResult called at most once
   * @param isBehind opens few connections: a request that gets none is not sent, and is unknown
   * @returns a function that abandons the request and its connection
   */
  send(request: HttpRequest, onResult: OnResult, isBehind?: boolean, sentTo?: SentTo): () => void;
  closeIdle(): void;
  close(): void;
}

/** @returns the values of a repeated header joined by commas */
export function headerOf({ head }: Pick<HttpResponse, "head">, name: string): string | undefined {
  const start = `${name.toLowerCase()}:`;
  const lines = head.split("\r\n").filter((line) => line.slice(0, start.length).toLowerCase() === start);
  return lines.length === 0 ? undefined : lines.map((line) => line.slice(start.length).trim()).join(", ");
}

/**
 * Opening a connection costs as much as ten requests. A process that opened one for each request while it is behind
 * would stay behind, and blame the server for the timeouts.
 */
export const minOpenIntervalMs = 5;

/** With `mixed`: how often a spare connection is opened, and how long it waits for a request. */
export const spareEveryMs = 500;
export const spareLifeMs = 3_000;
/** With `mixed`: old connections are dropped once no new one has been answered for this long. */
export const provenForMs = 1_000;

/**
 * A server may close an idle connection just as a request is on its way, which shows within a round trip. If the
 * connection closes later than this, the server had the request, and dropped it.
 */
export const idleCloseRaceMs = 250;

/** Within a cluster. A connection that is closed sooner after a request may have been closed before that arrived. */
export const roundTripMs = 50;

/**
 * For a socket whose server has just closed it, a round trip or more after our last write. The server's kernel answers
 * data that was never read with a reset, which fails the next write. Unlike a time limit, that holds on a busy machine.
 */
export function wasAllRead(socket: Socket, done: (wasRead: boolean) => void): void {
  socket.write("x", (error) => done(!error));
}
