import { z } from "zod";
import { share, type Select } from "../../../scenarios/select.ts";
import { ExpectedError, messageOf, type ClusterWatch, type Inventory, type TagPatterns } from "../../core/index.ts";
import { describeSelect, matchesNode, type ProbeContext } from "../../kinds/index.ts";

/** @throws ExpectedError when the environment has no Kubernetes */
export function requireKubernetes({
  name,
  kubernetes,
  world,
}: Pick<ProbeContext, "name" | "kubernetes" | "world">): ClusterWatch {
  if (kubernetes) return kubernetes;
  throw new ExpectedError(
    `probe ${name}: environment ${world.environment.name} has no kubernetes section, which this probe needs`,
  );
}

/**
 * The namespace's pods and all nodes, for a probe that can do without them; undefined if these credentials may not
 * watch them.
 */
export async function podsIfAllowed(
  { note, name, ...context }: Pick<ProbeContext, "name" | "kubernetes" | "world" | "note">,
  namespace: string | undefined,
) {
  const cluster = requireKubernetes({ name, ...context });
  try {
    const [pods, nodes] = await Promise.all([
      cluster.open({ collection: "pods", namespace }),
      cluster.open({ collection: "nodes" }),
    ]);
    return { pods, nodes };
  } catch (error) {
    note(`probe ${name} relies only on what Kubernetes reports: ${messageOf(error)}`);
    return undefined;
  }
}

/** @throws ExpectedError when the namespace is missing or terminating */
export function requireNamespace({ kubernetes }: Inventory, namespace: string, probe: string): void {
  const all = kubernetes?.namespaces ?? [];
  const found = all.find(({ name }) => name === namespace);
  if (!found)
    throw new ExpectedError(
      `probe ${probe}: there is no namespace ${namespace}; there are ${all.map(({ name }) => name).join(", ")}`,
    );
  if (found.terminating) throw new ExpectedError(`probe ${probe}: namespace ${namespace} is terminating`);
}

/**
 * The nodes that match a probe's selection.
 *
 * @throws ExpectedError when none does
 */
export function matchingNodes<T extends Parameters<typeof matchesNode>[0]>(
  all: readonly T[],
  select: Select,
  probe: string,
): T[] {
  const nodes = all.filter((node) => matchesNode(node, select));
  if (nodes.length === 0) throw new ExpectedError(`probe ${probe}: select ${describeSelect(select)} matches no node`);
  return nodes;
}

/**
 * The label selector that lets the API filter as much as possible. It has no `*`, so patterns must be checked again
 * afterwards.
 */
export function labelSelectorOf(labels: TagPatterns | undefined): string | undefined {
  const parts = Object.entries(labels ?? {}).map(([key, value]) => (value.includes("*") ? key : `${key}=${value}`));
  return parts.length === 0 ? undefined : parts.join(",");
}

/** A number, or a percentage of the expected total. */
export type AtLeast = number | `${number}%`;

export const atLeastSchema = z.union([z.int().min(1), share], {
  error: "give a number of at least 1, or a percentage such as 90%",
});

/** How many of `all` are required; all of them by default. Percentages are rounded up. */
export function wantedOf(atLeast: AtLeast | undefined, all: number): number {
  if (atLeast === undefined) return all;
  return typeof atLeast === "number" ? atLeast : Math.ceil((all * Number.parseFloat(atLeast)) / 100);
}

/** The same for those that existed at the start, but at least one: requiring none would always pass. */
export function wantedOfThoseThere(atLeast: AtLeast | undefined, there: number): number {
  return Math.max(1, wantedOf(atLeast, there));
}

/** Larger counts are given as percentages, so that the same cause produces the same text. */
const mostCounted = 100;

/** Such as `4 of 6 ready`. */
export function countText(have: number, wanted: number, what: string): string {
  if (wanted <= mostCounted) return `${have} of ${wanted} ${what}`;
  return `${Math.floor((have / wanted) * 100)} % of ${wanted} ${what}`;
}
