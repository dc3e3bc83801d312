import type { CallOptions, KubernetesConnection } from "./connection.ts";
import { KubernetesFailure } from "./failure.ts";
import { queryOf, requestFor, type Resource, type Scope } from "./api.ts";

export interface Listed<T> {
  readonly items: readonly T[];
  /** Where a watch continues from. */
  readonly resourceVersion: string;
  readonly complete: boolean;
}

export interface ListOptions extends CallOptions {
  /** Reads only the first page, of this size. */
  readonly limit?: number | undefined;
  readonly metadataOnly?: boolean;
}

/** Servers that don't support this format send whole objects. */
const asMetadata = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";

/** Objects per page: few enough not to strain the API server. */
export const pageSize = 500;
const beginnings = 3;

interface Page {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly unknown[] | null;
}

interface Asked<T> {
  /** The page up to its items, or all of it; empty if it failed. */
  readonly head: Promise<Page>;
  readonly whole: Promise<Page>;
  /** What was kept of the items that have arrived. */
  readonly items: readonly T[];
}

/**
 * The one way to list: page by page, mapping each object with `keep` (undefined drops it). Fields that we never read
 * may be empty, so these objects must not be written back. Starts again if the server no longer has the state that the
 * pages belong to (410).
 *
 * @throws KubernetesFailure
 */
export async function listAll<Raw, T>(
  connection: Pick<KubernetesConnection, "request">,
  resource: Resource,
  scope: Scope,
  keep: (raw: Raw) => T | undefined,
  options: ListOptions = {},
): Promise<Listed<T>> {
  for (let beginning = 1; ; beginning += 1) {
    try {
      return await listOnce(connection, resource, scope, keep, options);
    } catch (error) {
      if (!(error instanceof KubernetesFailure) || error.status !== 410 || beginning === beginnings) throw error;
    }
  }
}

/** The pages in order. The next is requested while one is still arriving, since its token comes before the items. */
async function listOnce<Raw, T>(
  connection: Pick<KubernetesConnection, "request">,
  resource: Resource,
  scope: Scope,
  keep: (raw: Raw) => T | undefined,
  { limit, metadataOnly, ...options }: ListOptions,
): Promise<Listed<T>> {
  const giveUp = new AbortController();
  const signal = AbortSignal.any([giveUp.signal, ...(options.signal ? [options.signal] : [])]);
  const unread = ["managedFields", ...(resource.unread ?? [])];
  const ask = (token?: string): Asked<T> => {
    const query = { ...queryOf(scope), limit: limit ?? pageSize, ...(token === undefined ? {} : { continue: token }) };
    const request = {
      ...requestFor("list", { resource, namespace: scope.namespace }),
      query,
      ...(metadataOnly && { accept: asMetadata }),
    };
    const items: T[] = [];
    const eachItem = (raw: unknown): void => {
      const kept = keep(raw as Raw);
      if (kept !== undefined) items.push(kept);
    };
    const head = Promise.withResolvers<Page>();
    const whole = connection
      .request<Page>(request, { ...options, signal, eachItem, unread, head: (seen) => head.resolve(seen as Page) })
      .then((page) => {
        page.items?.forEach(eachItem);
        return page;
      });
    // Its error is raised when its turn comes, and not at all if the previous page failed.
    whole.then(head.resolve, () => head.resolve({}));
    return { head: head.promise, whole, items };
  };
  const items: T[] = [];
  try {
    for (let page: Asked<T> | undefined = ask(); ;) {
      const metadata: Page["metadata"] = (await page.head).metadata ?? (await page.whole).metadata;
      const next: Asked<T> | undefined = limit === undefined && metadata?.continue ? ask(metadata.continue) : undefined;
      await page.whole;
      items.push(...page.items);
      if (!next) return { items, resourceVersion: metadata?.resourceVersion ?? "", complete: !metadata?.continue };
      page = next;
    }
  } finally {
    giveUp.abort(new Error("the list was abandoned"));
  }
}
