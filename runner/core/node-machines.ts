import type { Node } from "./inventory.ts";

interface Machine {
  readonly id: string;
  readonly name: string;
  /** An IP address or a host name. */
  readonly address?: string | undefined;
}

export type NodeIdentity = Pick<Node, "uid" | "name" | "instanceId" | "address">;

/** Whether a Kubernetes node runs on a machine. */
export function runsNode(machine: Machine, node: NodeIdentity): boolean {
  return matchScore(machine, node) > 0;
}

/** The machine that a node runs on; of several that match, the most certain. */
export function machineOfNode<T extends Machine>(
  node: NodeIdentity | undefined,
  machines: readonly T[] = [],
): T | undefined {
  return node && bestMatch(machines, (machine) => matchScore(machine, node));
}

/** The node that runs on a machine; of several that match, the most certain. */
export function nodeOfMachine<T extends NodeIdentity>(machine: Machine, nodes: readonly T[]): T | undefined {
  return bestMatch(nodes, (node) => matchScore(machine, node));
}

function bestMatch<T>(candidates: readonly T[], scoreOf: (candidate: T) => number): T | undefined {
  let [best, bestScore]: [T | undefined, number] = [undefined, 0];
  for (const candidate of candidates) {
    const score = scoreOf(candidate);
    if (score > bestScore) [best, bestScore] = [candidate, score];
  }
  return best;
}

/** Higher is more certain; 0 is no match. A short name is none, as `web-1.dr.example.com` may not be `web-1`. */
function matchScore({ id, name, address }: Machine, node: NodeIdentity): number {
  if (id === node.instanceId || id === node.name) return 4;
  // Instances may share a name, and an address with one in another VPC.
  if (node.instanceId !== undefined && /^i-[0-9a-z]+$/.test(id)) return 0;
  // The kubelet lowercases the host name.
  const hosts = [name, ...(address === undefined ? [] : [address])].map((host) => host.toLowerCase());
  const hasAddress = node.address !== undefined && hosts.includes(node.address);
  return (hasAddress ? 2 : 0) + (hosts.includes(node.name) ? 1 : 0);
}
