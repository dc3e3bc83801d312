import type { V1EphemeralContainer, V1Namespace, V1ObjectMeta, V1Pod } from "@kubernetes/client-node";
import type { Cluster, Namespace, Node, Pod, Workload } from "../../core/index.ts";
import type { ExecResult, ExecTarget } from "./exec.ts";
import { isForbidden, unlessGone } from "./failure.ts";
import type { KubernetesEnvironment } from "./config.ts";
import { openKubernetes, type CallOptions, type KubernetesOptions } from "./connection.ts";
import { listAll, type ListOptions } from "./list.ts";
import { beyondNamespaces, namespaceLimit } from "./namespaced.ts";
import { daemonSetOf, deploymentOf, namespaceOf, nodeOf, podOf, replicaSetOf, statefulSetOf } from "./objects.ts";
import type { ListingConnection } from "./pod-lists.ts";
import { requestFor, resources, type ObjectRef, type Resource, type Scope } from "./api.ts";
import { mergeReplicaSets } from "./owners.ts";
import { ownerReader } from "./custom-resources.ts";

export interface KubernetesObject {
  readonly metadata?: Omit<V1ObjectMeta, "creationTimestamp" | "deletionTimestamp" | "managedFields">;
}

/** One specific pod: a replacement with the same name has a different uid. */
export interface PodRef {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

interface EndOptions extends CallOptions {
  /** Overrides the pod's own terminationGracePeriodSeconds. */
  readonly graceSeconds?: number | undefined;
}

/** A container's CPU limit and request, as in its spec: `500m`. An omitted value stays unchanged. */
export interface CpuAmounts {
  readonly limit: string;
  readonly request?: string | undefined;
}

export interface ListingOptions extends CallOptions {
  /** Sees each object before it is reduced, so that whoever needs more of it needn't list it again. */
  readonly inspect?: ((resource: Resource, object: KubernetesObject) => void) | undefined;
}

interface ClusterOptions extends ListingOptions {
  /** Whose pods and workloads are listed; all when left out. */
  readonly namespaces?: readonly string[] | undefined;
}

export interface KubernetesClient {
  /** For code that reads and watches directly. */
  readonly connection: ListingConnection;
  /** What identifies the cluster: see {@link Cluster.uid}. */
  clusterUid(options?: CallOptions): Promise<string>;
  /**
   * Everything that drills can hit, listed in pages, each object reduced as its page arrives.
   *
   * @throws Refused if that is more than is visible
   */
  cluster(options?: ClusterOptions): Promise<Cluster>;
  nodes(options?: CallOptions): Promise<readonly Node[]>;
  /** Deployments, StatefulSets, DaemonSets, Rollouts, and the ReplicaSets of anything else. */
  workloads(scope: Scope, options?: CallOptions): Promise<readonly Workload[]>;
  namespaces(options?: CallOptions): Promise<readonly Namespace[]>;

  find<T extends KubernetesObject>(ref: ObjectRef, options?: CallOptions): Promise<T | undefined>;
  /** All objects of a kind, page by page, mapped by `keep`; those for which it returns undefined are dropped. */
  all<T extends KubernetesObject, Kept>(
    resource: Resource,
    scope: Scope,
    keep: (object: T) => Kept | undefined,
    options?: Omit<ListOptions, "limit">,
  ): Promise<readonly Kept[]>;
  /**
   * A merge patch: null values are removed. A uid or a resourceVersion in its metadata must still be the object's.
   *
   * @throws KubernetesFailure: a conflict when it isn't
   */
  merge<T extends KubernetesObject>(
    ref: ObjectRef,
    patch: object,
    options?: CallOptions & { readonly dryRun?: boolean },
  ): Promise<T>;
  /** @throws KubernetesFailure: 409 if one with this name exists */
  create<T extends KubernetesObject>(
    resource: Resource,
    namespace: string | undefined,
    object: object,
    options?: CallOptions & { readonly dryRun?: boolean },
  ): Promise<T>;
  /** Deletes exactly this object; it is fine if it is already gone. */
  remove(ref: ObjectRef, uid: string, options?: CallOptions): Promise<void>;

