import { byName, ExpectedError, messageOf, type Clock } from "../../../core/index.ts";
import type { ProbeContext } from "../../../kinds/index.ts";
import {
  askMembership,
  EtcdFailure,
  isEndpointOf,
  type EtcdFleet,
  type EtcdListed,
  type EtcdMemberClient,
  type EtcdSelf,
} from "../../../platform/index.ts";

export interface Voter {
  readonly id: string;
  readonly name: string;
  /** Undefined if the environment file has no endpoint for it, in which case it can't be asked. */
  readonly client: EtcdMemberClient | undefined;
}

/** A member's own status, verified to come from the expected member. */
export interface VoterAnswer {
  readonly voter: Voter;
  readonly status: EtcdSelf | undefined;
  readonly why: string;
  /** The error of the socket, such as `ECONNREFUSED`. */
  readonly socket?: string;
  /** A different member answers at its endpoint: waiting won't bring it back. */
  readonly isReplaced?: true;
}

const refreshEveryMs = { default: 5000, duringChore: 250 };

/** The voters as the members report them; the last list is kept while none answers. Learners are not voters. */
export class EtcdVoters {
  readonly #world: ProbeContext["world"];
  readonly #clock: Clock;
  #fleet: EtcdFleet | undefined;
  #clusterId = "";
  #voters: readonly Voter[] = [];
  #askedMs: number;
  #refreshing = false;

  private constructor(world: ProbeContext["world"], clock: Clock) {
    this.#world = world;
    this.#clock = clock;
    this.#askedMs = clock.now();
  }

  static async open({ world, clock, name }: Pick<ProbeContext, "world" | "clock" | "name">): Promise<EtcdVoters> {
    const voters = new EtcdVoters(world, clock);
    try {
      voters.#fleet = await world.etcd();
      await voters.#refresh();
    } catch (error) {
      throw ExpectedError.ofProbe(name, `no etcd member returned the member list (${messageOf(error)})`, undefined, {
        cause: error,
      });
    }
    if (voters.now().some((voter) => voter.client)) return voters;
    throw ExpectedError.ofProbe(name, "none of the environment file's etcd.endpoints is a voting member");
  }

  /** Whether a fault of this run has begun to change the membership. */
  get isChanging(): boolean {
    return this.#fleet?.isFollowingMembers?.() === true;
  }

