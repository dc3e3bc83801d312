// The run and its watchdog would die with the machine that they run on, and leave everything else broken.
import {
  faultWould,
  type Instance,
  type Inventory,
  type Node,
  type Objection,
  type PlannedFault,
  type Target,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { isNodeOf } from "../kinds/index.ts";
import type { OwnHost, OwnPlace } from "../platform/index.ts";

/** How a machine is known to be this one, as a clause; undefined if it isn't. */
function signOf(host: OwnHost, machine: Instance): string | undefined {
  const { id, name, address, addresses = [], secondary = [], subnet } = machine;
  // VPCs may use the same addresses.
  if (host.instanceId !== undefined && subnet !== undefined)
    return id === host.instanceId ? "its id is this machine's" : undefined;
  const shared = [address, ...addresses, ...secondary].find((one) => one !== undefined && host.addresses.includes(one));
  if (shared !== undefined) return `this machine has its address ${shared}`;
  // A machine that is listed without an address is reached by its name. Either name may lack the domain.
  const [own, other] = [host.name, address ?? name].map((one) => `${one.toLowerCase()}.`) as [string, string];
  const isNamed = !own.startsWith("localhost.") && (own.startsWith(other) || other.startsWith(own));
  return isNamed ? `this machine is called ${host.name}` : undefined;
}

/** The machines of the inventory that are this one: it may be listed under several names. */
export function ownMachines(host: OwnHost | undefined, { instances, machines = [] }: Inventory): Instance[] {
  return host ? [...instances, ...machines].filter((one) => signOf(host, one) !== undefined) : [];
}

/** A pod without the downward API, such as that of a CI job, still has its own name and address. */
export function withOwnPod(
  place: OwnPlace | undefined,
  host: OwnHost | undefined,
  { kubernetes }: Inventory,
): OwnPlace | undefined {
  if (!host || place?.node !== undefined) return place;
  const pod = kubernetes?.pods.find(({ name, address = "" }) => name === host.name && host.addresses.includes(address));
  return pod ? { ...place, pod: pod.name, namespace: pod.namespace, node: pod.node } : place;
}

/** The node that this machine is, or that hosts firedrill's container, and how that is known. */
function ownNode({ addresses, hostBootId }: OwnHost, nodes: readonly Node[]): { node: Node; sign: string } | undefined {
  const byAddress = nodes.find(({ address = "" }) => addresses.includes(address));
  if (byAddress) return { node: byAddress, sign: `this machine has the address of node ${byAddress.name}` };
  // Nodes that share a kernel are containers themselves, as with kind.
  const [node, ...others] = nodes.filter(({ bootId }) => bootId !== undefined && bootId === hostBootId);
  return node && others.length === 0
    ? { node, sign: `its container runs on the kernel of node ${node.name}` }
    : undefined;
}

/** Why a fault must not be injected if it would stop or cut off this machine. Its processes are fair game. */
export function hitsOwnMachine(
  { id, targets, bystanders = [], sparesZone }: PlannedFault,
  host: OwnHost | undefined,
  { reach, machines: listed = [] }: Environment,
  inventory: Inventory,
): Objection[] {
  if (!host || sparesZone) return [];
  const machines = new Map(ownMachines(host, inventory).map((one) => [one.id, signOf(host, one)]));
  // Whoever says that all machines are this one means to hit it.
  if (reach?.local) for (const { name } of listed) machines.delete(name);
  const own = ownNode(host, inventory.kubernetes?.nodes ?? []);
  const signOfTarget = (target: Target): string | undefined => {
    const shared = target.addresses?.find((one) => host.addresses.includes(one));
    if (target.kind !== "pod" && shared !== undefined) return `this machine has its address ${shared}`;
    if (target.kind !== "instance" || target.ports) return undefined;
    return machines.get(target.id) ?? (own && !reach?.local && isNodeOf(target, own.node) ? own.sign : undefined);
  };
  return [...targets, ...bystanders].flatMap((target) => {
    const sign = signOfTarget(target);
    const who = target.name === target.id ? target.id : `${target.name} (${target.id})`;
    return sign === undefined
      ? []
      : faultWould(id, `hit ${who}, on which firedrill itself runs (${sign}); select another, or run it elsewhere`);
  });
}
