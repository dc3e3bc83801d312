import { lossOf, type Effect } from "./effect.ts";
import type { Service } from "./services.ts";
import type { Snapshot } from "./snapshot.ts";
import { formatWorkloadId, isDaemon, parseRef, parseWorkloadId } from "../core/index.ts";

/** The port that linkerd listens on at each node, and that `via: node-local` uses. */
export const usualProxyPort = 4140;

/** A service mesh daemon: the proxy on each node through which the pods there call other services. */
export interface Mesh {
  readonly namespace: string;
  /** `daemonset/linkerd` */
  readonly daemon: string;
  /** The port on each node; absent for ztunnel, which listens inside the pods. */
  readonly port?: number;
  /** The workloads that ztunnel carries all traffic of: `bank/deployment/web`. */
  readonly enrolled?: readonly string[];
  /** Nodes where it is not working now, although pods there send through it. */
  readonly missingOn: readonly string[];
}

/** What a service loses with the mesh daemon on one node, taking the worst node for it. */
export interface WithoutMesh extends Effect {
  /** That node; absent if the service loses nothing. */
  readonly on?: string;
  /** None of its pods can reach other services. */
  readonly cutOff?: true;
}

type Daemon = Omit<Mesh, "missingOn">;

function ztunnelOf({ meshes = [] }: Pick<Snapshot, "meshes">): Daemon | undefined {
  const ambient = meshes.find(({ nodeProxy }) => nodeProxy !== undefined);
  if (!ambient) return undefined;
  const { namespace, ref } = parseWorkloadId(ambient.nodeProxy!);
  return { namespace, daemon: ref, enrolled: ambient.workloads };
}

function forwardProxyOf({ workloads }: Pick<Snapshot, "workloads">): Daemon | undefined {
  const senders = Map.groupBy(
    workloads.filter((one) => !isDaemon(one) && one.wants > 0),
    ({ proxyPort }) => proxyPort,
  );
  const mayAsk = workloads.some((one) => !isDaemon(one) && one.asksItsNode);
  const found = workloads
    .flatMap(({ namespace, ref, hostPorts = [] }) =>
      hostPorts.map((port) => ({ namespace, daemon: ref, port, users: senders.get(port)?.length ?? 0 })),
    )
    .filter(({ port, users }) => users > 0 || (port === usualProxyPort && mayAsk))
    .sort((a, b) => b.users - a.users)[0];
  return found && { namespace: found.namespace, daemon: found.daemon, port: found.port };
}

/** Undefined if no pods are seen to send through a daemon on their node. */
export function meshOf(snapshot: Pick<Snapshot, "workloads" | "pods" | "nodes" | "meshes">): Mesh | undefined {
  const found = forwardProxyOf(snapshot) ?? ztunnelOf(snapshot);
  if (!found) return undefined;
  const { workloads, pods, nodes } = snapshot;
  const { namespace, daemon, port, enrolled } = found;
  const users =
    enrolled ??
    workloads.filter(({ proxyPort }) => proxyPort === port).map((one) => formatWorkloadId(one.namespace, one.ref));
  const ready = Map.groupBy(
    pods.filter((pod) => pod.ready),
    (pod) => formatWorkloadId(pod.namespace, pod.workload),
  );
  const nodesOf = (key: string): (string | undefined)[] => (ready.get(key) ?? []).map(({ node }) => node);
  const works = new Set(nodesOf(formatWorkloadId(namespace, daemon)));
  const needed = new Set(users.flatMap(nodesOf));
  return {
    ...found,
    missingOn: nodes.flatMap(({ name }) => (needed.has(name) && !works.has(name) ? [name] : [])),
  };
}

export function lossWithoutMesh(
  mesh: Mesh,
  { workloads }: Pick<Snapshot, "workloads">,
): (service: Service) => WithoutMesh {
  const byKey = new Map(workloads.map((one) => [formatWorkloadId(one.namespace, one.ref), one]));
  const bringsIn = byKey.get(formatWorkloadId(mesh.namespace, mesh.daemon))?.bringsIn === true;
  const isTold = workloads.some(({ proxyPort }) => proxyPort === mesh.port);
  const enrolled = mesh.enrolled && new Set(mesh.enrolled);
  const missing = new Set(mesh.missingOn);
  const name = parseRef(mesh.daemon).name;

  /** Whether a service sends through it, or why that is unknown. */
  const sends = ({ pod, kind, replicas }: Service): boolean | string => {
    if (!pod)
      return kind === "etcd" || replicas.every((place) => place.kind === "machine")
        ? false
        : `it is not known whether it needs ${name}`;
    if (enrolled) return enrolled.has(formatWorkloadId(pod.namespace, pod.workload));
    const workload = byKey.get(formatWorkloadId(pod.namespace, pod.workload));
    if (!workload) return `it is not known whether it sends through ${name}`;
    if (workload.proxyPort === mesh.port) return true;
    if (workload.asksItsNode) return `it knows the address of its node, and may send through ${name} there`;
    if (workload.redirected) return `its traffic may be redirected through ${name}`;
    if (bringsIn) return `requests to it may come through ${name}`;
    return isTold ? false : `no workload says how it sends through ${name}`;
  };

  return (service) => {
    const { replicas, needs } = service;
    const now = lossOf(service, []);
    if (now.state !== "fine") return now;
    const answer = sends(service);
    if (typeof answer === "string") return { state: "unknown", left: 0, why: answer };
    if (!answer) return now;
    const served = replicas.filter((place) => !missing.has(place.name));
    const byNode = Map.groupBy(served, (place) => place.name);
    const [worst] = [...byNode].sort(([a, many], [b, few]) => few.length - many.length || (a < b ? -1 : 1));
    const left = served.length - (worst?.[1].length ?? 0);
    const on = worst ? { on: worst[0] } : {};
    if (service.vague !== undefined) return { state: "unknown", left: 0, ...on, why: service.vague };
    if (left >= needs) return { state: "weaker", left, ...on };
    return {
      state: "unknown",
      left,
      ...on,
      cutOff: true,
      why: enrolled
        ? "none of its pods could send or receive, though they would stay ready"
        : "none of its pods could reach other services; it is not known whether it works without them",
    };
  };
}
