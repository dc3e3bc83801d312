import type { Rng } from "../../runner/core/rng.ts";
import type { EtcdAlarm } from "../../runner/core/inventory.ts";
import type { EtcdSelf } from "../../runner/platform/etcd/data.ts";
import { EtcdFailure } from "../../runner/platform/etcd/failure.ts";
import type { EtcdFleet, EtcdMemberClient } from "../../runner/platform/etcd/client.ts";
import { Revisions, type Way } from "../runner/revisions.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";
import type { SimulatedProcess } from "./process.ts";
import { note, type Span } from "./truth.ts";

export interface Standing {
  readonly runs: boolean;
  readonly reached: boolean;
  /** Members of one network reach each other; undefined if it is isolated. */
  readonly network: string | undefined;
}

interface Member {
  readonly id: string;
  /** A follower without a vote. */
  readonly learner: boolean;
  readonly host: string;
  /** Its position in the log. */
  index: number;
  /** When it began to follow the leader; undefined while it has none. */
  followsSinceMs: number | undefined;
}

interface EtcdInput {
  readonly clock: SimulatedClock;
  readonly rng: Rng;
  readonly hosts: readonly string[];
  standingOf(host: string): Standing;
  readonly electionMs: number;
  /** Whether the last member has no vote. */
  readonly hasLearner: boolean;
  /** Of one member. */
  readonly lies: { readonly staleReads: boolean; readonly watchGap: boolean };
  tell(what: string): void;
  /** Called when it may have started or stopped taking writes. */
  elected(): void;
}

const clusterId = "cafe";
/** The one-way latency to a member. */
const legMs = 1;
/** The lying member's index, how many revisions its reads lag, and how often its watches skip an event. */
const liar = 4;
const staleBy = 10;
const leavesOutEvery = 7;
/** Log entries per millisecond. */
const catchesUpByMs = 0.5;

/**
 * Has a leader while a majority is connected, elections in between, and members that catch up after returning. Knows
 * exactly when it took writes.
 */
export class SimulatedEtcd {
  readonly #clock: SimulatedClock;
  readonly #rng: Rng;
  readonly #members: readonly Member[];
  readonly #standingOf: (host: string) => Standing;
  readonly #electionMs: number;
  readonly #tell: (what: string) => void;
  readonly #elected: () => void;
  readonly #lies: EtcdInput["lies"];
  readonly #data: Revisions;
  /** The members that have raised NOSPACE. */
  readonly #outOfSpace = new Set<string>();
  raised = 0;
  /** When any had. */
  readonly alarms: Span[] = [];
  readonly #pauses: Span[] = [];
  readonly #absences: Span[] = [];
  readonly #lags: Span[] = [];
  #leader: Member | undefined;
  #term = 4;
  #index = 1_000;
  #electing: (() => void) | undefined;
  /** While a member catches up. */
  #looksAgain = false;

