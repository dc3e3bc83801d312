import type { WatchScope } from "../../core/index.ts";
import type { CallOptions, KubernetesConnection } from "./connection.ts";
import { listAll } from "./list.ts";
import { resources } from "./api.ts";

interface ObjectVersion {
  readonly uid: string;
  readonly version: string;
}

/** A collection according to a list, to compare with a watch. */
export interface Snapshot {
  /** The list's resourceVersion: it reflects everything up to that point. */
  readonly version: string;
  readonly objects: readonly ObjectVersion[];
  /** Whether these are all of the objects. */
  readonly complete: boolean;
}

interface RawObject {
  readonly metadata: { readonly uid: string; readonly resourceVersion: string };
}

const versionOf = ({ metadata }: RawObject): ObjectVersion => ({
  uid: metadata.uid,
  version: metadata.resourceVersion,
});

/**
 * Lists the versions of a collection's first objects, or of all.
 *
 * @throws KubernetesFailure
 */
export async function snapshotOf(
  api: Pick<KubernetesConnection, "request">,
  scope: WatchScope,
  limit: number | "all",
  options: CallOptions,
): Promise<Snapshot> {
  const how = { ...options, metadataOnly: true, limit: limit === "all" ? undefined : limit };
  const { items, resourceVersion, complete } = await listAll(api, resources[scope.collection], scope, versionOf, how);
  return { version: resourceVersion, objects: items, complete };
}

/**
 * Whether a watch has delivered everything that a list shows. A watch delivers in order, so once it has delivered
 * something newer than the list, it has delivered everything before that too. It may be ahead of the list, never
 * behind.
 *
 * @param heard the newest resourceVersion that the watch has delivered, bookmarks included
 */
export function isAsNewAs(snapshot: Snapshot, items: ReadonlyMap<string, ObjectVersion>, heard: string): boolean {
  const listed = new Set<string>();
  for (const { uid, version } of snapshot.objects) {
    listed.add(uid);
    const known = items.get(uid);
    // An unknown object may have been deleted since the list was made.
    if (known ? isNewer(version, known.version) : isNewer(snapshot.version, heard)) return false;
  }
  if (!snapshot.complete) return true;
  for (const { uid, version } of items.values()) {
    const gone = !listed.has(uid) && !isNewer(version, snapshot.version);
    if (gone) return false;
  }
  return true;
}

/**
 * Whether one resourceVersion is later than another. Within a collection they compare as numbers, since they are etcd
 * revisions. If they aren't numbers, any different one counts as newer, so that nothing is trusted too early.
 */
export function isNewer(version: string, than: string): boolean {
  // They may exceed 2^53.
  return /^\d*$/.test(version + than) ? BigInt(version) > BigInt(than) : version !== than;
}
