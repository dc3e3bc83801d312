import {
  connect as connectTcp,
  isIP,
  type LookupFunction,
  type OnReadOpts,
  type Socket,
  type TcpNetConnectOpts,
} from "node:net";
import { connect as connectTls, createSecureContext } from "node:tls";
import { readText } from "../../../scenarios/read-file.ts";
import { asBadFile, withDeadline, type Clock } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { hostOf, knock, lookupBy, portOf, type DnsClient } from "../network.ts";
import type { Patterns } from "../patterns.ts";
import { pemLimitBytes } from "../tls.ts";
import { acrossAddresses } from "./addresses.ts";
import { openConnections, type Connections } from "./connections.ts";
import { expectationOf, mostHeard, type RequestSpec, type Sender } from "./request.ts";

export interface HttpClient {
  /**
   * A sender for requests of this kind, with its own connections. The caller closes it.
   *
   * @param hears whether it reports each response, not just its outcome
   */
  sender(spec: RequestSpec, hears?: boolean): Sender;
}

export interface HttpClientOptions {
  readonly dns: DnsClient;
  readonly clock: Clock;
  readonly userAgent: string;
  readonly patterns: Patterns;
}

/**
 * Sends requests only to hosts that the environment lists: the guard has already refused any others.
 *
 * @throws ExpectedError when the certificates can't be read
 */
export async function connectHttp(
  { ca }: NonNullable<Environment["traffic"]>,
  { dns, clock, userAgent, patterns }: HttpClientOptions,
): Promise<HttpClient> {
  const trusted = ca === undefined ? undefined : await readCertificates(ca);
  const lookup = lookupBy(dns, clock);
  return {
    sender: (spec, hears = false) => httpSender(spec, { lookup, userAgent, patterns, clock, ca: trusted, hears }),
  };
}

async function readCertificates(file: string): Promise<string> {
  return readText(file, pemLimitBytes).catch(asBadFile(`environment: traffic.ca is ${file}, which`));
}

export interface SenderOptions {
  readonly lookup: LookupFunction;
  readonly userAgent: string;
  readonly patterns: Pick<Patterns, "matches">;
  readonly clock: Clock;
  /** The CA certificates to trust for https, in PEM; by default Node's own. */
  readonly ca?: string | undefined;
  readonly hears?: boolean;
}

/** The rest of a body is ignored. */
const mostBodyBytes = 1_048_576;
const knockTimeoutMs = 2_000;

/** Sends one kind of request over connections of its own. Redirects are not followed. */
export function httpSender(
  spec: RequestSpec,
  { lookup, userAgent, patterns, clock, ca, hears = false }: SenderOptions,
): Sender {
  const expectation = expectationOf(spec, patterns);
  const isRead = expectation.readsBody || hears;
  const openPool = (own: LookupFunction): Connections =>
    openConnections({
      connect: connector(spec, own, ca),
      request: requestText(spec, userAgent),
      reuse: spec.connection,
      mostBodyBytes: isRead ? mostBodyBytes : 0,
      clock,
    });
  const { port } = targetOf(new URL(spec.url), spec.proxy);
  const connections = acrossAddresses(lookup, openPool, (address) =>
    withDeadline(clock, knockTimeoutMs, address, (signal) => knock(address, port, signal)),
  );
  return {
    send: (done, isBehind, sentTo) =>
      connections.ask(
        (what) => {
          if (typeof what === "string") return done(what);
          const { status } = what;
          const body = isRead ? Buffer.from(what.body, "latin1").toString() : "";
          const outcome = expectation.outcomeOf(status, body);
          if (hears) done(outcome, { status, body: body.slice(0, mostHeard) });
          else done(outcome);
        },
        isBehind,
        sentTo,
      ),
    close: () => connections.close(),
  };
}

function connector(
  { url: address, proxy, serverName }: RequestSpec,
  lookup: LookupFunction,
  ca: string | undefined,
): (onread: OnReadOpts) => Socket {
  const url = new URL(address);
  const to: TcpNetConnectOpts = {
    ...targetOf(url, proxy),
    lookup,
    // One address per connection: silently trying the next one would hide that the first is dead.
    autoSelectFamily: false,
    noDelay: true,
    // So that idle connections to a machine that died are closed before a request uses them.
    keepAlive: true,
    keepAliveInitialDelay: 1_000,
  };
  if (url.protocol !== "https:") return (onread) => connectTcp({ ...to, onread });
  const secureContext = createSecureContext({ ca });
  const host = hostOf(url);
  // No server name is sent for an IP address; the certificate must then be for that address.
  const servername = serverName ?? (isIP(host) === 0 ? host : "");
  /** Lets the next connection skip a full handshake. */
  let session: Buffer | undefined;
  return (onread) => {
    // @types/node lacks some of these for TLS.
    const options = { ...to, onread, secureContext, servername, ...(session && { session }) };
    return connectTls(options)
      .on("session", (next) => (session = next))
      .on("error", () => (session = undefined));
  };
}

/**
 * The whole request, a character for each byte. To a proxy, its first line has the whole address (the absolute form of
 * RFC 9112, 3.2.2), by which linkerd 1.x and other HTTP proxies route.
 */
function requestText(
  { url: address, method, headers, body = "", connection, proxy }: RequestSpec,
  userAgent: string,
): string {
  const url = new URL(address);
  const bytes = Buffer.from(body);
  const own = lowerCased(headers);
  const isChunked = /\bchunked\s*$/i.test(own["transfer-encoding"] ?? "");
  const all = {
    host: url.host,
    "user-agent": userAgent,
    ...(isChunked || (method === "GET" && bytes.length === 0) ? {} : { "content-length": bytes.length }),
    ...own,
    connection: connection === "close" ? "close" : "keep-alive",
  };
  const lines = [
    `${method} ${proxy === undefined ? "" : url.origin}${url.pathname}${url.search} HTTP/1.1`,
    ...Object.entries(all).map(([name, value]) => `${name}: ${value}`),
  ];
  const text = bytes.toString("latin1");
  const chunk = text === "" ? "" : `${bytes.length.toString(16)}\r\n${text}\r\n`;
  return `${lines.join("\r\n")}\r\n\r\n${isChunked ? `${chunk}0\r\n\r\n` : text}`;
}

function targetOf(url: URL, proxy: string | undefined): { host: string; port: number } {
  if (proxy === undefined) return { host: hostOf(url), port: portOf(url) };
  const colon = proxy.lastIndexOf(":");
  return { host: proxy.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(proxy.slice(colon + 1)) };
}

function lowerCased(headers: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
}
