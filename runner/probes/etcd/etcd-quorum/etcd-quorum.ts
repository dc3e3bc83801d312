import { z } from "zod";
import { duration } from "../../../../scenarios/schema.ts";
import { messageOf, scheduleOnceRead, slackMs, type Answer } from "../../../core/index.ts";
import { defineProbe } from "../../../kinds/index.ts";
import { noRoute } from "../../../platform/index.ts";
import { agreedOn, EtcdVoters, LeaderHistory, mostVotes, type Vote, type Voter } from "../members/voters.ts";
import { majorityPrediction } from "../../predictions.ts";
import { etcdMembers } from "../../affected-by.ts";

/**
 * How long to wait, once all others have answered, for members that missed the previous check. One that has just come
 * back must be heard, but a lost majority must be reported quickly.
 */
const patienceMs = 250;

export default defineProbe<{ election: number }>({
  summary: "checks that a majority of etcd agrees on leader and term",
  description: "The leader must be part of that majority.",
  notes: [
    "Set `election` if the drill may lose the leader: an election takes a second or two, and would break `always: true` on a healthy cluster. To measure the time without a leader, use the longest outage of `etcd-write`.",
    "If firedrill or etcd runs on a busy machine, a check can time out by accident, which makes the run inconclusive. A `timeout` of 2s avoids that, but the probe may then miss a loss of quorum that lasts less than 2s.",
  ],
  example: { timeout: "2s", election: "10s" },
  schema: z.strictObject({
    election: duration.default(0).describe("How long a majority may be without a leader and still count as good"),
  }),
  affectedBy: etcdMembers,
  needs: ["etcd"],
  defaults: { everyMs: 100, timeoutMs: 1000 },
  traits: {
    wording: { failed: "etcd was without a quorum", still: "etcd was still without a quorum" },
    layer: "etcd",
    needsMajority: true,
  },

  predict: ({ election }, input) => majorityPrediction(input, election === 0),

  async open({ election }, context) {
    const { clock, timeoutMs } = context;
    const voters = await EtcdVoters.open(context);
    const leaders = new LeaderHistory(context, voters);
    const silent = new Set<string>();

    const check = (): Promise<Answer> => {
      const asked = voters.now();
      const majority = Math.floor(asked.length / 2) + 1;
      const startMs = clock.now();
      let arrivedMs = startMs;
      const votes: Vote[] = [];
      const whys: string[] = [];
      const pending = new Set(asked);
      const { promise, resolve } = Promise.withResolvers<Answer>();
      let concluded = false;
      let takeBack: (() => void) | undefined;

      const conclude = (): void => {
        if (concluded) return;
        concluded = true;
        takeBack?.();
        const agreed = agreedOn(votes, majority);
        leaders.saw(agreed, startMs, arrivedMs);
        if (agreed) {
          resolve({ value: "good" });
          return;
        }
        if (votes.length >= majority && startMs - leaders.agreedMs < election)
          resolve({ value: "good", why: "election" });
        else if (votes.length >= majority)
          resolve({ value: "bad", why: "a majority answers, but has no common leader" });
        else if (votes.length === 0 && whys.every(isCutOff))
          resolve({ value: "unknown", why: "this machine has no network" });
        else resolve({ value: "bad", why: `fewer than ${majority} of ${asked.length} voters answer` });
      };
      const look = (): void => {
        if (concluded) return;
        if (pending.size === 0 || agreedOn(votes, majority)) return conclude();
        const canAgree = mostVotes(votes) + pending.size >= majority;
        const canAnswer = votes.length + pending.size >= majority;
        if (!canAnswer || (!canAgree && votes.length >= majority)) return conclude();
        // The remaining answers may never come. Not knowing is as bad as a no, so don't wait longer than necessary.
        const onlySilent = [...pending].every(({ id }) => silent.has(id));
        if (onlySilent || votes.length >= majority) {
          takeBack?.();
          const giveUpMs = onlySilent
            ? Math.min(arrivedMs + patienceMs, startMs + timeoutMs / 2)
            : startMs + timeoutMs / 2;
          takeBack = scheduleOnceRead(clock, giveUpMs, conclude);
        }
      };
      const askOne = async (voter: Voter): Promise<void> => {
        const { status, why } = await voters.ask(voter, timeoutMs + slackMs);
        pending.delete(voter);
        if (status) {
          arrivedMs = clock.now();
          silent.delete(voter.id);
          votes.push({ id: voter.id, leader: status.leader, term: status.term });
        } else {
          silent.add(voter.id);
          whys.push(why);
        }
        look();
      };
      Promise.all(asked.map(askOne)).catch((error: unknown) => resolve({ value: "unknown", why: messageOf(error) }));
      return promise;
    };
    return { streams: [{ name: context.name, check }], close: async () => {} };
  },
});

/** If firedrill's own machine is offline, nothing is known about etcd. */
function isCutOff(why: string): boolean {
  return why === noRoute;
}
