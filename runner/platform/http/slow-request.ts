/**
 * A request that is sent slowly, so that it is in flight when its server stops. A health check is answered within a
 * millisecond, and would hardly ever be.
 */
import { connect as connectHttp2 } from "node:http2";
import type { Socket } from "node:net";
import type { Clock } from "../../core/index.ts";
import { AnswerReader, NoHttp } from "./answer.ts";
import { headersOf } from "./http2.ts";
import { headerOf, roundTripMs, wasAllRead, type HttpRequest } from "./transport.ts";

/** The part whose end is sent late. */
export type Delayed = "body" | "head" | "nothing";

export type SlowResult =
  /** `next` is the part to delay from now on: one that this server waits for when it shuts down gracefully. */
  | { readonly outcome: "answered"; readonly keepsAlive: boolean; readonly next: Delayed }
  /** The server had read it, and closed the connection. */
  | { readonly outcome: "dropped" }
  /** It may never have reached the server. */
  | { readonly outcome: "unanswered" };

export interface SlowOptions {
  /** A new connection, which is closed afterwards. */
  readonly socket: Socket;
  readonly request: HttpRequest;
  readonly delayed: Delayed;
  readonly minDelayMs: number;
  readonly clock: Clock;
  serialize(request: HttpRequest): string;
  /** Only for HTTP/2. */
  readonly origin: string | undefined;
  /** Called when the first part has had the time to reach the server. */
  readonly onArrived: () => void;
  /** Until this is true, the rest is held back, for up to `maxDelayMs` in all. */
  mayComplete(): boolean;
}

/** A graceful shutdown has to wait for it. */
const maxDelayMs = 2_000;
const answerWithinMs = 3_000;
/** Allows for a busy machine or a lost packet, and is less than the second after which terminus destroys a connection. */
const resetWithinMs = 400;

interface Progress {
  /** The first part has been sent. Calls `sendRest` when that is due. */
  begun(sendRest: () => void): void;
  isComplete(): boolean;
  hasArrived(): boolean;
  after(ms: number, task: () => void): void;
  finish(result: SlowResult): void;
}

export async function sendSlowly(options: SlowOptions): Promise<SlowResult> {
  const { socket, delayed, clock, origin } = options;
  const { promise, resolve: finish } = Promise.withResolvers<SlowResult>();
  const timers: (() => void)[] = [];
  const after = (ms: number, task: () => void): void => void timers.push(clock.schedule(clock.now() + ms, task));
  let [begunMs, isComplete] = [Infinity, false];
  // The waits are added up, as the clock also runs while this process is stalled.
  function completeAfter(waitMs: number, leftMs: number, sendRest: () => void): void {
    after(Math.min(waitMs, leftMs), () => {
      if (leftMs > waitMs && !options.mayComplete()) return completeAfter(roundTripMs, leftMs - waitMs, sendRest);
      isComplete = true;
      sendRest();
      after(answerWithinMs, () => finish({ outcome: "unanswered" }));
    });
  }
  const progress: Progress = {
    begun(sendRest) {
      begunMs = clock.now();
      after(2 * roundTripMs, options.onArrived);
      completeAfter(options.minDelayMs, delayed === "nothing" ? 0 : maxDelayMs, sendRest);
    },
    isComplete: () => isComplete,
    hasArrived: () => clock.now() - begunMs > 2 * roundTripMs,
    after,
    finish,
  };
  after(answerWithinMs, () => begunMs === Infinity && finish({ outcome: "unanswered" }));
  if (origin === undefined) overHttp1(options, progress);
  else overHttp2(options, origin, progress);
  // Any other reset means that the server closed the connection without reading what we sent.
  for (const event of ["error", "close"]) socket.on(event, () => finish({ outcome: "unanswered" }));
  const result = await promise;
  for (const cancel of timers) cancel();
  // Not from within a callback of nghttp2, which may be in the middle of a frame.
  clock.schedule(clock.now(), () => socket.destroy());
  return result;
}

