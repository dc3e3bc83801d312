import type {
  Clock,
  ClusterWatch,
  CollectionName,
  WatchedCollection,
  WatchedObject,
  WatchedObjects,
  WatchScope,
} from "../../core/index.ts";
import { skewInWords } from "./failure.ts";
import { listAll } from "./list.ts";
import type { ListingConnection } from "./pod-lists.ts";
import { resources, whereToList } from "./api.ts";
import { watchCollection, type OpenCollection } from "./watch.ts";
import { shrinkers } from "./watched.ts";

export interface WatchesInput {
  api(): Promise<Pick<ListingConnection, "request" | "stream" | "clockAheadMs" | "limitedTo" | "podLists">>;
  readonly clock: Clock;
  /**
   * The namespaces that the environment allows: watched for a scope without a namespace, if these credentials can't
   * watch cluster-wide.
   */
  readonly namespaces?: readonly string[] | undefined;
  note(text: string): void;
}

/** The watches of a run: one for each scope, however many ask for it. */
export function watchCluster({ api, clock, namespaces, note }: WatchesInput): ClusterWatch {
  const opened = new Map<string, Promise<OpenCollection<WatchedObject>>>();
  let toldSkew = false;
  /** The scopes that a scope expands to with these credentials. */
  const scopesOf = async <C extends CollectionName>(scope: WatchScope<C>): Promise<readonly WatchScope<C>[]> => {
    if (scope.namespace !== undefined) return [scope];
    const connected = await api();
    const own = await connected.limitedTo?.();
    // The plan has refused whatever can't do without nodes.
    if (scope.collection === "nodes") return own ? [] : [scope];
    const places = own ?? (await whereToList(resources[scope.collection], namespaces, connected));
    return places?.map((namespace) => ({ ...scope, namespace })) ?? [scope];
  };
  const known = async <C extends CollectionName>(scope: WatchScope<C>) =>
    (scope.collection === "pods" ? await (await api()).podLists?.watched(scope) : undefined) as
      | WatchedObjects[C][]
      | undefined;
  const begin = async (scope: WatchScope): Promise<OpenCollection<WatchedObject>> => {
    const [connected, scopes] = await Promise.all([api(), scopesOf(scope)]);
    const parts = await Promise.all(
      scopes.map(async (one) => {
        const listed = await known(one);
        if (listed) return unwatched(listed);
        return watchCollection<WatchedObject>({
          api: connected,
          clock,
          scope: one,
          shrink: shrinkers[one.collection],
          note,
        });
      }),
    );
    const collection = parts.length === 1 ? parts[0]! : joined(parts);
    const skew = skewInWords(connected.clockAheadMs());
    // We never calculate with the API's timestamps (creation, transitions), but a reader who compares them needs to
    // know.
    if (skew !== undefined && !toldSkew) note(`Kubernetes: ${skew}; all times in this run are by this machine's clock`);
    toldSkew ||= skew !== undefined;
    return collection;
  };
  return {
    open<C extends CollectionName>(scope: WatchScope<C>) {
      const key = JSON.stringify([scope.collection, scope.namespace, scope.labelSelector]);
      const shared = opened.get(key) ?? begin(scope);
      opened.set(key, shared);
      return shared as Promise<WatchedCollection<WatchedObject>> as Promise<WatchedCollection<WatchedObjects[C]>>;
    },
    async list<C extends CollectionName>(scope: WatchScope<C>) {
      const connected = await api();
      const lists = await Promise.all(
        (await scopesOf(scope)).map(
          async (one) =>
            (await known(one)) ??
            (await listAll(connected, resources[one.collection], one, shrinkers[one.collection])).items,
        ),
      );
      return lists.flatMap((items) => items);
    },
    async close() {
      // One that failed to open has already reported that to its caller.
      const collections = await Promise.allSettled(opened.values());
      await Promise.all(collections.flatMap((one) => (one.status === "fulfilled" ? [one.value.close()] : [])));
    },
  };
}

/** A plan asks each probe once, so its list will do. A watch would confirm itself with further lists. */
function unwatched(listed: readonly WatchedObject[]): OpenCollection<WatchedObject> {
  return {
    items: new Map(listed.map((one) => [one.uid, one])),
    doubt: () => undefined,
    settled: async () => {},
    onChange: () => () => {},
    close: async () => {},
  };
}

/** Collections of several namespaces as one. It must be joined before anybody listens to its parts. */
function joined<T extends WatchedObject>(parts: readonly OpenCollection<T>[]): OpenCollection<T> {
  const items = new Map(parts.flatMap((part) => [...part.items]));
  // Listeners are called in order: this one is each part's first, so the others see up-to-date `items`.
  for (const part of parts) {
    part.onChange(({ before, after }) => {
      if (after) items.set(after.uid, after);
      else if (before) items.delete(before.uid);
    });
  }
  const doubt = (): string | undefined => parts.map((part) => part.doubt()).find((why) => why !== undefined);
  return {
    items,
    doubt,
    async settled(signal) {
      do await Promise.all(parts.map((part) => part.settled(signal)));
      while (doubt() !== undefined);
    },
    onChange(listener) {
      const ends = parts.map((part) => part.onChange(listener));
      return () => {
        for (const end of ends) end();
      };
    },
    async close() {
      await Promise.all(parts.map((part) => part.close()));
    },
  };
}
