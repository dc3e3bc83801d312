import { lookup, Resolver } from "node:dns/promises";
import { isIP } from "node:net";
import { messageOf } from "../core/index.ts";

export interface DnsClient {
  /**
   * A name's IPv4 addresses, or its IPv6 addresses if it has no others, sorted; empty if it has none. We never cache
   * them.
   *
   * @throws when the name server doesn't answer, or the signal aborts
   */
  addresses(name: string, signal?: AbortSignal): Promise<string[]>;
}

/**
 * Datagrams get lost, so a query that gets no answer in 500 ms is retried twice, doubling the timeout each time. The
 * total is below the default request timeout, so that requests can report that DNS was the cause.
 */
const patience = { timeout: 500, tries: 3 };

/**
 * Queries the environment's name server, or the system's if it names none. In that case, a name that no server knows is
 * also tried with the system resolver (`/etc/hosts` and the like).
 */
export function connectDns(server: string | undefined): DnsClient {
  return {
    async addresses(name, signal) {
      signal?.throwIfAborted();
      if (isIP(name)) return [name];
      // One resolver per query: cancelling one must not cancel the others.
      const resolver = new Resolver(patience);
      if (server !== undefined) resolver.setServers([server]);
      const cancel = (): void => resolver.cancel();
      signal?.addEventListener("abort", cancel, { once: true });
      try {
        return (await addressesAt(resolver, name)).sort();
      } catch (error) {
        signal?.throwIfAborted();
        // Not after a timeout: the system resolver would wait for the same servers, and block a thread needed for file
        // I/O.
        if (server === undefined && (isNoAddress(error) || isNoServer(error))) return await systemAddresses(name);
        if (isNoAddress(error)) return [];
        throw new Error(`${name}: ${messageOf(error)}`, { cause: error });
      } finally {
        signal?.removeEventListener("abort", cancel);
      }
    },
  };
}

async function addressesAt(resolver: Resolver, name: string): Promise<string[]> {
  try {
    return await resolver.resolve4(name);
  } catch (error) {
    // The name exists, but has other records.
    if (codeOf(error) === "ENODATA") return resolver.resolve6(name);
    throw error;
  }
}

async function systemAddresses(name: string): Promise<string[]> {
  try {
    return (await lookup(name, { all: true })).map(({ address }) => address).sort();
  } catch (error) {
    if (isNoAddress(error)) return [];
    throw new Error(`${name}: ${messageOf(error)}`, { cause: error });
  }
}

function isNoAddress(error: unknown): boolean {
  return ["ENOTFOUND", "ENODATA"].includes(codeOf(error));
}

function isNoServer(error: unknown): boolean {
  return codeOf(error) === "ECONNREFUSED";
}

function codeOf(error: unknown): string {
  const { code } = (error ?? {}) as { code?: unknown };
  return typeof code === "string" ? code : "";
}
