import { isIP, type LookupFunction } from "node:net";
import { messageOf, type Clock } from "../core/index.ts";
import type { DnsClient } from "./dns.ts";

/** The shortest possible TTL: a changed address is noticed within this time. */
const keptForMs = 1_000;

/** A name that has no address, or that no name server answered for; the code is the same as Node's. */
class NotFound extends Error {
  readonly code = "ENOTFOUND";
}

/**
 * Resolves names for new connections the way the platform's machines do. Results are cached for a second, with one
 * lookup per name at a time; failures aren't cached. Connections take turns among several addresses.
 */
export function lookupBy(dns: DnsClient, clock: Clock): LookupFunction {
  const kept = new Map<string, { readonly untilMs: number; readonly addresses: Promise<string[]> }>();
  let turn = 0;

  const addressesOf = (name: string): Promise<string[]> => {
    const found = kept.get(name);
    if (found && clock.now() < found.untilMs) return found.addresses;
    const untilMs = clock.now() + keptForMs;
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
      turn += 1;
      const address = addresses[turn % addresses.length];
      if (address === undefined) fail(new Error("no address"));
      else if (options.all) tell(null, [{ address, family: isIP(address) }]);
      else tell(null, address, isIP(address));
    }, fail);
  };
}
