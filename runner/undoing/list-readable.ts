import { forEachConcurrently } from "../core/index.ts";
import {
  isForbidden,
  resources,
  unlessForbidden,
  type KubernetesClient,
  type KubernetesObject,
  type Resource,
  type World,
} from "../platform/index.ts";

/**
 * These credentials may not list something that few drills use. They can't have changed it either, so that blocks
 * nothing, but other credentials may have.
 */
export class MayNotList extends Error {
  override readonly name = "MayNotList";
}

export interface Found<T> {
  readonly found: readonly T[];
  /** The namespaces that were searched; omitted if the whole cluster was. */
  readonly only?: readonly string[];
}

/** What the lists of one search share. */
export interface Search {
  readonly metadataOnly?: boolean;
  /** Set by the first list that needs them. */
  namespaces?: ReturnType<KubernetesClient["namespaces"]>;
}

const atOnce = 8;
/** A server may read all objects to leave some namespaces out, so up to this many are listed one by one instead. */
const maxListedApart = 50;

/** Where each kind could be listed, so that later searches don't try every namespace again. */
const readable = new WeakMap<KubernetesClient, Map<string, readonly string[]>>();

/**
 * Searches all objects of a kind, in all namespaces. If the credentials can't list cluster-wide, it searches each
 * namespace that they can list: they can't have changed anything in the others.
 *
 * @param skipped the namespaces that are known to have nothing; undefined is the whole cluster
 * @throws KubernetesFailure: 403 when they can't list this kind anywhere
 */
export async function listReadable<T extends KubernetesObject, Kept>(
  { environment, kubernetes }: Pick<World, "environment" | "kubernetes">,
  resource: Resource,
  keep: (object: T) => Kept | undefined,
  search: Search = {},
  skipped: readonly (string | undefined)[] = [],
): Promise<Found<Kept>> {
  if (skipped.includes(undefined)) return { found: [] };
  const { metadataOnly = false } = search;
  const client = await kubernetes();
  const known = readable.get(client) ?? new Map<string, readonly string[]>();
  readable.set(client, known);
  const key = `${resource.base}/${resource.name}`;
  let refusal: unknown;
  const namespaces = () => (search.namespaces ??= client.namespaces());
  const all = skipped.length > 0 ? await unlessForbidden(namespaces()) : undefined;
  if (!known.has(key) && (!all || all.length > maxListedApart)) {
    const scope =
      skipped.length > 0 ? { fieldSelector: skipped.map((one) => `metadata.namespace!=${one}`).join(",") } : {};
    try {
      return { found: await client.all(resource, scope, keep, { metadataOnly }) };
    } catch (error) {
      // Node pools are in no namespace.
      if (!isForbidden(error) || resource === resources.nodepools) throw error;
      refusal = error;
    }
  }
  const places = known.get(key) ?? (await allNamespaces(namespaces(), environment.kubernetes?.namespaces, refusal));
  const lists = new Map<string, readonly Kept[]>();
  const failures = await forEachConcurrently(
    places.map((namespace) => ({ namespace })),
    atOnce,
    async ({ namespace }) => {
      try {
        lists.set(
          namespace,
          skipped.includes(namespace) ? [] : await client.all(resource, { namespace }, keep, { metadataOnly }),
        );
      } catch (error) {
        if (!isForbidden(error)) throw error;
        refusal = error;
      }
    },
  );
  if (failures.length > 0) throw failures[0];
  if (lists.size === 0) throw refusal;
  const only = [...lists.keys()].sort();
  const found = only.flatMap((namespace) => lists.get(namespace)!);
  if (refusal === undefined && !known.has(key)) return { found };
  known.set(key, only);
  return { found, only };
}

async function allNamespaces(
  listing: ReturnType<KubernetesClient["namespaces"]>,
  allowed: readonly string[] | undefined,
  refusal: unknown,
): Promise<readonly string[]> {
  try {
    return (await listing).map(({ name }) => name);
  } catch (error) {
    if (!isForbidden(error)) throw error;
    if (!allowed || allowed.length === 0) throw refusal;
    return allowed;
  }
}
