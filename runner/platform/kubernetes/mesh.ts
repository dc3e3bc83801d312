/** The one place that knows the names, labels and ports of Linkerd 2 and Istio. */
import type { V1Container, V1Pod, V1Probe } from "@kubernetes/client-node";
import {
  jsonOf,
  type Labels,
  type MeshKind,
  type Pod,
  type PodMesh,
  type Workload,
  type WorkloadRef,
} from "../../core/index.ts";

type RawPod = { readonly [Key in "metadata" | "spec"]?: V1Pod[Key] | undefined };

/** Labels and annotations to add to a pod. */
export interface PodMarks {
  readonly labels: Labels;
  readonly annotations: Labels;
}

export interface MetricsEndpoint {
  readonly port: number;
  readonly path: string;
}

interface MeshFacts {
  readonly title: string;
  /** The proxy's container: in each pod, or in ztunnel's. */
  readonly proxy: string;
  /** The default; a pod may have moved the container port of this name. */
  readonly proxyMetrics: MetricsEndpoint & { readonly portName?: string };
  /** Where packets between meshed pods go instead of the application's port. */
  readonly tunnelPort?: number;
  /** The ConfigMap with the trust anchors, in the control plane's namespace. */
  readonly trustRoots: { readonly configMap: string; readonly key: string };
  /** The metric in which identity tells, in seconds, when its issuer expires. */
  readonly issuerMetric: { readonly port: number; readonly name: string; readonly counts: "from-now" | "since-epoch" };
}

const istioCertificates = {
  trustRoots: { configMap: "istio-ca-root-cert", key: "root-cert.pem" },
  issuerMetric: { port: 15014, name: "citadel_server_cert_chain_expiry_timestamp", counts: "since-epoch" },
} as const;

export const meshFacts: Readonly<Record<MeshKind, MeshFacts>> = {
  linkerd: {
    title: "Linkerd",
    proxy: "linkerd-proxy",
    proxyMetrics: { port: 4191, path: "/metrics", portName: "linkerd-admin" },
    tunnelPort: 4143,
    trustRoots: { configMap: "linkerd-identity-trust-roots", key: "ca-bundle.crt" },
    issuerMetric: { port: 9990, name: "issuer_cert_ttl_seconds", counts: "from-now" },
  },
  istio: {
    title: "Istio",
    proxy: "istio-proxy",
    proxyMetrics: { port: 15090, path: "/stats/prometheus" },
    ...istioCertificates,
  },
  "istio-ambient": {
    title: "Istio ambient",
    proxy: "istio-proxy",
    proxyMetrics: { port: 15020, path: "/metrics" },
    tunnelPort: 15008,
    ...istioCertificates,
  },
};

/** On a Service or its namespace: the proxy that applies its routes in an ambient mesh. */
export const waypointLabel = "istio.io/use-waypoint";

const revisionKey = "istio.io/rev";
const defaultRevision = "default";

export function isProxyContainer(name: string): boolean {
  return name === meshFacts.linkerd.proxy || name === meshFacts.istio.proxy;
}

/** The mesh that a pod is really in. A mark that only asks for a proxy doesn't count. */
export function podMeshOf({ metadata, spec }: RawPod): PodMesh | undefined {
  const { labels = {}, annotations = {} } = metadata ?? {};
  const proxy = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].find(({ name }) =>
    isProxyContainer(name),
  )?.name;
  const namespace = labels["linkerd.io/control-plane-ns"];
  if (proxy === meshFacts.linkerd.proxy) return { kind: "linkerd", proxy, ...(namespace && { namespace }) };
  // ztunnel and waypoints have a container of the same name, but aren't injected.
  const status = annotations["sidecar.istio.io/status"];
  if (proxy !== undefined && status !== undefined) {
    // The label of the same key may be a tag, which only stands for a revision.
    const revision = annotations[revisionKey] ?? /"revision":\s*"([^"]+)"/.exec(status)?.[1] ?? defaultRevision;
    return { kind: "istio", proxy, revision };
  }
  return annotations["ambient.istio.io/redirection"] === "enabled" ? { kind: "istio-ambient" } : undefined;
}

/** Where the proxy in a pod serves its metrics. In Linkerd, `config.linkerd.io/admin-port` and Helm's values move it. */
export function proxyMetricsOf({ spec }: RawPod, kind: MeshKind): MetricsEndpoint {
  const { port, path, portName } = meshFacts[kind].proxyMetrics;
  const declared = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
    .flatMap(({ ports = [] }) => ports)
    .find(({ name }) => portName !== undefined && name === portName);
  return { port: declared?.containerPort ?? port, path };
}

