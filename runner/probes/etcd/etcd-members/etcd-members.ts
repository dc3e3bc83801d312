import { z } from "zod";
import { scheduleOnceRead, slackMs, type Answer } from "../../../core/index.ts";
import type { Detail } from "../../../journal/index.ts";
import { defineProbe, type ProbeContext } from "../../../kinds/index.ts";
import { membersByPod, type EtcdSelf } from "../../../platform/index.ts";
import { agreedOn, EtcdVoters, type VoterAnswer } from "../members/voters.ts";
import { namesOf } from "../../counts.ts";
import { eachPrediction } from "../../predictions.ts";
import { needsEach, etcdMembers } from "../../affected-by.ts";

export default defineProbe<{ behind: number }>({
  summary: "checks that every etcd voter answers and has caught up",
  description:
    "All of them must follow the same leader. It reuses open connections. To test new connections, use `etcd-reachable`.",
  example: { behind: 100 },
  schema: z.strictObject({
    behind: z
      .int()
      .min(0)
      .default(50)
      .describe("How many log entries a member may be behind and still count as caught up"),
  }),
  traits: {
    wording: { failed: "members were down", still: "not every etcd member had recovered" },
    layer: "etcd",
    recoverySteps: ["member caught up"],
    countsMembers: true,
  },
  affectedBy: etcdMembers,
  needsTargets: needsEach,
  needs: ["etcd"],
  defaults: { everyMs: 200, timeoutMs: 500 },

  predict: (_spec, input) =>
    eachPrediction(
      new Set([
        ...(input.inventory.etcd?.members.flatMap(({ id, instanceId }) => [id, instanceId ?? id]) ?? []),
        ...membersByPod(input.inventory).keys(),
        ...input.hit.flatMap(({ id, etcdMember }) => (etcdMember === undefined ? [] : id)),
      ]),
      {
        ...input,
        hit: input.hit.filter(({ ports, etcdMember }) => !ports || etcdMember !== undefined),
      },
    ),

  async open(spec, context) {
    const { clock, timeoutMs } = context;
    const voters = await EtcdVoters.open(context);
    // Slightly shorter than the check's own timeout, so that the reason can name who didn't answer.
    const memberTimeoutMs = timeoutMs * 0.9;
    const history = new MemberHistory(context, spec.behind);
    const size = voters.now().length;

    const check = async (): Promise<Answer> => {
      const asked = voters.now();
      const startMs = clock.now();
      const question = history.begin(startMs);
      const late = Promise.withResolvers<void>();
      const takeBack = scheduleOnceRead(clock, startMs + memberTimeoutMs, late.resolve);
      const answers = await Promise.all(
        asked.map(async (voter) => {
          const silence = late.promise.then((): VoterAnswer => ({ voter, status: undefined, why: "no answer" }));
          const answer = await Promise.race([voters.ask(voter, timeoutMs + slackMs), silence]);
          return { ...answer, state: history.saw(question, answer) };
        }),
      );
      takeBack();
      const leader = leaderOfAll(answers);
      if (leader && history.startsOver(question, leader)) {
        if (!history.isEmptied)
          context.note(
            `etcd was restored: all members follow one leader in a new log, at term ${leader.term} and revision ${leader.revision}`,
          );
        for (const answer of answers) answer.state = history.saw(question, answer);
      }
      const named = (state: string): string[] =>
        answers
          .filter((answer) => answer.state === state)
          .map(({ voter, isReplaced, why }) => (isReplaced ? `${voter.name} (${why})` : voter.name));
      const down = named("down");
      if (down.length > 0) return { value: "bad", why: `down: ${namesOf(down)}` };
      // A member that was removed is missing until its replacement votes.
      if (voters.isChanging && asked.length < size)
        return { value: "bad", why: `only ${asked.length} of ${size} members vote` };
      if (history.isEmptied) return { value: "bad", why: "etcd came back without its data" };
      const behind = named("behind");
      if (behind.length > 0) return { value: "bad", why: `behind: ${namesOf(behind)}` };
      if (!leader) return { value: "bad", why: "members disagree about the leader" };
      return { value: "good" };
    };
    return { streams: [{ name: context.name, check }], close: async () => {} };
  },
});

/** The leader's status, if every member follows it. */
function leaderOfAll(answers: readonly VoterAnswer[]): EtcdSelf | undefined {
  const votes = answers.flatMap(({ voter, status }) =>
    status ? [{ id: voter.id, leader: status.leader, term: status.term }] : [],
  );
  const agreed = agreedOn(votes, answers.length);
  return answers.find(({ voter }) => voter.id === agreed?.leader)?.status;
}

/** `behind`: it answers, but lacks entries or has no leader. */
type MemberState = "up" | "behind" | "down";

interface Round {
  readonly startMs: number;
  /** The highest log index known to be committed when the round began; a member that lacks it is behind. */
  committed: number;
  term: number;
  readonly revision: number;
  /** When the last answer arrived: silence is only detected some time after it starts. */
  arrivedMs: number;
}

interface Known {
  state: MemberState;
  /** The start of the newest round whose answer has been processed. */
  newestMs: number;
  /**
   * The last time the state is known to have held; for a member that is down, according to connection attempts to its
   * port.
   */
  trueAtMs: number;
  readonly absence: Absence;
}

interface Absence {
  /** Each distinct reason: it may time out first and refuse connections later. */
  readonly whys: Set<string>;
  /** How often its process was seen to start, and since when it has been running. */
  starts: number;
  runsMs: number | undefined;
}

