import type { Environment } from '../environment/index.ts';
import type { RbacRule } from './fault.ts';

const apps = ['deployments', 'statefulsets', 'daemonsets', 'replicasets'];

/** What belongs to no namespace: which cluster this is, its nodes and their zones. Every look at a cluster reads it. */
export const clusterRules: readonly RbacRule[] = [inCluster('', ['namespaces'], ['get', 'list']), inCluster('', ['nodes'], ['list'])];

/** What an inventory reads for a fault that selects pods or workloads. */
export const inventoryRules: readonly RbacRule[] = [...clusterRules, inNamespaces('', ['pods'], ['list']), inNamespaces('apps', apps, ['list'])];

/** The same for a fault that takes a node with all that runs on it, which may be of any namespace. */
export const nodeInventoryRules: readonly RbacRule[] = [...clusterRules, inCluster('', ['pods'], ['list']), inCluster('apps', apps, ['list'])];

/** By which commands get onto nodes, by pods of ours in one namespace. */
export const reachingRules: readonly RbacRule[] = [inCluster('', ['nodes'], ['list']), inNamespaces('', ['pods'], ['create', 'delete', 'get', 'list']), inNamespaces('', ['pods/exec'], ['create', 'get'])];

/** By which a run follows what it has hit, and what replaces it. */
export const followingRules: readonly RbacRule[] = [
  inCluster('', ['nodes'], ['list', 'watch']),
  inNamespaces('', ['pods'], ['list', 'watch']),
  inNamespaces('discovery.k8s.io', ['endpointslices'], ['list', 'watch']),
];

/** Where each node's kubelet renews a lease that is named after it. */
export const leasesOfNodes = 'kube-node-lease';

/** By which it is known when a node was last heard of. */
export const heartbeatRule: RbacRule = { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['list', 'watch'], namespaced: true, only: leasesOfNodes };

/** In the namespaces that a drill touches. */
export function inNamespaces(apiGroup: string, resources: readonly string[], verbs: readonly string[]): RbacRule {
  return { apiGroups: [apiGroup], resources, verbs, namespaced: true };
}

/** For what the harness makes for itself: in the namespace that the drill names, or else in {@link ownNamespace}. */
export function inOwnNamespace(apiGroup: string, resources: readonly string[], verbs: readonly string[]): RbacRule {
  return { apiGroups: [apiGroup], resources, verbs, namespaced: true, own: true };
}

/** Where the harness keeps what is its own when nothing else is said: the first namespace that the environment allows, or else `default`. */
export function ownNamespace(environment: Pick<Environment, 'kubernetes'> | undefined): string {
  return environment?.kubernetes?.namespaces?.[0] ?? 'default';
}

/** In the whole cluster: for what belongs to no namespace. */
export function inCluster(apiGroup: string, resources: readonly string[], verbs: readonly string[]): RbacRule {
  return { apiGroups: [apiGroup], resources, verbs, namespaced: false };
}

/** To see whether a Job that lost a pod has given up. */
export const jobRule: RbacRule = inNamespaces('batch', ['jobs'], ['get']);
