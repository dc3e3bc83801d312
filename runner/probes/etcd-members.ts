import { z } from "zod";
import { scheduleOnceRead, slackMs, type Answer } from "../core/index.ts";
import { defineProbe } from "../kinds/index.ts";
import { EtcdVoters, type VoterAnswer } from "./shared/etcd-voters.ts";
import { namesOf } from "./shared/few-names.ts";
import { agreedOn } from "./shared/leadership.ts";
import { MemberHistory } from "./shared/member-history.ts";
import { eachProspect } from "./shared/prospects.ts";

/** Is every member up, following the same leader and caught up? */
export default defineProbe<{ behind: number }>({
  summary: "checks that every etcd voter answers and has caught up",
  description: "All of them must follow the same leader.",
  example: { behind: 100 },
  schema: z.strictObject({
    behind: z
      .int()
      .min(0)
      .default(50)
      .describe("How many log entries a member may be behind and still count as caught up"),
  }),
  selects: [],
  permissions: { iam: [] },
  needs: ["etcd"],
  defaults: { everyMs: 200, timeoutMs: 500 },

  foresee: (_spec, foresight) =>
    eachProspect(
      new Set(foresight.inventory.etcd?.members.flatMap(({ id, instanceId }) => [id, instanceId ?? id])),
      foresight,
    ),

  async open(spec, context) {
    const { clock, timeoutMs } = context;
    const voters = await EtcdVoters.open(context);
    // Slightly shorter than the check's own timeout, so that the reason can name who didn't answer.
    const memberTimeoutMs = timeoutMs * 0.9;
    const history = new MemberHistory(context, spec.behind);

    const ask = async (): Promise<Answer> => {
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
      const named = (state: string): string[] =>
        answers
          .filter((answer) => answer.state === state)
          .map(({ voter, isReplaced, why }) => (isReplaced ? `${voter.name} (${why})` : voter.name));
      const down = named("down");
      if (down.length > 0) return { value: "bad", why: `down: ${namesOf(down)}` };
      const behind = named("behind");
      if (behind.length > 0) return { value: "bad", why: `behind: ${namesOf(behind)}` };
      if (!followOne(answers)) return { value: "bad", why: "members disagree about the leader" };
      return { value: "good" };
    };
    return { streams: [{ name: context.name, ask }], close: async () => {} };
  },
});

function followOne(answers: readonly VoterAnswer[]): boolean {
  const votes = answers.flatMap(({ voter, status }) =>
    status ? [{ id: voter.id, leader: status.leader, term: status.term }] : [],
  );
  return agreedOn(votes, answers.length) !== undefined;
}
