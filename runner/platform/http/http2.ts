import { connect as connectHttp2, constants, type ClientHttp2Session, type OutgoingHttpHeaders } from "node:http2";
import type { Socket } from "node:net";
import { isReadOnly } from "../../../scenarios/traffic.ts";
import type { Clock } from "../../core/index.ts";
import { closedEarly, failureOf } from "./errors.ts";
import type { RequestSpec, SentTo } from "./request.ts";
import {
  idleCloseRaceMs,
  minOpenIntervalMs,
  provenForMs,
  spareEveryMs,
  spareLifeMs,
  type Connections,
  type Failure,
  type HttpRequest,
  type HttpResponse,
  type OnResult,
} from "./transport.ts";

interface SessionsOptions {
  connect(): Socket;
  readonly origin: string;
  readonly reuse: RequestSpec["connection"];
  maxBodyBytes(status: number): number;
  readonly clock: Clock;
}

interface Session {
  readonly socket: Socket;
  readonly http2: ClientHttp2Session;
  readonly openedMs: number;
  readonly inFlight: Set<Exchange>;
  address?: string;
  state: "connecting" | "unused" | "used";
  maxStreams: number;
  /** It gets no more requests, and is closed after its last one. */
  isRetired: boolean;
  /** From the server's GOAWAY: it has not processed any stream after this one. */
  lastStreamId: number;
}

interface Exchange {
  readonly request: HttpRequest;
  readonly onResult: OnResult;
  readonly sentTo: SentTo | undefined;
  resends: number;
  session?: Session;
  fail?(failure: Failure, isConnectionLost: boolean): void;
}

/** During a reload, the new connection may reach a process that is about to go away too. */
const maxRefusals = 3;
/** Until the server has announced its limit: the least that RFC 9113 recommends. */
const defaultMaxStreams = 100;
/** With the default of 64 KiB, responses would wait for each other, and for our acknowledgements. */
const windowBytes = 16 * 1_048_576;

/**
 * HTTP/2 connections to one server. Requests share one, up to the server's limit of streams, and never queue. `mixed`
 * keeps trying new connections, as it does for HTTP/1.1.
 */