  /** @throws KubernetesFailure: 404 when it is gone, 409 when another pod now has its name */
  deletePod(pod: PodRef, options?: EndOptions & { readonly dryRun?: boolean }): Promise<void>;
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
    options?: CallOptions & { readonly dryRun?: boolean; readonly isSidecar?: boolean },
  ): Promise<V1Pod>;
  /** Adds a container to a running pod, as `kubectl debug` does. Its entry can never be removed. */
  addEphemeralContainer(
    pod: PodRef,
    container: V1EphemeralContainer,
    options?: CallOptions & { readonly dryRun?: boolean },
  ): Promise<void>;
  exec(target: ExecTarget, options?: CallOptions): Promise<ExecResult>;
  close(): Promise<void>;
}

/** Loads the library and reads the kubeconfig; nothing is dialled before it is asked for. */
export async function connectKubernetes(
  environment: KubernetesEnvironment,
  options: KubernetesOptions,
): Promise<KubernetesClient> {
  const connection = await openKubernetes(environment, options);
  return clientOn({ ...connection, limitedTo: namespaceLimit(environment, connection) });
}

/** Containers are a list: only this kind of patch leaves the others, and a container's other fields, unchanged. */
const strategicPatch = "application/strategic-merge-patch+json";

export function clientOn(connection: ListingConnection): KubernetesClient {
  const uidOf = async (ref: ObjectRef, options?: CallOptions): Promise<string> =>
    (await connection.request<KubernetesObject>(requestFor("get", ref), options)).metadata?.uid ?? "";
  const all = async <Raw, T>(
    resource: Resource,
    scope: Scope,
    keep: (raw: Raw) => T | undefined,
    { inspect, ...options }: ListingOptions = {},
  ) => {
    const each = (raw: Raw): T | undefined => {
      inspect?.(resource, raw as KubernetesObject);
      return keep(raw);
    };
    return (await listAll(connection, resource, scope, each, options)).items;
  };
  // Everything goes in the body: if there is one, the server ignores the query.
  const deleteOptions = (uid: string, graceSeconds?: number) => ({
    preconditions: { uid },
    ...(graceSeconds === undefined ? {} : { gracePeriodSeconds: graceSeconds }),
  });
  const remove = async (ref: ObjectRef, uid: string, given: EndOptions & { dryRun?: boolean } = {}): Promise<void> => {
    const { graceSeconds, dryRun = false, ...options } = given;
    // The API server ignores the query of a deletion that has a body, so a dry run has to be asked for in the body.
    const body = {
      apiVersion: "v1",
      kind: "DeleteOptions",
      ...deleteOptions(uid, graceSeconds),
      ...(dryRun && { dryRun: ["All"] }),
    };
    await connection.request({ ...requestFor("delete", ref), body, ...asDryRun(dryRun) }, options);
  };
  /** A Role can allow reading its own Namespace, and the built-in ones do. */
  const namespacesByName = async (
    own: readonly string[],
    places: readonly string[] | undefined,
    { inspect, ...options }: ListingOptions,
  ): Promise<Namespace[]> => {
    if (!places) throw beyondNamespaces("this needs all pods of the cluster", connection.environment);
    const found = await Promise.all(
      [...new Set([...own, ...places])].map((name) =>
        client.find<V1Namespace>({ resource: resources.namespaces, name }, options).catch((error: unknown) => {
          if (own.includes(name) || !isForbidden(error)) throw error;
          throw beyondNamespaces(`this needs namespace ${name}`, connection.environment);
        }),
      ),
    );
    const there = found.filter((one) => one !== undefined);
    for (const one of there) inspect?.(resources.namespaces, one);
    return there.map(namespaceOf);
  };
  const podsIn = (scope: Scope, options: ListingOptions): Promise<readonly Pod[]> =>
    connection.podLists && !options.inspect
      ? connection.podLists.pods(scope.namespace, options)
      : all(resources.pods, scope, (raw: V1Pod) => podOf(raw, () => ""), options);
  const withOwners = ownerReader(connection);
  const client: KubernetesClient = {
    connection,
    async clusterUid(options) {
      const name = identifyingNamespace(await connection.limitedTo?.(options));
      return (await unlessGone(uidOf({ resource: resources.namespaces, name }, options))) ?? "";
    },
    async cluster({ namespaces: places, ...options } = {}) {
      const own = await connection.limitedTo?.(options);
      const visible = own && (await namespacesByName(own, places, options));
      const scopes: readonly Scope[] = places?.map((namespace) => ({ namespace })) ?? [{}];
      // Pods are by far the most numerous, so they are requested right away and get their zones afterwards.
      const [namespaces, nodes, workloads, found] = await Promise.all([
        visible ?? client.namespaces(options),
        own ? [] : client.nodes(options),
        Promise.all(scopes.map((scope) => client.workloads(scope, options))),
        Promise.all(scopes.map((scope) => podsIn(scope, options))),
      ]);
      const zones = new Map(nodes.map(({ name, zone }) => [name, zone]));
      const pods = found.flat().map((pod) => ({ ...pod, zone: zones.get(pod.node ?? "") ?? "" }));
      return {
        uid: namespaces.find(({ name }) => name === identifyingNamespace(own))?.uid ?? "",
        ...(own && { namespaced: true }),
        nodes,
        ...(await withOwners({ pods, workloads: workloads.flat() }, scopes, options)),
        namespaces,
      };
    },
    nodes: (options) => all(resources.nodes, {}, nodeOf, options),
    async workloads(scope, options) {
      const lists = await Promise.all([
        all(resources.deployments, scope, deploymentOf, options),
        all(resources.statefulsets, scope, statefulSetOf, options),
        all(resources.daemonsets, scope, daemonSetOf, options),
        all(resources.replicasets, scope, replicaSetOf, options),
      ]);
      return mergeReplicaSets(lists.flat());
    },
    namespaces: (options) => all(resources.namespaces, {}, namespaceOf, options),

    find: (ref, options) => unlessGone(connection.request(requestFor("get", ref), options)),
    all,
    merge: (ref, body, { dryRun = false, ...options } = {}) =>
      connection.request({ ...requestFor("patch", ref), body, ...asDryRun(dryRun) }, options),
    create: (resource, namespace, body, { dryRun = false, ...options } = {}) =>
      connection.request({ ...requestFor("create", { resource, namespace }), body, ...asDryRun(dryRun) }, options),
    remove: (ref, uid, options) => unlessGone(remove(ref, uid, options)),

    deletePod: (pod, options) => remove(refOf(pod), pod.uid, options),
    async evictPod(pod, { graceSeconds, dryRun = false, ...options } = {}) {
      const body = {
        apiVersion: "policy/v1",
        kind: "Eviction",
        metadata: { name: pod.name, namespace: pod.namespace },
        deleteOptions: deleteOptions(pod.uid, graceSeconds),
      };
      await connection.request({ ...requestFor("create", refOf(pod), "eviction"), body, ...asDryRun(dryRun) }, options);
    },
    podUid: (pod, options) => uidOf(refOf(pod), options),
    resizePod(
      { uid, resourceVersion, ...pod },
      container,
      { limit, request },
      { dryRun = false, isSidecar = false, ...options } = {},
    ) {
      const changed = { limits: { cpu: limit }, ...(request === undefined ? {} : { requests: { cpu: request } }) };
      const body = {
        metadata: { uid, ...(resourceVersion === undefined ? {} : { resourceVersion }) },
        spec: { [isSidecar ? "initContainers" : "containers"]: [{ name: container, resources: changed }] },
      };
      const resize = requestFor("patch", refOf(pod), "resize");
      return connection.request({ ...resize, body, contentType: strategicPatch, ...asDryRun(dryRun) }, options);
    },
    async addEphemeralContainer(pod, container, { dryRun = false, ...options } = {}) {
      const body = { metadata: { uid: pod.uid }, spec: { ephemeralContainers: [container] } };
      const add = requestFor("patch", refOf(pod), "ephemeralcontainers");
      await connection.request({ ...add, body, contentType: strategicPatch, ...asDryRun(dryRun) }, options);
    },
    exec: (target, options) => connection.exec(target, options),
    close: () => connection.close(),
  };
  return client;
}

function identifyingNamespace(limitedTo: readonly string[] | undefined): string {
  return limitedTo?.[0] ?? "kube-system";
}

function refOf({ namespace, name }: Omit<PodRef, "uid">): ObjectRef {
  return { resource: resources.pods, namespace, name };
}

function asDryRun(dryRun: boolean) {
  return dryRun ? { query: { dryRun: "All" } } : {};
}
