import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { checkServerIdentity, type ConnectionOptions as TlsConnectionOptions } from "node:tls";
import { jetstreamManager, RetentionPolicy } from "@nats-io/jetstream";
import {
  AuthorizationError,
  connect,
  createInbox,
  credsAuthenticator,
  PermissionViolationError,
  TimeoutError,
  type ConnectionOptions,
  type Msg,
  type NatsConnection,
} from "@nats-io/transport-node";
import { BadSetting, ExpectedError, messageOf, withDeadline, type Clock, type Mask } from "../../core/index.ts";
import type { EventSettings } from "../../environment/index.ts";
import { hostOf } from "../network.ts";
import type { EventLog, OnPublished, PublishedEvent } from "./event-log.ts";
import { readStream } from "./nats-reader.ts";
import { keptStreams, listConsumers, metaGroupOf, stateOfStreams } from "./nats-state.ts";
import { defaultTlsAdvice, tlsInForce } from "../default-tls.ts";
import { causesOf, tlsRefusal } from "./refusals.ts";
import { retryUntil } from "./retry.ts";

type NatsSettings = NonNullable<EventSettings["nats"]>;

const dialTimeoutMs = 3_000;
const askTimeoutMs = 2_000;
/** After two unanswered pings, the client switches to another server. */
const pingEveryMs = 1_000;
const dialAgainMs = 100;

/**
 * NATS with JetStream: a topic is a subject, and a group a durable consumer of the stream that keeps it.
 *
 * @throws ExpectedError when no server can be reached
 */
export async function connectNats(
  settings: NatsSettings,
  { name, mask, clock }: { readonly name: string; readonly mask: Mask; readonly clock: Clock },
): Promise<EventLog> {
  const connection = await dial(settings, name, mask);
  const publisher = new Publisher(connection);
  const manager = await jetstreamManager(connection, { checkAPI: false, timeout: askTimeoutMs });
  const streams = new Map<string, string>();
  const streamOf = async (topic: string): Promise<string> => {
    const stream =
      streams.get(topic) ?? (await found(manager.streams.find(topic), `no NATS stream holds the subject ${topic}`));
    streams.set(topic, stream);
    return stream;
  };
  const streamsInput = (patterns: readonly string[] | undefined) => ({
    manager,
    addresses: settings.servers,
    connectedTo: connection.info?.server_name ?? "",
    patterns,
  });
  /** A ping fails once the client gives up a server that hangs. If none is left, the next request says so. */
  const leaveHungServer = (): Promise<unknown> =>
    withDeadline(clock, 3 * pingEveryMs + dialTimeoutMs, "NATS", async (signal) =>
      retryUntil(signal, clock, () => connection.rtt()),
    ).catch((error: unknown) => error);
  return {
    publish: (event, done) => publisher.publish(event, done),
    async describe(topic) {
      const stream = await streamOf(topic);
      // Publishing needs no right to this, and reading names the right itself.
      const info = await manager.streams.info(stream).catch(() => undefined);
      const retention = info?.config.retention ?? RetentionPolicy.Limits;
      return { partitions: 1, denied: [], ...(retention !== RetentionPolicy.Limits && { retention }) };
    },
    async read(topic, arrived) {
      const stream = await streamOf(topic);
      return found(readStream({ manager, topic, stream, clock, arrived }), `NATS has no stream ${stream}`);
    },
    async backlog(topic, group) {
      const stream = await streamOf(topic);
      const {
        num_pending: notSent,
        num_ack_pending: inHand,
        delivered,
      } = await found(manager.consumers.info(stream, group), `NATS stream ${stream} has no consumer ${group}`);
      // The acknowledgement floor would stand still behind a single event that keeps failing.
      return [{ waiting: notSent + inHand, position: delivered.stream_seq - inHand }];
    },
    async inHand() {
      let all = 0;
      for await (const stream of manager.streams.names())
        for await (const { num_ack_pending: its } of manager.consumers.list(stream)) all += its;
      return all;
    },
    kept: (patterns) => keptStreams(streamsInput(patterns)),
    state: (patterns) => leaveHungServer().then(() => stateOfStreams(streamsInput(patterns))),
    quorum: () => leaveHungServer().then(() => metaGroupOf(connection, settings.servers, askTimeoutMs)),
    groups: () => found(listConsumers(manager), "a NATS stream was deleted while its consumers were listed"),
    close: () => publisher.close(),
  };
}

