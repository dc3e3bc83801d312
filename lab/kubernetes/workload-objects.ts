import { defineResource } from "./client/index.ts";
import type { KubeObject, PodTemplate } from "./objects.ts";

/** Workloads and Services, as far as the lab reads them. */

export interface Deployment extends KubeObject {
  spec: { replicas?: number; template: PodTemplate };
  status?: {
    observedGeneration?: number;
    replicas?: number;
    updatedReplicas?: number;
    readyReplicas?: number;
    availableReplicas?: number;
  };
}

export interface EndpointAddress {
  ip: string;
  hostname?: string;
  nodeName?: string;
  targetRef?: { kind: string; namespace?: string; name: string; uid?: string };
}

export interface EndpointSubset {
  addresses?: EndpointAddress[];
  notReadyAddresses?: EndpointAddress[];
  ports?: { name?: string; port: number; protocol?: string }[];
}

export interface Endpoints extends KubeObject {
  subsets?: EndpointSubset[];
}

export interface Endpoint {
  addresses: string[];
  conditions: { ready: boolean; serving: boolean; terminating: boolean };
  hostname?: string;
  targetRef?: { kind: string; namespace?: string; name: string; uid?: string };
  nodeName?: string;
  zone?: string;
}

export interface EndpointSlice extends KubeObject {
  addressType: string;
  endpoints: Endpoint[] | null;
  ports: { name: string; protocol: string; port: number }[] | null;
}

export const deployments = defineResource<Deployment>("apps/v1", "Deployment", "deployments");
export const statefulSets = defineResource("apps/v1", "StatefulSet", "statefulsets");
export const endpoints = defineResource<Endpoints>("v1", "Endpoints", "endpoints");
export const endpointSlices = defineResource<EndpointSlice>("discovery.k8s.io/v1", "EndpointSlice", "endpointslices");
