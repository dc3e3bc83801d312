/** A login only crosses the network unencrypted if the environment file says so: by `tls: false`, or by `http://`. */
import { endpointsWithoutScheme, type Environment } from "../environment/index.ts";
import { isLoopback } from "./network.ts";

interface TlsFiles {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** The settings of a server that is named by host and port. */
interface Server {
  readonly tls?: TlsFiles | false | undefined;
  readonly username?: unknown;
  readonly token?: unknown;
  readonly credentials?: unknown;
  readonly sasl?: unknown;
}

/**
 * The TLS settings in force; undefined if the connections are not encrypted. Without the key `tls`, a login to another
 * machine gets verified TLS.
 *
 * @param addresses each is a `host:port`, or a host
 */
export function tlsInForce(server: Server, addresses: readonly string[]): TlsFiles | undefined {
  if (server.tls !== undefined) return server.tls || undefined;
  const logsIn = (server.username ?? server.token ?? server.credentials ?? server.sasl) !== undefined;
  return logsIn && addresses.some((address) => isRemote(`http://${address}`)) ? {} : undefined;
}

/** For a connection that failed, and that only used TLS by default: the lines that the file may lack. */
export function defaultTlsAdvice(key: string, server: Server, addresses: readonly string[]): string | undefined {
  if (server.tls !== undefined || !tlsInForce(server, addresses)) return undefined;
  return `a login to another machine uses verified TLS by default; under ${key}, add "tls: { ca: ca.pem }" for your own CA, or "tls: false" to send the login unencrypted`;
}

/**
 * Refuses an etcd password that would be sent unencrypted only because the endpoints have no scheme. Such endpoints
 * can't default to https: the undo of a stored run has to reach them as the run did.
 */
export function plainEtcdLoginRefusals({ etcd }: Pick<Environment, "etcd">): string[] {
  const plain = etcd?.password === undefined || etcd.tls ? [] : endpointsWithoutScheme(etcd).filter(isRemote);
  if (plain.length === 0) return [];
  return [
    `the password for etcd would be sent unencrypted; under etcd, add "tls: {}" or "tls: { ca: ca.pem }", or accept that with "endpoints: [${etcd!.endpoints.join(", ")}]"`,
  ];
}

function isRemote(url: string): boolean {
  const parsed = URL.parse(url);
  return !parsed || !isLoopback(parsed);
}
