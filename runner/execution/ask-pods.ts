import { networkInterfaces } from "node:os";
import {
  messageOf,
  type AskedTarget,
  type Clock,
  type Moment,
  type PodAnswer,
  type PodAnswers,
  type Target,
  type WatchedNode,
  type WatchedPod,
  type WayToPods,
} from "../core/index.ts";
import type { EntryBodies, Journal, RunNote } from "../journal/index.ts";
import { podsAtRisk, workloadKey } from "../kinds/index.ts";
import { failureThreshold, type CheckedPod, type CheckResult, type HealthChecker } from "../targets/index.ts";

/** Minimum intervals between requests: to one pod, and to all pods together. */
const everyMs = 1_000;
const spacingMs = 20;
const mostTold = 50;
/** Checks that only time out prove that a pod is down once they have done so for this long. */
const maxLateMs = 5_000;

export interface AskingInput {
  readonly healthChecker: HealthChecker;
  readonly clock: Clock;
  readonly nodes: readonly WatchedNode[];
  readonly ownNode?: string | undefined;
  /** What the drill plans to hit; empty if it only measures. */
  readonly planned: readonly Target[];
  note(fact: RunNote): void;
}

/** Load balancer targets have an empty namespace. */
type Known = Pick<
  WatchedPod,
  "uid" | "namespace" | "name" | "workload" | "node" | "healthChecks" | "mesh" | "containers"
>;
type Askable = Known & CheckedPod;

interface Asked {
  pod: Askable;
  /** The probes that select it. */
  readonly for: Set<string>;
  dueMs: number;
  /** When the last answered request was sent. */
  goodMs: number;
  /** When the first unanswered request after that was sent. */
  badMs: number;
  failures: number;
  /** How many requests in a row this machine or the API server has failed to pass on. */
  unforwarded: number;
}

export class PodAsker implements PodAnswers {
  readonly #input: AskingInput;
  readonly #asked = new Map<string, Asked>();
  /** The pods that are waiting, in the order in which they are due. */
  readonly #queue = new Map<string, Asked>();
  /** The waiting pods that go first. */
  readonly #urgent = new Set<string>();
  readonly #answers = new Map<string, PodAnswer>();
  readonly #restartedMs = new Map<string, Readonly<Record<string, number>>>();
  readonly #checker: HealthChecker;
  readonly #probes: { readonly probe: string; pods(): readonly Known[] }[] = [];
  /** By probe: the targets it selects, and the groups that the drill may take down. */
  readonly #targets = new Map<string, { readonly groups: ReadonlySet<string>; now: readonly Askable[] }>();
  readonly #listeners = new Set<(moment: Moment & { readonly uid: string }) => void>();
  readonly #ends: (() => void)[] = [];
  #lastMs = -Infinity;
  #takeBack = (): void => {};

  constructor(input: AskingInput) {
    this.#input = input;
    this.#checker = input.healthChecker;
  }

