import type { V1SelfSubjectAccessReview, V1SelfSubjectReview } from "@kubernetes/client-node";
import type { CallOptions, KubernetesConnection } from "./connection.ts";
import { groupOf, type Resource } from "./list.ts";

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
      verb: "create",
      resource: "selfsubjectaccessreviews",
      method: "POST",
      path: "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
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
      verb: "create",
      resource: "selfsubjectreviews",
      method: "POST",
      path: "/apis/authentication.k8s.io/v1/selfsubjectreviews",
      body: { apiVersion: "authentication.k8s.io/v1", kind: "SelfSubjectReview" },
    },
    options,
  );
  return status?.userInfo?.username;
}

/**
 * Where objects of a kind are listed when nobody names a namespace.
 *
 * @param allowed the namespaces that the environment allows
 * @returns undefined for the whole cluster; the allowed namespaces if these credentials can't list cluster-wide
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
