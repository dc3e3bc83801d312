import type {
  Answer,
  Followed,
  Heartbeats,
  PodAnswer,
  WatchedCollection,
  WatchedNode,
  WatchedPod,
  WatchedWorkload,
} from "../../../core/index.ts";
import { isNodeOf, type HitTarget, type ProbeContext } from "../../../kinds/index.ts";
import { isActivePod } from "../../../kubernetes-model/index.ts";
import { servesInLostZone, shortfallOf, withSpared, type Count } from "../../lost-zones.ts";
import { FinishedPods } from "./finished-pods.ts";
import { missingContainersSince } from "./missing-containers.ts";

/**
 * The state of a node or pod. `killed`: by a fault. `away`: a fault has silenced it, and nothing has proven yet that it
 * is back. `suspect`: a fault may be silencing it, and there is no way to tell. `answers`, `silent`: we asked it
 * directly. `late`: our checks have just begun to time out, and nothing else says that it is down. `unknown`: the reports on it are too old to count. `ready`, `not ready`: as Kubernetes reports it.
 * `spared`: it serves in a lost zone, as it did before. `misplaced`: it serves there, but is new or was hit.
 */
export type Standing =
  | "killed"
  | "away"
  | "suspect"
  | "answers"
  | "silent"
  | "late"
  | "unknown"
  | "ready"
  | "not ready"
  | "spared"
  | "misplaced";

/** A heartbeat this soon after a fault may have been sent before it. */
const underWayMs = 2_000;

/** Nodes are counted as a whole. */
const allNodes = Symbol("nodes");

type StandingContext = Pick<ProbeContext, "clock" | "hit" | "heartbeats" | "answers" | "lostZones">;

interface Hit {
  readonly target: HitTarget;
  /** It was unaffected until then. */
  readonly struckMs: number;
}

export class Standings {
  readonly #context: StandingContext;
  readonly #nodes: ReadonlyMap<string, WatchedNode>;
  readonly #podsOn: (node: string) => Iterable<string>;
  readonly #ownerOf: (pod: string) => string | undefined;
  /** While zones are lost: the nodes and pods that were there and weren't hit, and the owners of those that were. */
  #outage:
    | { readonly zones: readonly string[]; readonly spared: Set<string>; readonly owners: Set<unknown> }
    | undefined;
  readonly #zones = new Map<string, string>();
  #hasDiscounted = false;
  #seen: readonly HitTarget[] = [];
  readonly #struckMs = new Map<string, number>();
  /** By target id: the pods that a node had when it was killed. Pods scheduled there later are not affected. */
  readonly #lost = new Map<string, readonly string[]>();
  /** The pods with a frozen container that Kubernetes has reported as not ready. */
  readonly #noticed = new Set<string>();
  readonly #outOfReach = new Set<string>();
  #byPod: ReadonlyMap<string, readonly Hit[]> = new Map();
  #byNode: ReadonlyMap<string, readonly Hit[]> = new Map();

  /**
   * @param nodes all of them, by uid: used to map machines to nodes
   * @param podsOn the uids of the pods that a node has now
   * @param ownerOf what a pod is counted towards, by its uid
   */
  constructor(
    context: StandingContext,
    nodes: ReadonlyMap<string, WatchedNode>,
    podsOn: (node: string) => Iterable<string> = () => [],
    ownerOf: (pod: string) => string | undefined = () => "",
  ) {
    this.#ownerOf = ownerOf;
    this.#context = context;
    this.#nodes = nodes;
    this.#podsOn = podsOn;
  }

