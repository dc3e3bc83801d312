import type { EtcdMember, Instance } from "../../core/index.ts";

/** The host of an etcd endpoint, IPv6 without its brackets. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, "");
}

/** The hosts that a member is known by: those it advertises to clients, and the endpoint at which it answered. */
export function hostsOf({ clientUrls, endpoint }: Pick<EtcdMember, "clientUrls" | "endpoint">): string[] {
  return [
    ...clientUrls.flatMap((text) => URL.parse(text) ?? []).map(hostOf),
    ...(endpoint === undefined ? [] : [endpoint]),
  ];
}

/** Whether a machine or a pod is one of these hosts, by its addresses. */
export function isAmong(
  hosts: readonly string[],
  { address, addresses = [] }: Pick<Instance, "address" | "addresses">,
): boolean {
  return [...(address === undefined ? [] : [address]), ...addresses].some((one) => hosts.includes(asHost(one)));
}

/** Normalizes an address like {@link hostOf}: IPv6 addresses can be written in several ways. */
function asHost(address: string): string {
  const url = address.includes(":") ? URL.parse(`http://[${address}]`) : null;
  return url ? hostOf(url) : address;
}

/** Its port; the scheme's own when it names none. */
export function portOf({ port, protocol }: URL): number {
  return Number(port || (protocol === "https:" ? 443 : 80));
}
