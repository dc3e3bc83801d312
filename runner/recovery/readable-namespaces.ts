import { fewAtOnce } from "../core/index.ts";
import {
  KubernetesFailure,
  type KubernetesClient,
  type KubernetesObject,
  type Resource,
  type World,
} from "../platform/index.ts";

/** The objects of a kind that were kept. */
export interface Found<T> {
  readonly found: readonly T[];
  /** The namespaces that were searched; omitted if the whole cluster was. */
  readonly only?: readonly string[];
}

/** Concurrent list requests. */
const atOnce = 8;

/** Where each kind could be listed, so that later searches don't try every namespace again. */
const readable = new WeakMap<KubernetesClient, Map<string, readonly string[]>>();

/**
 * Searches all objects of a kind, in all namespaces. If the credentials can't list cluster-wide, it searches each
 * namespace that they can list: they can't have changed anything in the others.
 *
 * @throws KubernetesFailure: 403 when they can't list this kind anywhere
 */
export async function listReadable<T extends KubernetesObject, Kept>(
  { environment, kubernetes }: Pick<World, "environment" | "kubernetes">,
  resource: Resource,
  keep: (object: T) => Kept | undefined,
): Promise<Found<Kept>> {
  const client = await kubernetes();
  const known = readable.get(client) ?? new Map<string, readonly string[]>();
  readable.set(client, known);
  let refusal: unknown;
  if (!known.has(resource.name)) {
    try {
      return { found: await client.all(resource, {}, keep) };
    } catch (error) {
      if (!isForbidden(error)) throw error;
      refusal = error;
    }
  }
  const places = known.get(resource.name) ?? (await allNamespaces(client, environment.kubernetes?.namespaces, refusal));
  const lists = new Map<string, readonly Kept[]>();
  const failures = await fewAtOnce(
    places.map((namespace) => ({ namespace })),
    atOnce,
    async ({ namespace }) => {
      try {
        lists.set(namespace, await client.all(resource, { namespace }, keep));
      } catch (error) {
        if (!isForbidden(error)) throw error;
        refusal = error;
      }
    },
  );
  if (failures.length > 0) throw failures[0];
  if (lists.size === 0) throw refusal;
  const only = [...lists.keys()].sort();
  known.set(resource.name, only);
  return { found: only.flatMap((namespace) => lists.get(namespace)!), only };
}

async function allNamespaces(
  client: KubernetesClient,
  allowed: readonly string[] | undefined,
  refusal: unknown,
): Promise<readonly string[]> {
  try {
    return (await client.namespaces()).map(({ name }) => name);
  } catch (error) {
    if (!isForbidden(error)) throw error;
    if (!allowed || allowed.length === 0) throw refusal;
    return allowed;
  }
}

const isForbidden = (error: unknown): boolean => error instanceof KubernetesFailure && error.status === 403;