/**
 * Whether an injector adds a sidecar to a pod that its webhook is called for. Istio's opt-in is in the webhook's
 * selectors, while Linkerd's webhook sees nearly every pod.
 */
export function expectsSidecar(kind: MeshKind, { metadata, spec }: RawPod, namespaceAnnotations: Labels = {}): boolean {
  const { labels = {}, annotations = {} } = metadata ?? {};
  if (spec?.hostNetwork) return false;
  return kind === "linkerd"
    ? ["enabled", "ingress"].includes({ ...namespaceAnnotations, ...annotations }["linkerd.io/inject"] ?? "")
    : { ...annotations, ...labels }["sidecar.istio.io/inject"] !== "false";
}

/** The container that the pod names as its default, else the first that isn't a proxy, else the first. */
export function defaultContainerOf({ metadata, spec }: RawPod): string | undefined {
  const names = (spec?.containers ?? []).map(({ name }) => name);
  const named = metadata?.annotations?.["kubectl.kubernetes.io/default-container"];
  return names.find((name) => name === named) ?? names.find((name) => !isProxyContainer(name)) ?? names[0];
}

/** The container that faults hit by default. */
export function applicationOf({ application, containers }: Pick<Pod, "application" | "containers">): string {
  return application ?? containers[0] ?? "";
}

/** Istio points readiness probes at its agent, and keeps the originals in a variable of the proxy. */
export function originalReadinessProbe(
  { readinessProbe }: V1Container,
  all: readonly V1Container[],
): V1Probe | undefined {
  const kept = all.flatMap(({ env = [] }) => env).find(({ name }) => name === "ISTIO_KUBE_APP_PROBERS");
  const originals = jsonOf(kept?.value) as Record<string, V1Probe> | undefined;
  return originals?.[readinessProbe?.httpGet?.path ?? ""] ?? readinessProbe;
}

/** A pod's metadata with these marks added. */
export function withMarks(own: Partial<PodMarks>, { labels, annotations }: PodMarks): PodMarks {
  return { labels: { ...own.labels, ...labels }, annotations: { ...own.annotations, ...annotations } };
}

/**
 * Keeps a pod out of every mesh, whatever its namespace says. With `failurePolicy: Fail`, an injector that is down
 * still blocks the pod, unless Linkerd's webhook excludes the pod's namespace.
 */
