import {
  keptByFinalizer,
  messageOf,
  parseRef,
  repeatEvery,
  type Change,
  type Clock,
  type ClusterWatch,
  type Target,
  type WatchedCollection,
  type WatchedNode,
  type WatchedObject,
  type WatchedPod,
  type WatchedSlice,
} from "../core/index.ts";
import type { Detail, Milestone, RunNote } from "../journal/index.ts";
import { isNodeOf, labelSelectorOf, workloadKey } from "../kinds/index.ts";
import { waitDetail } from "./follow-warnings.ts";

export interface FollowInput extends ClusterHistoryInput {
  readonly cluster: ClusterWatch;
  readonly clock: Clock;
  /** The planned targets: followed from the start, so that their state before the fault is known. */
  readonly planned: readonly Target[];
}

const lookEveryMs = 100;
/**
 * Listing by label makes the API server read all pods of the namespace: above this many workloads, one watch is
 * cheaper.
 */
const mostWatchedApart = 4;

/**
 * Follows what faults hit on Kubernetes, and its replacements, for the reports' waterfalls. What can't be watched is
 * noted and skipped. Returns a function that stops it.
 */
export async function followCluster(input: FollowInput): Promise<() => void> {
  const { cluster, clock, planned, note } = input;
  const history = new ClusterHistory(input);
  const followed = new Set<string>();
  const ends: (() => void)[] = [];
  /** Pass the current objects to the history, which picks those that were hit. */
  const looks: ((seenMs: number) => void)[] = [];
  let ended = false;
  const noteFailure = (error: unknown): void => note({ code: "not-watched", what: "cluster", why: messageOf(error) });

  const follow = async (targets: readonly Target[]): Promise<void> => {
    const wanted = new Map(merged(targets.flatMap(needsOf)).map((need) => [JSON.stringify(need), need]));
    const fresh = [...wanted].filter(([key]) => !followed.has(key));
    for (const [key] of fresh) followed.add(key);
    await Promise.all(fresh.map(([, need]) => open(need).catch(noteFailure)));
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
    // Unplanned targets, as after a new draw, are followed from here on.
    follow(input.hit()).catch(noteFailure);
  };
  await follow(planned);
  const stopLooking = repeatEvery(clock, lookEveryMs, lookForHits);
  return () => {
    ended = true;
    stopLooking();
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
  // A drained node stays ready.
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

async function podLabelsOf(
  cluster: ClusterWatch,
  namespace: string,
  workload: string,
): Promise<Readonly<Record<string, string>> | undefined> {
  const collection = (["deployments", "statefulsets", "daemonsets", "replicasets"] as const).find(
    (one) => one === `${parseRef(workload).kind}s`,
  );
  if (collection === undefined) return undefined;
  return (await cluster.list({ collection, namespace })).find(({ ref }) => ref === workload)?.podLabels;
}

interface ClusterHistoryInput {
  hit(): readonly Target[];
  milestone(milestone: Milestone): void;
  note(fact: RunNote): void;
}

/** Keeps the journal small. */
const mostSubjects = 300;

const source = "kubernetes";

interface Times {
  readonly notYetMs: number | null;
  readonly seenMs: number;
}

/**
 * Turns watch events into state changes: for pods and nodes that were hit, starting with their prior state, and for
 * later ones that may be their replacements.
 */
class ClusterHistory {
  readonly #input: ClusterHistoryInput;
  readonly #pods = new Map<string, string>();
  readonly #nodes = new Set<string>();
  readonly #endpoints = new Map<string, string>();
  readonly #waits = new Set<string>();
  #hits: readonly Target[] = [];
  #workloads = new Set<string>();

  constructor(input: ClusterHistoryInput) {
    this.#input = input;
  }

  /** If true, pass the current objects to {@link hitPods} and its siblings. */
  hasNewHits(): boolean {
    const hit = this.#input.hit();
    if (hit.length === this.#hits.length) return false;
    this.#hits = [...hit];
    this.#workloads = new Set(hit.flatMap((target) => (target.workload === undefined ? [] : [workloadKey(target)])));
    return true;
  }

  hitPods(pods: Iterable<WatchedPod>, seenMs: number): void {
    const hit = new Set(this.#hits.map(({ id }) => id));
    for (const pod of pods) {
      if (!hit.has(pod.uid) || this.#pods.has(pod.uid) || !this.#mayTell(this.#pods)) continue;
      this.#pods.set(pod.uid, pod.name);
      this.#tellPod(pod, factsOf(pod).slice(-1), { notYetMs: null, seenMs });
    }
  }

  hitSlices(slices: Iterable<WatchedSlice>, seenMs: number): void {
    for (const slice of slices) this.#sawSlice(slice, { notYetMs: null, seenMs });
  }

  hitNodes(nodes: Iterable<WatchedNode>, seenMs: number): void {
    for (const node of nodes) {
      const isHit = this.#hits.some(
        (target) => isNodeOf(target, node) || (target.kind !== "pod" && target.node === node.name),
      );
      if (!isHit || this.#nodes.has(node.uid)) continue;
      this.#nodes.add(node.uid);
      this.#tellNode(node, node.ready ? "ready" : "not ready", { notYetMs: null, seenMs });
    }
  }

  sawPod({ before, after, notYetMs, seenMs }: Change<WatchedPod>): void {
    const pod = after ?? before!;
    if (!this.#pods.has(pod.uid)) {
      const replaces = !before && pod.workload !== undefined && this.#workloads.has(workloadKey(pod));
      const isRetired = pod.terminating && before?.terminating === false && this.#isWorkloadHit(pod);
      if (!(replaces || isRetired) || !this.#mayTell(this.#pods)) return;
      this.#pods.set(pod.uid, pod.name);
    }
    const had = before ? factsOf(before) : [];
    const has = after ? factsOf(after) : ["gone"];
    const lostReady = after && had.includes("ready") && !has.includes("ready") ? ["not ready"] : [];
    if (after && before) this.#tellExits(after, before, { notYetMs, seenMs });
    this.#tellPod(pod, [...has.filter((fact) => !had.includes(fact)), ...lostReady], { notYetMs, seenMs });
    if (after) this.#tellWaiting(after, { notYetMs, seenMs });
  }

  sawSlice({ before, after, notYetMs, seenMs }: Change<WatchedSlice>): void {
    // None of the addresses of a deleted slice gets traffic.
    const slice = after ?? { ...before!, endpoints: [] };
    this.#sawSlice(slice, { notYetMs, seenMs }, before);
  }

  sawNode({ before, after, notYetMs, seenMs }: Change<WatchedNode>): void {
    if (this.#hits.length === 0) return;
    const node = after ?? before!;
    const times = { notYetMs, seenMs };
    if (after && before?.ready === after.ready) return;
    if (!this.#nodes.has(node.uid) && !this.#mayTell(this.#nodes)) return;
    this.#nodes.add(node.uid);
    if (!before) this.#tellNode(node, "registered", times);
    if (!after) this.#tellNode(node, "gone", times);
    else if (after.ready || before) this.#tellNode(node, after.ready ? "ready" : "not ready", times);
  }

  /** A fault on a whole workload, such as a rollout, leaves it to the controller when each pod stops. */
  #isWorkloadHit(pod: WatchedPod): boolean {
    return this.#hits.some((target) => target.kind === "workload" && workloadKey(target) === workloadKey(pod));
  }

  #mayTell(told: { readonly size: number }): boolean {
    return told.size < mostSubjects;
  }

  #sawSlice(slice: WatchedSlice, times: Times, before?: WatchedSlice): void {
    const now = new Map(slice.endpoints.map(({ podUid, ready }) => [podUid, ready]));
    const concerned = new Set([...now.keys(), ...(before?.endpoints ?? []).map(({ podUid }) => podUid)]);
    for (const uid of concerned) {
      const subject = uid === undefined ? undefined : this.#pods.get(uid);
      if (uid === undefined || subject === undefined) continue;
      const state = now.get(uid) ? "ready" : "not ready";
      const key = `${slice.service} ${uid}`;
      // An address that isn't ready yet isn't worth recording.
      if (state === (this.#endpoints.get(key) ?? "not ready")) continue;
      this.#endpoints.set(key, state);
      this.#tell("endpoint", subject, state, { uid, service: slice.service ?? "" }, times);
    }
  }

  #tellPod(
    { name, uid, namespace, workload, node }: WatchedPod,
    states: readonly string[],
    times: Times,
    more: Detail = {},
  ): void {
    const detail = {
      uid,
      namespace,
      ...(workload === undefined ? {} : { workload }),
      ...(node === undefined ? {} : { node }),
      ...more,
    };
    for (const state of states) this.#tell("pod", name, state, detail, times);
  }

  /** The grace period is the earlier one: a kubelet that is done with a pod sets it to 0. */
  #tellExits(pod: WatchedPod, { stop }: WatchedPod, times: Times): void {
    if (!stop || !pod.stop) return;
    const { exits: known, isShortened, ...request } = stop;
    const exits = pod.stop.exits.filter(({ container }) => !known.some((one) => one.container === container));
    for (const exit of exits) this.#tellPod(pod, ["exited"], times, { ...request, ...exit });
    if (!isShortened && exits.some(({ wasKilled }) => wasKilled) && !known.some(({ wasKilled }) => wasKilled))
      this.#input.note({ code: "pod-killed", namespace: pod.namespace, name: pod.name });
  }

  /** Each reason once: a pod alternates between failing to pull its image and waiting to retry. */
  #tellWaiting(pod: WatchedPod, times: Times): void {
    if (pod.waits === undefined) return;
    const { reason, message } = pod.waits;
    const key = `${pod.uid} ${reason}`;
    if (this.#waits.has(key)) return;
    this.#waits.add(key);
    this.#tellPod(pod, ["waiting"], times, {
      ...waitDetail(reason, message),
      ...(reason === keptByFinalizer && { finalizers: message! }),
    });
  }

  #tellNode({ name, uid, instanceId, zone }: WatchedNode, state: string, times: Times): void {
    this.#tell(
      "node",
      name,
      state,
      { uid, zone, ...(instanceId === undefined ? {} : { instance: instanceId }) },
      times,
    );
  }

  #tell(facet: Milestone["facet"], subject: string, state: string, detail: Detail, { notYetMs, seenMs }: Times): void {
    this.#input.milestone({ facet, subject, state, detail, notYet: notYetMs, seen: seenMs, source });
  }
}

function factsOf({ node, started, ready, terminating }: WatchedPod): string[] {
  return [
    "created",
    ...(node === undefined ? [] : ["scheduled"]),
    ...(started ? ["started"] : []),
    ...(ready ? ["ready"] : []),
    ...(terminating ? ["terminating"] : []),
  ];
}
