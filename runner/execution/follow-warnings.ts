import { messageOf, type Clock, type ClusterWarning, type ReadWarnings, type Target } from "../core/index.ts";
import type { Detail, Milestone, RunNote } from "../journal/index.ts";
import { workloadKey } from "../kinds/index.ts";

interface WarningsInput {
  readonly readWarnings: ReadWarnings;
  readonly clock: Clock;
  hit(): readonly Target[];
  milestone(milestone: Milestone): void;
  note(fact: RunNote): void;
}

/** A pod that has yet to become ready, or a workload that has yet to create one. */
interface Awaited {
  readonly facet: "pod" | "workload";
  readonly namespace: string;
  /** As in a {@link ClusterWarning}. */
  readonly about: string;
  readonly detail: Detail;
  /** When it last made progress. Earlier warnings are about something that is over. */
  readonly sinceMs: number;
  /** The reasons that have been recorded since then. */
  readonly told: Set<string>;
}

/** Listing events makes the API server read all those of a namespace from etcd, so a quick recovery lists none. */
const everyMs = 2_000;
/** The times of events have whole seconds. */
const roundingMs = 1_000;
/** A pod's own status says the same, and also when it is over. */
const repeatsStatus = new Set(["FailedScheduling", "Failed", "BackOff"]);
/** A scheduler's message has a part for each kind of node. */
const longestWhy = 500;

/** The detail of a `waiting` milestone. A long message is cut between words, as half a secret would not be masked. */
export function waitDetail(reason: string, message: string | undefined): Detail {
  const why = message ? `${reason}: ${message}` : reason;
  return { why: why.length > longestWhy ? why.slice(0, longestWhy).replace(/\s\S*$/, "") : why, reason };
}

/**
 * Records Kubernetes' warnings about what a recovery is waiting for, as `waiting` milestones. It learns what that is
 * from the milestones of pods, which are to be recorded through `pass`.
 */
export function followWarnings({ readWarnings, clock, hit, milestone, note }: WarningsInput) {
  const awaited = new Map<string, Awaited>();
  /** By workload: how many more pods have left than were created. */
  const missing = new Map<string, number>();
  const left = new Set<string>();
  /** A fault on a whole workload, such as a rollout, may need new pods although none has left. */
  const hitWhole = new Set<string>();
  const askedMs = new Map<string, number>();
  const stopped = new AbortController();

  const expectPods = (namespace: string, workload: string, sinceMs: number): void => {
    const owner = { namespace, workload };
    const one = { facet: "workload", namespace, about: workload, detail: owner, sinceMs } as const;
    awaited.set(workloadKey(owner), { ...one, told: new Set() });
  };
  const count = (namespace: string, workload: string, change: 1 | -1, atMs: number): void => {
    const key = workloadKey({ namespace, workload });
    missing.set(key, (missing.get(key) ?? 0) + change);
    if (missing.get(key)! <= 0 && !hitWhole.has(key)) awaited.delete(key);
    else if (change < 0 || !awaited.has(key)) expectPods(namespace, workload, atMs);
  };
  const saw = ({ facet, state, detail = {}, seen }: Milestone): void => {
    const [uid, namespace, workload] = [String(detail["uid"]), String(detail["namespace"]), detail["workload"]];
    if (facet !== "pod" || left.has(uid)) return;
    const isLeaving = state === "terminating" || state === "gone";
    if (isLeaving) left.add(uid);
    if (workload !== undefined && (isLeaving || state === "created"))
      count(namespace, String(workload), isLeaving ? 1 : -1, seen);
    // A pod that is `waiting` has said why itself.
    if (isLeaving || state === "ready" || state === "waiting") awaited.delete(uid);
    else awaited.set(uid, { facet, namespace, about: uid, detail, sinceMs: seen, told: new Set() });
  };

  const record = (one: Awaited, warnings: readonly ClusterWarning[]): void => {
    const { facet, about, detail, sinceMs, told } = one;
    const seen = clock.now();
    for (const { object, reason, message, ageMs } of warnings.filter((warning) => warning.about === about)) {
      if (seen - ageMs < sinceMs - roundingMs || repeatsStatus.has(reason) || told.has(reason)) continue;
      told.add(reason);
      milestone({
        facet,
        subject: facet === "pod" ? object.slice("pod/".length) : object,
        state: "waiting",
        detail: { ...detail, ...waitDetail(reason, message) },
        notYet: sinceMs,
        seen,
        source: "kubernetes",
      });
    }
  };
  /** Asks about one namespace: the one whose turn was longest ago. */
  const look = async (): Promise<void> => {
    for (const { kind, namespace, workload } of hit()) {
      if (kind !== "workload" || namespace === undefined || workload === undefined) continue;
      if (!awaited.has(workloadKey({ namespace, workload }))) expectPods(namespace, workload, clock.now() - everyMs);
      hitWhole.add(workloadKey({ namespace, workload }));
    }
    const overdue = [...awaited].filter(([, { sinceMs }]) => clock.now() - sinceMs >= everyMs);
    const [namespace] = [...new Set(overdue.map(([, one]) => one.namespace))].sort(
      (a, b) => (askedMs.get(a) ?? 0) - (askedMs.get(b) ?? 0),
    );
    if (namespace === undefined) return;
    askedMs.set(namespace, clock.now());
    const own = overdue.filter(([, one]) => one.namespace === namespace);
    const lacksPods = own.some(([, { facet }]) => facet === "workload");
    const warnings = await readWarnings({ namespace, lacksPods }, stopped.signal);
    const oldestFirst = warnings.toSorted((a, b) => b.ageMs - a.ageMs);
    // What has made progress meanwhile has been replaced in the map.
    for (const [key, one] of own) if (awaited.get(key) === one && !stopped.signal.aborted) record(one, oldestFirst);
  };
  const looking = (async () => {
    for (;;) {
      await clock.sleep(everyMs, stopped.signal);
      await look();
    }
  })().catch((error: unknown) => {
    if (!stopped.signal.aborted) note({ code: "not-watched", what: "cluster", why: messageOf(error) });
  });
  return {
    pass(one: Milestone): void {
      milestone(one);
      saw(one);
    },
    async stop(): Promise<void> {
      stopped.abort();
      await looking;
    },
  };
}