  constructor({ clock, rng, hosts, standingOf, electionMs, hasLearner, lies, tell, elected }: EtcdInput) {
    this.#clock = clock;
    this.#lies = lies;
    this.#data = new Revisions(clock, () => this.#leader !== undefined);
    this.#rng = rng;
    this.#standingOf = standingOf;
    this.#electionMs = electionMs;
    this.#tell = tell;
    this.#elected = elected;
    this.#members = hosts.map((host, n) => ({
      id: `${n + 1}`.repeat(3),
      learner: hasLearner && n === hosts.length - 1,
      host,
      index: this.#index,
      followsSinceMs: clock.now(),
    }));
    this.#leader = this.#members[Math.floor(rng.next() * (hosts.length - 1))]!;
  }

  /** When it took no outside writes; the last span may be open. */
  pauses(): readonly Span[] {
    return this.#pauses;
  }

  /** When some voter was unreachable or had no leader. */
  absences(): readonly Span[] {
    return this.#absences;
  }

  /** When some voter was down or lagging. */
  lags(): readonly Span[] {
    return this.#lags;
  }

  /** The keys and alarms that clients left behind. */
  left(): readonly string[] {
    return [...this.#data.keys(""), ...[...this.#outOfSpace].map((id) => `alarm ${id}`)];
  }

  /** Loses all data. */
  forget(): void {
    this.#data.cutWatches();
    this.#data.forget(this.#data.revision - 1);
    this.#outOfSpace.clear();
  }

  hasMajority(): boolean {
    return this.#majority().length > 0;
  }

  /** The size of the majority; 0 without one. */
  votersAtWork(): number {
    return this.#majority().filter(({ learner }) => !learner).length;
  }

  /** Stopped or unreachable. */
  votersDown(): number {
    return this.#members.filter(
      ({ learner, host }) => !learner && !(this.#standingOf(host).runs && this.#standingOf(host).reached),
    ).length;
  }

  takesWrites(): boolean {
    return this.#leader !== undefined && this.#outOfSpace.size === 0;
  }

  /** Whether it answers quorum requests. */
  hasLeader(): boolean {
    return this.#leader !== undefined;
  }

  changed(): void {
    const majority = this.#majority();
    for (const member of this.#members) {
      const follows = this.#leader !== undefined && majority.includes(this.#leader) && majority.includes(member);
      if (!follows && member.followsSinceMs !== undefined)
        Object.assign(member, { index: this.#indexOf(member), followsSinceMs: undefined });
      if (follows) member.followsSinceMs ??= this.#clock.now();
    }
    if (this.#leader && !majority.includes(this.#leader)) {
      this.#tell(`etcd loses its leader ${short(this.#leader)}`);
      this.#leader = undefined;
    }
    this.#notePause();
    if (!this.#leader && majority.length > 0 && !this.#electing) {
      this.#electing = this.#clock.schedule(this.#clock.now() + this.#electionMs * (1 + this.#rng.next()), () => {
        this.#electing = undefined;
        this.#elect();
      });
    }
  }

  #setNoSpace(id: string, isRaised: boolean): void {
    if (this.#outOfSpace.has(id) === isRaised) return;
    if (isRaised) this.#outOfSpace.add(id);
    else this.#outOfSpace.delete(id);
    this.raised += isRaised ? 1 : 0;
    note(this.alarms, this.#outOfSpace.size > 0, this.#clock.now());
    this.#tell(`etcd ${isRaised ? "is told that it is" : "is not any more"} out of space`);
    this.#notePause();
    this.#elected();
  }

  #notePause(): void {
    const there = this.#members.filter(
      ({ host, followsSinceMs }) => followsSinceMs !== undefined && this.#standingOf(host).reached,
    );
    note(this.#pauses, !this.takesWrites() || there.length === 0, this.#clock.now());
    const isDown = this.#members.some((member) => !member.learner && !there.includes(member));
    note(this.#absences, isDown, this.#clock.now());
    const lacks = Math.max(0, ...there.map((member) => (member.learner ? 0 : this.#index - this.#indexOf(member))));
    note(this.#lags, isDown || lacks > 0, this.#clock.now());
    if (lacks === 0 || this.#looksAgain) return;
    this.#looksAgain = true;
    this.#clock.schedule(this.#clock.now() + lacks / catchesUpByMs, () => {
      this.#looksAgain = false;
      this.#notePause();
    });
  }

  #elect(): void {
    const candidates = this.#majority().filter(({ learner }) => !learner);
    if (this.#leader || candidates.length === 0) return;
    const newest = Math.max(...candidates.map(({ index }) => index));
    const [leader] = this.#rng.sample(
      candidates.filter(({ index }) => index === newest),
      1,
    );
    this.#leader = leader!;
    this.#term += 1;
    this.#tell(`etcd elects ${short(leader!)}`);
    this.changed();
    this.#elected();
  }

  /** The connected members that have a majority of the votes; none otherwise. */
  #majority(): readonly Member[] {
    const standing = this.#members
      .map((member) => ({ member, ...this.#standingOf(member.host) }))
      .filter(({ runs }) => runs);
    const byNetwork = Map.groupBy(standing, ({ network, member }) => network ?? member.host);
    const votes = (some: readonly Member[]): number => some.filter(({ learner }) => !learner).length;
    return (
      [...byNetwork.values()]
        .map((group) => group.map(({ member }) => member))
        .find((group) => votes(group) > votes(this.#members) / 2) ?? []
    );
  }

  #indexOf({ index, followsSinceMs }: Member): number {
    return followsSinceMs === undefined
      ? index
      : Math.min(this.#index, Math.floor(index + 50 + (this.#clock.now() - followsSinceMs) * catchesUpByMs));
  }

  clientsFor(process: SimulatedProcess): EtcdFleet {
    const listed = this.#members.map(({ id, host, learner }) => ({
      id,
      name: host.split(".")[0]!,
      learner,
      clientUrls: [`http://${host}:2379`],
    }));
    const lies = this.#lies;
    const isThere = ({ host }: Member): boolean => this.#standingOf(host).runs && this.#standingOf(host).reached;
    /** A member is silent if it is unreachable when asked, or when it answers. */
    const ask = async <T>(member: Member, timeoutMs: number, answer: () => T): Promise<T> => {
      const { clock } = process;
      const untilMs = clock.now() + timeoutMs;
      await clock.sleep(legMs * (1 + this.#rng.next()));
      if (isThere(member)) {
        const said = answer();
        await clock.sleep(legMs * (1 + this.#rng.next()));
        if (isThere(member)) return said;
      }
      await clock.sleep(untilMs - clock.now());
      throw new EtcdFailure("silent", "no answer");
    };
    const alarms = (): EtcdAlarm[] => [...this.#outOfSpace].map((memberId) => ({ name: "NOSPACE", memberId }));
    const selfOf = (member: Member): EtcdSelf => ({
      leader: member.followsSinceMs === undefined ? undefined : this.#leader?.id,
      term: this.#term,
      raftIndex: this.#indexOf(member),
      dbSizeBytes: 1_000,
      version: "3.5.16",
      clusterId,
      memberId: member.id,
      revision: this.#index,
      ...(this.#outOfSpace.size > 0 ? { alarms: alarms() } : {}),
    });
    /** A request that needs a quorum. */
    const agreed = <T>(member: Member, timeoutMs: number, effect: () => T): Promise<T> =>
      ask(member, timeoutMs, () => {
        if (!this.#leader || member.followsSinceMs === undefined)
          throw new EtcdFailure("answered", "etcdserver: no leader");
        this.#index += 1;
        return effect();
      });
    const written = <T>(member: Member, timeoutMs: number, effect: () => T): Promise<T> =>
      agreed(member, timeoutMs, () => {
        if (this.#outOfSpace.size > 0) throw new EtcdFailure("answered", "etcdserver: mvcc: database space exceeded");
        return effect();
      });
    const wayOf = (member: Member, index: number): Way => ({
      alone: (timeoutMs, answer) => ask(member, timeoutMs, answer),
      agreed: (timeoutMs, answer) => agreed(member, timeoutMs, answer),
      written: (timeoutMs, answer) => written(member, timeoutMs, answer),
      behind: () => (lies.staleReads && index === liar ? staleBy : 0),
      tells(revision) {
        if (process.isDead() || !isThere(member)) return "lost";
        return lies.watchGap && index === liar && revision % leavesOutEvery === 0 ? "left out" : "told";
      },
    });
    const members = this.#members.map((member, index): EtcdMemberClient => {
      const client: Partial<EtcdMemberClient> = {
        host: member.host,
        port: 2379,
        name: member.host.split(".")[0]!,
        status: (timeoutMs) => ask(member, timeoutMs, () => selfOf(member)),
        members: (timeoutMs) => ask(member, timeoutMs, () => listed),
        takesConnections: (timeoutMs) => ask(member, timeoutMs, () => true).catch(() => false),
        keys: (prefix, timeoutMs) => agreed(member, timeoutMs, () => this.#data.keys(prefix)),
        hash: (revision, timeoutMs) =>
          ask(member, timeoutMs, () => {
            if (revision > this.#index)
              throw new EtcdFailure("answered", "etcdserver: mvcc: required revision is a future revision");
            return { hash: "cafe", compactRevision: "1" };
          }),
        put: (key, value, timeoutMs) => written(member, timeoutMs, () => this.#data.put(key, value)),
        deletePrefix: (prefix, timeoutMs) => agreed(member, timeoutMs, () => this.#data.deleteBelow(prefix)),
        alarms: (timeoutMs) => agreed(member, timeoutMs, alarms),
        setNoSpace: (id, isRaised, timeoutMs) => agreed(member, timeoutMs, () => this.#setNoSpace(id, isRaised)),
        store: (prefix) => this.#data.below(prefix, wayOf(member, index)),
      };
      return client as EtcdMemberClient;
    });
    const statusOr = (member: EtcdMemberClient, timeoutMs: number): Promise<EtcdSelf | EtcdFailure> =>
      member.status(timeoutMs).catch((error: unknown) => error as EtcdFailure);
    return {
      members,
      warm: async () => {},
      statuses: (timeoutMs, silenceMs) =>
        Promise.all(members.map((member) => statusOr(member, Math.min(timeoutMs, silenceMs)))),
      close: async () => {},
    };
  }
}

function short({ host }: Member): string {
  return host.split(".")[0]!;
}
