import type { ProbeContext } from "../../kinds/index.ts";
import type { EtcdVoters } from "./etcd-voters.ts";

/** What one member reports: its leader and term. */
export interface Vote {
  readonly id: string;
  readonly leader: string | undefined;
  readonly term: number;
}

/** A leader and term that a majority agrees on, including the leader itself. */
export interface Agreed {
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

/** Tracks the leader over time, and reports each change. */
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
