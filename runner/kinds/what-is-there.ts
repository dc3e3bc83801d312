import type { Select } from "../../scenarios/select.ts";
import { listed, shortName, type Inventory } from "../core/index.ts";

/** Machines, pods, nodes, workloads and groups, as selections see them. */
export interface Selectable {
  readonly name: string;
  readonly zone?: string;
  readonly zones?: readonly string[];
  readonly roles?: readonly string[];
  readonly tags?: Readonly<Record<string, string>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly namespace?: string;
  readonly node?: string | undefined;
  /** For a pod. */
  readonly workload?: string | undefined;
  /** For a workload. */
  readonly ref?: string;
}

const tagsOf = (tags: Selectable["tags"], asked: Selectable["tags"] = {}): string[] =>
  Object.entries(tags ?? {}).flatMap(([key, value]) => (key in asked ? [`${key}=${value}`] : []));

/** The values that a selection could use for each key. */
const valuesOf: {
  readonly [K in keyof Select]?: (one: Selectable, select: Select) => readonly (string | undefined)[];
} = {
  role: ({ roles }) => roles ?? [],
  zone: ({ zone, zones }) => zones ?? [zone],
  namespace: ({ namespace }) => [namespace],
  owner: ({ workload, ref }) => [workload ?? ref],
  node: ({ node }) => [node],
  tags: ({ tags }, { tags: asked }) => tagsOf(tags, asked),
  labels: ({ labels }, { labels: asked }) => tagsOf(labels, asked),
};

/**
 * Describes what exists when a selection matches nothing, with the values available for its keys: `there are peer-1,
 * peer-2 and 7 more (role: etcd; zone: eu-west-1a, eu-west-1b)`.
 *
 * @param there an inventory stands for its machines
 */
export function whatIsThere(select: Select = {}, there: Inventory | readonly Selectable[]): string {
  const all = "instances" in there ? runningIn(there) : there;
  if (all.length === 0)
    return "instances" in there
      ? (membersAstray(there) ?? `there is no machine: ${howToList}`)
      : "there are none at all";
  const offers = (Object.keys(valuesOf) as (keyof typeof valuesOf)[]).flatMap((key) => {
    if (select[key] === undefined) return [];
    const values = all
      .flatMap((one) => valuesOf[key]!(one, select))
      .filter((value) => value !== undefined && value !== "");
    return [values.length === 0 ? `none has a ${key}` : `${key}: ${distinct(values)}`];
  });
  return `${namesOf(all)}${offers.length > 0 ? ` (${offers.join("; ")})` : ""}`;
}

const howToList = "add machines that no API reports to the environment file, under machines";

/**
 * Why no etcd member can be hit through its machine: none of their machines is known. Undefined if one is, or if there
 * are no members.
 */
export function membersAstray(inventory: Inventory): string | undefined {
  const members = inventory.etcd?.members ?? [];
  if (members.length === 0 || members.some(({ instanceId }) => instanceId !== undefined)) return undefined;
  const hosts = members.map(({ name, endpoint, clientUrls: [url = ""] }) => `${name} at ${endpoint ?? url}`);
  const machines = runningIn(inventory);
  return `etcd has ${distinct(hosts)}, but not on any known machine${machines.length > 0 ? `; ${namesOf(machines)}` : ""}; ${howToList}, with these addresses`;
}

function runningIn({ machines, instances }: Inventory): readonly Selectable[] {
  return (machines ?? instances).filter(({ state }) => state === "running");
}

function namesOf(all: readonly Selectable[]): string {
  return `there ${all.length === 1 ? "is" : "are"} ${distinct(all.map(({ name }) => shortName(name)))}`;
}

function distinct(values: readonly (string | undefined)[]): string {
  return listed([...new Set(values)].map(String), 4);
}
