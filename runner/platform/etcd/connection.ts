import { FileRefused, readWhole } from "../../../scenarios/read-file.ts";
import { ExpectedError, messageOf, withDeadline, type Clock, type Mask } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { portOf } from "./address.ts";
import { anyCluster, isCluster, type EtcdSelf } from "./data.ts";
import { failureOf, otherCluster, TlsFailure, type EtcdFailure } from "./failure.ts";
import { loadLibrary, withToken, type EtcdCall } from "./library.ts";
import { decodeStatus, encodePut } from "./messages.ts";
import { tokensOf, type Login } from "./tokens.ts";
import { nameOf, openGrpcSession, type TlsFiles } from "./grpc-session.ts";
import { whyTlsFails, whyUnusable } from "../tls-failure.ts";

type EtcdEnvironment = NonNullable<Environment["etcd"]>;

/**
 * One address of one member. It never dials elsewhere and never retries. All methods throw EtcdFailure, including when
 * a member of another cluster answers: one that lost its data may come back as a separate cluster, with the same
 * address and member id.
 *
 * The frequent calls, writes and status, use a bare HTTP/2 session, at half the library's cost. The library handles the
 * rest, on its own connection, dialled on first use.
 */
export interface EtcdConnection {
  /** Resolves when the member responds at all, even just to demand a token: issuing one needs a quorum. */
  greet(timeoutMs: number): Promise<void>;
  status(timeoutMs: number): Promise<EtcdSelf>;
  put(key: Buffer, value: Buffer, timeoutMs: number): Promise<void>;
  ask<T>(timeoutMs: number, call: EtcdCall<T>): Promise<T>;
  /** Whether it is known to be broken. */
  isLost(): boolean;
  /** Calls in flight still get their answers. */
  close(): void;
}

/**
 * Dials `address`, which is one of `endpoint`'s: the first call waits for the connection. The TLS files are read each
 * time, as they are renewed while a drill runs.
 */
export type EtcdDialler = (endpoint: URL, address: string) => Promise<EtcdConnection>;

/**
 * Loads the library (only here: it takes half a second) and reads the TLS files a first time.
 *
 * @throws ExpectedError when a TLS file can't be read
 */
