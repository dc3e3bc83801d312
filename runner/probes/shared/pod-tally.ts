import type { Answer, Followed, WatchedCollection, WatchedNode, WatchedPod } from "../../core/index.ts";
import type { ProbeContext } from "../../kinds/index.ts";
import { Standings, type Standing, type StandingContext } from "./standing.ts";
import { countText } from "./watched-select.ts";

/** How many are good, and how many are unknown. */
export interface Count {
  readonly good: number;
  readonly unknown: number;
}

/** Good if enough are good, unknown if there may be enough, otherwise bad. */
export function answerOf({ good, unknown }: Count, wanted: number, what: string, whyUnknown: string): Answer {
  if (good >= wanted) return { value: "good" };
  return good + unknown >= wanted
    ? { value: "unknown", why: whyUnknown }
    : { value: "bad", why: countText(good, wanted, what) };
}

export function countOf(standings: Iterable<Standing>): Count {
  const count = { good: 0, unknown: 0 };
  for (const one of standings) add(count, one, 1);
  return count;
}

function add(count: { good: number; unknown: number }, standing: Standing, by: 1 | -1): void {
  if (standing === "answers" || standing === "ready") count.good += by;
  else if (standing === "unknown") count.unknown += by;
}

/** Neither finished nor terminating. */
export function isAlive({ phase, terminating }: WatchedPod): boolean {
  return !terminating && phase !== "Succeeded" && phase !== "Failed";
}

export interface TallyInput {
  readonly context: StandingContext & Pick<ProbeContext, "name">;
  readonly pods: WatchedCollection<WatchedPod>;
  readonly nodes: WatchedCollection<WatchedNode>;
  /** The key that a pod counts towards; undefined if it doesn't count. */
  keyOf(pod: WatchedPod): string | undefined;
}

/** Counts pods by standing, incrementally: there may be thousands of pods and changes. */
export class PodTally {
  /** Everything that the counts depend on. */
  readonly collections: readonly Followed[];
  readonly #input: TallyInput;
  readonly #standings: Standings;
  readonly #counted = new Map<string, { readonly key: string; readonly standing: Standing }>();
  readonly #counts = new Map<string, { good: number; unknown: number }>();
  /** Pods whose standing may have changed. */
  #touched = new Set<string>();
  readonly #ends: (() => void)[];

  constructor(input: TallyInput) {
    const { context, pods, nodes, keyOf } = input;
    const { heartbeats, answers, name } = context;
    this.#input = input;
    this.#standings = new Standings(context, nodes.items, (node) =>
      [...pods.items.values()].flatMap((pod) => (pod.node === node ? [pod.uid] : [])),
    );
    answers?.ask(name, pods, (pod) => isAlive(pod) && keyOf(pod) !== undefined);
    this.collections = [noticedLate(pods, context), ...[nodes, heartbeats, answers].filter((one) => one !== undefined)];
    this.#ends = [
      pods.onChange(({ before, after }) => this.#touched.add((after ?? before)!.uid)),
      nodes.onChange(({ before, after }) => void (before?.zone === after?.zone || this.#touchAll())),
      heartbeats?.onChange(({ isTurn }) => void ((isTurn || this.#standings.hasSilenced()) && this.#touchAll())),
      answers?.onChange(({ uid }) => this.#touched.add(uid)),
    ].filter((end) => end !== undefined);
    this.#touchAll();
  }

  /** Why the standing of some pods is unknown. */
  get why(): string {
    return this.#standings.why;
  }

  /** The counts by key. */
  counts(): ReadonlyMap<string, Count> {
    const hit = this.#standings.takeHits();
    if (hit.some(({ kind }) => kind !== "pod")) this.#touchAll();
    for (const { id } of hit) this.#touched.add(id);
    const touched = this.#touched;
    this.#touched = new Set();
    for (const uid of touched) this.#recount(uid);
    return this.#counts;
  }

  close(): void {
    for (const end of this.#ends) end();
  }

  #touchAll(): void {
    for (const uid of this.#input.pods.items.keys()) this.#touched.add(uid);
  }

  #recount(uid: string): void {
    const pod = this.#input.pods.items.get(uid);
    const key = pod && isAlive(pod) ? this.#input.keyOf(pod) : undefined;
    const before = this.#counted.get(uid);
    if (before) add(this.#counts.get(before.key)!, before.standing, -1);
    if (key === undefined) return void this.#counted.delete(uid);
    const count = this.#counts.get(key) ?? { good: 0, unknown: 0 };
    this.#counts.set(key, count);
    const standing = this.#standings.pod(pod!);
    add(count, standing, 1);
    this.#counted.set(uid, { key, standing });
  }
}

/**
 * Backdates readiness changes: a kubelet only marks a pod unready after several failed checks. Pods that we ask
 * ourselves are known sooner.
 */
function noticedLate(pods: WatchedCollection<WatchedPod>, { answers }: StandingContext): Followed {
  return {
    doubt: () => pods.doubt(),
    settled: (signal) => pods.settled(signal),
    onChange: (listener) =>
      pods.onChange(({ before, after, notYetMs, ...rest }) => {
        const isLate = before?.ready && after?.ready === false && !after.terminating && !answers?.of(after.uid);
        listener({ ...rest, notYetMs: isLate ? notYetMs - after.noticedMs : notYetMs });
      }),
  };
}