  /**
   * Updates what the faults have hit so far.
   *
   * @returns the targets that have changed
   */
  takeHits(): readonly HitTarget[] {
    const hit = this.#context.hit();
    if (hit.length === this.#seen.length && hit.every((one, index) => isSame(one, this.#seen[index]!))) return [];
    const before = new Map(this.#seen.map((one) => [one.id, one]));
    const news = hit.filter((one) => {
      const last = before.get(one.id);
      before.delete(one.id);
      return !last || !isSame(one, last);
    });
    this.#seen = [...hit];
    const ids = new Set(hit.map(({ id }) => id));
    // Forget targets that were spared after all.
    for (const known of [this.#struckMs, this.#lost]) for (const id of known.keys()) if (!ids.has(id)) known.delete(id);
    const byPod: [string, Hit][] = [];
    const byNode: [string, Hit][] = [];
    for (const target of hit) {
      const struckMs = target.sentMs ?? this.#struckMs.get(target.id) ?? this.#context.clock.now();
      this.#struckMs.set(target.id, struckMs);
      const one = { target, struckMs };
      if (target.kind === "pod") {
        byPod.push([target.id, one]);
        continue;
      }
      const nodes = [...this.#nodes.values()].filter((node) => isNodeOf(target, node)).map(({ name }) => name);
      for (const name of nodes) byNode.push([name, one]);
      if (target.survives) continue;
      const lost = this.#lost.get(target.id) ?? nodes.flatMap((name) => [...this.#podsOn(name)]);
      this.#lost.set(target.id, lost);
      for (const uid of lost) byPod.push([uid, one]);
    }
    this.#byPod = grouped(byPod);
    this.#byNode = grouped(byNode);
    this.#takeOutage();
    return [...news, ...before.values()];
  }

  /** @param pod `ready`: as reported */
  pod({
    uid,
    node = "",
    ready,
  }: {
    readonly uid: string;
    readonly node: string | undefined;
    readonly ready: boolean;
  }): Standing {
    const hits = [
      ...(this.#byPod.get(uid) ?? []),
      ...(this.#byNode.get(node) ?? []).filter(({ target }) => target.survives),
    ];
    const answer = this.#context.answers?.of(uid);
    if (answer?.isOutOfReach) this.#outOfReach.add(uid);
    const beat = this.#context.heartbeats?.of(node);
    const sinceMs = this.#sinceMs(hits, ready, ({ target, struckMs }) =>
      answer || target.kind === "pod" ? answeredBy(answer, target, struckMs) : isHeardSince(struckMs, beat),
    );
    const isFrozen = hits.some(({ target }) => target.container !== undefined && target.restoredMs === undefined);
    if (!isFrozen) this.#noticed.delete(uid);
    else if (!ready) this.#noticed.add(uid);
    // Ready again: the kubelet may have restarted the container, which the fault's next check will show.
    if (sinceMs === "away" && this.#noticed.has(uid)) return "unknown";
    if (typeof sinceMs === "string") return sinceMs;
    // A node's kernel accepts connections, whatever has happened to its processes.
    if (answer && (!beat?.isLate || answer.answers === false || (answer.isProof && answer.askedMs > beat.heardMs))) {
      if (answer.answers === undefined || answer.askedMs < sinceMs) return "unknown";
      if (answer.answers) return this.#byZone("answers", uid, node, this.#ownerOf(uid));
      return answer.isProof || hits.length > 0 || beat?.isLate ? "silent" : "late";
    }
    return beat && (beat.isLate || beat.heardMs < sinceMs)
      ? "unknown"
      : this.#byZone("ready", uid, node, this.#ownerOf(uid));
  }

  node({ name, ready, terminating }: WatchedNode): Standing {
    const beat = this.#context.heartbeats?.of(name);
    const hits = this.#byNode.get(name) ?? [];
    const sinceMs = this.#sinceMs(hits, ready && !terminating, ({ struckMs }) => isHeardSince(struckMs, beat));
    if (typeof sinceMs === "string") return sinceMs;
    return beat && (beat.isLate || beat.heardMs < sinceMs) ? "unknown" : this.#byZone("ready", name, name, allNodes);
  }

  /** Whether a node's heartbeat could prove that something is back. */
  hasSilenced(): boolean {
    return this.#seen.some(({ silenced }) => silenced);
  }

  get why(): string {
    if (this.#seen.some(({ isUnsure }) => isUnsure)) return "a fault is being injected";
    if ([...this.#outOfReach].some((uid) => this.#context.answers?.of(uid)?.isOutOfReach))
      return "firedrill's health checks are not passed on to the pods, as when the API server's tunnel is down";
    if (this.#outage && this.#hasDiscounted) return servesInLostZone("what runs", this.#outage.zones);
    const inForce = this.#seen.filter(
      ({ silenced, undoingMs, restoredMs }) => silenced && (undoingMs ?? restoredMs) === undefined,
    );
    if (inForce.some(({ isUnconfirmed }) => isUnconfirmed)) return "nothing shows whether the pods are cut off";
    const frozen = inForce.find(({ container }) => container !== undefined)?.container;
    return frozen === undefined
      ? "too few are known to be ready: the reports on the others are too old"
      : `no health check shows whether container ${frozen} answers`;
  }

  #takeOutage(): void {
    const zones = this.#context.lostZones?.() ?? [];
    if (zones.length === 0) return void (this.#outage = undefined);
    const { spared = new Set<string>(), owners = new Set(), zones: known = [] } = this.#outage ?? {};
    this.#outage = { zones, spared, owners };
    for (const { name, zone } of this.#nodes.values()) {
      if (!zones.includes(zone)) continue;
      const pods = [...this.#podsOn(name)];
      if (this.#byNode.has(name)) {
        for (const id of [name, ...pods]) spared.delete(id);
        for (const owner of [allNodes, ...pods.map(this.#ownerOf)]) owners.add(owner);
      } else if (!known.includes(zone)) for (const id of [name, ...pods]) spared.add(id);
    }
  }

  /** What is new in a lost zone, or answers although it is cut off there, would be down in a real outage. */
  #byZone(standing: Standing, id: string, node: string, owner: unknown): Standing {
    if (!this.#outage?.owners.has(owner)) return standing;
    if (!this.#zones.get(node)) for (const { name, zone } of this.#nodes.values()) this.#zones.set(name, zone);
    if (!this.#outage.zones.includes(this.#zones.get(node) ?? "")) return standing;
    this.#hasDiscounted = true;
    return this.#outage.spared.has(id) ? "spared" : "misplaced";
  }

  /**
   * The standing that the faults or Kubernetes dictate; otherwise, the time from which reports can be trusted again.
   *
   * @param isBack whether it is proven to have answered despite the fault; undefined if that can't be determined
   */
  #sinceMs(hits: readonly Hit[], ready: boolean, isBack: (hit: Hit) => boolean | undefined): Standing | number {
    const harmful = hits.filter(({ target }) => !target.survives || target.silenced);
    const sure = harmful.filter(({ target }) => !target.isUnsure);
    if (sure.some(({ target }) => !target.survives)) return "killed";
    if (!ready) return "not ready";
    const inForce = sure.filter(({ target }) => target.restoredMs === undefined);
    if (inForce.some((hit) => hit.target.undoingMs === undefined && isBack(hit) === false)) return "away";
    if (inForce.some((hit) => hit.target.undoingMs === undefined && isBack(hit) === undefined)) return "suspect";
    if (sure.length < harmful.length || inForce.some((hit) => !isBack(hit))) return "unknown";
    return Math.max(-Infinity, ...sure.map(({ target }) => target.restoredMs ?? -Infinity));
  }
}

/**
 * Whether a pod answers despite an active fault that should silence it: either someone ended the fault, or it never
 * took effect.
 */
function answeredBy(
  answer: PodAnswer | undefined,
  { isCutOff, isUnconfirmed, container }: HitTarget,
  struckMs: number,
): boolean | undefined {
  if (answer?.answers === false) return false;
  if (isUnconfirmed && (!answer?.answers || answer.askedMs < struckMs)) return undefined;
  if (!answer?.answers) return false;
  const { passed = [], restartedMs = {}, isNear, askedMs } = answer;
  const own = passed.filter((check) => container === undefined || check.container === container);
  const hit = container === undefined ? own.map((check) => check.container ?? "") : [container];
  // The frozen process has exited, and a new one has taken its place.
  if (!isCutOff && hit.every((name) => (restartedMs[name] ?? -Infinity) > struckMs)) return true;
  // Its neighbours say nothing about it, not even whether clients need it.
  if (own.length === 0) return undefined;
  if (askedMs < struckMs) return false;
  const isPortShared = passed.some((other) => !own.includes(other) && other.port === own[0]!.port);
  if (isNear || isPortShared) return undefined;
  return isCutOff === true || own.some(({ http }) => http !== undefined);
}

function isHeardSince(struckMs: number, beat: ReturnType<Heartbeats["of"]>): boolean {
  return beat !== undefined && !beat.isLate && beat.heardMs > struckMs + underWayMs;
}

function isSame(one: HitTarget, other: HitTarget): boolean {
  return (
    one === other ||
    (one.id === other.id &&
      one.isUnsure === other.isUnsure &&
      one.isUnconfirmed === other.isUnconfirmed &&
      one.undoingMs === other.undoingMs &&
      one.restoredMs === other.restoredMs &&
      one.survives === other.survives &&
      one.sentMs === other.sentMs)
  );
}

function grouped<T>(entries: readonly (readonly [string, T])[]): ReadonlyMap<string, readonly T[]> {
  return new Map([...Map.groupBy(entries, ([key]) => key)].map(([key, all]) => [key, all.map(([, one]) => one)]));
}

export type { Count };

export function answerOf(count: Count, wanted: number, what: string, whyUnknown: string, all = wanted): Answer {
  const { good, unknown } = withSpared(count);
  if (good >= wanted) return { value: "good" };
  return good + unknown >= wanted
    ? { value: "unknown", why: whyUnknown }
    : { value: "bad", why: shortfallOf(count, wanted, what, all) };
}

export function countOf(standings: Iterable<Standing>): Count {
  const count = { good: 0, unknown: 0 };
  for (const one of standings) addStanding(count, one, 1);
  return count;
}

function addStanding(count: { good: number; unknown: number; spared?: number }, standing: Standing, by: 1 | -1): void {
  if (standing === "answers" || standing === "ready") count.good += by;
  else if (["unknown", "late", "suspect", "misplaced"].includes(standing)) count.unknown += by;
  else if (standing === "spared") count.spared = (count.spared ?? 0) + by;
}

const maxReasons = 2;

const reasonOf: Partial<Record<Standing, (pod: string) => string>> = {
  "not ready": (pod) => `pod ${pod} is not ready`,
  silent: (pod) => `pod ${pod} fails firedrill's health checks`,
  late: (pod) => `firedrill's health checks of pod ${pod} timed out, but Kubernetes reports it as ready`,
};

interface TallyInput {
  readonly context: StandingContext & Pick<ProbeContext, "name" | "inForce">;
  readonly pods: WatchedCollection<WatchedPod>;
  readonly nodes: WatchedCollection<WatchedNode>;
  /** Their workloads, if those are watched. */
  workloads?(): readonly WatchedWorkload[];
  /** The key that a pod counts towards; undefined if it doesn't count. */
  keyOf(pod: WatchedPod): string | undefined;
}

/** Counts pods by standing, incrementally: there may be thousands of pods and changes. */
export class PodTally {
  readonly collections: readonly Followed[];
  readonly #input: TallyInput;
  readonly #standings: Standings;
  readonly #counted = new Map<string, { readonly key: string; readonly standing: Standing }>();
  readonly #counts = new Map<string, { good: number; unknown: number }>();
  readonly #finished = new FinishedPods();
  readonly #missingFrom: (pod: WatchedPod) => readonly string[];
  /** By uid: why a pod doesn't count, unless that is a fault's direct effect. */
  readonly #reasons = new Map<string, { readonly isLate: boolean; readonly text: string }>();
  /** Pods whose standing may have changed. */
  #touched = new Set<string>();
  readonly #ends: (() => void)[];

  constructor(input: TallyInput) {
    const { context, pods, nodes, keyOf, workloads = () => [] } = input;
    const { heartbeats, answers, name } = context;
    this.#input = input;
    this.#standings = new Standings(
      context,
      nodes.items,
      (node) => [...pods.items.values()].flatMap((pod) => (pod.node === node ? [pod.uid] : [])),
      (uid) => pods.items.get(uid) && `${pods.items.get(uid)!.namespace} ${pods.items.get(uid)!.workload}`,
    );
    this.#missingFrom = missingContainersSince(
      [...pods.items.values()].filter(isActivePod),
      workloads,
      context.inForce("rollout-restart") === undefined,
    );
    answers?.ask(name, pods, (pod) => isActivePod(pod) && keyOf(pod) !== undefined);
    this.collections = [noticedLate(pods, context), ...[nodes, heartbeats, answers].filter((one) => one !== undefined)];
    this.#ends = [
      pods.onChange(({ before, after }) => this.#touched.add((after ?? before)!.uid)),
      nodes.onChange(({ before, after }) => {
        if (before?.zone !== after?.zone || before?.isMarkedForRemoval !== after?.isMarkedForRemoval) this.#touchAll();
      }),
      heartbeats?.onChange(({ isTurn }) => void ((isTurn || this.#standings.hasSilenced()) && this.#touchAll())),
      answers?.onChange(({ uid }) => this.#touched.add(uid)),
    ].filter((end) => end !== undefined);
    this.#touchAll();
  }

  get why(): string {
    return [...this.#reasons.values()].find(({ isLate }) => isLate)?.text ?? this.#standings.why;
  }

  counts(): ReadonlyMap<string, Count> {
    const hit = this.#standings.takeHits();
    if (hit.some(({ kind }) => kind !== "pod")) this.#touchAll();
    if (hit.some(({ id }) => this.#counted.has(id))) this.#finished.beforeHit(this.#counts);
    for (const { id } of hit) this.#touched.add(id);
    const touched = this.#touched;
    this.#touched = new Set();
    for (const uid of touched) this.#recount(uid);
    return this.#finished.with(this.#counts);
  }

  /** Why the first few pods that are known to be down don't count, as of the last count. */
  reasons(): readonly string[] {
    const texts = new Set<string>();
    for (const { isLate, text } of this.#reasons.values()) if (!isLate && texts.add(text).size === maxReasons) break;
    return [...texts];
  }

  close(): void {
    for (const end of this.#ends) end();
  }

  #touchAll(): void {
    for (const uid of this.#input.pods.items.keys()) this.#touched.add(uid);
  }

  #recount(uid: string): void {
    const pod = this.#input.pods.items.get(uid);
    const key = pod && isActivePod(pod) ? this.#input.keyOf(pod) : undefined;
    const before = this.#counted.get(uid);
    if (before) addStanding(this.#counts.get(before.key)!, before.standing, -1);
    this.#reasons.delete(uid);
    if (before && before.standing !== "killed") this.#finished.add(before.key, pod);
    if (key === undefined) return void this.#counted.delete(uid);
    const count = this.#counts.get(key) ?? { good: 0, unknown: 0 };
    this.#counts.set(key, count);
    const missing = pod!.ready ? this.#missingFrom(pod!) : [];
    const standing = missing.length > 0 ? "not ready" : this.#standings.pod(pod!);
    const text =
      missing.length > 0
        ? `a new pod of ${pod!.workload} has no container ${missing.join(" or ")}`
        : reasonOf[standing]?.(pod!.name);
    if (text !== undefined) this.#reasons.set(uid, { isLate: standing === "late", text });
    addStanding(count, standing, 1);
    this.#counted.set(uid, { key, standing });
  }
}

/**
 * Backdates readiness changes: a kubelet only marks a pod unready after several failed checks. We know sooner for pods
 * we ask directly.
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
