import { formatWorkloadId, type Labels } from "../core/index.ts";
import type { NodeTerm, PlacementRule, PodNeeds, SeenNode, SeenPod } from "./schemas.ts";

/** What ties a pod's place to those of other pods. */
export interface Constraints {
  readonly rules: PlacementRule[];
  /** `TCP:8080` */
  readonly hostPorts: string[];
}

export interface ClusterWorkload {
  readonly namespace: string;
  /** `deployment/web` */
  readonly ref: string;
  readonly wants: number;
  readonly spec?: Constraints | undefined;
}

export interface ClusterVolume {
  readonly namespace: string;
  readonly claim: string;
  readonly nodeTerms?: readonly NodeTerm[] | undefined;
}

/** A cluster at one moment. A forecast's snapshot is one. */
export interface Cluster {
  readonly nodes: readonly SeenNode[];
  readonly pods: readonly SeenPod[];
  readonly needs: readonly PodNeeds[];
  readonly podLabels?: readonly Labels[] | undefined;
  readonly workloads: readonly ClusterWorkload[];
  readonly volumes: readonly ClusterVolume[];
  readonly unread: { readonly volumes?: string | undefined };
}

/** `shop/deployment/web` */
export function workloadIdOf({ namespace, workload, name }: SeenPod): string {
  return formatWorkloadId(namespace, workload ?? `pod/${name}`);
}

export function labelsOf({ labels }: SeenPod, { podLabels }: Cluster): Labels {
  return podLabels?.[labels ?? -1] ?? {};
}
