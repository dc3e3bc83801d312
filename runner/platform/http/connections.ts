import type { OnReadOpts, Socket } from "node:net";
import { isReadOnly } from "../../../scenarios/traffic.ts";
import type { Clock } from "../../core/index.ts";
import { AnswerReader, NoHttp, type HttpAnswer } from "./answer.ts";
import { closedEarly, failureOf } from "./errors.ts";
import type { SentTo } from "./request.ts";
import {
  idleCloseRaceMs,
  minOpenIntervalMs,
  provenForMs,
  roundTripMs,
  spareEveryMs,
  spareLifeMs,
  wasAllRead,
  type Connections,
  type Failure,
  type HttpRequest,
  type OnResult,
} from "./transport.ts";

interface ConnectionsOptions {
  /** Opens a connection that hands over what it reads. */
  connect(onread: OnReadOpts): Socket;
  /** The whole request, a character for each byte. */
  serialize(request: HttpRequest): string;
  readonly method: string;
  readonly reuse: "mixed" | "keep-alive" | "close";
  /** Resends a request of any method, but only if the server hasn't read it. */
  readonly resendsUnread?: boolean;
  maxBodyBytes(status: number): number;
  readonly clock: Clock;
}

interface Exchange {
  readonly text: string;
  readonly onResult: OnResult;
  readonly sentTo: SentTo | undefined;
  readonly sentMs: number;
  connection: Connection;
  wasResent: boolean;
}

interface Connection {
  readonly socket: Socket;
  readonly reader: AnswerReader;
  /** The request in flight. There is never more than one: a second response would have to wait for the first. */
  exchange: Exchange | undefined;
  /** If the connection is closed by then, that request is sent again. */
  resendUntilMs: number;
  /** Set once its name has been resolved. */
  address?: string;
  /** A request sent after this may race with the server closing the connection. */
  reusableUntilMs: number;
  state: "connecting" | "unused" | "used";
  readonly isSpare: boolean;
}

const mostIdle = 1_024;

/**
 * HTTP/1.1 connections to one server, for requests of one method.
 *
 * Old connections go on working after a server has stopped accepting new ones, or its name no longer resolves. So
 * `mixed` keeps trying new ones. They are opened ahead of their request, which keeps handshakes out of the latency.
 */
