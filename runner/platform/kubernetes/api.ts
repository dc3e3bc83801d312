/** Kubernetes resources, requests and permissions: everything that doesn't need the client library. */
import type { V1SelfSubjectAccessReview, V1SelfSubjectReview } from "@kubernetes/client-node";
import type { CallOptions, KubernetesConnection, KubernetesRequest } from "./connection.ts";

export interface Resource {
  /** `/api/v1` or `/apis/apps/v1`. */
  readonly base: string;
  /** Plural, as in URLs: `pods`. */
  readonly name: string;
  /**
   * Nested lists and objects that we never read and that `listAll` may return empty, in addition to `managedFields`.
   */
  readonly unread?: readonly string[];
}

/** The containers' inputs, their probes other than readiness, and the pod's placement. */
const podParts = [
  ...["env", "envFrom", "args", "command", "resources", "volumeMounts", "volumes", "securityContext", "lifecycle"],
  ...["livenessProbe", "startupProbe", "tolerations", "affinity", "topologySpreadConstraints"],
];

export const resources = {
  namespaces: { base: "/api/v1", name: "namespaces" },
  nodes: { base: "/api/v1", name: "nodes" },
  pods: { base: "/api/v1", name: "pods", unread: podParts },
  services: { base: "/api/v1", name: "services" },
  secrets: { base: "/api/v1", name: "secrets" },
  events: { base: "/api/v1", name: "events" },
  jobs: { base: "/apis/batch/v1", name: "jobs" },
  deployments: { base: "/apis/apps/v1", name: "deployments" },
  statefulsets: { base: "/apis/apps/v1", name: "statefulsets" },
  daemonsets: { base: "/apis/apps/v1", name: "daemonsets" },
  replicasets: { base: "/apis/apps/v1", name: "replicasets" },
  rollouts: { base: "/apis/argoproj.io/v1alpha1", name: "rollouts" },
  nodepools: { base: "/apis/karpenter.sh/v1", name: "nodepools" },
  nodeclaims: { base: "/apis/karpenter.sh/v1", name: "nodeclaims" },
  endpointslices: { base: "/apis/discovery.k8s.io/v1", name: "endpointslices" },
  horizontalpodautoscalers: { base: "/apis/autoscaling/v2", name: "horizontalpodautoscalers" },
  scaledobjects: { base: "/apis/keda.sh/v1alpha1", name: "scaledobjects" },
  leases: { base: "/apis/coordination.k8s.io/v1", name: "leases" },
  poddisruptionbudgets: { base: "/apis/policy/v1", name: "poddisruptionbudgets" },
  persistentvolumeclaims: { base: "/api/v1", name: "persistentvolumeclaims" },
  persistentvolumes: { base: "/api/v1", name: "persistentvolumes" },
  ingresses: { base: "/apis/networking.k8s.io/v1", name: "ingresses" },
  networkpolicies: { base: "/apis/networking.k8s.io/v1", name: "networkpolicies" },
} as const satisfies Record<string, Resource>;

/** The API group of a kind: `/apis/apps/v1` is `apps`, `/api/v1` the core group, which is `''`. */
export function groupOf({ base }: Pick<Resource, "base">): string {
  return /^\/apis\/([^/]+)\//.exec(base)?.[1] ?? "";
}

/** Which objects of a kind: all of the cluster by default. */
export interface Scope {
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
}

export interface ObjectRef {
  readonly resource: Resource;
  readonly namespace?: string | undefined;
  readonly name: string;
}

const methods = {
  get: "GET",
  list: "GET",
  watch: "GET",
  create: "POST",
  update: "PUT",
  patch: "PATCH",
  delete: "DELETE",
} as const;

/** The request for a verb on a collection, on one object, or on its subresource. A patch is a merge patch. */
export function requestFor(
  verb: keyof typeof methods,
  { resource, namespace, name }: Omit<ObjectRef, "name"> & { readonly name?: string },
  subresource?: string,
): KubernetesRequest {
  // A new object is posted to its collection.
  const object = verb === "create" && subresource === undefined ? undefined : name;
  return {
    verb,
    resource: subresource === undefined ? resource.name : `${resource.name}/${subresource}`,
    namespace,
    name,
    method: methods[verb],
    path: pathOf(resource, namespace, object, subresource),
    ...(verb === "patch" && { contentType: "application/merge-patch+json" }),
  };
}

