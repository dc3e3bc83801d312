import type { Scenario } from "../../scenarios/schema.ts";
import type { Environment } from "../environment/index.ts";
import type { Kinds, Permissions } from "../kinds/index.ts";
import { asksForPods } from "./target-policy.ts";

/**
 * The namespaces for faults that name none: those the environment allows, plus those the drill adds. Undefined: all.
 */
export function allowedNamespaces(
  environment: Pick<Environment, "kubernetes"> | undefined,
  { namespaces = [] }: Pick<Scenario["limits"], "namespaces"> = {},
): readonly string[] | undefined {
  const allowed = environment?.kubernetes?.namespaces ?? [];
  return allowed.length === 0 ? undefined : [...new Set([...allowed, ...namespaces])];
}

/** Whose pods a kind needs to know: those of some namespaces, of all, or of none. */
export function podsSeenBy({ rbac = [] }: Permissions): "some" | "all" | "none" {
  const lists = rbac.filter(({ resources, verbs }) => resources.includes("pods") && verbs.includes("list"));
  return lists.length === 0 ? "none" : lists.every(({ namespaced }) => namespaced) ? "some" : "all";
}

/**
 * The namespaces whose pods and workloads have to be known before this drill may break anything.
 *
 * @returns undefined for the whole cluster: a machine or node may run pods from any namespace.
 */
export function namespacesHit(
  { faults, limits }: Pick<Scenario, "faults" | "limits">,
  kinds: Kinds,
  environment: Environment,
): readonly string[] | undefined {
  const places = new Set<string>();
  for (const { kind, select } of faults) {
    const seen = podsSeenBy(kinds.faults[kind]!.permissions);
    if (seen === "all" || (seen === "none" && asksForPods(environment))) return undefined;
    if (seen === "none") continue;
    const where = select?.namespace === undefined ? allowedNamespaces(environment, limits) : [select.namespace];
    if (!where) return undefined;
    for (const name of where) places.add(name);
  }
  return [...places].sort();
}
