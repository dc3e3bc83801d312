import { createHash, randomBytes } from "node:crypto";
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { ignoreCodes } from "../../../errors.ts";
import { command, ipDelete, ipHereAndIn } from "../../../commands.ts";

export interface PodNetwork {
  readonly address: string;
  /** The file that is the namespace; it keeps it alive when nothing runs in it. */
  readonly path: string;
  readonly device: string;
}

const folder = "/run/netns";

/** A pod's router: the node's end of its cable, as with AWS's network plugin. */
const gateway = "169.254.1.1";

/** The node forwards between its pods and its own interface. */
export function prepareNode(): void {
  writeFileSync("/proc/sys/net/ipv4/ip_forward", "1");
  for (const scope of ["all", "default"]) writeFileSync(`/proc/sys/net/ipv4/conf/${scope}/send_redirects`, "0");
}

export async function createPodNetwork(uid: string, address: string): Promise<PodNetwork> {
  const name = namespaceOf(uid);
  const network = { address, path: `${folder}/${name}`, device: deviceOf(uid) };
  const [nodeMac, podMac] = [newMac(), newMac()];
  const here = [
    `netns add ${name}`,
    `link add ${network.device} address ${nodeMac} type veth peer name eth0 address ${podMac} netns ${name}`,
    `link set ${network.device} up`,
    `route replace ${address}/32 dev ${network.device} scope link`,
  ];
  const inside = [
    "link set lo up",
    `addr add ${address}/32 dev eth0`,
    "link set eth0 up",
    `route add ${gateway} dev eth0 scope link`,
    `route add default via ${gateway}`,
    // Nobody has the gateway's address, so it needs a static neighbour entry.
    `neigh add ${gateway} lladdr ${nodeMac} dev eth0 nud permanent`,
  ];
  await ipHereAndIn(name, here, inside);
  return network;
}

/** Idempotent. */
export async function removePodNetwork(uid: string): Promise<void> {
  const name = namespaceOf(uid);
  await ipDelete(`link del ${deviceOf(uid)}`, /Cannot find device/);
  if (existsSync(`${folder}/${name}`)) await ipDelete(`netns del ${name}`, /No such file or directory/);
}

const namespaceOf = (uid: string): string => `pod-${uid}`;
/** Names of network devices have at most 15 characters. */
const deviceOf = (uid: string): string => `eni${createHash("sha256").update(uid).digest("hex").slice(0, 11)}`;

/** Locally administered, and not multicast. */
const newMac = (): string => ["02", ...[...randomBytes(5)].map((byte) => byte.toString(16).padStart(2, "0"))].join(":");

export function leftNetworks(): string[] {
  const names = ignoreCodes(["ENOENT"], () => readdirSync(folder)) ?? [];
  return names.flatMap((name) => (name.startsWith("pod-") ? [name.slice("pod-".length)] : []));
}

interface HostPort {
  readonly nodeAddress: string;
  readonly podAddress: string;
  readonly protocol: "tcp" | "udp";
  readonly hostPort: number;
  readonly containerPort: number;
}

/** All host ports of a node, by the pods that have them; each change loads the whole table. */
export function createPortMap(
  load: (script: string) => Promise<unknown> = (script) => command("nft", ["-f", "-"], script),
) {
  const ports = new Map<string, readonly HostPort[]>();
  let last: Promise<unknown> = Promise.resolve();
  const reload = (): Promise<void> => {
    const mine = last.then(async () => void (await load(renderPorts([...ports.values()].flat()))));
    last = mine.catch(() => {});
    return mine;
  };
  return {
    async set(uid: string, mapped: readonly HostPort[]): Promise<void> {
      if (mapped.length === 0 && !ports.has(uid)) return;
      if (mapped.length === 0) ports.delete(uid);
      else ports.set(uid, mapped);
      await reload();
    },
  };
}
export type PortMap = ReturnType<typeof createPortMap>;

/**
 * Address translation as the portmap plugin does it: for what comes from outside, from other pods and from the node
 * itself.
 */
export function renderPorts(ports: readonly HostPort[]): string {
  const to = ({ nodeAddress, protocol, hostPort, podAddress, containerPort }: HostPort): string =>
    `    ip daddr ${nodeAddress} ${protocol} dport ${hostPort} dnat to ${podAddress}:${containerPort}\n`;
  const rules = ports.map(to).join("");
  // A pod that calls its own node's port must get the answer from there, not from itself.
  const hairpins = ports
    .map(({ podAddress }) => `    ct status dnat ip saddr ${podAddress} ip daddr ${podAddress} masquerade\n`)
    .join("");
  return `table ip portmap
delete table ip portmap
table ip portmap {
  chain incoming {
    type nat hook prerouting priority dstnat; policy accept;
${rules}  }
  chain own {
    type nat hook output priority -100; policy accept;
${rules}  }
  chain hairpin {
    type nat hook postrouting priority srcnat; policy accept;
${hairpins}  }
}
`;
}