export const meshOptOut: PodMarks = {
  labels: { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" },
  annotations: { "linkerd.io/inject": "disabled" },
};

/**
 * Puts a pod into the same mesh as another, and keeps it out of the others.
 *
 * @param directPorts inbound ports that bypass a sidecar; ambient has no such setting
 */
export function meshOptIn({ kind, revision }: PodMesh, directPorts: readonly number[] = []): PodMarks {
  const { labels, annotations } = meshOptOut;
  switch (kind) {
    case "linkerd":
      return {
        labels,
        annotations: { "linkerd.io/inject": "enabled", ...proxyBypass({ kind }, directPorts) },
      };
    case "istio":
      return {
        labels: {
          ...labels,
          "sidecar.istio.io/inject": "true",
          ...(revision !== undefined && revision !== defaultRevision && { [revisionKey]: revision }),
        },
        annotations: { ...annotations, ...proxyBypass({ kind }, directPorts) },
      };
    case "istio-ambient":
      return { labels: { ...labels, "istio.io/dataplane-mode": "ambient" }, annotations };
  }
}

/** The annotations that let inbound ports bypass a sidecar. */
export function proxyBypass({ kind }: Pick<PodMesh, "kind">, ports: readonly number[]): Labels {
  if (ports.length === 0 || kind === "istio-ambient") return {};
  const key =
    kind === "linkerd" ? "config.linkerd.io/skip-inbound-ports" : "traffic.sidecar.istio.io/excludeInboundPorts";
  return { [key]: ports.join(",") };
}

/** The marks that ask for a proxy or configure it, without those that an injector adds. */
export function meshMarksOf({ labels = {}, annotations = {} }: Partial<PodMarks> = {}): PodMarks {
  const only = (marks: Labels, keys: RegExp) =>
    Object.fromEntries(Object.entries(marks).filter(([key]) => keys.test(key)));
  return {
    labels: only(labels, /^(sidecar\.istio\.io\/inject|istio\.io\/(rev|dataplane-mode))$/),
    annotations: only(
      annotations,
      /^(linkerd\.io\/inject$|config\.(\w+\.)?linkerd\.io\/|(sidecar|proxy)\.istio\.io\/(?!status))/,
    ),
  };
}

/** Whether a template or a namespace opts in or out; undefined if it says neither. */
export function asksForMesh(
  kind: MeshKind,
  { labels = {}, annotations = {} }: Partial<PodMarks> = {},
): boolean | undefined {
  const mark = {
    linkerd: annotations["linkerd.io/inject"],
    istio: { ...annotations, ...labels }["sidecar.istio.io/inject"] ?? labels["istio-injection"] ?? labels[revisionKey],
    "istio-ambient": labels["istio.io/dataplane-mode"],
  }[kind];
  return mark === undefined ? undefined : !["disabled", "false", "none"].includes(mark);
}

/** As much of a workload as it takes to recognise it. */
type Labelled = WorkloadRef & Pick<Workload, "namespace" | "labels"> & { readonly annotations?: Labels };

/** One installation of a mesh. A part is undefined if the mesh has none, or it isn't among the given workloads. */
export interface Mesh<W = Workload> {
  readonly kind: MeshKind;
  /** Its control plane's. */
  readonly namespace: string;
  readonly revision?: string;
  readonly discovery: W | undefined;
  readonly identity: W | undefined;
  readonly injector: W | undefined;
  /** The DaemonSet ztunnel. */
  readonly nodeProxy: W | undefined;
}

/** A cluster's meshes. An istiod with a ztunnel appears twice, since it serves sidecars as well. */
export function meshesOf<W extends Labelled>(workloads: readonly W[]): Mesh<W>[] {
  const deployments = workloads.filter(({ kind }) => kind === "deployment");
  const istiods = deployments.filter(({ labels }) => labels["app"] === "istiod");
  return [
    ...linkerdsOf(deployments),
    ...istiods.map((istiod) => ({ ...istioOf(istiod, istiod), kind: "istio" as const, injector: istiod })),
    ...workloads.filter(isZtunnel).map((ztunnel) => {
      const same = istiods.filter((istiod) => revisionOf(istiod) === revisionOf(ztunnel));
      // Some platforms want ztunnel in kube-system, away from its istiod.
      const istiod = same.length === 1 ? same[0] : same.find(({ namespace }) => namespace === ztunnel.namespace);
      return { ...istioOf(istiod ?? ztunnel, istiod), kind: "istio-ambient" as const, nodeProxy: ztunnel };
    }),
  ];
}

/** The meshes that a pod may belong to: one, unless its control plane can't be seen or told from another. */
export function meshesServing<W>({ kind, namespace, revision }: PodMesh, meshes: readonly Mesh<W>[]): Mesh<W>[] {
  return meshes.filter(
    (mesh) =>
      mesh.kind === kind &&
      (namespace === undefined || mesh.namespace === namespace) &&
      (revision === undefined || mesh.revision === revision),
  );
}

function linkerdsOf<W extends Labelled>(deployments: readonly W[]): Mesh<W>[] {
  const componentOf = ({ labels }: W) => labels["linkerd.io/control-plane-component"] ?? "";
  const parts = deployments.filter((one) => ["destination", "identity", "proxy-injector"].includes(componentOf(one)));
  return [...Map.groupBy(parts, ({ namespace }) => namespace)].map(([namespace, own]) => {
    const part = (component: string) => own.find((one) => componentOf(one) === component);
    return {
      kind: "linkerd",
      namespace,
      discovery: part("destination"),
      identity: part("identity"),
      injector: part("proxy-injector"),
      nodeProxy: undefined,
    };
  });
}

function istioOf<W extends Labelled>(known: W, istiod: W | undefined): Omit<Mesh<W>, "kind"> {
  return {
    namespace: known.namespace,
    revision: revisionOf(known),
    discovery: istiod,
    identity: istiod,
    injector: undefined,
    nodeProxy: undefined,
  };
}

function revisionOf({ labels, annotations }: Labelled): string {
  return labels[revisionKey] ?? annotations?.[revisionKey] ?? defaultRevision;
}

function isZtunnel({ kind, name, labels }: Labelled): boolean {
  return kind === "daemonset" && [name, labels["app"], labels["app.kubernetes.io/name"]].includes("ztunnel");
}
