/** What a health check can't vouch for. Finding no problem there proves nothing. */
import { matchesPattern, poolOf, shortName, type Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { candidatesIn, isNodeOf, machinesIn, targetOf } from "../kinds/index.ts";

export type HealthState = "healthy" | "unhealthy" | "unknown";

export type HealthGap =
  /** The environment has no part whose health could be read. */
  | { readonly code: "nothing" }
  /** No health check asks these machines, and no platform reports on them. */
  | { readonly code: "machines"; readonly names: readonly string[] }
  /** The `among` of these health checks matches nothing. */
  | { readonly code: "no-members"; readonly names: readonly string[] }
  /** The credentials can't list the pods in these namespaces of the environment. */
  | { readonly code: "pods"; readonly names: readonly string[] }
  | { readonly code: "etcd-data"; readonly why: string }
  | { readonly code: "etcd-compactions" };

/** A problem outweighs a gap, and a platform is only healthy if it has neither. */
export function healthState(problems: readonly unknown[], gaps: readonly unknown[]): HealthState {
  return problems.length > 0 ? "unhealthy" : gaps.length > 0 ? "unknown" : "healthy";
}

export function healthGaps(inventory: Inventory, environment: Environment): HealthGap[] {
  const { etcd, groups, kubernetes } = inventory;
  const checks = Object.entries(environment.healthChecks ?? {}).map(([name, check]) => ({
    name,
    members: candidatesIn(check, inventory, environment),
  }));
  const covered = new Set([
    ...checks.flatMap(({ members }) => members.map(({ id }) => id)),
    ...(etcd?.members ?? []).map(({ instanceId }) => instanceId),
    ...groups.flatMap(({ members }) => members.map(({ instanceId }) => instanceId)),
  ]);
  const listed = new Set(environment.machines?.map(({ name }) => name));
  const all = machinesIn(inventory);
  const machines = all.instances.filter((one) => {
    // An account also has other people's instances, which have no role.
    if (covered.has(one.id) || poolOf(one) || (!listed.has(one.id) && one.roles.length === 0)) return false;
    const target = targetOf(one, all);
    return !kubernetes?.nodes.some((node) => isNodeOf(target, node));
  });
  const named = [
    { code: "machines", names: [...new Set(machines.map(({ name }) => shortName(name)))] },
    { code: "no-members", names: checks.flatMap(({ name, members }) => (members.length === 0 ? name : [])) },
    { code: "pods", names: unreadNamespaces(inventory, environment) },
  ] as const;
  const gaps = named.filter(({ names }) => names.length > 0);
  return gaps.length === 0 && covered.size === 0 && !kubernetes ? [{ code: "nothing" }] : gaps;
}

function unreadNamespaces({ kubernetes }: Inventory, environment: Environment): string[] {
  const { readableNamespaces: readable, namespaces = [] } = kubernetes ?? {};
  if (!readable) return [];
  const own = environment.kubernetes?.namespaces;
  const existing = namespaces.map(({ name }) => name);
  const wanted = own?.flatMap((one) =>
    one.includes("*") ? existing.filter((name) => matchesPattern(name, one)) : one,
  );
  return (wanted ?? existing).filter((name) => !readable.includes(name));
}
