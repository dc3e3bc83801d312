/** A NetworkPolicy can only allow, so taking a dependency away means allowing everything else. */
import { BlockList, isIP } from "node:net";
import type { Egress } from "../../kubernetes/policies/temporary-policy.ts";
import type { Destination } from "./destination.ts";

type Peers = Destination["peers"];

const maxPort = 65_535;
const familyOf = (host: string) => (isIP(host.split("/")[0]!) === 6 ? "ipv6" : "ipv4");

/**
 * Plugins differ on whether an address block covers pods, so the dependency is left out both by address and by label.
 *
 * @param destination with addresses and ranges, and no names
 */
export function egressWithout({ peers, backends }: Destination): Egress {
  const blocks = (["ipv4", "ipv6"] as const).flatMap((family) => {
    const [cidr, bits] = family === "ipv4" ? ["0.0.0.0/0", 32] : ["::/0", 128];
    const hosts = peers.map(({ host }) => host).filter((host) => familyOf(host) === family);
    const except = [...new Set(hosts.map((host) => (host.includes("/") ? host : `${host}/${bits}`)))];
    if (except.some((range) => range.endsWith("/0"))) return [];
    return [{ ipBlock: { cidr, ...(except.length > 0 && { except }) } }];
  });
  const otherThan = (key: string, value: string) => ({
    matchExpressions: [{ key, operator: "NotIn", values: [value] }],
  });
  const pods = backends
    ? [
        { namespaceSelector: otherThan("kubernetes.io/metadata.name", backends.namespace) },
        ...Object.entries(backends.labels).map((label) => ({
          namespaceSelector: {},
          podSelector: otherThan(...label),
        })),
      ]
    : [{ namespaceSelector: {} }];
  const hasPorts = peers.every(({ port }) => port !== undefined);
  return [{ to: [...blocks, ...pods] }, ...(hasPorts ? [{ ports: otherPorts(peers) }] : [])];
}

/** The same pods may be behind another Service too. */
function otherPorts(peers: Peers) {
  const taken = [...new Set(peers.map(({ port }) => port!))].sort((a, b) => a - b);
  const ranges = [0, ...taken]
    .map((after, index) => ({ port: after + 1, endPort: (taken[index] ?? maxPort + 1) - 1 }))
    .filter(({ port, endPort }) => port <= endPort);
  return ["TCP", "UDP"].flatMap((protocol) => ranges.map((range) => ({ protocol, ...range })));
}

export function isAmong(peers: Peers, to: { readonly host: string; readonly port: number }): boolean {
  return peers.some(({ host, port = to.port }) => {
    const [address = "", bits = familyOf(host) === "ipv4" ? 32 : 128] = host.split("/");
    const range = new BlockList();
    range.addSubnet(address, Number(bits), familyOf(host));
    return port === to.port && range.check(to.host, familyOf(to.host));
  });
}