  ask: PodAnswers["ask"] = (probe, pods, isMeant) => {
    const isAtRisk = podsAtRisk(this.#input.planned, this.#input.nodes, pods.items.values());
    const consider = (pod: WatchedPod): void => {
      if (isAskable(pod) && isMeant(pod) && isAtRisk(pod) && this.#hasChecks(pod)) this.#add(pod, probe);
      else this.#leave(pod.uid, probe);
    };
    for (const pod of pods.items.values()) consider(pod);
    this.#probes.push({
      probe,
      pods: () => [...pods.items.values()].filter((pod) => pod.ready && isMeant(pod) && isAtRisk(pod)),
    });
    this.#ends.push(
      pods.onChange(({ before, after, notYetMs }) => {
        if (!after) {
          this.#restartedMs.delete(before!.uid);
          return this.#leave(before!.uid, probe);
        }
        for (const [container, count] of Object.entries(after.restarts ?? {})) {
          if (before && count > (before.restarts?.[container] ?? 0))
            this.#restartedMs.set(after.uid, { ...this.#restartedMs.get(after.uid), [container]: notYetMs });
        }
        consider(after);
      }),
    );
  };

  askTargets: PodAnswers["askTargets"] = (probe, targets) => {
    const before = this.#targets.get(probe);
    const groups = before?.groups ?? groupsAtRisk(this.#input.planned, targets);
    const now = targets.flatMap(({ machine: _machine, ...target }) =>
      groups.has(target.workload) ? [{ ...target, namespace: "", node: undefined, containers: [] }] : [],
    );
    this.#targets.set(probe, { groups, now });
    if (!before) this.#probes.push({ probe, pods: () => this.#targets.get(probe)!.now });
    const uids = new Set(now.map(({ uid }) => uid));
    for (const { uid } of before?.now ?? []) if (!uids.has(uid)) this.#leave(uid, probe);
    for (const target of now) if (this.#hasChecks(target)) this.#add(target, probe);
  };

  of(uid: string): PodAnswer | undefined {
    return this.#answers.get(uid);
  }

  /** Never stale, as it asks the pods directly. */
  doubt(): undefined {
    return undefined;
  }

  async settled(): Promise<void> {}

  onChange(listener: (moment: Moment & { readonly uid: string }) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Ends the baseline: from now on, a pod that stops answering is down. Returns which pods each probe can ask. */
  begin(): EntryBodies["asked"][] {
    this.#checker.begin();
    return this.#probes.map(({ probe, pods }) => {
      const groups = [
        ...Map.groupBy(pods(), (pod) => `${workloadKey(pod)} ${JSON.stringify(this.#coverage(pod))}`).values(),
      ].map(([pod, ...others]) => {
        const { namespace, workload = `pod/${pod!.name}`, healthChecks } = pod!;
        return {
          namespace,
          workload,
          pods: 1 + others.length,
          ...(healthChecks && { healthChecks }),
          ...this.#coverage(pod!),
        };
      });
      return { probe, workloads: groups.slice(0, mostTold) };
    });
  }

  close(): void {
    this.#takeBack();
    this.#asked.clear();
    this.#queue.clear();
    for (const end of this.#ends) end();
  }

  /** How a pod is reached, and which of its containers aren't; empty if none is. */
  #coverage({ uid }: Known): { readonly way?: WayToPods; readonly unchecked?: readonly string[] } {
    const pod = this.#asked.get(uid)?.pod;
    if (!pod || !this.#answers.has(uid)) return {};
    const working = this.#checker.checksOf(pod).filter((check) => this.#checker.wayOf(pod, check) !== undefined);
    const way = working[0] && this.#checker.wayOf(pod, working[0]);
    const unchecked = pod.healthChecks.flatMap((check) => (working.includes(check) ? [] : (check.container ?? [])));
    // Behind a proxy, a container without an HTTP check has none at all.
    if (pod.mesh)
      unchecked.push(...pod.containers.filter((name) => !pod.healthChecks.some(({ container }) => container === name)));
    return way ? { way, ...(unchecked.length > 0 && { unchecked }) } : {};
  }

  #hasChecks(pod: Askable): boolean {
    return this.#checker.checksOf(pod).length > 0;
  }

  #add(pod: Askable, probe: string): void {
    const known = this.#asked.get(pod.uid);
    if (known) {
      known.pod = pod;
      known.for.add(probe);
      return;
    }
    const nowMs = this.#input.clock.now();
    const one = { pod, for: new Set([probe]), dueMs: nowMs, goodMs: nowMs, badMs: nowMs, failures: 0, unforwarded: 0 };
    this.#asked.set(pod.uid, one);
    this.#queue.set(pod.uid, one);
    // If the other pods of its workload answer, this one only counts once it has answered too.
    if (this.#checker.mustAnswer(pod)) {
      this.#answers.set(pod.uid, { askedMs: nowMs, answers: undefined, isProof: false, isNear: false });
      this.#urgent.add(pod.uid);
    }
    this.#arm();
  }

  #leave(uid: string, probe: string): void {
    const one = this.#asked.get(uid);
    if (one?.for.delete(probe) && one.for.size === 0) this.#forget(uid);
  }

  #forget(uid: string): void {
    for (const map of [this.#asked, this.#queue, this.#urgent, this.#answers]) map.delete(uid);
  }

  #arm(): void {
    this.#takeBack();
    const [first] = this.#queue.values();
    if (first)
      this.#takeBack = this.#input.clock.schedule(
        Math.max(this.#lastMs + spacingMs, this.#urgent.size > 0 ? 0 : first.dueMs),
        () => this.#next(),
      );
  }

  #next(): void {
    const [uid = this.#queue.keys().next().value!] = this.#urgent;
    const one = this.#queue.get(uid);
    this.#urgent.delete(uid);
    this.#queue.delete(uid);
    if (one) {
      this.#lastMs = this.#input.clock.now();
      this.#put(one, this.#lastMs).catch((error: unknown) =>
        this.#input.note({ code: "not-watched", what: "pod", name: one.pod.name, why: messageOf(error) }),
      );
    }
    this.#arm();
  }

  async #put(one: Asked, startMs: number): Promise<void> {
    const { pod } = one;
    const { says, passed } = await this.#checker.run(pod);
    if (this.#asked.get(pod.uid) !== one) return;
    one.dueMs = startMs + everyMs;
    this.#queue.set(pod.uid, one);
    one.unforwarded = says === "unsure" ? one.unforwarded + 1 : 0;
    if (says === "answers") this.#answered(one, startMs, passed);
    else if (says !== "unsure") this.#failed(one, startMs, says === "late");
    else if (one.unforwarded >= failureThreshold) this.#lostSight(pod, startMs);
    this.#arm();
  }

  /** A pod's last answer doesn't stand for the time in which it can't be asked. */
  #lostSight(pod: Askable, askedMs: number): void {
    if (this.#answers.get(pod.uid)?.isOutOfReach || !this.#checker.mustAnswer(pod)) return;
    this.#answers.set(pod.uid, { askedMs, answers: undefined, isOutOfReach: true, isProof: false, isNear: false });
    this.#tell(pod.uid, askedMs);
  }

  #answered(one: Asked, askedMs: number, passed: readonly CheckResult[]): void {
    const { uid } = one.pod;
    const before = this.#answers.get(uid);
    Object.assign(one, { goodMs: askedMs, failures: 0 });
    const isNear = passed.some(({ way }) => this.#isNear(one.pod, way));
    const restartedMs = this.#restartedMs.get(uid);
    this.#answers.set(uid, {
      askedMs,
      answers: true,
      isProof: passed.some(({ check }) => check.http !== undefined) && !isNear,
      passed: passed.map(({ check }) => check),
      isNear,
      ...(restartedMs !== undefined && { restartedMs }),
    });
    this.#tell(uid, before?.answers === false ? before.askedMs : askedMs);
  }

  #failed(one: Asked, askedMs: number, isLate: boolean): void {
    const { uid } = one.pod;
    if (one.failures === 0) one.badMs = askedMs;
    one.failures += 1;
    if (!this.#hasChecks(one.pod)) return this.#forget(uid);
    if (one.failures < failureThreshold) return void this.#urgent.add(uid);
    if (!this.#checker.mustAnswer(one.pod)) return;
    const before = this.#answers.get(uid);
    const wasProven = before?.answers === false && before.isProof;
    const isProof = wasProven || !isLate || this.#input.clock.now() - one.badMs >= maxLateMs;
    this.#answers.set(uid, { askedMs, answers: false, isProof, isNear: false });
    // Further silence says nothing about when it began.
    if (before?.answers === false) this.#tell(uid, before.askedMs);
    else this.#tell(uid, one.goodMs, one.badMs);
  }

  #tell(uid: string, notYetMs: number, sureMs?: number): void {
    for (const listener of this.#listeners)
      listener({
        uid,
        notYetMs,
        seenMs: this.#input.clock.now(),
        live: true,
        ...(sureMs === undefined ? {} : { sureMs }),
      });
  }

  /** A pod's own node can reach it despite any policy; where the API server runs is unknown. */
  #isNear({ node, address: own }: Askable, way: WayToPods): boolean {
    const { nodes, ownNode } = this.#input;
    const its = nodes.find(({ name }) => name === node);
    if (way === "proxy") return !its || nodes.length === 1 || "node-role.kubernetes.io/control-plane" in its.labels;
    return (
      (node !== undefined && node === ownNode) ||
      Object.values(networkInterfaces()).some((ours) => ours?.some(({ address }) => address === (its?.address ?? own)))
    );
  }
}

