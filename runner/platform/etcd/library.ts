import { checkServerIdentity } from "node:tls";
import type { ChannelCredentials } from "@grpc/grpc-js";
import type { Etcd3, IOptions } from "etcd3";
import type { Clock } from "../../core/index.ts";
import { nameOf, portOf } from "../network.ts";
import { failureOf } from "./failure.ts";
import type { TlsFiles } from "./session.ts";

type CallOptions = NonNullable<Parameters<Etcd3["kv"]["put"]>[1]>;
type Interceptor = NonNullable<CallOptions["interceptors"]>[number];

/** The library's raw calls, without Put and Status, which only session.ts makes. */
export interface LibraryClient extends Pick<Etcd3, "auth" | "cluster" | "leaseClient" | "watchClient"> {
  readonly kv: Omit<Etcd3["kv"], "put">;
  readonly maintenance: Omit<Etcd3["maintenance"], "status">;
}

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
export function taken<T>(result: T | Failed): T {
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
function expectAddress(
  client: Etcd3,
  credentials: Modules["credentials"],
  address: string,
  tls: TlsFiles | undefined,
): void {
  const { pool } = client as unknown as { pool: { hosts: { channelCredentials: ChannelCredentials }[] } };
  const checked = credentials.createSsl(tls?.ca, tls?.key, tls?.cert, {
    checkServerIdentity: (_name, certificate) => checkServerIdentity(address, certificate),
  });
  for (const host of pool.hosts) host.channelCredentials = checked;
}

interface LibraryInput {
  readonly endpoint: URL;
  readonly address: string;
  readonly tls: TlsFiles | undefined;
  readonly clock: Clock;
  readonly userAgent: string;
}

type Modules = Pick<typeof import("etcd3"), "Etcd3"> & Pick<typeof import("@grpc/grpc-js"), "credentials">;

export async function loadLibrary(): Promise<(input: LibraryInput) => Library> {
  const [{ Etcd3 }, { credentials }] = await Promise.all([import("etcd3"), import("@grpc/grpc-js")]);
  return (input) => libraryAt({ Etcd3, credentials }, input);
}

function libraryAt(
  { Etcd3: Client, credentials }: Modules,
  { endpoint, address, tls, clock, userAgent }: LibraryInput,
): Library {
  let made: Etcd3 | undefined;
  const name = nameOf(endpoint);
  const isSecure = endpoint.protocol === "https:";
  const make = (): Etcd3 => {
    const host = address.includes(":") ? `[${address}]` : address;
    const client = new Client({
      hosts: `${endpoint.protocol}//${host}:${portOf(endpoint)}`,
      ...(tls && isSecure ? { credentials: credentialsOf(tls) } : {}),
      faultHandling: { host: () => handOver as never, global: passThrough as never },
      grpcOptions: {
        ...channelOptions,
        // The name that the member's certificate must have, since we dial an IP address.
        "grpc.ssl_target_name_override": name ?? noName,
        "grpc.default_authority": endpoint.host,
        "grpc.primary_user_agent": userAgent,
        // Connections are shared between channels of equal options: a new dial must not get the old, hung connection.
        "firedrill.dial": (dials += 1),
      },
    });
    if (name === undefined && isSecure) expectAddress(client, credentials, address, tls);
    return client;
  };
  return {
    async call(timeoutMs, extra, work) {
      let result: Awaited<ReturnType<typeof work>> | Failed;
      try {
        result = await work((made ??= make()), { deadline: clock.wall() + timeoutMs, ...extra });
      } catch (error) {
        throw failureOf(error);
      }
      return taken(result);
    },
    close: () => made?.close(),
  };
}

/** The library would fetch tokens over channels of its own, which know nothing of the certificate's name. */
export function withToken(token: string): CallOptions {
  const addToken: Interceptor = (options, nextCall) => {
    const call = nextCall(options) as ReturnType<Interceptor>;
    const start = call.start.bind(call);
    call.start = (metadata, listener) => {
      metadata.set("token", token);
      start(metadata, listener);
    };
    return call;
  };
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
