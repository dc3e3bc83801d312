import type { V1Pod } from "@kubernetes/client-node";
import type { CallOptions, KubernetesConnection } from "./connection.ts";
import type { ExecResult, ExecTarget } from "./exec.ts";
import { pathOf, resources } from "./list.ts";

/** One specific pod: a replacement with the same name has a different uid. */
export interface PodRef {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface EndOptions extends CallOptions {
  /** Overrides the pod's own terminationGracePeriodSeconds. */
  readonly graceSeconds?: number | undefined;
}

/** A container's CPU limit and request, as in its spec: `500m`. An omitted value stays unchanged. */
export interface CpuAmounts {
  readonly limit: string;
  readonly request?: string | undefined;
}

/** Calls that change single pods. */
export interface KubernetesPods {
  /** @throws KubernetesFailure: 404 when it is gone, 409 when another pod now has its name */
  deletePod(pod: PodRef, options?: EndOptions): Promise<void>;
  /**
   * Requests an eviction, as `kubectl drain` does; a dry run only checks whether it would be allowed, and uses none of
   * the budget.
   *
   * @throws KubernetesFailure: 429 with reason DisruptionBudget when a budget forbids it now
   */
  evictPod(pod: PodRef, options?: EndOptions & { readonly dryRun?: boolean }): Promise<void>;
  /** The uid of the pod that has this name now. @throws KubernetesFailure: 404 when there is none */
  podUid(pod: Omit<PodRef, "uid">, options?: CallOptions): Promise<string>;
  /**
   * Changes a running container's CPU, as `kubectl patch --subresource resize` does. The API accepting it proves
   * nothing yet: the pod's kubelet applies it, and reports the result in the status.
   *
   * @returns the updated pod; for a dry run, as it would be
   * @throws KubernetesFailure: 404 when it is gone, or the API is older than 1.33; a conflict when another has its name
   *   by now, or `resourceVersion` is given and no longer the pod's; 422 for what can't be changed while it runs
   */
  resizePod(
    pod: PodRef & { readonly resourceVersion?: string | undefined },
    container: string,
    cpu: CpuAmounts,
    options?: CallOptions & { readonly dryRun?: boolean },
  ): Promise<V1Pod>;
  exec(target: ExecTarget, options?: CallOptions): Promise<ExecResult>;
}

export function podCalls(connection: KubernetesConnection): KubernetesPods {
  return {
    async deletePod({ namespace, name, uid }, { graceSeconds, ...options } = {}) {
      // Everything goes in the body: if there is one, the server ignores the query.
      const body = {
        apiVersion: "v1",
        kind: "DeleteOptions",
        preconditions: { uid },
        ...(graceSeconds === undefined ? {} : { gracePeriodSeconds: graceSeconds }),
      };
      await connection.request(
        {
          verb: "delete",
          resource: "pods",
          namespace,
          name,
          method: "DELETE",
          path: pathOf(resources.pods, namespace, name),
          body,
        },
        options,
      );
    },
    async evictPod({ namespace, name, uid }, { graceSeconds, dryRun = false, ...options } = {}) {
      const body = {
        apiVersion: "policy/v1",
        kind: "Eviction",
        metadata: { name, namespace },
        deleteOptions: {
          preconditions: { uid },
          ...(graceSeconds === undefined ? {} : { gracePeriodSeconds: graceSeconds }),
        },
      };
      const path = pathOf(resources.pods, namespace, name, "eviction");
      await connection.request(
        {
          verb: "create",
          resource: "pods/eviction",
          namespace,
          name,
          method: "POST",
          path,
          body,
          ...(dryRun ? { query: { dryRun: "All" } } : {}),
        },
        options,
      );
    },
    async podUid({ namespace, name }, options) {
      const path = pathOf(resources.pods, namespace, name);
      const { metadata } = await connection.request<V1Pod>(
        { verb: "get", resource: "pods", namespace, name, path },
        options,
      );
      return metadata?.uid ?? "";
    },
    resizePod(
      { namespace, name, uid, resourceVersion },
      container,
      { limit, request },
      { dryRun = false, ...options } = {},
    ) {
      const changed = { limits: { cpu: limit }, ...(request === undefined ? {} : { requests: { cpu: request } }) };
      const body = {
        metadata: { uid, ...(resourceVersion === undefined ? {} : { resourceVersion }) },
        spec: { containers: [{ name: container, resources: changed }] },
      };
      const path = pathOf(resources.pods, namespace, name, "resize");
      // Containers are a list: only a strategic patch leaves the other containers, and this one's other fields,
      // unchanged.
      const how = {
        method: "PATCH",
        contentType: "application/strategic-merge-patch+json",
        ...(dryRun ? { query: { dryRun: "All" } } : {}),
      } as const;
      return connection.request<V1Pod>(
        { verb: "patch", resource: "pods/resize", namespace, name, path, body, ...how },
        options,
      );
    },
    exec: (target, options) => connection.exec(target, options),
  };
}
