import { hostOf, portOf } from "../network.ts";
import { inCluster, type Environment } from "../../environment/index.ts";
import {
  certificateIn,
  orNothing,
  seenOn,
  whyOursRefused,
  whyRefused,
  whyUntrusted,
  type SeenCertificate,
  type WrittenCredential,
} from "../tls.ts";
import { writtenLogin, type LoadedKubeconfig } from "./config.ts";
import { endOfToken } from "../token.ts";
import { singleUseAgent } from "./transport.ts";
import { request } from "node:https";
import type { TLSSocket } from "node:tls";

const ends = {
  server: "the API server",
  ca: "the certificate-authority of the kubeconfig",
  cert: "client-certificate in the kubeconfig",
};

/**
 * The certificates of an API server and of the kubeconfig's user, as a connection to that server shows them. None
 * without TLS.
 */
export async function certificatesOf(config: LoadedKubeconfig, signal: AbortSignal): Promise<SeenCertificate[]> {
  const { protocol, host } = new URL(config.cluster.server);
  if (protocol !== "https:") return [];
  const { user } = config;
  // A plugin's certificate renews itself, often every hour.
  const isWritten = Boolean(user.certData ?? user.certFile);
  return onConnection(config, signal, (socket) =>
    seenOn(socket, host, ["api-server", isWritten ? "kubeconfig" : undefined]),
  );
}

/** Why the API server's certificate isn't trusted; undefined when it is, or can't be seen. */
export async function whyServerUntrusted(
  config: LoadedKubeconfig,
  nowMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    return await onConnection(config, signal, (socket) => whyUntrusted(socket, ends, nowMs));
  } catch (error) {
    return whyRefused(error as Error, undefined, ends, nowMs);
  }
}

/**
 * An API server accepts any certificate in the handshake, then answers 401 without a reason. Undefined if a token is
 * sent as well.
 */
export async function whyUserRefused(config: LoadedKubeconfig, nowMs: number): Promise<string | undefined> {
  const { headers, tls } = await config.authenticate();
  const hasToken = headers["Authorization"]?.startsWith("Bearer ");
  return hasToken ? undefined : whyOursRefused(Buffer.from(tls.cert!), ends, nowMs);
}

/**
 * Inspects a connection that takes the same route as all requests, including proxies. It skips verification, since an
 * expired certificate must be seen too. That is safe as long as nothing of value is sent: no token, and no request
 * except for the version.
 */
async function onConnection<T>(
  config: LoadedKubeconfig,
  signal: AbortSignal,
  look: (socket: TLSSocket) => T,
): Promise<T> {
  const url = new URL(config.cluster.server);
  const { tls } = await config.authenticate();
  const agent = await singleUseAgent(config.cluster, { ...tls, rejectUnauthorized: false });
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const asked = request({ host: hostOf(url), port: portOf(url), path: "/version", agent, signal });
  asked.on("socket", (socket) => void socket.once("secureConnect", () => resolve(look(socket as TLSSocket))));
  asked.on("error", reject).end();
  try {
    return await promise;
  } finally {
    asked.destroy();
  }
}

/**
 * The static credential of the kubeconfig's user; if there are two, the one that lasts longer.
 *
 * @returns undefined if a plugin, a provider or a token file renews it, or it states no expiry
 */
export async function kubeconfigCredential({
  kubeconfig,
  context,
}: NonNullable<Environment["kubernetes"]>): Promise<WrittenCredential | undefined> {
  const written = kubeconfig === inCluster ? undefined : await orNothing(() => writtenLogin(kubeconfig, context));
  if (!written) return undefined;
  const { token, certData, certFile } = written;
  const whose = `of context ${context} in ${kubeconfig}`;
  const pem = certData === undefined ? certFile : Buffer.from(certData, "base64");
  const shown = [
    ...(token === undefined ? [] : [{ says: `the token ${whose}`, endsMs: endOfToken(token) }]),
    ...(pem === undefined ? [] : [await certificateIn(pem, `the client certificate ${whose}`)]),
  ];
  const last = shown.toSorted((a, b) => (b?.endsMs ?? Infinity) - (a?.endsMs ?? Infinity))[0];
  return last?.endsMs === Infinity ? undefined : last;
}
