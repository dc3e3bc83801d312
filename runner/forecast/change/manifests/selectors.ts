/**
 * The label selectors for objects other than pods, as far as the manifests and the snapshot show them. The selectors of
 * Gateways and custom resources outside the manifests are not seen.
 */
import { apiGroupOf } from "../../../kubernetes-model/index.ts";
import type { Snapshot } from "../../snapshot.ts";
import { isRecord } from "./parse.ts";
import { isCustomGroup, monitoring, type ManifestObject } from "./shapes.ts";
import { itemsAt, valueAt } from "./values.ts";

export interface KnownSelectors {
  readonly ofNamespaces: readonly unknown[];
  /** Those of custom resources, webhooks and admission policies, which may select any kind. */
  readonly ofOthers: readonly unknown[];
}

export function knownSelectors({ links, admission }: Snapshot, manifests: Iterable<ManifestObject>): KnownSelectors {
  const written = [...manifests].filter(({ kind }) => kind !== "CustomResourceDefinition");
  const open = written.filter(({ apiVersion, kind }) => {
    const group = apiGroupOf(apiVersion);
    return group === "admissionregistration.k8s.io" || (isCustomGroup(group) && !monitoring.test(kind));
  });
  const everything = [written, links?.objects, admission?.configurations];
  return {
    // A Gateway has its selector in `allowedRoutes.namespaces.selector`.
    ofNamespaces: [...fieldsAt(everything, /namespaces?\.?(label)?selector$/i)],
    ofOthers: [...fieldsAt(open, /(?<!namespace|pod|node)selector$/i)],
  };
}

/** Whether the platform's NetworkPolicies and webhooks were read in all namespaces. */
export function seesNamespaceSelectors({ links, admission, namespaces }: Snapshot): boolean {
  return links?.unread.includes("NetworkPolicy") === false && admission !== undefined && namespaces === undefined;
}

/** Whether a selector may match differently when a label has another of these values, or none. */
export function dependsOn(selector: unknown, key: string, values: readonly string[]): boolean {
  if (typeof selector === "string") return selector.includes(key);
  const wanted = valueAt(valueAt(selector, "matchLabels") ?? selector, key);
  return (
    values.some((value) => value === wanted) ||
    itemsAt(selector, "matchExpressions").some((one) => valueAt(one, "key") === key)
  );
}

/** The values of all fields, at any depth, whose key matches together with that of their parent. */
function* fieldsAt(value: unknown, pattern: RegExp, parent = ""): Generator {
  if (!isRecord(value)) return;
  for (const [key, child] of Object.entries(value)) {
    if (pattern.test(`${parent}.${key}`)) yield child;
    else yield* fieldsAt(child, pattern, key);
  }
}
