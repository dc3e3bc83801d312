/**
 * Resolves names as curl does on this machine, but without `getaddrinfo` where that is possible. That call can't be
 * cancelled, and Node runs only two at a time: while a drill has DNS down, probes would hold up the lookups of an undo.
 */
import { lookup, Resolver } from "node:dns/promises";
import { isIP } from "node:net";
import { hasCode, messageOf } from "../../core/index.ts";
import type { DnsClient } from "../network.ts";
import type { Variables } from "../proxy.ts";
import { inHostsFile, searchList, sourcesFor, type Source } from "./system-files.ts";

/**
 * Datagrams get lost, so a query that gets no answer in 500 ms is retried twice, doubling the timeout each time. The
 * total is below the default request timeout, so that requests can report that DNS was the cause.
 */
const retries = { timeout: 500, tries: 3 };

/** @param server takes the place of this machine's name servers and search domains, but not of its hosts file */
export function connectDns(server: string | undefined, variables: Variables = {}): DnsClient {
  return {
    async addresses(host, signal) {
      signal?.throwIfAborted();
      if (isIP(host)) return [host];
      const name = host.toLowerCase();
      // RFC 6761: these are loopback, whatever a name server says.
      if (/(^|\.)localhost\.?$/.test(name)) return ["127.0.0.1", "::1"];
      try {
        return (await resolve(name, { server, variables, signal })).toSorted();
      } catch (error) {
        signal?.throwIfAborted();
        throw new Error(`${host}: ${messageOf(error)}`, { cause: error });
      }
    },
  };
}

interface Options {
  readonly server: string | undefined;
  readonly variables: Variables;
  readonly signal: AbortSignal | undefined;
}

async function resolve(name: string, options: Options): Promise<string[]> {
  const { server, signal } = options;
  const sources: Source[] = server === undefined ? await sourcesFor(name) : ["files", "dns"];
  let failure: Error | undefined;
  for (const source of sources) {
    if (source === "system") {
      // It would wait for the same servers again.
      if (hasCode(failure, "ETIMEOUT")) break;
      return systemLookup(name, signal);
    }
    const found =
      source === "files"
        ? await inHostsFile(name)
        : await query(name, options).catch((error: Error) => {
            failure = error;
            return [];
          });
    signal?.throwIfAborted();
    if (found.length > 0) return found;
  }
  if (failure) throw failure;
  return [];
}

async function query(name: string, { server, variables, signal }: Options): Promise<string[]> {
  let candidates = server === undefined ? await searchList(name, variables) : [name];
  // One resolver per query: cancelling one must not cancel the others, and none has a cache from before.
  const resolver = new Resolver(retries);
  if (server !== undefined) resolver.setServers([server]);
  const cancel = (): void => resolver.cancel();
  signal?.addEventListener("abort", cancel, { once: true });
  try {
    let failure: Error | undefined;
    while (candidates.length > 0) {
      signal?.throwIfAborted();
      const candidate = candidates.shift()!;
      try {
        return await recordsOf(candidate, resolver);
      } catch (error) {
        if (isNoAddress(error)) continue;
        // A lost answer must not send requests to whatever has the next name.
        if (hasCode(error, "ETIMEOUT")) throw error;
        failure = error as Error;
        // As in glibc, a server that refuses one search domain ends the search.
        if (hasCode(error, "EREFUSED") && candidate !== name) candidates = candidates.filter((one) => one === name);
      }
    }
    if (failure) throw failure;
    return [];
  } finally {
    signal?.removeEventListener("abort", cancel);
  }
}

async function recordsOf(name: string, resolver: Resolver): Promise<string[]> {
  try {
    return await resolver.resolve4(name);
  } catch (error) {
    // The name exists, but has other records.
    if (hasCode(error, "ENODATA")) return resolver.resolve6(name);
    throw error;
  }
}

/** By name. The thread pool belongs to the process, and so does this. */
const pending = new Map<string, Promise<string[]>>();

/** Calls `getaddrinfo` for one name at a time, which leaves a thread for other clients' lookups, and two for files. */
async function systemLookup(name: string, signal: AbortSignal | undefined): Promise<string[]> {
  signal?.throwIfAborted();
  const found =
    pending.get(name) ??
    Promise.allSettled(pending.values())
      .then(() => systemAddresses(name))
      .finally(() => pending.delete(name));
  pending.set(name, found);
  const aborted = Promise.withResolvers<never>();
  const abort = (): void => aborted.reject(signal!.reason);
  signal?.addEventListener("abort", abort, { once: true });
  try {
    return await Promise.race([found, aborted.promise]);
  } finally {
    signal?.removeEventListener("abort", abort);
  }
}

async function systemAddresses(name: string): Promise<string[]> {
  try {
    const all = await lookup(name, { all: true });
    const ipv4 = all.filter(({ family }) => family === 4);
    return [...new Set((ipv4.length > 0 ? ipv4 : all).map(({ address }) => address))];
  } catch (error) {
    if (isNoAddress(error)) return [];
    throw error;
  }
}

function isNoAddress(error: unknown): boolean {
  return hasCode(error, "ENOTFOUND", "ENODATA");
}
