import type { Rng } from "../../runner/core/rng.ts";
import type { EtcdAlarm } from "../../runner/core/inventory.ts";
import type { EtcdSelf } from "../../runner/platform/etcd/data.ts";
import { EtcdFailure } from "../../runner/platform/etcd/failure.ts";
import type { EtcdFleet, EtcdMemberClient } from "../../runner/platform/etcd/client.ts";
import { Revisions, type Way } from "../runner/revisions.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";
import type { SimulatedProcess } from "./process.ts";
import { note, type Span } from "./truth.ts";

/** Where a member stands now. */
export interface Standing {
  /** Whether its process runs. */
  readonly runs: boolean;
  /** Whether the harness reaches it. */
  readonly reached: boolean;
  /** Those of one network reach each other; undefined: it is on its own. */
  readonly network: string | undefined;
}

interface Member {
  readonly id: string;
  /** It follows, and has no vote. */
  readonly learner: boolean;
  readonly host: string;
  /** How far it has come in the log. */
  index: number;
  /** Since when it follows the leader, and catches up; undefined while it follows nobody. */
  followsSinceMs: number | undefined;
}

export interface EtcdInput {
  readonly clock: SimulatedClock;
  readonly rng: Rng;
  readonly hosts: readonly string[];
  standingOf(host: string): Standing;
  readonly electionMs: number;
  /** Whether the last of them has no vote. */
  readonly hasLearner: boolean;
  /** Of one member. */
  readonly lies: { readonly staleReads: boolean; readonly watchGap: boolean };
  tell(what: string): void;
  /** Whether it takes writes may have changed. */
  elected(): void;
}

const clusterId = "cafe";
/** A question to a member takes so long, each way. */
const legMs = 1;
/**
 * The member that lies, counted from 0; its reads are so many revisions old, and of so many its watches leave one out.
 */
const liar = 4;
const staleBy = 10;
const leavesOutEvery = 7;
/** Entries of the log that a member fetches in a millisecond once it follows a leader again. */
const catchesUpByMs = 0.5;

/**
 * An etcd of voters: a leader while a majority reach each other, an election in between, members that come back behind
 * the others and catch up. Knows to the moment when it took writes.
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
  /** In whose name the alarm NOSPACE is in force. */
  readonly #outOfSpace = new Set<string>();
  /** How often it was raised. */
  raised = 0;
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

  /** When it took no writes from outside, to the moment; the last may not have ended. */
  pauses(): readonly Span[] {
    return this.#pauses;
  }

  /** When not every member with a vote was reached and followed a leader. */
  absences(): readonly Span[] {
    return this.#absences;
  }

  /** When one of them was down, or had not caught up. */
  lags(): readonly Span[] {
    return this.#lags;
  }

  /** What clients have written and nobody has deleted, and the alarms that nobody has ended. */
  left(): readonly string[] {
    return [...this.#data.keys(""), ...[...this.#outOfSpace].map((id) => `alarm ${id}`)];
  }

  /** All that was written is gone. */
  forget(): void {
    this.#data.cutWatches();
    this.#data.forget(this.#data.revision - 1);
    this.#outOfSpace.clear();
  }

  hasMajority(): boolean {
    return this.#majority().length > 0;
  }

  /** How many voters work together: none without a majority. */
  votersAtWork(): number {
    return this.#majority().filter(({ learner }) => !learner).length;
  }

  /** How many voters don't run, or are not reached. */
  votersDown(): number {
    return this.#members.filter(
      ({ learner, host }) => !learner && !(this.#standingOf(host).runs && this.#standingOf(host).reached),
    ).length;
  }

  /** Whether it takes writes. */
  takesWrites(): boolean {
    return this.#leader !== undefined && this.#outOfSpace.size === 0;
  }

  /** Whether it answers what needs a majority. */
  hasLeader(): boolean {
    return this.#leader !== undefined;
  }

  /** Something about the machines or the network has changed. */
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

  /** Those who run and reach each other, if they have a majority of the votes; none otherwise. */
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

  /** The clients of one process for its members. */
  clientsFor(process: SimulatedProcess): EtcdFleet {
    const listed = this.#members.map(({ id, host, learner }) => ({
      id,
      name: host.split(".")[0]!,
      learner,
      clientUrls: [`http://${host}:2379`],
    }));
    const lies = this.#lies;
    const isThere = ({ host }: Member): boolean => this.#standingOf(host).runs && this.#standingOf(host).reached;
    /** Asks a member; one that is not reached, or not any more when it answers, is silent. */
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
    /** What needs a quorum. */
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