export async function etcdDialler(
  etcd: EtcdEnvironment,
  { clock, userAgent, mask }: { readonly clock: Clock; readonly userAgent: string; readonly mask: Mask },
): Promise<EtcdDialler> {
  const readFiles = async (): Promise<TlsFiles | undefined> => {
    const tls = await readTls(etcd);
    if (tls?.key) mask.add(tls.key.toString(), { of: "etcd.tls.key" });
    return tls;
  };
  const [libraryAt] = await Promise.all([loadLibrary(), readFiles()]);
  const login: Login = {};
  /** Members that have answered before, and so use the protocol that their endpoint says. */
  const greeted = new Set<string>();
  return async (endpoint, address) => {
    const tls = await readFiles();
    const session = openGrpcSession({ endpoint, address, port: portOf(endpoint), tls, clock, userAgent });
    const library = libraryAt({ endpoint, address, tls, clock, userAgent });
    const tokens = tokensOf(etcd.username, clock, login, async (timeoutMs) => {
      const request = { name: etcd.username ?? "", password: etcd.password ?? "" };
      const { token } = await library.call(timeoutMs, {}, (client, options) =>
        client.auth.authenticate(request, options),
      );
      mask.add(token, { of: "the token that etcd gave" });
      return token;
    });
    const explained = async (failure: EtcdFailure): Promise<EtcdFailure> => {
      const isPlain = endpoint.protocol !== "https:";
      const mayBeTls = failure instanceof TlsFailure || (failure.kind === "lost" && !greeted.has(endpoint.host));
      if (!mayBeTls) return failure;
      const dial = {
        host: address,
        port: portOf(endpoint),
        servername: nameOf(endpoint),
        ALPNProtocols: ["h2"],
        ...tls,
        isPlain,
      };
      const ends = {
        server: "the member",
        ca: etcd.tls?.ca ?? "Node's CAs",
        cert: etcd.tls?.cert ?? "etcd.tls.cert and key",
      };
      const why = await withDeadline(clock, lookTimeoutMs, "TLS", (late) =>
        whyTlsFails(dial, ends, clock.wall(), late),
      ).catch(() => undefined);
      return why === undefined ? failure : new TlsFailure(`TLS: ${why}`, { cause: failure });
    };
    /** A process belongs to one cluster for its whole life, so one check per connection is enough. */
    let isKnown = etcd.clusterId === anyCluster;
    const status = async (timeoutMs: number, token: string | undefined): Promise<EtcdSelf> => {
      const self = decodeStatus(await session.ask(paths.status, nothing, timeoutMs, token));
      if (etcd.clusterId !== anyCluster && !isCluster(etcd.clusterId, self.clusterId))
        throw otherCluster(self.clusterId);
      isKnown = true;
      return self;
    };
    /** Newer versions only reveal their cluster id to a caller with a token, and to some users not even then. */
    const toOurs = <T>(
      timeoutMs: number,
      question: (leftMs: number, token: string | undefined) => Promise<T>,
    ): Promise<T> =>
      tokens.always(timeoutMs, async (leftMs, token) => {
        if (isKnown) return question(leftMs, token);
        const untilMs = clock.now() + leftMs;
        await status(leftMs, token).catch((error: unknown) => {
          if (!/permission denied/.test(messageOf(error))) throw error;
          isKnown = true;
        });
        return question(untilMs - clock.now(), token);
      });
    return {
      async greet(timeoutMs) {
        try {
          await status(timeoutMs, undefined);
        } catch (error) {
          const failure = failureOf(error);
          if (failure.kind !== "answered") throw await explained(failure);
        }
        greeted.add(endpoint.host);
      },
      // Most versions answer without a token, even while no token can be issued.
      status: (timeoutMs) => tokens.whereWanted(timeoutMs, status),
      put: (key, value, timeoutMs) =>
        toOurs(timeoutMs, async (leftMs, token) => {
          await session.ask(paths.put, encodePut(key, value), leftMs, token);
        }),
      ask: (timeoutMs, work) =>
        toOurs(timeoutMs, (leftMs, token) => library.call(leftMs, token === undefined ? {} : withToken(token), work)),
      isLost: () => session.isLost(),
      close() {
        session.close();
        library.close();
      },
    };
  };
}

/** For the extra connection that diagnoses a TLS failure. */
const lookTimeoutMs = 1000;
/** A bundle of every CA is a few hundred kilobytes. */
const tlsLimitBytes = 4 * 1024 * 1024;
const paths = { status: "/etcdserverpb.Maintenance/Status", put: "/etcdserverpb.KV/Put" } as const;
const nothing = Buffer.alloc(0);

/** @throws ExpectedError when a file can't be read */
export async function readTls({ tls }: Pick<EtcdEnvironment, "tls">): Promise<TlsFiles | undefined> {
  if (!tls) return undefined;
  const [ca, cert, key] = await Promise.all([
    readFileOf("ca", tls.ca),
    readFileOf("cert", tls.cert),
    readFileOf("key", tls.key),
  ]);
  const why = whyUnusable({ ca, cert, key });
  if (why !== undefined)
    throw new ExpectedError(
      `environment: etcd.tls: ${why}; check ${[tls.ca, tls.cert, tls.key].filter((path) => path !== undefined).join(", ")}`,
    );
  return { ca, cert, key };
}

async function readFileOf(key: string, path: string | undefined): Promise<Buffer | undefined> {
  if (path === undefined) return undefined;
  try {
    return await readWhole(path, tlsLimitBytes);
  } catch (error) {
    if (!(error instanceof FileRefused)) throw error;
    throw new ExpectedError(`environment: etcd.tls.${key} is ${path}, which ${error.message}`, undefined, {
      cause: error,
    });
  }
}
