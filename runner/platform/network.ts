/** What all clients need of the network: hosts and ports, DNS, whether a port is open, and reading responses. */
import { BlockList, connect, isIP, type LookupFunction } from "node:net";
import { hasCode, messageOf, withDeadline, type Clock } from "../core/index.ts";

/** Whether this machine ran out of something, so that nothing was sent. */
export function isLocalShortage(error: unknown): boolean {
  return hasCode(error, "EMFILE", "ENFILE", "ENOBUFS", "ENOMEM", "EADDRNOTAVAIL");
}

/** The host of a URL, IPv6 without its brackets. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, "");
}

/** Its port; the scheme's own when it names none. */
export function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === "https:" ? 443 : 80));
}

/**
 * The name that the server's certificate must have; undefined if the endpoint is an IP address, which can't be a TLS
 * server name.
 */
export function nameOf(endpoint: URL): string | undefined {
  return isIP(hostOf(endpoint)) === 0 ? endpoint.hostname : undefined;
}

export interface DnsClient {
  /**
   * A name's addresses, sorted; empty if it has none. From DNS, these are its IPv4 addresses, or its IPv6 addresses if
   * it has no others. We never cache them.
   *
   * @throws when the name server doesn't answer, or the signal aborts
   */
  addresses(name: string, signal?: AbortSignal): Promise<string[]>;
}

/** The shortest possible TTL: a changed address is noticed within this time. */
const keptForMs = 1_000;

/** A name that has no address, or that no name server answered for; the code is the same as Node's. */
class NotFound extends Error {
  readonly code = "ENOTFOUND";
}

/**
 * Resolves names for new connections the way the platform's machines do. By default, results are cached for a second, with one
 * lookup per name at a time; failures aren't cached.
 */
export function lookupBy(dns: DnsClient, clock: Clock, cacheMs = keptForMs): LookupFunction {
  const kept = new Map<string, { readonly untilMs: number; readonly addresses: Promise<string[]> }>();

  const addressesOf = (name: string): Promise<string[]> => {
    const found = kept.get(name);
    if (found && clock.now() < found.untilMs) return found.addresses;
    const untilMs = clock.now() + cacheMs;
    const addresses = dns.addresses(name);
    kept.set(name, { untilMs: Infinity, addresses });
    addresses.then(
      () => kept.set(name, { untilMs, addresses }),
      () => kept.delete(name),
    );
    return addresses;
  };
  return (name, options, tell) => {
    const fail = (error: unknown): void => tell(new NotFound(`${name}: ${messageOf(error)}`), "", 4);
    addressesOf(name).then((addresses) => {
      const [address] = addresses;
      if (address === undefined) fail(new Error("no address"));
      else if (options.all)
        tell(
          null,
          addresses.map((one) => ({ address: one, family: isIP(one) })),
        );
      else tell(null, address, isIP(address));
    }, fail);
  };
}

/**
 * Opens a TCP connection and closes it again: a very cheap check that something is listening.
 *
 * @throws the socket's error; the signal's reason
 */
export async function knock(address: string, port: number, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const socket = connect({ host: address, port }, resolve).on("error", reject);
  const abort = (): void => reject(signal.reason as Error);
  signal.addEventListener("abort", abort, { once: true });
  try {
    await promise;
  } finally {
    signal.removeEventListener("abort", abort);
    socket.destroy();
  }
}

/** Of a name's addresses, those that a probe has to ask. */
export type AddressFilter = (addresses: readonly string[]) => Promise<readonly string[]>;

const knockTimeoutMs = 2_000;

/**
 * Leaves out IPv4 or IPv6 if only the other one worked at the start. A name such as `localhost` has both, while its
 * server often listens on one, and clients fall back without a failure.
 */
export function workingFamilies(port: number, clock: Clock): AddressFilter {
  const working = new Set<number>();
  let trying: Promise<unknown> | undefined;
  const tryAddress = async (address: string): Promise<void> => {
    await withDeadline(clock, knockTimeoutMs, address, (signal) => knock(address, port, signal));
    working.add(isIP(address));
  };
  return async (addresses) => {
    if (addresses.every((address) => isIP(address) === isIP(addresses[0]!))) return addresses;
    // If nothing accepts, the request goes ahead and reports why, and the next connection tries again.
    await (trying ??= Promise.any(addresses.map(tryAddress)).catch(() => (trying = undefined)));
    return working.size === 0 ? addresses : addresses.filter((address) => working.has(isIP(address)));
  };
}

const loopback = new BlockList();
loopback.addSubnet("127.0.0.0", 8);
loopback.addAddress("::1", "ipv6");

export function isLoopback(url: URL): boolean {
  const host = hostOf(url);
  const family = isIP(host);
  return family === 0 ? /^(.+\.)?localhost$/.test(host) : loopback.check(host, family === 6 ? "ipv6" : "ipv4");
}

const newline = 0x0a;

/**
 * The lines of a byte stream, as they arrive; an incomplete last line is dropped. Reads more only when the previous
 * line has been consumed, so that a faster server has to wait.
 */
export async function* linesOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  // The pieces of an unfinished line: an object may be long, and arrive in many chunks.
  let begun: Uint8Array[] = [];
  for await (const chunk of bytes) {
    let from = 0;
    for (let end = chunk.indexOf(newline); end >= 0; end = chunk.indexOf(newline, from)) {
      const line = Buffer.concat([...begun, chunk.subarray(from, end)]).toString();
      begun = [];
      from = end + 1;
      if (line.trim() !== "") yield line;
    }
    if (from < chunk.length) begun.push(chunk.subarray(from));
  }
}

/**
 * A monitoring service rejects the query or our credentials. Asking again won't help, whatever state the platform is
 * in.
 */
export class QueryRefused extends Error {
  override readonly name = "QueryRefused";
}
