// Searches the kinds that only some clusters have, or only some faults need.
import {
  isForbidden,
  isGone,
  resources,
  routeKinds,
  routeResource,
  writtenRouteTypes,
  type Resource,
} from "../platform/index.ts";
import type { Mark } from "./ownership-tags.ts";

type Search<T> = (resource: Resource) => Promise<{ readonly seen: readonly T[] }>;

interface Searched<T> {
  readonly seen: readonly T[];
  /** The kinds that these credentials may not list. */
  readonly forbidden: readonly string[];
}

const nothing = { seen: [], forbidden: [] };

/** @returns undefined if the cluster lacks the kind */
async function ifServed<T>(search: Search<T>, resource: Resource): Promise<Searched<T> | undefined> {
  try {
    return { seen: (await search(resource)).seen, forbidden: [] };
  } catch (error) {
    if (isGone(error)) return undefined;
    if (isForbidden(error)) return { seen: [], forbidden: [`Kubernetes ${resource.name}`] };
    throw error;
  }
}

function joined<T>(all: readonly Searched<T>[]): Searched<T> {
  return { seen: all.flatMap(({ seen }) => seen), forbidden: all.flatMap(({ forbidden }) => forbidden) };
}

/** If the first of its kinds is unknown, the add-on isn't installed. */
export async function lookThroughAddOn<T>(kinds: readonly Resource[], search: Search<T>): Promise<Searched<T>> {
  const [first, ...others] = kinds;
  const found = first && (await ifServed(search, first));
  if (!found) return nothing;
  const rest = await Promise.all(others.map(async (kind) => (await ifServed(search, kind)) ?? nothing));
  return joined([found, ...rest]);
}

/** The meshes' routes, and the Jobs of the faults on them. Other Jobs name a run, but no fault. */
export async function lookThroughRoutes<T extends { readonly type: string; readonly mark: Mark }>(
  search: Search<T>,
): Promise<Searched<T>> {
  const routes = writtenRouteTypes.map(async (type): Promise<Searched<T>> => {
    for (const version of routeKinds[type].versions) {
      const found = await ifServed(search, routeResource(type, version));
      if (found) return { ...found, seen: found.seen.map((one) => ({ ...one, type })) };
    }
    return nothing;
  });
  const jobs = ifServed(search, resources.jobs).then((found) =>
    found ? { ...found, seen: found.seen.filter(({ mark }) => mark.fault !== "") } : nothing,
  );
  return joined(await Promise.all([...routes, jobs]));
}
