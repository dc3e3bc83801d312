import type { OnReadOpts, Socket } from "node:net";
import type { Clock } from "../../core/index.ts";
import { isOfTls } from "../tls.ts";
import { AnswerReader, NoHttp, type HttpAnswer } from "./answer.ts";
import type { Outcome, SentTo } from "./request.ts";

export interface ConnectionsOptions {
  /** Opens a connection that hands over what it reads. */
  connect(onread: OnReadOpts): Socket;
  /** The whole request, a character for each byte. */
  readonly request: string;
  readonly reuse: "mixed" | "keep-alive" | "close";
  readonly mostBodyBytes: number;
  readonly clock: Clock;
}

type Told = (what: HttpAnswer | Outcome) => void;

interface Connection {
  readonly socket: Socket;
  readonly reader: AnswerReader;
  /** For the request in flight. There is never more than one: a second response would have to wait for the first. */
  tell: Told | undefined;
  sentTo?: SentTo | undefined;
  /** Set once its name has been resolved. */
  address?: string;
  /** A request sent after this may race with the server closing the connection. */
  reusableUntilMs: number;
  state: "connecting" | "unused" | "used";
  readonly isSpare: boolean;
}

export interface Connections {
  /**
   * Sends the request at once, over an idle connection or a new one.
   *
   * @param tell called at most once; must be a distinct function for each request
   * @param isBehind opens few connections: a request that gets none is not sent, and is unknown
   * @returns a function that abandons the request and its connection
   */
  ask(tell: Told, isBehind?: boolean, sentTo?: SentTo): () => void;
  closeIdle(): void;
  close(): void;
}

const mostIdle = 1_024;
/**
 * Opening a connection costs as much as ten requests. A process that opened one for each request while it is behind
 * would stay behind, and blame the server for the timeouts.
 */
const openEveryMsWhenBehind = 5;

/** With `mixed`: how often a spare connection is opened, and how long it waits for a request. */
const spareEveryMs = 500;
const spareLifeMs = 3_000;
/** With `mixed`: old connections are dropped once no new one has been answered for this long. */
const provenForMs = 1_000;

/**
 * Connections to one server, for requests that are all alike.
 *
 * Old connections go on working after a server has stopped accepting new ones, or its name no longer resolves. So
 * `mixed` keeps trying new ones. They are opened ahead of their request, which keeps handshakes out of the latency.
 */
export function openConnections({ connect, request, reuse, mostBodyBytes, clock }: ConnectionsOptions): Connections {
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
      reader: new AnswerReader(mostBodyBytes),
      tell: undefined,
      reusableUntilMs: 0,
      state: "connecting",
      isSpare,
    };
    connection.socket
      .once("encrypted" in connection.socket ? "secureConnect" : "connect", () => (connection.state = "unused"))
      .once("lookup", (error, address) => {
        if (error) return;
        connection.address = address;
        connection.sentTo?.(address);
      })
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
    if (reuse === "mixed" && connection.state !== "used") {
      provenUntilMs = clock.now() + provenForMs;
      // A spare replaces the one that has been idle the longest. Any other was needed: if it replaced one too, the pool
      // could never grow, and each burst would open connections again.
      if (connection.isSpare && idle[0]) end(idle[0], "reset");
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

  function settle(connection: Connection, what: HttpAnswer | Outcome): void {
    const { tell } = connection;
    connection.tell = undefined;
    tell?.(what);
  }

  function end(connection: Connection, what: HttpAnswer | Outcome): void {
    if (!open.delete(connection)) return;
    if (connection === spare) spare = undefined;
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

  /** The spare if it is ready, else an old connection for as long as new ones work too. */
  function takeMixed(): Connection | undefined {
    const nowMs = clock.now();
    if (nowMs > provenUntilMs) for (const old of idle.splice(0)) end(old, "reset");
    if (spare && nowMs > spareOpenedMs + spareLifeMs) end(spare, "reset");
    const ready = spare?.state === "unused" ? spare : undefined;
    if (ready) spare = undefined;
    if (!spare && nowMs >= spareOpenedMs + spareEveryMs) [spare, spareOpenedMs] = [start({ isSpare: true }), nowMs];
    return ready ?? takeIdle();
  }

  function startSparingly(): Connection | undefined {
    const nowMs = clock.now();
    if (nowMs < mayOpenMs) return undefined;
    mayOpenMs = nowMs + openEveryMsWhenBehind;
    return start();
  }

  return {
    ask(tell, isBehind = false, sentTo) {
      const connection =
        (reuse === "mixed" ? takeMixed() : takeIdle()) ?? (isBehind && reuse !== "close" ? startSparingly() : start());
      if (!connection) return (tell("unknown"), () => {});
      connection.tell = tell;
      if (connection.address === undefined) connection.sentTo = sentTo;
      else sentTo?.(connection.address);
      connection.socket.write(request, "latin1");
      return () => {
        if (connection.tell !== tell) return;
        connection.tell = undefined;
        end(connection, "reset");
      };
    },
    closeIdle() {
      for (const connection of open) if (!connection.tell) end(connection, "reset");
    },
    close() {
      for (const connection of open) {
        connection.tell = undefined;
        end(connection, "reset");
      }
    },
  };
}

const codes: Readonly<Record<string, Outcome>> = {
  ECONNREFUSED: "refused",
  EHOSTUNREACH: "unreachable",
  ENETUNREACH: "unreachable",
  EHOSTDOWN: "unreachable",
  ETIMEDOUT: "timeout",
  ENOTFOUND: "dns",
  EAI_AGAIN: "dns",
  // The harness's own machine ran out of something: nothing was sent.
  EMFILE: "unknown",
  ENFILE: "unknown",
  ENOBUFS: "unknown",
  ENOMEM: "unknown",
  EADDRNOTAVAIL: "unknown",
};

/**
 * The outcome of a request that failed with a Node error. Anything that broke an established connection is `reset`.
 */
function outcomeOfError(error: unknown): Outcome {
  const { code } = (error ?? {}) as { code?: unknown };
  const text = typeof code === "string" ? code : "";
  const known = codes[text];
  if (known !== undefined) return known;
  return isOfTls(error) ? "tls" : "reset";
}
