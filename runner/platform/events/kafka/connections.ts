import { Connection, ResponseError, type API, type ConnectionOptions } from "@platformatic/kafka";
import { apiVersionsV1 } from "@platformatic/kafka/apis";
import { DeadlineExceeded, scheduleOnceRead, type Clock } from "../../../core/index.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Destination extends Address {
  /** A broker answers a connection's requests in order, so those that it may hold back have one of their own. */
  readonly channel?: string;
  readonly timeoutMs?: number;
}

interface Link {
  readonly connection: Connection;
  readonly versions: Promise<apiVersionsV1.ApiVersionsResponse>;
  /** The library fails pending requests with "Connection closed", whatever the cause. */
  failure?: unknown;
}

const connectTimeoutMs = 3_000;
export const requestTimeoutMs = 2_000;
/** The library has one timeout for all of a connection's requests, so ours take its place. */
const neverMs = 2 ** 31 - 1;

export class UnsupportedRequest extends Error {}

/**
 * Sends single requests to single brokers, and retries nothing. The library's producer and consumer are of no use in a
 * drill: they keep asking a hung broker for metadata, and fail a whole topic when one partition is offline.
 */
export class Connections {
  readonly #links = new Map<string, Link>();
  readonly #clientId: string;
  readonly #options: ConnectionOptions;
  readonly #clock: Clock;
  #isClosed = false;

  constructor(clientId: string, options: Pick<ConnectionOptions, "tls" | "sasl">, clock: Clock) {
    this.#clientId = clientId;
    this.#options = { ...options, connectTimeout: connectTimeoutMs, requestTimeout: neverMs };
    this.#clock = clock;
  }

  /** Another set, which can be closed separately. */
  fork(): Connections {
    return new Connections(this.#clientId, this.#options, this.#clock);
  }

  /**
   * @param apis versions of one request, the preferred one first
   * @returns the response, even if it has error codes: they may concern only some partitions
   * @throws when there is no response
   */
  async send<A extends unknown[], R>(
    to: Destination,
    apis: readonly [API<A, R>, ...Pick<NoInfer<API<A, R>>, "async" | "key" | "version">[]],
    ...args: NoInfer<A>
  ): Promise<R> {
    const link = this.#linkTo(to);
    const { apiKeys } = await this.#within(connectTimeoutMs, link, link.versions);
    const offered = apiKeys.find(({ apiKey }) => apiKey === apis[0].key);
    const api = offered && apis.find(({ version }) => version >= offered.minVersion && version <= offered.maxVersion);
    if (!api) throw new UnsupportedRequest("the brokers don't support this request");
    const response = api.async(link.connection, ...args).catch((error: unknown) => {
      if (error instanceof ResponseError) return error["response"] as R;
      throw error;
    });
    return this.#within(to.timeoutMs ?? requestTimeoutMs, link, response);
  }

  /** Fails the pending requests, and all later ones. */
  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) drop(link, new Error("the client is closed"));
  }

  #linkTo({ host, port, channel = "" }: Destination): Link {
    if (this.#isClosed) throw new Error("the client is closed");
    const key = `${host}:${port} ${channel}`;
    const known = this.#links.get(key);
    if (known && known.failure === undefined) return known;
    const connection = new Connection(this.#clientId, this.#options);
    const connect = async () => {
      await connection.connect(host, port);
      return apiVersionsV1.api.async(connection, "", "");
    };
    const link: Link = { connection, versions: connect() };
    connection.on("error", (error) => drop(link, error));
    connection.on("close", () => drop(link, new Error("the broker closed the connection")));
    this.#links.set(key, link);
    return link;
  }

  async #within<T>(timeoutMs: number, link: Link, work: Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const { host, port } = link.connection;
    const cancel = scheduleOnceRead(this.#clock, this.#clock.now() + timeoutMs, () =>
      reject(new DeadlineExceeded(`${host}:${port}`, timeoutMs)),
    );
    work.then(resolve, reject);
    try {
      return await promise;
    } catch (error) {
      drop(link, error);
      throw link.failure;
    } finally {
      cancel();
    }
  }
}

function drop(link: Link, failure: unknown): void {
  if (link.failure !== undefined) return;
  link.failure = failure;
  link.connection.close(() => {});
  // Closing would wait for a hung broker to read what was sent. There is no socket after an invalid address.
  (link.connection as Partial<Connection>).socket?.destroy();
}
