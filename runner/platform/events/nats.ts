import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { checkServerIdentity, type ConnectionOptions as TlsConnectionOptions } from "node:tls";
import { jetstreamManager, type JetStreamManager, type StreamInfo } from "@nats-io/jetstream";
import {
  connect,
  createInbox,
  credsAuthenticator,
  type ConnectionOptions,
  type Msg,
  type NatsConnection,
} from "@nats-io/transport-node";
import {
  ExpectedError,
  fewAtOnce,
  matchesPattern,
  messageOf,
  shortName,
  type Clock,
  type Mask,
} from "../../core/index.ts";
import type { EventSettings } from "../../environment/index.ts";
import { hostOf } from "../network.ts";
import type { FailureKind } from "../http/index.ts";
import type { EventLog, KeptTopic, KeptTopics, PublishedEvent } from "./event-log.ts";
import { readStream } from "./nats-reader.ts";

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
  return {
    publish: (event, done) => publisher.publish(event, done),
    read: async (topic, arrived) => readStream({ manager, topic, stream: await streamOf(topic), clock, arrived }),
    async backlog(topic, group) {
      const stream = await streamOf(topic);
      const { num_pending: notSent, num_ack_pending: inHand } = await found(
        manager.consumers.info(stream, group),
        `NATS stream ${stream} has no consumer ${group}`,
      );
      return notSent + inHand;
    },
    async inHand() {
      let all = 0;
      for await (const stream of manager.streams.names())
        for await (const { num_ack_pending: its } of manager.consumers.list(stream)) all += its;
      return all;
    },
    kept: (patterns) =>
      keptStreams({ manager, addresses: settings.servers, connectedTo: connection.info?.server_name ?? "", patterns }),
    close: () => publisher.close(),
  };
}

async function dial(settings: NatsSettings, name: string, mask: Mask): Promise<NatsConnection> {
  const { servers, username, password, token, credentials, tls } = settings;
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
    throw new ExpectedError(
      `NATS can't be reached at ${servers.join(", ")}: ${messageOf(error)}; check events.nats in the environment file`,
      undefined,
      { cause: error },
    );
  }
}

/**
 * How a server's certificate is checked. The library checks the server's name, and uses "localhost" for a server given
 * by IP address; its certificate must then be valid for one of the addresses in the environment file.
 */
