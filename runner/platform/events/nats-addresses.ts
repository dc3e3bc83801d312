/** JetStream knows its servers only by name. Each server tells its name in the line that opens a connection. */
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { z } from "zod";
import { withDeadline, type Clock } from "../../core/index.ts";
import { hostOf } from "../network.ts";
import type { EventLog } from "./event-log.ts";

const timeoutMs = 3_000;
const infoSchema = z.object({ server_name: z.string(), cluster: z.string().optional() });

interface Address {
  readonly host: string;
  readonly port: number;
}

/** Adds to each server that the log reports its address among `servers`. */
export function withServerAddresses(log: EventLog, servers: readonly string[], clock: Clock): EventLog {
  const addresses = servers
    .map((one) => new URL(`nats://${one}`))
    .map((url) => ({ host: hostOf(url), port: Number(url.port) }));
  let reading: Promise<Map<string, Address>> | undefined;
  async function located<T extends { readonly name: string; readonly hosts: readonly string[] }>(
    members: readonly T[],
  ) {
    const byName = await (reading ??= addressesByName(addresses, clock));
    return members.map((member) => {
      const { host, port = addresses[0]!.port } = byName.get(member.name) ?? {};
      return { ...member, port, hosts: host === undefined ? member.hosts : [...new Set([host, ...member.hosts])] };
    });
  }
  return {
    ...log,
    async kept(patterns) {
      const kept = await log.kept(patterns);
      // Servers behind one host, as with tunnels, are told apart by their names.
      const isShared = new Set(addresses.map(({ host }) => host)).size < addresses.length;
      return isShared ? kept : { ...kept, brokers: await located(kept.brokers) };
    },
    async state(patterns) {
      const state = await log.state(patterns);
      return { ...state, brokers: await located(state.brokers) };
    },
    async quorum() {
      const quorum = await log.quorum();
      return "voters" in quorum ? { ...quorum, voters: await located(quorum.voters) } : quorum;
    },
  };
}

/** Empty if the addresses look like those of a load balancer. */
async function addressesByName(addresses: readonly Address[], clock: Clock): Promise<Map<string, Address>> {
  const results = await Promise.allSettled(
    addresses.map((address) => withDeadline(clock, timeoutMs, address.host, (signal) => infoAt(address, signal))),
  );
  const found = results.flatMap((one, at) =>
    one.status === "fulfilled" ? { ...one.value, address: addresses[at]! } : [],
  );
  const byName = new Map(found.map(({ server_name: name, address }) => [name, address]));
  const isBalanced = byName.size < found.length || (addresses.length === 1 && found[0]?.cluster !== undefined);
  return isBalanced ? new Map() : byName;
}

async function infoAt(address: Address, signal: AbortSignal): Promise<z.output<typeof infoSchema>> {
  const socket = connect(address);
  try {
    const [line] = (await once(createInterface(socket), "line", { signal })) as [string];
    return infoSchema.parse(JSON.parse(line.slice("INFO".length)));
  } finally {
    socket.destroy();
  }
}