/**
 * Requests queued at an open port are answered as soon as the member can, so its silence is confirmed to within this
 * time.
 */
const answerMs = 200;
const mostStarts = 20;

export class MemberHistory {
  readonly #context: Pick<ProbeContext, "milestone" | "clock">;
  readonly #maxLag: number;
  readonly #known = new Map<string, Known>();
  #committed = 0;
  #term = 0;
  #revision = 0;
  #startedOverMs = -Infinity;
  /** The cluster began a new log without its data. New writes don't make up for that. */
  isEmptied = false;

  constructor(context: Pick<ProbeContext, "milestone" | "clock">, maxLag: number) {
    this.#context = context;
    this.#maxLag = maxLag;
  }

  begin(startMs: number): Round {
    return { startMs, committed: this.#committed, term: this.#term, revision: this.#revision, arrivedMs: startMs };
  }

  /**
   * Whether the leader that all members follow has begun a new log, as after a restore. Members are then compared with
   * that log, from this round on.
   */
  startsOver(round: Round, { term, raftIndex, revision }: EtcdSelf): boolean {
    if (round.startMs < this.#startedOverMs) return false;
    // Each revision takes a log entry, so any beyond that came from a snapshot.
    const hasSnapshot = revision > raftIndex;
    // After a crash, a leader may briefly report a slightly older index of the same log.
    const hasShrunk = raftIndex < round.committed / 2 || (raftIndex < round.committed && revision < round.revision / 2);
    if (!(this.isEmptied ? hasSnapshot : term < round.term || hasShrunk)) return false;
    this.isEmptied = !hasSnapshot && revision < round.revision;
    this.#startedOverMs = this.#context.clock.now();
    [this.#committed, this.#term, this.#revision] = [raftIndex, term, revision];
    [round.committed, round.term] = [raftIndex, term];
    return true;
  }

  /** Takes a member's answer for that round, and returns the state that it shows. */
  saw(round: Round, answer: VoterAnswer): MemberState {
    const { voter, status, why, isReplaced = false } = answer;
    const lag = status ? Math.max(0, round.committed - status.raftIndex) : 0;
    const state = status ? this.#stateOf(round, status, lag) : "down";
    if (status) {
      round.arrivedMs = this.#context.clock.now();
      this.#committed = Math.max(this.#committed, status.raftIndex);
      this.#revision = Math.max(this.#revision, status.revision);
      // A member that is cut off raises its own term, which the others never reach if it is replaced.
      if (status.leader !== undefined) this.#term = Math.max(this.#term, status.term);
    }
    const before = this.#known.get(voter.id);
    if (before && round.startMs < before.newestMs) return state;
    const absence =
      before?.state === "down" && state === "down"
        ? before.absence
        : { whys: new Set<string>(), starts: 0, runsMs: undefined };
    const notYet = before?.trueAtMs ?? null;
    if (before?.state !== state) {
      const detail: Detail = status
        ? { role: roleOf(voter, status), term: status.term, raftIndex: status.raftIndex, lag }
        : whyDown(answer);
      this.#tell(voter.name, state, detail, notYet, round.arrivedMs);
    } else if (state === "down" && (isReplaced || absence.runsMs === undefined) && !absence.whys.has(why)) {
      this.#tell(voter.name, state, whyDown(answer), notYet, this.#context.clock.now());
    }
    absence.whys.add(why);
    const trueAtMs = state === "down" ? this.#sawDown(round, answer, absence) : round.startMs;
    this.#known.set(voter.id, { state, newestMs: round.startMs, trueAtMs, absence });
    return state;
  }

  /**
   * Reports that its process has restarted or exited again, as seen by connecting to its port.
   *
   * @returns the last time it is known not to have answered
   */
  #sawDown({ startMs }: Round, answer: VoterAnswer, absence: Absence): number {
    const { voter } = answer;
    const { shutMs, openMs } = voter.client?.knocks?.() ?? {};
    if (shutMs === undefined) return startMs;
    if (openMs !== undefined && absence.runsMs === undefined && absence.starts < mostStarts) {
      this.#tell(voter.name, "starting", {}, shutMs, openMs);
      absence.runsMs = openMs;
      absence.starts += 1;
    } else if (openMs === undefined && absence.runsMs !== undefined) {
      this.#tell(voter.name, "down", whyDown(answer), absence.runsMs, shutMs);
      absence.runsMs = undefined;
    }
    return Math.min(startMs, openMs === undefined ? shutMs : Math.max(shutMs, this.#context.clock.now() - answerMs));
  }

  #tell(subject: string, state: string, detail: Detail, notYet: number | null, seen: number): void {
    this.#context.milestone({ facet: "member", subject, state, detail, notYet, seen, source: "etcd" });
  }

  #stateOf(round: Round, status: { leader: string | undefined; term: number }, lag: number): MemberState {
    const follows = status.leader !== undefined && status.term >= round.term;
    return follows && !this.isEmptied && lag <= this.#maxLag ? "up" : "behind";
  }
}

function roleOf(voter: VoterAnswer["voter"], { leader }: NonNullable<VoterAnswer["status"]>): string {
  if (leader === undefined) return "without a leader";
  return leader === voter.id ? "leader" : "follower";
}

function whyDown({ why, socket }: VoterAnswer): Detail {
  return { why, ...(socket !== undefined && { socket }) };
}