function knownBy(servers: readonly string[]): Pick<TlsConnectionOptions, "checkServerIdentity"> {
  const addresses = servers.map((server) => hostOf(new URL(`nats://${server}`))).filter((host) => isIP(host) !== 0);
  if (addresses.length === 0) return {};
  return {
    checkServerIdentity(host, certificate) {
      const wrong = checkServerIdentity(host, certificate);
      if (wrong === undefined || host !== "localhost") return wrong;
      const answers = addresses.map((address) => checkServerIdentity(address, certificate));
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
  readonly #waiting = new Map<string, (why?: FailureKind) => void>();
  readonly #following: Promise<void>;
  #isConnected = true;
  #next = 0;

  constructor(connection: NatsConnection) {
    this.#connection = connection;
    connection.subscribe(`${this.#inbox}.*`, { callback: (_, answer) => this.#heard(answer) });
    this.#following = this.#followConnection();
  }

  publish({ topic, text }: PublishedEvent, done: (why?: FailureKind) => void): void {
    if (!this.#isConnected) return done("unreachable");
    const reply = `${this.#inbox}.${(this.#next += 1)}`;
    this.#waiting.set(reply, done);
    this.#connection.publish(topic, text, { reply });
  }

  async close(): Promise<void> {
    await this.#connection.close();
    await this.#following;
  }

  #heard(answer: Msg): void {
    const done = this.#waiting.get(answer.subject);
    this.#waiting.delete(answer.subject);
    done?.(whyNot(answer));
  }

  async #followConnection(): Promise<void> {
    for await (const { type } of this.#connection.status()) {
      if (type === "reconnect") this.#isConnected = true;
      if (type !== "disconnect") continue;
      this.#isConnected = false;
      const lost = [...this.#waiting.values()];
      this.#waiting.clear();
      for (const done of lost) done("reset");
    }
  }
}

/**
 * Undefined when JetStream has stored the event. Without a stream, or while it has no leader, nobody is there to
 * answer.
 */
function whyNot(answer: Msg): FailureKind | undefined {
  if (answer.data.length === 0) return "unreachable";
  return "error" in answer.json<object>() ? "refused" : undefined;
}

async function found<T>(asked: Promise<T>, otherwise: string): Promise<T> {
  try {
    return await asked;
  } catch (error) {
    if (/not found|no stream matches/.test(messageOf(error)))
      throw new ExpectedError(otherwise, undefined, { cause: error });
    throw error;
  }
}

const askedAtOnce = 8;

interface StreamsInput {
  readonly manager: JetStreamManager;
  /** `nats-0.example.com:4222`, as the environment file names them. */
  readonly addresses: readonly string[];
  readonly connectedTo: string;
  /** Subject patterns; all if omitted. */
  readonly patterns: readonly string[] | undefined;
}

/**
 * The streams that hold matching subjects. Each is queried separately, since a list omits those that have lost their
 * majority.
 *
 * @throws ExpectedError when JetStream doesn't list them
 */
export async function keptStreams({ manager, addresses, connectedTo, patterns }: StreamsInput): Promise<KeptTopics> {
  const topics: KeptTopic[] = [];
  await fewAtOnce(await namesOf(manager), askedAtOnce, async ({ name }) => {
    const kept = await streamNamed(name, manager, connectedTo, patterns);
    if (kept) topics.push(kept);
  });
  const hosts = addresses.map((address) => address.replace(/:\d+$/, ""));
  const names = new Set(topics.flatMap(({ inSync }) => inSync.flat()));
  return {
    topics: topics.sort((a, b) => (a.name < b.name ? -1 : 1)),
    brokers: [...names].map((name) => ({ name, hosts: [...hosts.filter((host) => shortName(host) === name), name] })),
  };
}

async function namesOf(manager: JetStreamManager): Promise<{ name: string }[]> {
  const found: { name: string }[] = [];
  try {
    for await (const name of manager.streams.names()) found.push({ name });
  } catch (error) {
    throw new ExpectedError(`NATS does not list its streams: ${messageOf(error)}`, undefined, { cause: error });
  }
  return found;
}

/** Undefined for one that is gone, or that has none of these subjects. */
async function streamNamed(
  name: string,
  manager: JetStreamManager,
  connectedTo: string,
  patterns: readonly string[] | undefined,
): Promise<KeptTopic | undefined> {
  let info: StreamInfo;
  try {
    info = await manager.streams.info(name);
  } catch (error) {
    const why = messageOf(error);
    return /not found/.test(why) ? undefined : { kind: "stream", name, copies: 0, needs: 0, inSync: [], silence: why };
  }
  const {
    config: { num_replicas: copies, ...config },
    cluster,
  } = info;
  // A mirror has none of its own.
  const told: Partial<typeof config> = config;
  const { subjects = [] } = told;
  const wanted = patterns?.filter((pattern) => subjects.some((subject) => overlap(subject, pattern)));
  if (wanted?.length === 0) return undefined;
  const allowed = subjects.filter((subject) => patterns?.some((pattern) => matchesPattern(subject, pattern)) ?? true);
  const exact = [...(wanted ?? []), ...allowed].find((subject) => !/[*>]/.test(subject));
  const others = (cluster?.replicas ?? []).filter(({ current, offline }) => current && !offline).map((one) => one.name);
  const leader = cluster ? cluster.leader : connectedTo;
  const inSync = [...(leader ? [leader] : []), ...others].sort();
  return {
    kind: "stream",
    name,
    copies,
    needs: Math.floor(copies / 2) + 1,
    inSync: [inSync],
    ...(exact === undefined ? {} : { subject: exact }),
  };
}

/**
 * Whether a stream's subject, such as `orders.>`, can overlap with a pattern such as `orders.placed`, or the other way
 * round.
 */
function overlap(subject: string, pattern: string): boolean {
  return matchesPattern(subject, pattern) || matchesPattern(pattern, subject.replace(/>$/, "*"));
}
