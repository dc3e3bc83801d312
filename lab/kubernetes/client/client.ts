import type { Draft, KubeObject, ObjectReference } from "../objects.ts";
import { openConnection, readWatch, type ConnectionOptions, type WatchEvent } from "./connection.ts";
import { collectionPath, type Resource } from "./resources.ts";

export interface Selection {
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
}

export interface ListOptions extends Selection {
  /** Requests pages of this size and joins them. */
  readonly limit?: number;
  /** `0`: whatever the server has in memory. Left out: the newest. */
  readonly resourceVersion?: string | undefined;
}

export interface List<T> {
  readonly items: T[];
  readonly resourceVersion: string;
}

export interface WatchOptions extends Selection {
  readonly resourceVersion: string;
  readonly timeoutSeconds: number;
  readonly signal: AbortSignal;
}

export interface DeleteOptions {
  readonly gracePeriodSeconds?: number;
  readonly preconditions?: { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined };
  readonly propagationPolicy?: "Foreground" | "Background" | "Orphan";
}

type PatchType = "merge" | "json" | "strategic";

/**
 * Every method throws ApiError for an error response, and ConnectionError for none; after the latter, a write may or
 * may not have happened.
 */
export interface Client {
  get<T extends KubeObject>(resource: Resource<T>, at: ObjectReference): Promise<T>;
  list<T extends KubeObject>(resource: Resource<T>, options?: ListOptions): Promise<List<T>>;
  create<T extends KubeObject>(resource: Resource<T>, object: Draft<T>): Promise<T>;
  /** Puts the whole object; a conflict when it was changed since it was read. */
  update<T extends KubeObject>(resource: Resource<T>, object: T): Promise<T>;
  patch<T extends KubeObject>(
    resource: Resource<T>,
    at: ObjectReference,
    type: PatchType,
    patch: unknown,
    subresource?: string,
  ): Promise<T>;
  createSubresource(resource: Resource, at: ObjectReference, subresource: string, body: unknown): Promise<unknown>;
  /** Returns the object if it lingers, otherwise a Status. */
  delete(resource: Resource, at: ObjectReference, options?: DeleteOptions): Promise<unknown>;
  /**
   * Events from after `resourceVersion` on, bookmarks too. Ends when the server ends it. @throws ApiError 410 when that
   * is too old
   */
  watch<T extends KubeObject>(
    resource: Resource<T>,
    options: WatchOptions,
  ): AsyncGenerator<WatchEvent<T>, void, undefined>;
  raw(method: string, path: string, body?: unknown): Promise<unknown>;
  close(): void;
}

const patchContentTypes: Readonly<Record<PatchType, string>> = {
  merge: "application/merge-patch+json",
  json: "application/json-patch+json",
  strategic: "application/strategic-merge-patch+json",
};

/** `continue` is where the next page begins. */
interface RawList<T> {
  readonly metadata: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: T[] | null;
}

export function createClient(options: ConnectionOptions): Client {
  const connection = openConnection(options);

  const path = (resource: Resource, { namespace, name }: Partial<ObjectReference>, subresource?: string): string =>
    [
      collectionPath(resource, namespace),
      ...(name === undefined ? [] : [encodeURIComponent(name)]),
      ...(subresource ? [subresource] : []),
    ].join("/");
  const typed = <T extends object>(resource: Resource, object: T): T => ({
    apiVersion: resource.apiVersion,
    kind: resource.kind,
    ...object,
  });
  const send = async <T>(method: string, to: string, body?: unknown, contentType?: string): Promise<T> =>
    (await connection.call({ method, path: to, body, ...(contentType === undefined ? {} : { contentType }) })) as T;

  return {
    get: (resource, at) => send("GET", path(resource, at)),
    async list<T extends KubeObject>(resource: Resource<T>, { namespace, ...options }: ListOptions = {}) {
      const items: T[] = [];
      let next: string | undefined;
      let resourceVersion = "";
      do {
        const query = queryOf({
          ...options,
          ...(next === undefined ? {} : { resourceVersion: undefined, continue: next }),
        });
        const page: RawList<T> = await send("GET", collectionPath(resource, namespace) + query);
        for (const item of page.items ?? []) items.push(item);
        resourceVersion = page.metadata.resourceVersion ?? "";
        next = page.metadata.continue || undefined;
      } while (next !== undefined);
      return { items, resourceVersion };
    },
    create: (resource, object) =>
      send("POST", path(resource, { namespace: object.metadata.namespace }), typed(resource, object)),
    update: (resource, object) => send("PUT", path(resource, object.metadata), typed(resource, object)),
    patch: (resource, at, type, patch, subresource) =>
      send("PATCH", path(resource, at, subresource), patch, patchContentTypes[type]),
    createSubresource: (resource, at, subresource, body) => send("POST", path(resource, at, subresource), body),
    delete: (resource, at, deletion = {}) => send("DELETE", path(resource, at), deleteBody(deletion)),
    async *watch<T extends KubeObject>(resource: Resource<T>, { namespace, signal, ...options }: WatchOptions) {
      const query = queryOf({ watch: "1", allowWatchBookmarks: "true", ...options });
      const response = await connection.stream(collectionPath(resource, namespace) + query, signal);
      yield* readWatch<T>(response, `watch ${resource.plural}`);
    },
    raw: (method, to, body) => send(method, to, body),
    close: () => connection.close(),
  };
}

/** All options go into the body: a server ignores those in the query when there is a body. */
function deleteBody(options: DeleteOptions): unknown {
  return { kind: "DeleteOptions", apiVersion: "v1", ...options };
}

function queryOf(parameters: Readonly<Record<string, string | number | undefined>>): string {
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(parameters)) if (value !== undefined) query.set(key, String(value));
  return query.size === 0 ? "" : `?${query.toString()}`;
}