export function openSessions({ connect, origin, reuse, maxBodyBytes, clock }: SessionsOptions): Connections {
  const sessions = new Set<Session>();
  let spare: Session | undefined;
  let spareOpenedMs = -Infinity;
  let provenUntilMs = -Infinity;

  function open(): Session {
    const socket = connect();
    // Before Node's own listeners, which end the streams as if their responses were complete.
    socket
      .on("error", (error) => end(session, failureOf(error)))
      .on("close", () => end(session, closedEarly))
      .once("secureConnect", () => {
        if ("alpnProtocol" in socket && socket.alpnProtocol !== "h2")
          end(session, { outcome: "wrong answer", error: new Error("the server does not offer HTTP/2") });
      })
      .once("lookup", (error, address) => {
        if (error) return;
        session.address = address;
        for (const { sentTo } of session.inFlight) sentTo?.(address);
      });
    const settings = { enablePush: false, initialWindowSize: windowBytes };
    const session: Session = {
      socket,
      // Beyond its memory limit, in megabytes, Node would fail requests that the server never saw.
      http2: connectHttp2(origin, { createConnection: () => socket, settings, maxSessionMemory: 1_024 }),
      openedMs: clock.now(),
      inFlight: new Set(),
      state: "connecting",
      maxStreams: defaultMaxStreams,
      isRetired: reuse === "close",
      lastStreamId: Infinity,
    };
    session.http2
      .once("connect", () => session.http2.destroyed || session.http2.setLocalWindowSize(windowBytes))
      .on("remoteSettings", ({ maxConcurrentStreams = Infinity }) => {
        session.maxStreams = maxConcurrentStreams;
        if (session.state === "connecting") session.state = "unused";
      })
      .on("goaway", (_code, lastStreamId) => {
        session.lastStreamId = lastStreamId;
        retire(session);
      })
      .on("error", (error: Error) => end(session, failureOf(error)));
    sessions.add(session);
    return session;
  }

  function retire(session: Session): void {
    session.isRetired = true;
    if (session.inFlight.size === 0) end(session, closedEarly);
  }

  function end(session: Session, failure: Failure): void {
    if (!sessions.delete(session)) return;
    if (session === spare) spare = undefined;
    for (const exchange of session.inFlight) exchange.fail!(failure, true);
    // Not from within a callback of nghttp2, which may be in the middle of a frame.
    clock.schedule(clock.now(), () => session.socket.destroy());
  }

  function hasRoom(session: Session): boolean {
    const { isRetired, http2, inFlight, maxStreams } = session;
    return session !== spare && !isRetired && !http2.closed && !http2.destroyed && inFlight.size < maxStreams;
  }

  /** A handshake that hangs must not hold up later requests: the server may be back by then. */
  function takeNew(nowMs: number): Session {
    const isNew = ({ state, openedMs }: Session) => state === "connecting" && nowMs - openedMs < minOpenIntervalMs;
    return [...sessions].find((one) => isNew(one) && hasRoom(one)) ?? open();
  }

  function takeSpare(nowMs: number): Session | undefined {
    if (nowMs > provenUntilMs) for (const old of sessions) if (old.state === "used") retire(old);
    if (spare && nowMs > spareOpenedMs + spareLifeMs) retire(spare);
    const ready = spare?.state === "unused" ? spare : undefined;
    if (ready) spare = undefined;
    if (!spare && nowMs >= spareOpenedMs + spareEveryMs) [spare, spareOpenedMs] = [open(), nowMs];
    return ready && hasRoom(ready) ? ready : undefined;
  }

  function take(nowMs: number): Session {
    return (
      (reuse === "mixed" ? takeSpare(nowMs) : undefined) ??
      [...sessions].findLast((one) => one.state !== "connecting" && hasRoom(one)) ??
      takeNew(nowMs)
    );
  }

  /** A connection's first response shows that new ones work. It replaces those that are idle. */
  function prove(session: Session): void {
    provenUntilMs = clock.now() + provenForMs;
    for (const old of sessions) if (old.state === "used" && old.inFlight.size === 0) retire(old);
    session.state = "used";
  }

  function dispatch(exchange: Exchange, session: Session, nowMs: number): void {
    const { request } = exchange;
    const wasIdle = session.state !== "connecting";
    const stream = session.http2.request(headersOf(request), { endStream: request.body === "" });
    const response = { status: 0, head: "", body: "" };
    let missingBytes = 0;
    const leave = (): boolean => {
      if (!session.inFlight.delete(exchange)) return false;
      if (session.isRetired) retire(session);
      return true;
    };
    const finish = (result: HttpResponse | Failure): void => {
      if (leave()) exchange.onResult(result, exchange.resends > 0);
    };
    const fail = (failure: Failure, isConnectionLost: boolean): void => {
      // The server guarantees that it has not processed these, so even a POST is safe to resend (RFC 9113, 8.7).
      const wasRefused = stream.rstCode === constants.NGHTTP2_REFUSED_STREAM || (stream.id ?? 0) > session.lastStreamId;
      const lostRace =
        isConnectionLost && wasIdle && isReadOnly(request.method) && clock.now() - nowMs <= idleCloseRaceMs;
      const mayResend = wasRefused ? exchange.resends < maxRefusals : lostRace && exchange.resends === 0;
      if (!mayResend || response.status !== 0 || failure.outcome !== "reset")
        return finish({ ...failure, isOnNewConnection: session.state !== "used" });
      session.isRetired = true;
      if (!leave()) return;
      exchange.resends += 1;
      dispatch(exchange, takeNew(clock.now()), clock.now());
    };
    Object.assign(exchange, { session, fail });
    session.inFlight.add(exchange);
    if (session.address !== undefined) exchange.sentTo?.(session.address);
    stream
      .on("response", (headers) => {
        response.status = headers[":status"]!;
        for (const name in headers) response.head += `${name}: ${[headers[name]].flat().join(", ")}\r\n`;
        const hasBody = request.method !== "HEAD" && response.status !== 304;
        if (hasBody) missingBytes = Number(headers["content-length"] ?? 0);
      })
      .on("data", (bytes: Buffer) => {
        missingBytes -= bytes.length;
        if (response.body.length < maxBodyBytes(response.status)) response.body += bytes.toString("latin1");
      })
      .on("end", () => {
        // Node also ends a stream that was cut off. After RST_STREAM(NO_ERROR), only its length can show that.
        if (response.status === 0 || stream.rstCode || missingBytes > 0 || stream.destroyed) return;
        if (session.state !== "used") prove(session);
        // The server may never read the rest of the request.
        if (stream.writableLength > 0) session.isRetired = true;
        finish(response);
      })
      .on("error", (error: Error) => fail(failureOf(error), session.http2.destroyed))
      .on("close", () => fail(closedEarly, session.http2.destroyed));
    if (request.body !== "") stream.end(request.body, "latin1");
  }

  return {
    send(request, onResult, _isBehind, sentTo) {
      const exchange: Exchange = { request, onResult, sentTo, resends: 0 };
      const nowMs = clock.now();
      dispatch(exchange, take(nowMs), nowMs);
      // The connection may be dead. Its other requests keep their own deadlines.
      return () => void (exchange.session!.inFlight.delete(exchange) && retire(exchange.session!));
    },
    closeIdle: () => sessions.forEach(retire),
    close() {
      for (const session of sessions) {
        session.inFlight.clear();
        retire(session);
      }
    },
  };
}

/** HTTP/2 forbids the headers that are about a connection (RFC 9113, 8.2.2), and Node throws on them. */
const http1Only = /^(?:host|connection|keep-alive|proxy-connection|transfer-encoding|upgrade|http2-settings)$/;

export function headersOf({ method, path, headers }: HttpRequest): OutgoingHttpHeaders {
  const all: OutgoingHttpHeaders = { ":method": method, ":path": path, ":authority": headers["host"] };
  for (const [name, value] of Object.entries(headers))
    if (name === "te" ? value === "trailers" : !http1Only.test(name)) all[name] = value.trim();
  return all;
}
