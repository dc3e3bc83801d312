import type {
  V1DaemonSet,
  V1Deployment,
  V1Namespace,
  V1Node,
  V1Pod,
  V1ReplicaSet,
  V1StatefulSet,
} from "@kubernetes/client-node";
import type { Cluster, Namespace, Node, Pod, Workload } from "../../core/index.ts";
import { changeCalls, type KubernetesChanges } from "./changes.ts";
import type { KubernetesEnvironment } from "./config.ts";
import { openKubernetes, type CallOptions, type KubernetesConnection, type KubernetesOptions } from "./connection.ts";
import { listAll, pathOf, resources, type Scope } from "./list.ts";
import { daemonSetOf, deploymentOf, namespaceOf, nodeOf, podOf, replicaSetOf, statefulSetOf } from "./objects.ts";
import { podCalls, type KubernetesPods } from "./pods.ts";

/** The API's own types, for code that changes single objects or needs more of them than drills do. */
export type {
  V1Container,
  V1DaemonSet,
  V1Deployment,
  V1EndpointSlice,
  V1Job,
  V1NetworkPolicy,
  V1Node,
  V1NodeSelector,
  V1PersistentVolume,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodDisruptionBudget,
  V1PodSpec,
  V1ReplicaSet,
  V1Service,
  V1StatefulSet,
} from "@kubernetes/client-node";

export interface KubernetesClient extends KubernetesPods, KubernetesChanges {
  /** For code that reads and watches directly. */
  readonly connection: KubernetesConnection;
  /** The uid of namespace kube-system, which identifies the cluster. */
  clusterUid(options?: CallOptions): Promise<string>;
  /**
   * Everything that drills can hit, listed in pages, each object reduced as its page arrives.
   *
   * @param options `namespaces`: whose pods and workloads are listed; all when left out
   */
  cluster(options?: CallOptions & { readonly namespaces?: readonly string[] | undefined }): Promise<Cluster>;
  nodes(options?: CallOptions): Promise<readonly Node[]>;
  /** Deployments, StatefulSets, DaemonSets, and ReplicaSets that no Deployment owns. */
  workloads(scope: Scope, options?: CallOptions): Promise<readonly Workload[]>;
  namespaces(options?: CallOptions): Promise<readonly Namespace[]>;
  close(): Promise<void>;
}

/** Loads the library and reads the kubeconfig; nothing is dialled before it is asked for. */
export async function connectKubernetes(
  environment: KubernetesEnvironment,
  options: KubernetesOptions,
): Promise<KubernetesClient> {
  return clientOn(await openKubernetes(environment, options));
}

/** The calls, on an existing connection. */
export function clientOn(connection: KubernetesConnection): KubernetesClient {
  const client: KubernetesClient = {
    ...podCalls(connection),
    ...changeCalls(connection),
    connection,
    async clusterUid(options) {
      const path = pathOf(resources.namespaces, undefined, "kube-system");
      const { metadata } = await connection.request<V1Namespace>(
        { verb: "get", resource: "namespaces", name: "kube-system", path },
        options,
      );
      return metadata?.uid ?? "";
    },
    async cluster({ namespaces: places, ...options } = {}) {
      const scopes: readonly Scope[] = places?.map((namespace) => ({ namespace })) ?? [{}];
      // Pods are by far the most numerous, so they are requested right away and get their zones afterwards.
      const [namespaces, nodes, workloads, found] = await Promise.all([
        client.namespaces(options),
        client.nodes(options),
        Promise.all(scopes.map((scope) => client.workloads(scope, options))),
        Promise.all(
          scopes.map((scope) =>
            listAll<V1Pod, Pod>(connection, resources.pods, scope, (pod) => podOf(pod, () => ""), options),
          ),
        ),
      ]);
      const zones = new Map(nodes.map(({ name, zone }) => [name, zone]));
      const pods = found
        .flatMap(({ items }) => items)
        .map((pod) => ({ ...pod, zone: zones.get(pod.node ?? "") ?? "" }));
      return {
        uid: namespaces.find(({ name }) => name === "kube-system")?.uid ?? "",
        nodes,
        pods,
        workloads: workloads.flat(),
        namespaces,
      };
    },
    nodes: async (options) => (await listAll<V1Node, Node>(connection, resources.nodes, {}, nodeOf, options)).items,
    async workloads(scope, options) {
      const free = (set: V1ReplicaSet): Workload | undefined =>
        set.metadata?.ownerReferences?.some(({ controller }) => controller) ? undefined : replicaSetOf(set);
      const lists = await Promise.all([
        listAll<V1Deployment, Workload>(connection, resources.deployments, scope, deploymentOf, options),
        listAll<V1StatefulSet, Workload>(connection, resources.statefulsets, scope, statefulSetOf, options),
        listAll<V1DaemonSet, Workload>(connection, resources.daemonsets, scope, daemonSetOf, options),
        listAll<V1ReplicaSet, Workload>(connection, resources.replicasets, scope, free, options),
      ]);
      return lists.flatMap(({ items }) => items);
    },
    namespaces: async (options) =>
      (await listAll<V1Namespace, Namespace>(connection, resources.namespaces, {}, namespaceOf, options)).items,
    close: () => connection.close(),
  };
  return client;
}
