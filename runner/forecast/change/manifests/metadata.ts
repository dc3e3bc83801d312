/** Which labels and annotations only describe an object, and which tell a controller what to do. */
import type { Change } from "./changes.ts";
import { valueAt } from "./values.ts";

/** Its value changes with a release, or with the tool that applies it. */
export function isReleaseLabel(key: string): boolean {
  return /(^|[./_-])(version|chart|heritage|managed-by|created-by|checksum|commit)$|^checksum\//i.test(key);
}

const descriptive = [
  /^[^/.]+$/,
  /^(app\.kubernetes\.io|prometheus\.io|helm\.sh|argocd\.argoproj\.io|kubectl\.kubernetes\.io|config\.kubernetes\.io)\//,
  /^(artifacthub\.io|backstage\.io|[\w.-]*kube-linter\.io|kube-score|checkov\.io|polaris\.fairwinds\.com|reloader\.stakater\.com)\//,
  /^api-approved\.kubernetes\.io$|\/(description|owner|team|docs|release|component)$/,
];

/** A key with any other prefix addresses a controller. */
export function isDescriptive(key: string): boolean {
  if (/inject|resource-policy|secret-type|sync-options|(policy|protocol|tls|ssl|http|ip).?version/i.test(key))
    return false;
  return isReleaseLabel(key) || descriptive.some((pattern) => pattern.test(key));
}

/** Programs and other objects don't usually find these by their labels. */
const foundByName =
  /^(Service|ServiceAccount|Role|\w*RoleBinding|CustomResourceDefinition|NetworkPolicy|(Cron)?Job|\w+WebhookConfiguration)$/;

/** Whether this difference between an object's two manifests changes no behaviour. */
export function isCosmetic({ kind, previous }: Change<unknown>, path: string): boolean {
  const [, map, key] = /^metadata\.(labels|annotations)\.(.+)$/.exec(path) ?? [];
  if (key === undefined) return false;
  const isNew = valueAt(previous, path) === undefined;
  if (kind === "ClusterRole" && map === "labels") return isNew || (isDescriptive(key) && !key.includes("aggregate"));
  if (!isDescriptive(key)) return isNew && key === "helm.sh/resource-policy";
  return map === "annotations" || isNew || isReleaseLabel(key) || foundByName.test(kind);
}