function pathOf({ base, name }: Resource, namespace?: string, object?: string, subresource?: string): string {
  const within = namespace === undefined ? "" : `/namespaces/${encodeURIComponent(namespace)}`;
  const of = object === undefined ? "" : `/${encodeURIComponent(object)}`;
  return `${base}${within}/${name}${of}${subresource === undefined ? "" : `/${subresource}`}`;
}

export function queryOf({ labelSelector, fieldSelector }: Scope): Record<string, string> {
  return {
    ...(labelSelector === undefined ? {} : { labelSelector }),
    ...(fieldSelector === undefined ? {} : { fieldSelector }),
  };
}

/** The kinds of chaos that target pods. Chaos Mesh has others for clouds and physical machines. */
export const chaosKinds = [
  "NetworkChaos",
  "IOChaos",
  "TimeChaos",
  "StressChaos",
  "DNSChaos",
  "HTTPChaos",
  "KernelChaos",
  "JVMChaos",
  "PodChaos",
] as const;
export type ChaosKind = (typeof chaosKinds)[number];

export const chaosVersion = "chaos-mesh.org/v1alpha1";

export function chaosResource(kind: ChaosKind): Resource {
  return { base: `/apis/${chaosVersion}`, name: kind.toLowerCase() };
}

export interface Access {
  readonly apiGroup: string;
  /** With its subresource: `pods/eviction`. */
  readonly resource: string;
  readonly verb: string;
  /** Undefined: in the whole cluster. */
  readonly namespace: string | undefined;
}

/** Whether these credentials may do it, according to the API server. Any authenticated user may ask that. */
export async function mayWe(
  { apiGroup, resource, verb, namespace }: Access,
  connection: Pick<KubernetesConnection, "request">,
  options?: CallOptions,
): Promise<boolean> {
  const [name, subresource] = resource.split("/");
  const resourceAttributes = {
    group: apiGroup,
    resource: name,
    verb,
    ...(subresource === undefined ? {} : { subresource }),
    ...(namespace === undefined ? {} : { namespace }),
  };
  const { status } = await connection.request<V1SelfSubjectAccessReview>(
    {
      ...requestFor("create", {
        resource: { base: "/apis/authorization.k8s.io/v1", name: "selfsubjectaccessreviews" },
      }),
      body: { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectAccessReview", spec: { resourceAttributes } },
    },
    options,
  );
  return status?.allowed ?? false;
}

/** The API server's version, with its build: two builds may have the same version. */
export async function versionOf(connection: KubernetesConnection, options?: CallOptions): Promise<string | undefined> {
  const { gitVersion, gitCommit = "" } = await connection.request<{ gitVersion?: string; gitCommit?: string }>(
    { verb: "get", resource: "", path: "/version" },
    options,
  );
  return gitVersion && `${gitVersion} (${gitCommit.slice(0, 7)})`;
}

/** The name by which the API server knows these credentials; from Kubernetes 1.28 on. */
export async function whoAreWe(connection: KubernetesConnection, options?: CallOptions): Promise<string | undefined> {
  const { status } = await connection.request<V1SelfSubjectReview>(
    {
      ...requestFor("create", { resource: { base: "/apis/authentication.k8s.io/v1", name: "selfsubjectreviews" } }),
      body: { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" },
    },
    options,
  );
  return status?.userInfo?.username;
}

/**
 * Where to list without a namespace: undefined for the whole cluster, or the environment's allowed namespaces if these
 * credentials can't list cluster-wide.
 */
export async function whereToList(
  resource: Resource,
  allowed: readonly string[] | undefined,
  connection: Pick<KubernetesConnection, "request">,
  options?: CallOptions,
): Promise<readonly string[] | undefined> {
  if (!allowed || allowed.length === 0) return undefined;
  // Ask instead of trying: a refusal would look like an attack in the audit log.
  const everywhere = await mayWe(
    { apiGroup: groupOf(resource), resource: resource.name, verb: "list", namespace: undefined },
    connection,
    options,
  );
  return everywhere ? undefined : allowed;
}