async function dial(settings: NatsSettings, name: string, mask: Mask): Promise<NatsConnection> {
  const { servers, username, password, token, credentials } = settings;
  const tls = tlsInForce(settings, servers);
  try {
    const options: ConnectionOptions = {
      servers,
      name,
      timeout: dialTimeoutMs,
      maxReconnectAttempts: -1,
      reconnectTimeWait: dialAgainMs,
      reconnectJitter: 0,
      reconnectJitterTLS: 0,
      pingInterval: pingEveryMs,
      ...(username === undefined ? {} : { user: username, pass: password ?? "" }),
      ...(token === undefined ? {} : { token }),
      ...(tls
        ? {
            tls: {
              ...(tls.ca && { caFile: tls.ca }),
              ...(tls.cert && { certFile: tls.cert }),
              ...(tls.key && { keyFile: tls.key }),
              ...knownBy(servers),
            },
          }
        : {}),
    };
    if (credentials === undefined) return await connect(options);
    const text = await readFile(credentials, "utf8");
    mask.add(text, { of: "events.nats.credentials" });
    return await connect({ ...options, authenticator: credsAuthenticator(new TextEncoder().encode(text)) });
  } catch (error) {
    const at = servers.join(", ");
    // With TLS 1.3 our certificate is refused after the handshake, and the library drops that error.
    const hint = tls && error instanceof TimeoutError ? " (or it requires a client certificate that it trusts)" : "";
    const tlsAdvice = defaultTlsAdvice("events.nats", settings, servers);
    const lacksTls = tlsAdvice !== undefined && /\btls\b/i.test(messageOf(error));
    const problem =
      error instanceof AuthorizationError
        ? `NATS at ${at} refuses the login: wrong password, token or credentials (${error.message})`
        : `NATS can't be reached at ${at}: ${messageOf(error)}${hint}${lacksTls ? `; ${tlsAdvice}` : ""}`;
    throw (
      tlsRefusal(error, `NATS at ${at}`, "events.nats", tlsAdvice) ??
      new BadSetting(problem, "check events.nats", undefined, { cause: error })
    );
  }
}

/**
 * How a server's certificate is checked. A server that is dialled by IP address may also show a certificate for another
 * of the addresses in the environment file, or for "localhost" if a loopback address is among them.
 */
function knownBy(servers: readonly string[]): Pick<TlsConnectionOptions, "checkServerIdentity"> {
  const addresses = servers
    .map((server) => hostOf(new URL(`nats://${server}`)))
    .filter((host) => isIP(host) !== 0 || host === "localhost");
  if (addresses.length === 0) return {};
  if (addresses.includes("127.0.0.1") || addresses.includes("::1")) addresses.push("localhost");
  return {
    checkServerIdentity(host, certificate) {
      if (isIP(host) === 0 && host !== "localhost") return checkServerIdentity(host, certificate);
      const answers = [host, ...addresses].map((address) => checkServerIdentity(address, certificate));
      return answers.includes(undefined) ? undefined : answers[0];
    },
  };
}

/**
 * Sends events over one connection, and gets JetStream's acknowledgement for each. The library's own `publish` retries
 * events that found no stream, and buffers those that can't be sent: both would hide an outage.
 */
class Publisher {
  readonly #connection: NatsConnection;
  readonly #inbox = createInbox();
  readonly #waiting = new Map<string, { readonly topic: string; readonly done: OnPublished }>();
  readonly #following: Promise<void>;
  #isConnected = true;
  #next = 0;

  constructor(connection: NatsConnection) {
    this.#connection = connection;
    connection.subscribe(`${this.#inbox}.*`, { callback: (_, answer) => this.#heard(answer) });
    this.#following = this.#followConnection();
  }

  publish({ topic, text }: PublishedEvent, done: OnPublished): void {
    if (!this.#isConnected) return done("unreachable");
    const reply = `${this.#inbox}.${(this.#next += 1)}`;
    this.#waiting.set(reply, { topic, done });
    this.#connection.publish(topic, text, { reply });
  }

  async close(): Promise<void> {
    await this.#connection.close();
    await this.#following;
  }

  #heard(answer: Msg): void {
    const event = this.#waiting.get(answer.subject);
    this.#waiting.delete(answer.subject);
    event?.done(...whyNot(answer));
  }

  async #followConnection(): Promise<void> {
    for await (const status of this.#connection.status()) {
      if (status.type === "reconnect") this.#isConnected = true;
      else if (status.type === "disconnect") {
        this.#isConnected = false;
        this.#fail(undefined, "reset");
      } else if (status.type === "error" && status.error instanceof PermissionViolationError)
        this.#fail(status.error.subject, "refused", status.error.message);
    }
  }

  /** @param subject all by default */
  #fail(subject: string | undefined, ...outcome: Parameters<OnPublished>): void {
    for (const [reply, { topic, done }] of this.#waiting) {
      if (topic !== (subject ?? topic)) continue;
      this.#waiting.delete(reply);
      done(...outcome);
    }
  }
}

/**
 * Empty when JetStream has stored the event. Without a stream, or while it has no leader, nobody is there to
 * answer.
 */
function whyNot(answer: Msg): Parameters<OnPublished> {
  if (answer.data.length === 0) return ["unreachable"];
  const { error } = answer.json<{ error?: { description?: string } }>();
  return error ? ["refused", error.description ?? ""] : [];
}

async function found<T>(asked: Promise<T>, otherwise: string): Promise<T> {
  try {
    return await asked;
  } catch (error) {
    if (/not found|no stream matches/.test(messageOf(error)))
      throw new ExpectedError(otherwise, undefined, { cause: error });
    const denied = causesOf(error).find((one) => one instanceof PermissionViolationError);
    if (!denied) throw error;
    throw new ExpectedError(
      `NATS's permissions deny ${denied.operation} on ${denied.subject}; allow it for firedrill's user`,
      undefined,
      { cause: error },
    );
  }
}
