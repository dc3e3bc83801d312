import type { OnReadOpts, Socket } from "node:net";
import type { Clock } from "../../core/index.ts";
import { AnswerReader, NoHttp, type HttpAnswer } from "./http-answer.ts";
import { outcomeOfError } from "./http-failure.ts";
import type { Outcome } from "./request-outcome.ts";

export interface ConnectionsOptions {
  /** Opens a connection that hands over what it reads. */
  connect(onread: OnReadOpts): Socket;
  /** The whole request, a character for each byte. */
  readonly request: string;
  /** Whether a connection may take another request after an answer. */
  readonly keepAlive: boolean;
  /** See {@link AnswerReader}. */
  readonly mostBodyBytes: number;
  readonly clock: Clock;
}

/** An answer, or why there is none. */
type Told = (what: HttpAnswer | Outcome) => void;

interface Connection {
  readonly socket: Socket;
  readonly reader: AnswerReader;
  /** For the request in flight. There is never more than one: a second response would have to wait for the first. */
  tell: Told | undefined;
  /** A request sent after this may race with the server closing the connection. */
  reusableUntilMs: number;
}

export interface Connections {
  /**
   * Sends the request at once, over an idle connection or a new one.
   *
   * @param tell called at most once; must be a distinct function for each request
   * @returns a function that abandons the request and its connection
   */
  ask(tell: Told): () => void;
  close(): void;
}

/** Idle connections that are kept. */
const mostIdle = 1_024;

/** Connections to one server, for requests that are all alike. */
export function openConnections({
  connect,
  request,
  keepAlive,
  mostBodyBytes,
  clock,
}: ConnectionsOptions): Connections {
  const open = new Set<Connection>();
  // The most recently used one is taken first, so that surplus ones age and are closed by the server.
  const idle: Connection[] = [];
  // Shared by all connections: each read is consumed before the next.
  const buffer = Buffer.allocUnsafeSlow(65_536);

  function start(): Connection {
    const onread: OnReadOpts = {
      buffer,
      callback(count) {
        onRead(connection, buffer.subarray(0, count));
        return true;
      },
    };
    const connection: Connection = {
      socket: connect(onread),
      reader: new AnswerReader(mostBodyBytes),
      tell: undefined,
      reusableUntilMs: 0,
    };
    connection.socket
      .on("error", (error) => end(connection, outcomeOfError(error)))
      .on("end", () => end(connection, connection.reader.ended() ?? "reset"))
      .on("close", () => end(connection, "reset"));
    open.add(connection);
    return connection;
  }

  function onRead(connection: Connection, bytes: Buffer): void {
    // Data that arrives without a request must not be mistaken for the next response.
    if (!connection.tell) return end(connection, "reset");
    let answer: HttpAnswer | undefined;
    try {
      answer = connection.reader.read(bytes);
    } catch (error) {
      if (!(error instanceof NoHttp)) throw error;
      return end(connection, "wrong answer");
    }
    if (!answer) return;
    // A response may arrive before its request is fully sent, and the server may never read the rest.
    if (connection.socket.writableLength > 0) return end(connection, answer);
    if (keepAlive && answer.reusableMs > 0 && idle.length < mostIdle) {
      // Most servers announce no timeout, which saves reading the clock once more per request.
      connection.reusableUntilMs = answer.reusableMs === Infinity ? Infinity : clock.now() + answer.reusableMs;
      idle.push(connection);
    } else connection.socket.destroySoon();
    settle(connection, answer);
  }

  function settle(connection: Connection, what: HttpAnswer | Outcome): void {
    const { tell } = connection;
    connection.tell = undefined;
    tell?.(what);
  }

  function end(connection: Connection, what: HttpAnswer | Outcome): void {
    if (!open.delete(connection)) return;
    const index = idle.lastIndexOf(connection);
    if (index >= 0) idle.splice(index, 1);
    connection.socket.destroy();
    settle(connection, what);
  }

  function takeIdle(): Connection | undefined {
    for (let connection = idle.pop(); connection; connection = idle.pop()) {
      if (connection.reusableUntilMs === Infinity || clock.now() < connection.reusableUntilMs) return connection;
      end(connection, "reset");
    }
    return undefined;
  }

  return {
    ask(tell) {
      const connection = takeIdle() ?? start();
      connection.tell = tell;
      connection.socket.write(request, "latin1");
      return () => {
        if (connection.tell !== tell) return;
        connection.tell = undefined;
        end(connection, "reset");
      };
    },
    close() {
      for (const connection of open) {
        connection.tell = undefined;
        end(connection, "reset");
      }
    },
  };
}
