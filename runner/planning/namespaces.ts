import type { Scenario } from "../../scenarios/schema.ts";
import { listed, matchesPattern, type PlannedFault } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { Kinds, Permissions } from "../kinds/index.ts";
import { asksForPods } from "./target-policy.ts";

/**
 * The namespaces whose pods a drill may hit: those the environment lists, plus those the drill adds and the environment
 * lets it add. Undefined: all.
 */
export function allowedNamespaces(
  environment: Pick<Environment, "kubernetes"> | undefined,
  { namespaces: added = [] }: Pick<Scenario["limits"], "namespaces"> = {},
): readonly string[] | undefined {
  const { namespaces, extraNamespaces = [] } = environment?.kubernetes ?? {};
  if (!namespaces?.length) return undefined;
  return [...new Set([...namespaces, ...added.filter((name) => isExtra(name, extraNamespaces))])];
}

/** Why a fault or a response may not touch its targets' namespaces, and what would allow it. */
export function namespaceRefusals(
  { id, targets }: PlannedFault,
  { limits }: Pick<Scenario, "limits">,
  environment: Environment,
): string[] {
  const { namespaces, extraNamespaces = [] } = environment.kubernetes ?? {};
  if (!namespaces) return [];
  const isAdded = (name: string): boolean => limits.namespaces?.includes(name) === true;
  const isAllowed = (name: string): boolean =>
    namespaces.includes(name) || (isAdded(name) && isExtra(name, extraNamespaces));
  const outside = targets.filter(({ namespace }) => namespace !== undefined && !isAllowed(namespace));
  if (outside.length === 0) return [];
  const places = [...new Set(outside.map(({ namespace }) => namespace!))];
  const notExtra = places.filter((name) => !isExtra(name, extraNamespaces));
  const notAdded = places.filter((name) => !isAdded(name));
  const remedies = [
    ...(notExtra.length > 0 ? [`kubernetes.extraNamespaces: [${notExtra.join(", ")}] to the environment file`] : []),
    ...(notAdded.length > 0 ? [`limits.namespaces: [${notAdded.join(", ")}] to the drill`] : []),
  ];
  const names = outside.map(({ name }) => name);
  return [
    `fault ${id} would hit ${listed(names, 3)} in ${places.join(", ")}, but environment ${environment.name} allows ${namespaces.join(", ") || "no namespace"}; if that is intended, add ${remedies.join(" and ")}`,
  ];
}

function isExtra(name: string, patterns: readonly string[]): boolean {
  return patterns.some((pattern) => matchesPattern(name, pattern));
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
