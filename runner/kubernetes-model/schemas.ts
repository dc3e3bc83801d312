/** What the rules need to know of each object. A forecast's snapshot stores these, so a new key has to be optional. */
import { z } from "zod";

export const labels = z.record(z.string(), z.string());
const requirement = z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).default([]) });

export const labelSelector = z.object({
  matchLabels: labels.default({}),
  matchExpressions: z.array(requirement).default([]),
});

/** A topology spread constraint, or a term of pod affinity or anti-affinity. */
export const placementRule = z.object({
  kind: z.enum(["spread", "affinity", "anti-affinity"]),
  required: z.boolean(),
  topologyKey: z.string(),
  selector: labelSelector,
  /** The pods must also have the same values for these labels as the one that is placed. */
  sameLabels: z.array(z.string()),
  namespaces: z.array(z.string()),
  maxSkew: z.number().optional(),
  minDomains: z.number().optional(),
  /** Nodes with taints that the pod doesn't tolerate are no part of the topology. */
  honorsTaints: z.boolean().optional(),
  /** A field of it that is not evaluated: `namespaceSelector`. */
  unclear: z.string().optional(),
});

export const strategy = z.object({
  /** `RollingUpdate`, `Recreate`, `OnDelete` or `Paused` */
  type: z.string(),
  /** As written: `1`, `25%`. */
  maxUnavailable: z.string(),
  maxSurge: z.string(),
  partition: z.number(),
});

/** A node must match every requirement; a term without any matches no node. */
export const nodeTerm = z.object({ labels: z.array(requirement), fields: z.array(requirement) });

export const node = z.object({
  name: z.string(),
  /** `''` without the label topology.kubernetes.io/zone. */
  zone: z.string(),
  ready: z.boolean(),
  cordoned: z.boolean(),
  /** In the cluster's own network. */
  address: z.string().optional(),
  machine: z.string().optional(),
  labels,
  taints: z.array(z.object({ key: z.string(), value: z.string().default(""), effect: z.string() })),
  /** Its allocatable resources. */
  cpuMilli: z.number(),
  memoryBytes: z.number(),
  pods: z.number(),
});

/** What a pod needs from a node. Pods with the same needs share one entry. */
export const needs = z.object({
  cpuMilli: z.number(),
  memoryBytes: z.number(),
  priority: z.number(),
  selector: labels,
  /** One of them must match; if absent, any node does. */
  nodeTerms: z.array(nodeTerm).optional(),
  tolerations: z.array(
    z.object({
      key: z.string().optional(),
      operator: z.string().optional(),
      value: z.string().optional(),
      effect: z.string().optional(),
      seconds: z.number().optional(),
    }),
  ),
  /** Another scheduling constraint that a forecast doesn't evaluate: `required pod affinity`. */
  unclear: z.string().optional(),
});

export const pod = z.object({
  namespace: z.string(),
  name: z.string(),
  node: z.string().optional(),
  /** `deployment/web`; absent if nothing recreates it. */
  workload: z.string().optional(),
  ready: z.boolean(),
  /** An index into `needs`. */
  needs: z.number(),
  /** An index into `podLabels`. */
  labels: z.number().optional(),
  /** The names of its PersistentVolumeClaims. */
  claims: z.array(z.string()).optional(),
});

export const budget = z.object({
  namespace: z.string(),
  name: z.string(),
  /** For display: `minAvailable: 2` */
  says: z.string(),
  /** As written: `1`, `25%`. It has at most one of them. */
  minAvailable: z.string().optional(),
  maxUnavailable: z.string().optional(),
  /** How many pods it covers, how many of them are healthy, and how many may be evicted now. */
  pods: z.number(),
  healthy: z.number(),
  allowed: z.number(),
  selector: labelSelector.optional(),
});

export type LabelSelector = z.output<typeof labelSelector>;
export type PlacementRule = z.output<typeof placementRule>;
export type Strategy = z.output<typeof strategy>;
export type NodeTerm = z.output<typeof nodeTerm>;
export type SeenNode = z.output<typeof node>;
export type PodNeeds = z.output<typeof needs>;
export type SeenPod = z.output<typeof pod>;
export type SeenBudget = z.output<typeof budget>;
