import type { Instance } from "../../core/index.ts";
import { isAmong } from "../../platform/index.ts";
import type { SeenNode, SeenPod, Snapshot } from "../snapshot.ts";

/** Where something runs: a machine id or node name, and the pod if it is one. */
export interface Whereabouts {
  readonly on: string;
  readonly pod?: SeenPod;
}

/** Locates something that is only known by names and addresses. */
export type Finder = (hosts: readonly string[]) => Whereabouts | undefined;

interface Known extends Pick<Snapshot, "nodes" | "pods"> {
  readonly instances: readonly Instance[];
  /** By address. */
  readonly podAt: ReadonlyMap<string, SeenPod>;
}

export function finderIn({ nodes, pods, instances, podAt }: Known): Finder {
  const byName = Map.groupBy(pods, ({ name }) => name);
  const find = (host: string): Whereabouts | undefined => {
    const pod = podAt.get(host) ?? podCalled(host, byName);
    if (pod?.node !== undefined) return { on: pod.node, pod };
    const on =
      nodes.find(({ name, address }) => name === host || address === host)?.name ??
      instances.find((one) => one.name === host || isAmong([host], one))?.id;
    return on === undefined ? undefined : { on };
  };
  return (hosts) => {
    for (const host of hosts) {
      const found = find(host);
      if (found) return found;
    }
    return undefined;
  };
}

/** Adds each node's machine. If the cluster doesn't name it, it is matched by address or by a unique name. */
export function withMachines(nodes: readonly SeenNode[], instances: readonly Instance[]): SeenNode[] {
  const byAddress = new Map(
    instances.flatMap(({ id, address, addresses = [] }) => [address, ...addresses].map((one) => [one, id] as const)),
  );
  const byName = Map.groupBy(instances, ({ name }) => name);
  return nodes.map((node) => {
    const [called, ...others] = byName.get(node.name) ?? [];
    const machine =
      node.machine ??
      (node.address === undefined ? undefined : byAddress.get(node.address)) ??
      (others.length === 0 ? called?.id : undefined);
    return machine === undefined ? node : { ...node, machine };
  });
}

/** `nats-0`, or `nats-0.nats.events.svc`, which includes its namespace. Undefined if several pods have that name. */
function podCalled(host: string, byName: ReadonlyMap<string, readonly SeenPod[]>): SeenPod | undefined {
  const [name = "", ...others] = host.split(".");
  const called = (byName.get(name) ?? []).filter(({ namespace }) => others.length === 0 || others.includes(namespace));
  return called.length === 1 ? called[0] : undefined;
}
