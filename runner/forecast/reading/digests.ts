/** Digests that are the same for a manifest and for the object that the API server makes of it. */
import { hashOf } from "../../core/index.ts";
import { amountOf } from "../../kubernetes-model/index.ts";
import type { Digests } from "../declared.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Values that the API server fills in or leaves out, by `key` or by `parent.key`. */
const defaults = new Map<string, unknown>(
  Object.entries({
    "spec.restartPolicy": "Always",
    dnsPolicy: "ClusterFirst",
    schedulerName: "default-scheduler",
    "spec.terminationGracePeriodSeconds": 30,
    terminationMessagePath: "/dev/termination-log",
    terminationMessagePolicy: "File",
    hostNetwork: false,
    hostPID: false,
    hostIPC: false,
    stdin: false,
    tty: false,
    readOnly: false,
    protocol: "TCP",
    hostPort: 0,
    nodePort: 0,
    scheme: "HTTP",
    "httpGet.path": "/",
    initialDelaySeconds: 0,
    timeoutSeconds: 1,
    periodSeconds: 10,
    successThreshold: 1,
    failureThreshold: 3,
    apiVersion: "v1",
    divisor: 0,
    defaultMode: 0o644,
    expirationSeconds: 3_600,
    podManagementPolicy: "OrderedReady",
    "volumeClaimTemplates.kind": "PersistentVolumeClaim",
    volumeMode: "Filesystem",
    whenDeleted: "Retain",
    whenScaled: "Retain",
    "spec.type": "ClusterIP",
    sessionAffinity: "None",
    "clientIP.timeoutSeconds": 10_800,
    externalTrafficPolicy: "Cluster",
    internalTrafficPolicy: "Cluster",
    ipFamilyPolicy: "SingleStack",
    allocateLoadBalancerNodePorts: true,
    publishNotReadyAddresses: false,
    failurePolicy: "Fail",
    matchPolicy: "Equivalent",
    reinvocationPolicy: "Never",
    "webhooks.timeoutSeconds": 10,
    "service.port": 443,
    scope: "*",
  }),
);

/** Maps whose keys are the user's own. */
const maps = new Set(["labels", "annotations", "nodeSelector", "matchLabels", "volumeAttributes"]);

/** Objects that mean the same whether they are empty or absent. */
const omittedIfEmpty = new Set([
  ...maps,
  ...["metadata", "resources", "requests", "limits", "spec.securityContext", "persistentVolumeClaimRetentionPolicy"],
  ...["clientIP", "sessionAffinityConfig", "webhooks.namespaceSelector", "webhooks.objectSelector"],
]);

/** Controllers fill these in. */
const assigned = new Set(["status", "caBundle"]);
const quantities = new Set(["requests", "limits", "sizeLimit", "divisor"]);

function defaultOf(key: string, parent: string, siblings: Fields): unknown {
  if (key === "targetPort") return siblings["port"];
  if (key !== "imagePullPolicy") return defaults.get(`${parent}.${key}`) ?? defaults.get(key);
  return /:latest(@|$)|(^|\/)[^:/]*$/.test(String(siblings["image"])) ? "Always" : "IfNotPresent";
}

function withoutDefaults(value: unknown, name: string): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutDefaults(item, name));
  if (typeof value !== "object" || value === null || maps.has(name)) return value;
  const kept: Record<string, unknown> = {};
  for (const [key, raw] of Object.entries(value)) {
    if (raw === undefined || raw === null || raw === "" || assigned.has(key)) continue;
    const isQuantity = typeof raw !== "object" && (quantities.has(name) || quantities.has(key));
    const own = isQuantity ? Math.round(amountOf(raw as string) * 1_000) : withoutDefaults(raw, key);
    const mayBeOmitted = Array.isArray(own) || omittedIfEmpty.has(key) || omittedIfEmpty.has(`${name}.${key}`);
    if (mayBeOmitted ? Object.keys(own!).length > 0 : own !== defaultOf(key, name, value as Fields)) kept[key] = own;
  }
  return kept;
}

/**
 * A digest of each field that isn't at its default. It has 32 bits, like the hash of the template in a pod's name.
 *
 * @param path where the fields are: `spec.template.spec`, or `''` at the top
 */
export function digestsOf(path: string, fields: object | undefined, except: readonly string[] = []): Digests {
  const own = Object.fromEntries(
    Object.entries(fields ?? {}).filter(([key, value]) => value !== undefined && !except.includes(key)),
  );
  return Object.fromEntries(
    Object.entries(withoutDefaults(own, path.split(".").at(-1)!) as Fields).map(([key, value]) => [
      path === "" ? key : `${path}.${key}`,
      hashOf(value).slice(0, 8),
    ]),
  );
}

/** Digests of a part of each item in a list. */
export function digestsOfItems<T>(path: string, items: readonly T[], partOf: (item: T) => object): Digests {
  return Object.fromEntries(
    items.flatMap((item, index) => Object.entries(digestsOf(`${path}.${index}`, partOf(item)))),
  );
}

/** The paths of the fields that differ. */
export function differing(one: Digests, other: Digests): string[] {
  return Object.keys({ ...one, ...other }).filter((path) => one[path] !== other[path]);
}

/** Without those that deployment tools add for their own bookkeeping. */
export function ownAnnotations(annotations: Fields = {}): Fields {
  const added =
    /^(kubectl\.kubernetes\.io\/(restartedAt|last-applied)|meta\.helm\.sh\/|firedrill\.dev\/|argocd\.argoproj\.io\/tracking-id)/;
  return Object.fromEntries(Object.entries(annotations).filter(([key]) => !added.test(key)));
}
