import type { Inventory } from "../../runner/core/inventory.ts";
import type { SimulatedPlatform } from "./platform.ts";

/** The machines that live, their groups, and the nodes of the cluster, by their ids and names. */
export function whatIsThere({ aws, cluster }: SimulatedPlatform): string[] {
  const living = [...aws.instances.values()].filter(({ state }) => state !== "terminated").map(({ id }) => id);
  return [
    ...living,
    ...aws.groups.keys(),
    ...(cluster ? aws.kubernetes.all("nodes").map((node): string => node.metadata.name) : []),
  ];
}

/** What was there before somebody looked, and is there still, and was not seen. */
export function unseenBy(
  { instances, groups, kubernetes }: Inventory,
  before: readonly string[],
  platform: SimulatedPlatform,
): string[] {
  const seen = new Set([
    ...instances.map(({ id }) => id),
    ...groups.map(({ name }) => name),
    ...(kubernetes?.nodes ?? []).map(({ name }) => name),
  ]);
  const now = new Set(whatIsThere(platform));
  const isAsked = (name: string): boolean => kubernetes !== undefined || !name.startsWith("node-");
  return before.filter((name) => now.has(name) && isAsked(name) && !seen.has(name));
}
