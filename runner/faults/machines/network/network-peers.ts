import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { selectSchema, zoneKeys, type Select } from "../../../../scenarios/select.ts";
import { ExpectedError, portNumber, shortName, type Instance, type Target } from "../../../core/index.ts";
import {
  describeSelect,
  machinesIn,
  matchMachines,
  pickFrom,
  whatIsThere,
  type PlanContext,
} from "../../../kinds/index.ts";
import { listedMachines, MachineUnreachable } from "../../../platform/index.ts";
import { machineNames, type Looked } from "../selection/targets.ts";
import { refOfMachine } from "../../undo-records.ts";

const { role, notRole, tags, names, leader, follower, pick } = selectSchema.shape;

/** The other end of the connections, with the keys of `select`. */
export const peersSchema = z.strictObject({
  role,
  notRole,
  ...zoneKeys,
  tags,
  names,
  leader,
  follower,
  pick,
});
type PeersSelect = z.output<typeof peersSchema>;

export const portsSchema = z.array(portNumber).min(1);

interface Peers {
  /** Their addresses, or a name that the machines can resolve if that is all the environment file gives. */
  readonly hosts: string[];
  /** `peer-1 and peer-2`, `8 other machines` */
  readonly peerNames: string;
}

/** The settings that say which traffic a fault affects. Without `hosts`, that is the traffic to everybody. */
export const peersShape = {
  ports: portsSchema.optional(),
  hosts: z.array(z.string()).optional(),
  peerNames: z.string().optional(),
  /** Without `hosts`: the platform's other machines. Traffic to them shows whether the fault took effect. */
  known: z.array(z.string()).optional(),
};

/**
 * The matching machines, or all without a selection, except the targets: those stay connected to each other. Throws
 * ExpectedError if there are none.
 */
export function peersOf(
  fault: FaultSpec,
  select: PeersSelect | undefined,
  targets: readonly Target[],
  { inventory, rng }: PlanContext,
): Peers {
  const machines = machinesIn(inventory);
  const { pick = "all", ...rest }: Select = select ?? {};
  const targetIds = new Set(targets.map(({ id, machine = id }) => machine));
  const found = pickFrom(
    matchMachines(machines, rest).filter(({ id }) => !targetIds.has(id)),
    pick,
    rng,
  );
  if (found.length === 0) {
    const reason = `peers ${describeSelect(select)} matches no machine besides the selected ones; ${whatIsThere(select, inventory)}`;
    throw ExpectedError.ofFault(fault.id, reason);
  }
  const names = found.map(({ name }) => shortName(name));
  return {
    hosts: [...new Set(found.flatMap(hostsOf))],
    peerNames: names.length > 3 ? `${names.length} other machines` : names.join(", "),
  };
}

/** Every address that packets to or from a machine may have. */
function hostsOf({ name, address = name, addresses = [] }: Instance): string[] {
  return [address, ...addresses.filter((one) => /^[\d.]+$|:/.test(one)).sort()];
}

/** EC2 gives the pods of a node single addresses, or prefixes of sixteen. An IPv6 prefix has too many to list. */
function addressesIn(range: string): string[] {
  if (range.includes(":")) return [];
  const [, first, last] = /^(.+\.)(\d+)\/28$/.exec(range) ?? [];
  return first === undefined ? [range] : Array.from({ length: 16 }, (_, index) => `${first}${Number(last) + index}`);
}

/** Prints the addresses at which a machine can be reached, one per line. */
const tellsAddresses = `ip -o addr show up 2>/dev/null | sed -n '/ scope host/d; s/.* inet6\\{0,1\\} \\([0-9a-f.:]*\\).*/address: \\1/p'`;

/**
 * The addresses of peers, including those of their pods, and those that no API reports: the environment file lists a
 * machine by one address, so it is asked for the rest. Addresses that the targets or other machines also have, such as
 * that of a container bridge, are left out. A machine that doesn't answer keeps only its listed address.
 */
export async function withOtherAddresses(
  hosts: readonly string[],
  targets: readonly Target[],
  { inventory, world }: PlanContext,
): Promise<string[]> {
  const isPeer = (machine: Instance): boolean => hostsOf(machine).some((host) => hosts.includes(host));
  const asked = listedMachines(world.environment).filter(isPeer);
  const known = [
    ...hosts,
    ...machinesIn(inventory)
      .instances.filter(isPeer)
      .flatMap(({ secondary = [] }) => secondary.flatMap(addressesIn)),
  ];
  if (asked.length === 0) return known;
  const client = await world.machines();
  const addressesOf = async (machines: readonly Instance[]): Promise<string[]> => {
    const all = machines.map(async (machine) => {
      try {
        const { output } = await client.run(refOfMachine(machine), tellsAddresses);
        return [...output.matchAll(/^address: ([\da-f.:]+)$/gm)].map(([, one]) => one!);
      } catch (error) {
        if (error instanceof MachineUnreachable) return [];
        throw error;
      }
    });
    return (await Promise.all(all)).flat();
  };
  const others = machinesIn(inventory).instances.filter((machine) => !isPeer(machine));
  const [theirs, own] = await Promise.all([
    addressesOf(asked),
    addressesOf(others.filter(({ id }) => targets.some((target) => target.id === id))),
  ]);
  const spared = new Set([...own, ...others.flatMap(hostsOf)]);
  return [...new Set([...known, ...theirs.filter((address) => !spared.has(address))])];
}

/** The addresses that the packet rules match now: those of the peers, or else those of all other machines. */
export async function currentAddresses(peers: Peers | undefined, targets: readonly Target[], context: PlanContext) {
  if (peers) return { hosts: await withOtherAddresses(peers.hosts, targets, context) };
  const ids = new Set(targets.map(({ id }) => id));
  const others = machinesIn(context.inventory).instances.filter(({ id, state }) => state === "running" && !ids.has(id));
  return { known: others.flatMap(hostsOf) };
}

/**
 * Objects to a packet fault between machines that are the same computer: their packets never reach a network.
 *
 * @param hosts the other ends; undefined for all
 */
export function neverOnNetwork(hosts: readonly string[] | undefined, places: readonly Looked[]): string[] {
  return places.flatMap(({ machine, also }) => {
    const meant = also.filter((other) => hosts === undefined || hostsOf(other).some((host) => hosts.includes(host)));
    return meant.length === 0
      ? []
      : [
          `${shortName(machine.name)} is the same computer as ${machineNames(meant)}, so traffic between them never reaches a network; run the drill where they are separate computers`,
        ];
  });
}
