/** What ties one object to others. It is saved in snapshots, so it has names and keys, but no values. */
import { z } from "zod";

const text = z.string();
export const listOf = <T extends z.ZodType>(item: T) => z.array(item).default([]);
export const labelsSchema = z.record(text, text);
export const portSchema = z.union([z.number(), text]);
const protocol = text.default("TCP");

export const selectorSchema = z.object({
  matchLabels: labelsSchema.default({}),
  matchExpressions: listOf(z.object({ key: text, operator: text, values: listOf(text) })),
});
export const containerPortSchema = z.object({ name: text.optional(), containerPort: z.number(), protocol });

export const serviceSchema = z.object({
  type: text.default("ClusterIP"),
  selector: labelsSchema.default({}),
  ports: listOf(z.object({ name: text.optional(), port: z.number(), targetPort: portSchema.optional(), protocol })),
});

const peers = z.array(
  z.object({
    podSelector: selectorSchema.optional(),
    namespaceSelector: selectorSchema.optional(),
    ipBlock: z.object({ cidr: text, except: listOf(text) }).optional(),
  }),
);
const policyRule = z.object({
  from: peers.optional(),
  to: peers.optional(),
  ports: listOf(z.object({ protocol, port: portSchema.optional(), endPort: z.number().optional() })),
});
export const policySchema = z.object({
  podSelector: selectorSchema.optional(),
  policyTypes: listOf(text),
  ingress: listOf(policyRule),
  egress: listOf(policyRule),
});

const pods = z.object({
  labels: labelsSchema,
  /** Those that are declared or probed. */
  ports: z.array(containerPortSchema),
  /** Those that keep running. `program` is a hash of the image's name, without its registry and tag. */
  containers: z.array(z.object({ name: text, program: text, requests: z.array(text) })),
  /** The mounted volumes that outlast a pod, such as `claim data`, and how they are mounted. */
  stores: z.array(z.object({ name: text, mounts: z.array(text) })),
});

const use = z.object({ kind: text, name: text, key: text.optional(), optional: z.boolean().optional() });

/** `entry` is the host and path that lead there. `conditions` are digests of what else a request has to match. */
const backend = z.object({
  namespace: text,
  name: text,
  port: portSchema.optional(),
  entry: text.optional(),
  conditions: z.array(text).optional(),
});

export const linkedObjectSchema = z.object({
  kind: text,
  /** `''` for an object of the whole cluster. */
  namespace: text,
  name: text,
  pods: pods.optional(),
  /** The claims, ConfigMaps, Secrets and service account that it names. */
  uses: z.array(use).optional(),
  service: serviceSchema.optional(),
  /** The Services of a route or of webhooks. */
  backends: z.array(backend).optional(),
  policy: policySchema.optional(),
  /** An autoscaler's target, and the requests that it computes utilization from. */
  scales: z
    .object({ kind: text, name: text, requests: z.array(z.object({ name: text, container: text.optional() })) })
    .optional(),
  /** Of a ConfigMap or Secret. */
  keys: z.array(text).optional(),
  /** The Secret that a controller makes of it. */
  makesSecret: text.optional(),
  /** The path of a field that has the wrong type, which leaves its links unknown. */
  malformed: text.optional(),
});

export type LinkedObject = z.output<typeof linkedObjectSchema>;
export type LinkedPods = z.output<typeof pods>;
export type Use = z.output<typeof use>;

/** `Deployment shop/web`, or `Namespace shop`. */
export function objectAddress({ kind, namespace, name }: Pick<LinkedObject, "kind" | "namespace" | "name">): string {
  return `${kind} ${namespace ? `${namespace}/` : ""}${name}`;
}