function overHttp1({ socket, request, delayed, serialize }: SlowOptions, progress: Progress): void {
  const { "content-length": _length, ...headers } = request.headers;
  // Only an empty body in chunks has an end that can be sent late.
  const needsChunks = delayed === "body" && request.body === "";
  const sent = needsChunks ? { ...request, headers: { ...headers, "transfer-encoding": "chunked" } } : request;
  const text = serialize(sent).replace("\r\nconnection: keep-alive\r\n", "\r\n");
  const cut = { nothing: 0, head: text.indexOf("\r\n\r\n") + 2, body: text.length - (needsChunks ? 5 : 1) }[delayed];
  const reader = new AnswerReader(() => 0, request.method);
  const answered = (answer: ReturnType<AnswerReader["read"]>): boolean => {
    if (!answer) return false;
    const next = progress.isComplete() ? delayed : waitsForHead(answer.head) ? "head" : "nothing";
    progress.finish({ outcome: "answered", keepsAlive: answer.reusableMs > 0, next });
    return true;
  };
  socket.allowHalfOpen = true;
  socket
    .once("encrypted" in socket ? "secureConnect" : "connect", () => {
      socket.write(text.slice(0, cut), "latin1");
      progress.begun(() => socket.readableEnded || socket.write(text.slice(cut), "latin1"));
    })
    .on("data", (bytes: Buffer) => {
      try {
        answered(reader.read(bytes));
      } catch (error) {
        if (!(error instanceof NoHttp)) throw error;
        progress.finish({ outcome: "unanswered" });
      }
    })
    .on("end", () => {
      if (answered(reader.ended())) return;
      if (!progress.hasArrived()) return progress.finish({ outcome: "unanswered" });
      // Sending the rest would have failed if the first part hadn't been read.
      if (progress.isComplete()) return progress.finish({ outcome: "dropped" });
      wasAllRead(socket, (wasRead) => {
        if (!wasRead) return progress.finish({ outcome: "unanswered" });
        if (delayed !== "head") return progress.finish({ outcome: "dropped" });
        // Libraries such as terminus take this connection for idle, and close only their half, so they go on reading.
        watchForReset(socket, progress, resetWithinMs);
      });
    })
    .on("error", () => {
      // A process that is slow to exit leaves the rest unread. These servers accept a connection at once; others may
      // leave it in their backlog while they drain.
      if (delayed === "head" && progress.isComplete()) progress.finish({ outcome: "dropped" });
    });
}

function watchForReset(socket: Socket, progress: Progress, leftMs: number): void {
  if (leftMs <= 0) return progress.finish({ outcome: "unanswered" });
  progress.after(roundTripMs, () =>
    wasAllRead(socket, (isReading) =>
      isReading ? watchForReset(socket, progress, leftMs - roundTripMs) : progress.finish({ outcome: "dropped" }),
    ),
  );
}

/**
 * Node.js and nginx may answer without the body, but count a request as in flight from its first byte. Tomcat, uvicorn
 * and others only do once its head is complete, and can't be told from a server that just exits. Of these, only
 * Node.js announces its timeout unasked.
 */
function waitsForHead(head: string): boolean {
  const header = (name: string): string => headerOf({ head }, name) ?? "";
  // A proxy passes `server` on, but not `connection`.
  if (header("connection") !== "keep-alive") return false;
  return /^timeout=\d/.test(header("keep-alive")) || /^(nginx|openresty)\b/.test(header("server"));
}

function overHttp2({ socket, request, delayed }: SlowOptions, origin: string, progress: Progress): void {
  let [lastStreamId, isBegun] = [Infinity, false];
  // Before Node's own listener, which closes the socket. The connection's first stream has the id 1.
  socket.on("end", () => {
    if (isBegun && lastStreamId >= 1 && progress.hasArrived()) progress.finish({ outcome: "dropped" });
  });
  const session = connectHttp2(origin, { createConnection: () => socket })
    .on("error", () => progress.finish({ outcome: "unanswered" }))
    .on("goaway", (_code, id) => (lastStreamId = id))
    .once("remoteSettings", () => {
      if (session.closed || session.destroyed) return;
      const stream = session
        .request(headersOf(request), { endStream: false })
        .on("error", () => progress.finish({ outcome: "unanswered" }))
        .on("response", () => {
          const next = progress.isComplete() ? delayed : "nothing";
          progress.finish({ outcome: "answered", keepsAlive: lastStreamId === Infinity, next });
        });
      isBegun = true;
      progress.begun(() => stream.destroyed || stream.end(request.body, "latin1"));
    });
}
