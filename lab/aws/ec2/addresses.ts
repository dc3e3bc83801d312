import { isIPv6 } from "node:net";
import { AwsError } from "../protocol/errors.ts";
import type { Instance, State, Subnet } from "../state.ts";

/** As in AWS, the first four addresses after the network's own and the last one are not given out. */
const firstHost = 5;
const lastHostOf = (cidr: string): number => 2 ** (32 - Number(cidr.split("/")[1])) - 2;

/** Counts upwards and wraps around, so that a new instance doesn't get the address of one that just died. */
export function takeAddress(state: State, subnet: Subnet): string {
  const { cidr } = subnet;
  // The lab's machines only have IPv4.
  if (cidr === undefined) throw noFreeAddress(subnet);
  const used = usedAddresses(state, subnet);
  const last = lastHostOf(cidr);
  for (let tried = 0; tried <= last - firstHost; tried++) {
    subnet.lastHost = subnet.lastHost >= last ? firstHost : subnet.lastHost + 1;
    const address = hostAddress(cidr, subnet.lastHost);
    if (!used.has(address)) return address;
  }
  throw noFreeAddress(subnet);
}

export const noFreeAddress = ({ id }: Subnet): AwsError =>
  new AwsError("InsufficientFreeAddressesInSubnet", `The specified subnet does not have enough free addresses: ${id}`);

/** The one IPv6 address of an instance, if its subnet has IPv6: it ends like its IPv4 address. */
export function ipv6AddressOf(state: State, { subnetId, address }: Instance): string | undefined {
  const { cidr, ipv6Cidr } = state.subnets.get(subnetId) ?? {};
  if (cidr === undefined || ipv6Cidr === undefined) return undefined;
  return `${ipv6Cidr.replace("/64", "")}${hostNumber(cidr, address).toString(16)}`;
}

export const beforeFirstHost = firstHost - 1;

export function freeAddressCount(state: State, subnet: Subnet): number {
  return subnet.cidr === undefined ? 0 : lastHostOf(subnet.cidr) - firstHost + 1 - usedAddresses(state, subnet).size;
}

export const addressesOf = (instance: Instance): readonly string[] => [
  instance.address,
  ...instance.secondaryAddresses,
];

function usedAddresses(state: State, subnet: Subnet): Set<string> {
  const used = new Set<string>();
  for (const instance of state.instances.values()) {
    if (instance.subnetId !== subnet.id || instance.state === "terminated") continue;
    for (const address of addressesOf(instance)) used.add(address);
  }
  for (const { nodes } of state.balancing.balancers.values())
    for (const node of nodes) if (node.subnetId === subnet.id) used.add(node.address);
  return used;
}

function toNumber(address: string): number {
  return address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
}

const hostNumber = (cidr: string, address: string): number => toNumber(address) - toNumber(cidr.split("/")[0]!);

function hostAddress(cidr: string, host: number): string {
  const number = toNumber(cidr.split("/")[0]!) + host;
  return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join(".");
}

export function checkCidr(cidr: string, parameter: string): void {
  const [address = "", prefix = "", more] = cidr.split("/");
  const numbers = address.split(".");
  const sound =
    more === undefined &&
    /^\d{1,2}$/.test(prefix) &&
    Number(prefix) <= 32 &&
    numbers.length === 4 &&
    numbers.every((each) => /^\d{1,3}$/.test(each) && Number(each) <= 255);
  if (!sound) throw notValid(cidr, parameter);
}

export function checkIpv6Cidr(cidr: string, parameter: string): void {
  const [address = "", prefix = "", more] = cidr.split("/");
  if (more !== undefined || !isIPv6(address) || !/^\d{1,3}$/.test(prefix) || Number(prefix) > 128)
    throw notValid(cidr, parameter);
}

const notValid = (cidr: string, parameter: string): AwsError =>
  new AwsError(
    "InvalidParameterValue",
    `Value (${cidr}) for parameter ${parameter} is invalid. This is not a valid CIDR block.`,
  );