  /** The current voters. Refreshes an old list in the background. */
  now(): readonly Voter[] {
    const refreshMs = this.isChanging ? refreshEveryMs.duringChore : refreshEveryMs.default;
    if (this.#clock.now() - this.#askedMs > refreshMs && !this.#refreshing) {
      this.#refreshing = true;
      this.#askedMs = this.#clock.now();
      const settled = (): void => void (this.#refreshing = false);
      // If no member answers, the old list stays.
      this.#refresh().then(settled, settled);
    }
    return this.#voters;
  }

  async #refresh(): Promise<void> {
    const { clusterId, listed, asked } = await askMembership(this.#world);
    const known = new Map(this.#voters.map(({ id, client }) => [id, client]));
    // Prefer what a member said about itself, even earlier: its advertised client URLs may differ from our endpoints.
    const clientOf = (member: EtcdListed): EtcdMemberClient | undefined =>
      asked.find(({ status }) => status?.memberId === member.id)?.client ??
      known.get(member.id) ??
      asked.find(({ client }) => isEndpointOf(member, client))?.client;
    const voting = listed.filter(({ learner }) => !learner);
    if (!this.isChanging && isBreakaway(voting, this.#voters)) return;
    this.#clusterId = clusterId;
    this.#voters = voting
      .map((member) => {
        const client = clientOf(member);
        return { id: member.id, name: client?.name ?? (member.name || member.id), client };
      })
      .sort(byName);
  }

  /** Asks one voter. Never throws: no answer is a result too. */
  async ask(voter: Voter, timeoutMs: number): Promise<VoterAnswer> {
    if (!voter.client) return { voter, status: undefined, why: "no endpoint" };
    try {
      const status = await voter.client.status(timeoutMs);
      const isIt = status.memberId === voter.id && status.clusterId === this.#clusterId;
      return isIt
        ? { voter, status, why: "" }
        : { voter, status: undefined, why: "a different member answers at its endpoint", isReplaced: true };
    } catch (error) {
      return {
        voter,
        status: undefined,
        why: messageOf(error),
        ...(error instanceof EtcdFailure && error.socket !== undefined && { socket: error.socket }),
        ...(error instanceof EtcdFailure && error.clusterId !== undefined && { isReplaced: true }),
      };
    }
  }
}

/**
 * Only a majority can remove a member. A shorter list without one comes from members that were forced into a cluster of
 * their own, which keeps the old cluster's id.
 */
function isBreakaway(listed: readonly EtcdListed[], before: readonly Voter[]): boolean {
  const kept = before.filter(({ id }) => listed.some((one) => one.id === id)).length;
  return listed.length < before.length && kept <= before.length / 2;
}

export interface Vote {
  readonly id: string;
  readonly leader: string | undefined;
  readonly term: number;
}

interface Agreed {
  readonly leader: string;
  readonly term: number;
}

/**
 * Finds the leader and term that at least `majority` votes agree on. The leader's own vote must be among them:
 * followers keep reporting a dead leader for up to an election timeout.
 */
export function agreedOn(votes: readonly Vote[], majority: number): Agreed | undefined {
  for (const { id, leader, term } of votes) {
    if (leader !== id) continue;
    const followers = votes.filter((vote) => vote.leader === leader && vote.term === term).length;
    if (followers >= majority) return { leader, term };
  }
  return undefined;
}

/** The largest number of votes for any one leader and term, whether or not the leader confirms it. */
export function mostVotes(votes: readonly Vote[]): number {
  const counts = new Map<string, number>();
  for (const { leader, term } of votes) {
    if (leader !== undefined) counts.set(`${leader} ${term}`, (counts.get(`${leader} ${term}`) ?? 0) + 1);
  }
  return Math.max(0, ...counts.values());
}

export class LeaderHistory {
  /** The start of the newest check that found a leader; initially, when the history began. */
  agreedMs: number;
  readonly #context: Pick<ProbeContext, "milestone" | "clock">;
  readonly #voters: Pick<EtcdVoters, "now">;
  #state: string | undefined;
  /** The start of the newest check that has been processed. */
  #newestMs = -Infinity;
  #term = 0;

  constructor(context: Pick<ProbeContext, "milestone" | "clock">, voters: Pick<EtcdVoters, "now">) {
    this.#context = context;
    this.#voters = voters;
    this.agreedMs = context.clock.now();
  }

  /**
   * Takes the outcome of the check that started at `startMs`, unless a newer one has already been processed.
   *
   * @param seenMs when the last answer arrived: silence is only detected some time after it starts
   */
  saw(agreed: Agreed | undefined, startMs: number, seenMs: number): void {
    if (startMs < this.#newestMs) return;
    if (agreed) {
      this.agreedMs = startMs;
      this.#term = Math.max(this.#term, agreed.term);
    }
    const state = agreed ? `${agreed.leader} ${agreed.term}` : "none";
    if (state !== this.#state) {
      const name = agreed
        ? (this.#voters.now().find((voter) => voter.id === agreed.leader)?.name ?? agreed.leader)
        : "none";
      this.#context.milestone({
        facet: "leader",
        subject: "cluster",
        state: name,
        detail: { term: agreed?.term ?? this.#term },
        notYet: this.#state === undefined ? null : this.#newestMs,
        seen: Math.max(startMs, seenMs),
        source: "etcd",
      });
      this.#state = state;
    }
    this.#newestMs = startMs;
  }
}
