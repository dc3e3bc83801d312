import { once } from "node:events";
import { Agent as HttpsAgent } from "node:https";
import type { Socket } from "node:net";
import { checkServerIdentity, connect, createSecureContext, type PeerCertificate } from "node:tls";
import { callbackify } from "node:util";
import type { Cluster } from "@kubernetes/client-node";
import { HttpsProxyAgent } from "hpagent";
import { Agent, buildConnector, fetch, ProxyAgent, type Dispatcher, type RequestInit, type Response } from "undici";
import { hostOf, nameOf } from "../network.ts";
import type { TlsOptions } from "./authentication.ts";

/** One of the servers behind the kubeconfig's address. */
export interface ServerAddress {
  readonly ip: string;
  readonly port: number;
}

/** The connections to one API server, direct or through its proxy. */
export interface Transport {
  /**
   * The same pool for as long as the certificates stay the same.
   *
   * @param via connects there instead, without a proxy; the server must still prove the kubeconfig's name
   */
  dispatcher(tls: TlsOptions, via?: ServerAddress): Dispatcher;
  close(): Promise<void>;
}

/**
 * No HTTP/2, which API servers would choose. undici resets a stream whose body is still in flight without telling the
 * server; when that stream's turn comes, Node writes empty frames for it forever, in one native call that takes all
 * memory. Also, all requests would share one connection, so an undo could be stuck with a hung watch.
 */
const http1 = { allowH2: false } as const;

/** As in client-go. undici's 60 s would race with the idle timeout of AWS's load balancers. */
const keepAliveMs = 30_000;

export function openTransport(cluster: Cluster): Transport {
  const routes = new Map<string, Transport>();
  return {
    dispatcher(tls, via) {
      const key = via ? `${via.ip} ${via.port}` : "";
      if (!routes.has(key))
        routes.set(
          key,
          keepPool((given) => (via ? createDirectPool(cluster, given, via) : createPool(cluster, given))),
        );
      return routes.get(key)!.dispatcher(tls);
    },
    async close() {
      await Promise.all([...routes.values()].map((route) => route.close()));
    },
  };
}

function keepPool(create: (tls: TlsOptions) => Dispatcher): Transport {
  const pools = new Set<Dispatcher>();
  let kept: { readonly pool: Dispatcher; readonly identity: string } | undefined;
  return {
    dispatcher(tls) {
      const identity = [tls.ca, tls.cert, tls.key].join("\n");
      if (kept?.identity === identity) return kept.pool;
      // A request may be about to use the previous pool, which closes its idle connections by itself.
      const [oldest] = pools;
      if (oldest && oldest !== kept?.pool)
        oldest.close().then(
          () => pools.delete(oldest),
          () => pools.delete(oldest),
        );
      kept = { pool: create(tls), identity };
      pools.add(kept.pool);
      return kept.pool;
    },
    async close() {
      await Promise.all([...pools].map((pool) => pool.destroy()));
    },
  };
}

/** A server's address comes from the cluster, so only the kubeconfig may decide who gets the credentials. */
function verifying({ server }: Cluster, tls: TlsOptions) {
  const url = new URL(server);
  const servername = tls.servername ?? nameOf(url);
  return {
    ...(servername !== undefined && { servername }),
    rejectUnauthorized: true,
    checkServerIdentity: (_host: string, certificate: PeerCertificate) =>
      checkServerIdentity(servername ?? hostOf(url), certificate),
  };
}

function createDirectPool(cluster: Cluster, tls: TlsOptions, via: ServerAddress): Dispatcher {
  const secure = buildConnector({ ...connectOptions(tls), ...verifying(cluster, tls) });
  return new Agent({
    ...http1,
    connect: (to, done) => secure({ ...to, hostname: via.ip, port: String(via.port) }, done),
  });
}

/** Completes a TLS handshake with one server, and sends nothing else. @throws the socket's error, or on an abort */
export async function handshake(
  cluster: Cluster,
  tls: TlsOptions,
  via: ServerAddress,
  signal: AbortSignal,
): Promise<void> {
  const socket = connect({ ...tls, ...verifying(cluster, tls), host: via.ip, port: via.port });
  try {
    await once(socket, "secureConnect", { signal });
  } finally {
    socket.destroy();
  }
}

function connectOptions(tls: TlsOptions) {
  // Without a shared context, each connection parses the certificates again.
  const secureContext = createSecureContext(tls);
  return { ...tls, secureContext, ...http1, keepAlive: true, keepAliveInitialDelay: keepAliveMs };
}

function createPool({ proxyUrl }: Cluster, tls: TlsOptions): Dispatcher {
  const options = connectOptions(tls);
  if (proxyUrl === undefined) return new Agent({ ...http1, connect: options });
  if (!isSocks(proxyUrl)) return new ProxyAgent({ ...http1, uri: proxyUrl, requestTls: options });
  const secure = buildConnector(options);
  return new Agent({
    ...http1,
    connect: (to, done) =>
      callbackify(tunnel)(proxyUrl, `${to.protocol}//${to.host}`, (error, socket) => {
        if (error) return done(error, null);
        if (to.protocol !== "https:") return done(null, socket);
        try {
          secure({ ...to, httpSocket: socket }, done);
        } catch (badKey) {
          socket.destroy();
          done(badKey as Error, null);
        }
      }),
  });
}

/** An agent for a single request by the same route. Unlike undici, `node:https` exposes the request's socket. */
export async function singleUseAgent({ server, proxyUrl }: Cluster, tls: TlsOptions): Promise<HttpsAgent> {
  if (proxyUrl === undefined) return new HttpsAgent(tls);
  if (!isSocks(proxyUrl)) return new HttpsProxyAgent({ ...tls, proxy: proxyUrl });
  return new HttpsAgent({ ...tls, socket: await tunnel(proxyUrl, server) });
}

const isSocks = (proxyUrl: string): boolean => /^socks/i.test(proxyUrl);

async function tunnel(proxyUrl: string, server: string): Promise<Socket> {
  const { socksTunnel } = await import("./socks.ts");
  return (await socksTunnel(new URL(proxyUrl), new URL(server))).setKeepAlive(true, keepAliveMs);
}

let lastStart = Promise.resolve();

/**
 * Starts one request per turn of the event loop. Each may open a TLS connection, and fifty at once would block all
 * probes for a tenth of a second.
 */
export async function pacedFetch(url: URL, init: RequestInit): Promise<Response> {
  // oxlint-disable-next-line no-restricted-globals -- this yields to real sockets, and measures no time
  await (lastStart = lastStart.then(() => new Promise((resolve) => setImmediate(resolve))));
  return fetch(url, init);
}