function isAskable(pod: WatchedPod): pod is WatchedPod & Askable {
  return pod.ready && !pod.terminating && pod.address !== undefined && pod.healthChecks !== undefined;
}

/** The groups with a target that the drill plans to hit; all groups if no such target is known. */
function groupsAtRisk(planned: readonly Target[], targets: readonly AskedTarget[]): ReadonlySet<string> {
  const hit = new Set(planned.flatMap(({ id, machine = id, addresses = [] }) => [machine, ...addresses]));
  const atRisk = targets.filter(({ machine = "", address }) => hit.has(machine) || hit.has(address));
  return new Set((atRisk.length > 0 ? atRisk : targets).map(({ workload }) => workload));
}

/** A fault may silence thousands, and one is proof enough. */
const mostSilences = 20;

/** Records which services stop answering: for some faults that is the only evidence. */
export function noteSilence(answers: PodAnswers, journal: Pick<Journal, "append" | "runTime">): () => void {
  const silent = new Set<string>();
  let told = 0;
  return answers.onChange(({ uid, notYetMs, seenMs }) => {
    const record = (type: "silent" | "silent.ended") =>
      journal.append(type, { id: uid, notYet: journal.runTime(notYetMs), seen: journal.runTime(seenMs) });
    const says = answers.of(uid)?.answers;
    if (says === undefined) return;
    if (says) {
      if (silent.delete(uid)) record("silent.ended");
    } else if (!silent.has(uid) && told < mostSilences) {
      told += 1;
      silent.add(uid);
      record("silent");
    }
  });
}
