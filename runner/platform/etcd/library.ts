import type { Readable } from "node:stream";
import { checkServerIdentity } from "node:tls";
import {
  Channel,
  credentials,
  InterceptingCall,
  type CallOptions,
  type ChannelCredentials,
  type Interceptor,
} from "@grpc/grpc-js";
import {
  Etcd3,
  type IDuplexStream,
  type IOptions,
  type IRangeRequest,
  type IWatchRequest,
  type IWatchResponse,
} from "etcd3";
import { messageOf } from "../../core/index.ts";
import { nameOf, portOf } from "../network.ts";
import { EtcdFailure, failureOf } from "./failure.ts";
import type { GrpcSessionInput, TlsFiles } from "./session.ts";

/** The library's raw calls, without those that only session.ts makes. */
interface LibraryClient extends Pick<Etcd3, "auth" | "cluster" | "leaseClient"> {
  readonly kv: Omit<Etcd3["kv"], "put">;
  readonly maintenance: Omit<Etcd3["maintenance"], "status" | "hashKV">;
  /** A bare stream: the library's watchers resume by themselves. */
  watch(options: CallOptions): Promise<WatchCall>;
  /** Whether the member responds to a read at all, even with an error. */
  answers(request: IRangeRequest, options: CallOptions): Promise<boolean>;
}

/** The library's type leaves out that it returns the stream of gRPC, which can be paused. */
type WatchCall = IDuplexStream<IWatchRequest, IWatchResponse> & Pick<Readable, "pause" | "resume">;

/** A call on the library's client; it must pass the options on. */
export type EtcdCall<T> = (client: LibraryClient, options: CallOptions) => Promise<T>;

const channelOptions = {
  // Retries hide failures, and a call costs a third less without them.
  "grpc.enable_retries": 0,
  // etcd doesn't page or limit an answer; gRPC would refuse one of more than 4 MiB.
  "grpc.max_receive_message_length": -1,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
  "grpc.enable_http_proxy": 0,
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 100,
} as const;

class Failed {
  readonly error: unknown;
  constructor(error: unknown) {
    this.error = error;
  }
}

/** @throws EtcdFailure if the result is a wrapped failure */
function taken<T>(result: T | Failed): T {
  if (result instanceof Failed) throw failureOf(result.error);
  return result;
}

type Work = (context: { signal: AbortSignal }) => unknown;
const never = new AbortController().signal;
const noEvent = () => ({ dispose() {} });

const passThrough = {
  onSuccess: noEvent,
  onFailure: noEvent,
  execute: async (work: Work) => work({ signal: never }),
};

/**
 * The library closes its channel after most failed calls, including timeouts: during an election it would redial every
 * member fifty times a second. A policy that returns failures as values keeps it from noticing.
 */
const handOver = {
  ...passThrough,
  async execute(work: Work): Promise<unknown> {
    try {
      return await work({ signal: never });
    } catch (error) {
      return new Failed(error);
    }
  },
};

interface Library {
  call<T>(timeoutMs: number, extra: CallOptions, work: EtcdCall<T>): Promise<T>;
  close(): void;
}

let dials = 0;

/** TLS sends the expected server name, which can't be an IP address. */
const noName = "etcd";

/** The library has no option to check a certificate against an IP address, which is needed if the endpoint is one. */
function channelCredentials({ endpoint, address, tls }: Omit<GrpcSessionInput, "port">): ChannelCredentials {
  if (endpoint.protocol !== "https:") return credentials.createInsecure();
  return credentials.createSsl(tls?.ca, tls?.key, tls?.cert, {
    checkServerIdentity: (_name, certificate) => checkServerIdentity(nameOf(endpoint) ?? address, certificate),
  });
}

/** All clients that are made from the same result share one connection. */
function clientOptions(input: Omit<GrpcSessionInput, "port">): IOptions {
  const { endpoint, address, tls, userAgent } = input;
  const host = address.includes(":") ? `[${address}]` : address;
  const checked = channelCredentials(input);
  return {
    hosts: `${endpoint.protocol}//${host}:${portOf(endpoint)}`,
    ...(tls && endpoint.protocol === "https:" ? { credentials: credentialsOf(tls) } : {}),
    faultHandling: { host: () => handOver as never, global: passThrough as never },
    grpcOptions: {
      ...channelOptions,
      // The name that the member's certificate must have, since we dial an IP address.
      "grpc.ssl_target_name_override": nameOf(endpoint) ?? noName,
      "grpc.default_authority": endpoint.host,
      "grpc.primary_user_agent": userAgent,
      // Connections are shared between channels of equal options: a new dial must not get the old, hung connection.
      "firedrill.dial": (dials += 1),
      channelFactoryOverride: (target: string, _theirs: ChannelCredentials, options: object) =>
        new Channel(target, checked, options),
    },
  };
}

/** Connects on the first call. */
export function libraryAt(input: Omit<GrpcSessionInput, "port">): Library {
  const { clock } = input;
  const clients = new Set<Etcd3>();
  let made: LibraryClient | undefined;
  let isClosed = false;
  const make = (): LibraryClient => {
    const options = clientOptions(input);
    const open = (): Etcd3 => {
      if (isClosed) throw new EtcdFailure("lost", "connection lost");
      const client = new Etcd3(options);
      clients.add(client);
      return client;
    };
    const { auth, cluster, kv, leaseClient, maintenance } = open();
    // When a watch fails, its client closes the channels of all its calls, so each watch gets a client of its own.
    const watch: LibraryClient["watch"] = async (callOptions) => {
      const client = open();
      const call = taken(await client.watchClient.watch(callOptions)) as WatchCall;
      return call.on("status", () => {
        clients.delete(client);
        client.close();
      });
    };
    const answers: LibraryClient["answers"] = async (request, callOptions) => {
      const result: unknown = await kv.range(request, callOptions).catch((error: unknown) => new Failed(error));
      return !(result instanceof Failed) || failureOf(result.error).kind === "answered";
    };
    return { auth, cluster, kv, leaseClient, maintenance, watch, answers };
  };
  return {
    async call(timeoutMs, extra, work) {
      const deadline = clock.wall() + timeoutMs;
      try {
        return taken(await work((made ??= make()), { deadline, ...extra }));
      } catch (error) {
        const failure = failureOf(error);
        // etcd cancels a call at its deadline, and that can arrive before our own timer fires.
        const isTimedOut = clock.wall() >= deadline && /CANCELLED/.test(messageOf(failure.cause));
        throw isTimedOut ? new EtcdFailure("silent", "no answer", { cause: failure.cause }) : failure;
      }
    },
    close() {
      isClosed = true;
      for (const client of clients) client.close();
      clients.clear();
    },
  };
}

/** The library would fetch tokens over channels of its own, which know nothing of the certificate's name. */
export function withToken(token: string): CallOptions {
  const addToken: Interceptor = (options, nextCall) =>
    new InterceptingCall(nextCall(options), {
      start(metadata, _listener, next) {
        metadata.set("token", token);
        next(metadata, {
          // At these exact words the library resends the call until its deadline, whatever its retry policy says.
          onReceiveStatus: (status, pass) =>
            pass({ ...status, details: status.details.replace(/etcdserver(?=: invalid auth token)/, "auth") }),
        });
      },
    });
  return { interceptors: [addToken] };
}

function credentialsOf({ ca, cert, key }: TlsFiles): NonNullable<IOptions["credentials"]> {
  return {
    // Without a custom CA the system's are used, which the library's types don't allow for.
    rootCertificate: ca as Buffer,
    ...(cert ? { certChain: cert } : {}),
    ...(key ? { privateKey: key } : {}),
  };
}
