import type { LookupAddress } from "node:dns";
import { isIP, type LookupFunction } from "node:net";
import type { AddressFilter } from "../network.ts";
import type { Connections } from "./transport.ts";

interface Pool {
  /** Where its new connections go; undefined until the name has been resolved. */
  address: string | undefined;
  readonly connections: Connections;
}

/**
 * Keeps a pool of connections for each address of a name, and gives them requests in turn. In a single pool, the
 * connections that work would crowd out an address that is dead.
 *
 * @param open creates a pool whose connections are resolved with that function
 */
export function acrossAddresses(
  lookup: LookupFunction,
  open: (lookup: LookupFunction) => Connections,
  usable: AddressFilter,
): Connections {
  /** Only the first `active` get requests. The others may still have some in flight. */
  let pools: Pool[] = [];
  let active = 1;
  let turn = 0;

  function addPool(): Pool {
    const pool: Pool = {
      address: undefined,
      connections: open((name, _options, tell) =>
        lookup(name, { all: true }, (error, found) => {
          if (error) return tell(error, "", 4);
          usable((found as LookupAddress[]).map(({ address }) => address)).then(
            (addresses) => {
              assign(addresses);
              const address = addresses.find((one) => one === pool.address) ?? addresses[0]!;
              tell(null, address, isIP(address));
            },
            (failure: Error) => tell(failure, "", 4),
          );
        }),
      ),
    };
    return pool;
  }

  /** A pool whose address has left DNS takes over a new one, so a name that keeps changing costs no extra handshakes. */
  function assign(addresses: readonly string[]): void {
    const free = pools.filter(({ address = "" }) => !addresses.includes(address));
    const assigned = [...new Set(addresses)].sort().map((address) => {
      const pool = pools.find((one) => one.address === address) ?? free.shift() ?? addPool();
      pool.address = address;
      return pool;
    });
    for (const { connections } of free) connections.closeIdle();
    [pools, active] = [[...assigned, ...free], assigned.length];
  }

  pools.push(addPool());
  return {
    send: (request, onResult, isBehind, sentTo) =>
      pools[turn++ % active]!.connections.send(request, onResult, isBehind, active > 1 ? sentTo : undefined),
    closeIdle: () => pools.forEach(({ connections }) => connections.closeIdle()),
    close: () => pools.forEach(({ connections }) => connections.close()),
  };
}

/** Gives requests to these ways in by turns, and names each as the client of its requests. */
export function inTurn(ways: readonly (readonly [name: string, connections: Connections])[]): Connections {
  let turn = 0;
  return {
    send(request, onResult, isBehind, sentTo) {
      const [name, connections] = ways[turn++ % ways.length]!;
      sentTo?.(name);
      return connections.send(request, onResult, isBehind);
    },
    closeIdle: () => ways.forEach(([, connections]) => connections.closeIdle()),
    close: () => ways.forEach(([, connections]) => connections.close()),
  };
}
