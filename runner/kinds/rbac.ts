import type { RbacRule } from "./families/kubernetes.ts";

const apps = ["deployments", "statefulsets", "daemonsets", "replicasets"];

/** The cluster-scoped reads that every inventory needs: the cluster's identity, its nodes and their zones. */
export const clusterRules: readonly RbacRule[] = [
  { ...inCluster("", ["namespaces"], ["get", "list"]), topology: true },
  { ...inCluster("", ["nodes"], ["list"]), topology: true },
];

/** To follow the nodes that pods are on. */
export const podNodesRule: RbacRule = { ...inCluster("", ["nodes"], ["list", "watch"]), topology: true };

/** What an inventory reads for a fault that selects pods or workloads. */
export const inventoryRules: readonly RbacRule[] = [
  ...clusterRules,
  inNamespaces("", ["pods"], ["list"]),
  inNamespaces("apps", apps, ["list"]),
];

/** The same for a fault that takes down a node with all its pods, which may be in any namespace. */
export const nodeInventoryRules: readonly RbacRule[] = [
  ...clusterRules,
  inCluster("", ["pods"], ["list"]),
  inCluster("apps", apps, ["list"]),
];

/** Needed to run commands on nodes, through our own pods in one namespace. */
export const reachingRules: readonly RbacRule[] = [
  inCluster("", ["nodes"], ["list"]),
  inNamespaces("", ["pods"], ["create", "delete", "get", "list"]),
  inNamespaces("", ["pods/exec"], ["create", "get"]),
];

/** Needed to follow what a run has hit, and its replacements. */
export const followingRules: readonly RbacRule[] = [
  podNodesRule,
  inNamespaces("", ["pods"], ["list", "watch"]),
  inNamespaces("discovery.k8s.io", ["endpointslices"], ["list", "watch"]),
];

/** Where each node's kubelet renews a lease that is named after it. */
export const leasesOfNodes = "kube-node-lease";

/** Needed to see each node's last heartbeat. */
export const heartbeatRule: RbacRule = {
  apiGroups: ["coordination.k8s.io"],
  resources: ["leases"],
  verbs: ["list", "watch"],
  namespaced: true,
  only: leasesOfNodes,
  topology: true,
};

/** In the namespaces that a drill touches. */
export function inNamespaces(apiGroup: string, resources: readonly string[], verbs: readonly string[]): RbacRule {
  return { apiGroups: [apiGroup], resources, verbs, namespaced: true };
}

/** For firedrill's own objects: in the namespace that the drill names, or else in the environment's `ownNamespace`. */
export function inOwnNamespace(apiGroup: string, resources: readonly string[], verbs: readonly string[]): RbacRule {
  return { apiGroups: [apiGroup], resources, verbs, namespaced: true, own: true };
}

/** Cluster-wide, for resources that have no namespace. */
export function inCluster(apiGroup: string, resources: readonly string[], verbs: readonly string[]): RbacRule {
  return { apiGroups: [apiGroup], resources, verbs, namespaced: false };
}

/** To read the proxies of real callers. From Kubernetes 1.35 on, forwarding a port needs both verbs. */
export const callerRules: readonly RbacRule[] = [
  inNamespaces("", ["pods", "services"], ["list"]),
  inNamespaces("", ["pods/proxy"], ["get"]),
  inNamespaces("", ["pods/portforward"], ["create", "get"]),
];

/** To see whether a Job that lost a pod has given up. */
export const jobRule: RbacRule = inNamespaces("batch", ["jobs"], ["get"]);

/** To see which pod leads a workload, and whether one does again. */
export const leaseRule: RbacRule = inNamespaces("coordination.k8s.io", ["leases"], ["list"]);

/** For observers in pods. A Job's events are the only place that says why its pods can't be created. */
export const observerRules = {
  start: [
    inNamespaces("batch", ["jobs"], ["create"]),
    inNamespaces("", ["secrets", "pods/proxy"], ["create"]),
    inNamespaces("", ["events"], ["list"]),
  ],
  fit: [inNamespaces("", ["limitranges", "resourcequotas"], ["list"]), inNamespaces("", ["serviceaccounts"], ["get"])],
  remove: [inNamespaces("batch", ["jobs"], ["delete", "list"]), inNamespaces("", ["pods"], ["list"])],
};
