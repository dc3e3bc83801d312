import { ExpectedError, messageOf, type Clock } from "../../core/index.ts";
import type { ProbeContext } from "../../kinds/index.ts";
import {
  askMembership,
  EtcdFailure,
  isEndpointOf,
  type EtcdListed,
  type EtcdMemberClient,
  type EtcdSelf,
} from "../../platform/index.ts";

/** A voting member, according to the live member list. */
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
  /** Why there is no status. */
  readonly why: string;
  /** A different member answers at its endpoint: waiting won't bring it back. */
  readonly isReplaced?: true;
}

/** How often the member list is refreshed. */
const refreshMs = 5000;

/** The voters as the members report them; the last list is kept while none answers. Learners are not voters. */
export class EtcdVoters {
  readonly #world: ProbeContext["world"];
  readonly #clock: Clock;
  #clusterId = "";
  #voters: readonly Voter[] = [];
  #askedMs: number;
  #refreshing = false;

  private constructor(world: ProbeContext["world"], clock: Clock) {
    this.#world = world;
    this.#clock = clock;
    this.#askedMs = clock.now();
  }

  /** @throws ExpectedError when no member returns the list, or no voter has an endpoint */
  static async open({ world, clock, name }: Pick<ProbeContext, "world" | "clock" | "name">): Promise<EtcdVoters> {
    const voters = new EtcdVoters(world, clock);
    try {
      await voters.#refresh();
    } catch (error) {
      throw new ExpectedError(
        `probe ${name}: no etcd member returned the member list (${messageOf(error)})`,
        undefined,
        { cause: error },
      );
    }
    if (voters.now().some((voter) => voter.client)) return voters;
    throw new ExpectedError(`probe ${name}: none of the environment file's etcd.endpoints is a voting member`);
  }

  /** The current voters. Refreshes an old list in the background. */
  now(): readonly Voter[] {
    if (this.#clock.now() - this.#askedMs > refreshMs && !this.#refreshing) {
      this.#refreshing = true;
      this.#askedMs = this.#clock.now();
      this.#refresh().then(
        () => {
          this.#refreshing = false;
        },
        () => {
          // No member answers: keep the old list.
          this.#refreshing = false;
        },
      );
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
    this.#clusterId = clusterId;
    this.#voters = listed
      .filter(({ learner }) => !learner)
      .map((member) => {
        const client = clientOf(member);
        return { id: member.id, name: client?.name ?? (member.name || member.id), client };
      })
      .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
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
        ...(error instanceof EtcdFailure && error.clusterId !== undefined && { isReplaced: true }),
      };
    }
  }
}
