/** The ways in which users reach a Kubernetes Service besides its name, as they follow from its spec. */
import { hasKind, type Endpoint } from "../core/index.ts";
import type { PodAddress, ServicePort, V1Pod, V1Service } from "../platform/index.ts";

/** What a Service's spec says about how its clients get to its pods. */
export type WayIn =
  /** `ledger-0.ledger`, by the host name of each ready pod. */
  | { readonly kind: "pod-name"; readonly hostname: string; readonly pod: string }
  /** A port of a node that only leads to the pods on that node. `pod` is one of them. */
  | { readonly kind: "node-port" | "host-port"; readonly node: string; readonly port: number; readonly pod: string }
  | { readonly kind: "load-balancer" }
  /** Where a client is decides which pods it gets. */
  | { readonly kind: "source" | "source-zone"; readonly setting: string }
  /** The clients on a node, who get the pods on that node. `pod` is one of them. */
  | { readonly kind: "source-node"; readonly node: string; readonly pod: string };

/** What a probe does about the ways in of its Service. */
export interface PlannedWays {
  /** These take turns with the Service's name, each as a client of its own. */
  readonly asked?: readonly PodAddress[];
  /** How many observers it has in addition to the usual one, each with a source address of its own. */
  readonly extraSources?: number;
  /** In place of the usual observer, it has one on each of these nodes. */
  readonly fromNodes?: readonly string[];
  /** Its interval with only the usual observer, if the others have lengthened it. */
  readonly everyAlone?: number;
  readonly untested?: readonly { readonly name: string; readonly why: string }[];
}

/** Names a way in, and the observer that takes it. */
export const clientsOf = (node: string): string => `clients of ${node}`;

/** A ready pod behind a Service. */
export interface Served extends Pick<Endpoint, "node" | "hostname"> {
  readonly pod: string;
  readonly workload: string | undefined;
}

/** @param sample one of the pods, in full */
export function waysInto(
  service: V1Service,
  { port, targetPort }: Pick<ServicePort, "port" | "targetPort">,
  served: readonly Served[],
  sample: V1Pod | undefined,
): WayIn[] {
  const { type, clusterIP, externalTrafficPolicy, ports = [] } = service.spec ?? {};
  const nodesOf = (pods: readonly Served[]) =>
    [...Map.groupBy(pods, ({ node }) => node)].flatMap(([node, [first]]) => (node ? { node, pod: first!.pod } : []));
  const onEachNode = (kind: "node-port" | "host-port", number: number | undefined, pods = served): WayIn[] =>
    number ? nodesOf(pods).map((one) => ({ kind, ...one, port: number })) : [];
  const isTcp = ({ protocol = "TCP" }: { protocol?: string }): boolean => protocol === "TCP";
  const isLocal = externalTrafficPolicy === "Local";
  const nodePort = ports.find((one) => isTcp(one) && one.port === port)?.nodePort;
  const hostPort = sample?.spec?.containers
    .flatMap((container) => container.ports ?? [])
    .find((one) => isTcp(one) && one.containerPort === targetPort)?.hostPort;
  const daemon = served.find(({ pod }) => pod === sample?.metadata?.name)?.workload;
  const daemons = served.filter(({ workload }) => workload === daemon && hasKind(daemon, "daemonset"));
  const pinning = pinningOf(service).flatMap(({ kind, setting }): WayIn[] => {
    // A single pod gets all clients anyway, unless those on other nodes get none.
    if (served.length < 2 && setting !== "internalTrafficPolicy") return [];
    return kind === "source-node" ? nodesOf(served).map((one) => ({ kind, ...one })) : [{ kind, setting }];
  });
  return [
    ...served.flatMap(({ hostname, pod }): WayIn[] =>
      clusterIP === "None" && hostname ? [{ kind: "pod-name", hostname, pod }] : [],
    ),
    ...(isLocal && type === "NodePort" ? onEachNode("node-port", nodePort) : []),
    // Its health checks take nodes in and out, so no user depends on one node's port.
    ...(isLocal && type === "LoadBalancer" ? [{ kind: "load-balancer" } as const] : []),
    ...onEachNode("host-port", hostPort, daemons),
    // kube-proxy has no part in a headless Service.
    ...(clusterIP === "None" ? [] : pinning),
  ];
}

/** The settings that keep each client with some of the pods. */
export function pinningOf({ metadata, spec }: V1Service) {
  const mode = metadata?.annotations?.["service.kubernetes.io/topology-mode"];
  const near = spec?.trafficDistribution === "PreferSameNode" ? "source-node" : "source-zone";
  const all = [
    spec?.sessionAffinity === "ClientIP" && ({ kind: "source", setting: "sessionAffinity" } as const),
    spec?.internalTrafficPolicy === "Local" && ({ kind: "source-node", setting: "internalTrafficPolicy" } as const),
    !!spec?.trafficDistribution &&
      spec.internalTrafficPolicy !== "Local" &&
      ({ kind: near, setting: "trafficDistribution" } as const),
    mode?.toLowerCase() === "auto" && ({ kind: "source-zone", setting: "topology-mode" } as const),
  ];
  return all.filter((one) => one !== false);
}
