/** The kinds that are understood, and the types of the fields that are read from them. Other fields may be anything. */
import { z } from "zod";
import type { Labels } from "../../../core/index.ts";

/** What Helm, envsubst or Flux would have replaced. */
export const placeholder = /\{\{|\$\{|\$[A-Z_]{2}/;

const text = z.string().refine((value) => !placeholder.test(value));
const texts = z.array(text);
const labels = z.record(z.string(), text);
const whole = z.int().min(0);
const countOrPercent = z.union([whole, z.string().regex(/^\d+%$/)], "expected a number or a percentage");
const quantity = z.coerce
  .string()
  .regex(/^\+?[\d.]+([eE][+-]?\d+|[numkMGTPE]|[KMGTPE]i)?$/, "expected a quantity, such as 500m or 2Gi");

/** An object whose fields are all optional, but for those in `required`. */
const fields = (optional: z.ZodRawShape, required: z.ZodRawShape = {}) =>
  z.looseObject(optional).partial().extend(required);
/** The same where all fields are known, so that a misspelt one is not taken for an omitted one. */
const only = (optional: z.ZodRawShape) => z.strictObject(optional).partial();

const requirements = z.array(fields({ values: texts }, { key: text, operator: text }));
const selector = only({ matchLabels: labels, matchExpressions: requirements });
const term = fields({ labelSelector: selector, namespaces: texts, matchLabelKeys: texts }, { topologyKey: text });
const podAffinity = only({
  requiredDuringSchedulingIgnoredDuringExecution: z.array(term),
  preferredDuringSchedulingIgnoredDuringExecution: z.array(fields({}, { podAffinityTerm: term })),
});
const nodeAffinity = only({
  requiredDuringSchedulingIgnoredDuringExecution: z.object({
    nodeSelectorTerms: z.array(only({ matchExpressions: requirements, matchFields: requirements })),
  }),
  preferredDuringSchedulingIgnoredDuringExecution: z.array(z.unknown()),
});
const resources = fields({ requests: z.record(z.string(), quantity), limits: z.record(z.string(), quantity) });

const containers = z.array(
  fields(
    {
      resources,
      ports: z.array(fields({ name: text, hostPort: whole }, { containerPort: whole })),
      env: z.array(fields({ value: z.string() }, { name: z.string() })),
      volumeMounts: z.array(fields({}, { name: text })),
      args: z.array(z.string()),
      command: z.array(z.string()),
      securityContext: fields({ capabilities: fields({ add: texts }) }),
    },
    { name: text, image: text },
  ),
);

const pod = fields(
  {
    initContainers: containers,
    resources,
    nodeSelector: labels,
    priorityClassName: text,
    tolerations: z.array(only({ key: text, operator: text, value: text, effect: text, tolerationSeconds: z.int() })),
    affinity: only({ nodeAffinity, podAffinity, podAntiAffinity: podAffinity }),
    topologySpreadConstraints: z.array(
      term.extend({
        maxSkew: whole,
        minDomains: whole.optional(),
        whenUnsatisfiable: z.enum(["DoNotSchedule", "ScheduleAnyway"]),
      }),
    ),
    volumes: z.array(fields({ persistentVolumeClaim: fields({}, { claimName: text }) })),
  },
  { containers: containers.min(1) },
);

const strategy = (other: string) =>
  only({
    type: z.enum(["RollingUpdate", other]),
    rollingUpdate: only({ maxUnavailable: countOrPercent, maxSurge: countOrPercent, partition: whole }),
  });

/** As many pods as Kubernetes supports in a cluster. */
const replicas = whole.max(150_000);
const withSpec = (optional: z.ZodRawShape, required?: z.ZodRawShape) => z.object({ spec: fields(optional, required) });

const workload = withSpec(
  {
    replicas,
    paused: z.boolean(),
    strategy: strategy("Recreate"),
    updateStrategy: strategy("OnDelete"),
    volumeClaimTemplates: z.array(fields({})),
  },
  { selector, template: z.object({ metadata: fields({}, { labels }), spec: pod }) },
);

const autoscaler = withSpec(
  { minReplicas: replicas },
  { maxReplicas: replicas, scaleTargetRef: z.object({ kind: text, name: text }) },
);

const webhooks = fields({
  webhooks: z.array(
    fields(
      {
        failurePolicy: z.enum(["Fail", "Ignore"]),
        objectSelector: selector,
        namespaceSelector: selector,
        rules: z.array(fields({ operations: texts, apiGroups: texts, resources: texts })),
      },
      {
        name: text,
        clientConfig: fields({ caBundle: z.string(), service: z.object({ namespace: text, name: text }) }),
      },
    ),
  ),
});

export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    name?: string;
    generateName?: string;
    namespace?: string;
    labels?: Labels;
    annotations?: Labels;
  };
}

export const anyObject = z.object({
  apiVersion: text,
  kind: text,
  metadata: fields({
    name: text,
    generateName: text,
    namespace: text,
    labels: fields({}),
    annotations: fields({}),
  }).refine((metadata) => "name" in metadata || "generateName" in metadata, "expected a name"),
});

export const isCustomGroup = (group: string): boolean => group.includes(".") && !group.endsWith(".k8s.io");

export type Category = "workload" | "service" | "budget" | "autoscaler" | "claim" | "webhooks";

/** By `apiVersion` and `kind`. */
export const understood = new Map<string, readonly [Category, z.ZodType]>([
  ["apps/v1 Deployment", ["workload", workload]],
  ["apps/v1 StatefulSet", ["workload", workload]],
  ["apps/v1 DaemonSet", ["workload", workload]],
  ["v1 Service", ["service", withSpec({ selector: labels, ports: z.array(fields({})) })]],
  ["v1 PersistentVolumeClaim", ["claim", withSpec({ accessModes: texts })]],
  [
    "policy/v1 PodDisruptionBudget",
    ["budget", withSpec({ selector, minAvailable: countOrPercent, maxUnavailable: countOrPercent })],
  ],
  ["autoscaling/v1 HorizontalPodAutoscaler", ["autoscaler", autoscaler]],
  ["autoscaling/v2 HorizontalPodAutoscaler", ["autoscaler", autoscaler]],
  ["admissionregistration.k8s.io/v1 MutatingWebhookConfiguration", ["webhooks", webhooks]],
  ["admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration", ["webhooks", webhooks]],
]);

/** Kinds that watch a platform, and serve no request. */
export const monitoring =
  /^((Service|Pod)Monitor|PrometheusRule|Probe|ScrapeConfig|(Cluster)?PodMonitoring|VM(\w+Scrape|Rule)|Grafana(Dashboard|Folder))$/;