export function openConnections({
  connect,
  serialize,
  method,
  reuse,
  resendsUnread = false,
  maxBodyBytes,
  clock,
}: ConnectionsOptions): Connections {
  const resendWithinMs = resendsUnread ? Infinity : isReadOnly(method) ? idleCloseRaceMs : -Infinity;
  const open = new Set<Connection>();
  // The most recently used one is taken first, so that surplus ones age and are closed by the server.
  const idle: Connection[] = [];
  // Shared by all connections: each read is consumed before the next.
  const buffer = Buffer.allocUnsafeSlow(65_536);
  let spare: Connection | undefined;
  let spareOpenedMs = -Infinity;
  let provenUntilMs = -Infinity;
  let mayOpenMs = -Infinity;

  function start({ isSpare = false } = {}): Connection {
    const onread: OnReadOpts = {
      buffer,
      callback(count) {
        onRead(connection, buffer.subarray(0, count));
        return true;
      },
    };
    const connection: Connection = {
      socket: connect(onread),
      reader: new AnswerReader(maxBodyBytes, method),
      exchange: undefined,
      resendUntilMs: -Infinity,
      reusableUntilMs: 0,
      state: "connecting",
      isSpare,
    };
    connection.socket
      .once("encrypted" in connection.socket ? "secureConnect" : "connect", () => (connection.state = "unused"))
      .once("lookup", (error, address) => {
        if (error) return;
        connection.address = address;
        connection.exchange?.sentTo?.(address);
      })
      .on("error", (error) => end(connection, failureOf(error)))
      .on("end", () => onEnd(connection))
      .on("close", () => end(connection));
    open.add(connection);
    return connection;
  }

  function onRead(connection: Connection, bytes: Buffer): void {
    // Data that arrives without a request must not be mistaken for the next response.
    if (!connection.exchange) return end(connection);
    connection.resendUntilMs = -Infinity;
    let answer: HttpAnswer | undefined;
    try {
      answer = connection.reader.read(bytes);
    } catch (error) {
      if (!(error instanceof NoHttp)) throw error;
      return end(connection, { outcome: "wrong answer", error, received: bytes.toString("latin1") });
    }
    if (!answer) return;
    if (reuse === "mixed" && connection.state !== "used") {
      provenUntilMs = clock.now() + provenForMs;
      // A spare replaces the one that has been idle the longest. Any other was needed: if it replaced one too, the pool
      // could never grow, and each burst would open connections again.
      if (connection.isSpare && idle[0]) end(idle[0]);
    }
    connection.state = "used";
    // A response may arrive before its request is fully sent, and the server may never read the rest.
    if (connection.socket.writableLength > 0) return end(connection, answer);
    if (reuse !== "close" && answer.reusableMs > 0 && idle.length < mostIdle) {
      // Most servers announce no timeout, which saves reading the clock once more per request.
      connection.reusableUntilMs = answer.reusableMs === Infinity ? Infinity : clock.now() + answer.reusableMs;
      idle.push(connection);
    } else connection.socket.destroySoon();
    settle(connection, answer);
  }

  function onEnd(connection: Connection): void {
    const { exchange, reader, socket } = connection;
    const answer = reader.ended();
    if (answer || !resendsUnread || !exchange || clock.now() <= exchange.sentMs + roundTripMs)
      return end(connection, answer);
    wasAllRead(socket, (wasRead) => {
      if (wasRead) connection.resendUntilMs = -Infinity;
      end(connection);
    });
  }

  function dispatch(exchange: Exchange): void {
    const { connection } = exchange;
    connection.exchange = exchange;
    if (connection.address !== undefined) exchange.sentTo?.(connection.address);
    connection.socket.write(exchange.text, "latin1");
  }

  function settle(connection: Connection, result: HttpAnswer | Failure): void {
    const { exchange } = connection;
    if (!exchange) return;
    connection.exchange = undefined;
    if (!("outcome" in result)) exchange.onResult(result, exchange.wasResent);
    else if (result.outcome === "reset" && clock.now() <= connection.resendUntilMs)
      dispatch(Object.assign(exchange, { connection: start(), wasResent: true }));
    else exchange.onResult({ ...result, isOnNewConnection: connection.state !== "used" }, exchange.wasResent);
  }

  function end(connection: Connection, result: HttpAnswer | Failure = closedEarly): void {
    if (!open.delete(connection)) return;
    if (connection === spare) spare = undefined;
    const index = idle.lastIndexOf(connection);
    if (index >= 0) idle.splice(index, 1);
    connection.socket.destroy();
    settle(connection, result);
  }

  function takeIdle(nowMs: number): Connection | undefined {
    for (let connection = idle.pop(); connection; connection = idle.pop()) {
      if (nowMs < connection.reusableUntilMs) return connection;
      end(connection);
    }
    return undefined;
  }

  /** The spare if it is ready, else an old connection for as long as new ones work too. */
  function takeMixed(nowMs: number): Connection | undefined {
    if (nowMs > provenUntilMs) for (const old of idle.splice(0)) end(old);
    if (spare && nowMs > spareOpenedMs + spareLifeMs) end(spare);
    const ready = spare?.state === "unused" ? spare : undefined;
    if (ready) spare = undefined;
    if (!spare && nowMs >= spareOpenedMs + spareEveryMs) [spare, spareOpenedMs] = [start({ isSpare: true }), nowMs];
    return ready ?? takeIdle(nowMs);
  }

  function startSparingly(nowMs: number): Connection | undefined {
    if (nowMs < mayOpenMs) return undefined;
    mayOpenMs = nowMs + minOpenIntervalMs;
    return start();
  }

  return {
    send(request, onResult, isBehind = false, sentTo) {
      const nowMs = clock.now();
      const reused = reuse === "mixed" ? takeMixed(nowMs) : takeIdle(nowMs);
      const connection = reused ?? (isBehind && reuse !== "close" ? startSparingly(nowMs) : start());
      if (!connection) return (onResult({ outcome: "unknown" }, false), () => {});
      if (reused) reused.resendUntilMs = nowMs + resendWithinMs;
      const exchange: Exchange = {
        text: serialize(request),
        onResult,
        sentTo,
        sentMs: nowMs,
        connection,
        wasResent: false,
      };
      dispatch(exchange);
      return () => {
        if (exchange.connection.exchange !== exchange) return;
        exchange.connection.exchange = undefined;
        end(exchange.connection);
      };
    },
    closeIdle() {
      for (const connection of open) if (!connection.exchange) end(connection);
    },
    close() {
      for (const connection of open) {
        connection.exchange = undefined;
        end(connection);
      }
    },
  };
}
