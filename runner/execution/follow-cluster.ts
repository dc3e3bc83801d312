import {
  messageOf,
  type Change,
  type Clock,
  type ClusterWatch,
  type Target,
  type WatchedCollection,
  type WatchedObject,
} from "../core/index.ts";
import type { RunNote } from "../journal/index.ts";
import { labelSelectorOf } from "../probes/index.ts";
import { ClusterHistory, type ClusterHistoryInput } from "./cluster-history.ts";

export interface FollowInput extends ClusterHistoryInput {
  readonly cluster: ClusterWatch;
  readonly clock: Clock;
  /** What the plan means to hit: followed from the beginning, so that the state before is known. */
  readonly planned: readonly Target[];
  note(fact: RunNote): void;
}

/** How often to check for new hits, in milliseconds. */
const lookEveryMs = 100;
/**
 * A list by labels makes the API server read all pods of the namespace: for more workloads than this, one watch of them
 * all is cheaper.
 */
const mostWatchedApart = 4;

/**
 * Follows what faults hit on Kubernetes, and what replaces it: its milestones are what waterfalls are made of. Where
 * something can't be watched that is noted, and the rest goes on.
 *
 * @returns a function that ends it
 */
export async function followCluster(input: FollowInput): Promise<() => void> {
  const { cluster, clock, planned, note } = input;
  const history = new ClusterHistory(input);
  const followed = new Set<string>();
  const ends: (() => void)[] = [];
  /** Pass the current objects to the history, which picks those that were hit. */
  const looks: ((seenMs: number) => void)[] = [];
  let ended = false;

  const follow = async (targets: readonly Target[]): Promise<void> => {
    const wanted = new Map(merged(targets.flatMap(needsOf)).map((need) => [JSON.stringify(need), need]));
    const fresh = [...wanted].filter(([key]) => !followed.has(key));
    for (const [key] of fresh) followed.add(key);
    await Promise.all(
      fresh.map(([, need]) =>
        open(need).catch((error: unknown) => note({ code: "not-watched", what: "cluster", why: messageOf(error) })),
      ),
    );
  };
  const open = async (need: Need): Promise<void> => {
    if (need.what === "nodes") {
      attach(
        await cluster.open({ collection: "nodes" }),
        (change) => history.sawNode(change),
        (nodes, seenMs) => history.hitNodes(nodes, seenMs),
      );
      return;
    }
    const { namespace, workload } = need;
    const labelSelector =
      workload === undefined ? undefined : labelSelectorOf(await podLabelsOf(cluster, namespace, workload));
    const [pods, slices] = await Promise.all([
      cluster.open({ collection: "pods", namespace, labelSelector }),
      cluster.open({ collection: "endpointslices", namespace }),
    ]);
    attach(
      pods,
      (change) => history.sawPod(change),
      (all, seenMs) => history.hitPods(all, seenMs),
    );
    attach(
      slices,
      (change) => history.sawSlice(change),
      (all, seenMs) => history.hitSlices(all, seenMs),
    );
  };
  const attached = new Set<unknown>();
  const attach = <T extends WatchedObject>(
    collection: WatchedCollection<T>,
    saw: (change: Change<T>) => void,
    look: (items: Iterable<T>, seenMs: number) => void,
  ): void => {
    if (ended || attached.has(collection)) return;
    attached.add(collection);
    let pending: Change<T> | undefined;
    looks.push((seenMs) => look(asBefore(collection.items, pending), seenMs));
    look(collection.items.values(), clock.now());
    ends.push(
      collection.onChange((change) => {
        pending = change;
        lookForHits();
        pending = undefined;
        saw(change);
      }),
    );
  };
  const lookForHits = (): void => {
    if (!history.hasNewHits()) return;
    for (const look of looks) look(clock.now());
    // Targets that weren't in the plan, as after a new draw, are at least followed from here on.
    follow(input.hit()).catch((error: unknown) =>
      note({ code: "not-watched", what: "cluster", why: messageOf(error) }),
    );
  };
  let takeBack = (): void => {};
  const tick = (): void => {
    lookForHits();
    takeBack = clock.schedule(clock.now() + lookEveryMs, tick);
  };
  await follow(planned);
  tick();
  return () => {
    ended = true;
    takeBack();
    for (const end of ends) end();
  };
}

/** The state before the change that is about to be recorded. */
function* asBefore<T extends WatchedObject>(
  items: ReadonlyMap<string, T>,
  pending: Change<T> | undefined,
): Generator<T> {
  const uid = (pending?.after ?? pending?.before)?.uid;
  for (const item of items.values()) if (item.uid !== uid) yield item;
  if (pending?.before) yield pending.before;
}

type Need =
  | { readonly what: "nodes" }
  | { readonly what: "pods"; readonly namespace: string; readonly workload: string | undefined };

function needsOf({ kind, namespace, workload, node }: Target): Need[] {
  if (kind === "pod" || kind === "workload")
    return namespace === undefined ? [] : [{ what: "pods", namespace, workload }];
  // A node that is only drained goes on being ready.
  return node === undefined || kind === "node" ? [] : [{ what: "nodes" }];
}

function merged(needs: readonly Need[]): Need[] {
  const workloads = new Map<string, Set<string | undefined>>();
  for (const need of needs)
    if (need.what === "pods")
      workloads.set(need.namespace, (workloads.get(need.namespace) ?? new Set()).add(need.workload));
  return needs.map((need) =>
    need.what === "pods" && workloads.get(need.namespace)!.size > mostWatchedApart
      ? { ...need, workload: undefined }
      : need,
  );
}

/** The labels of a workload's pods, so that no more than those have to be watched. */
async function podLabelsOf(
  cluster: ClusterWatch,
  namespace: string,
  workload: string,
): Promise<Readonly<Record<string, string>> | undefined> {
  const collection = (["deployments", "statefulsets", "daemonsets", "replicasets"] as const).find(
    (one) => one === `${workload.split("/")[0]}s`,
  );
  if (collection === undefined) return undefined;
  return (await cluster.list({ collection, namespace })).find(({ ref }) => ref === workload)?.podLabels;
}
