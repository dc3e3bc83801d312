import { z } from "zod";
import { messageOf, type Answer } from "../../../core/index.ts";
import { defineProbe } from "../../../kinds/index.ts";
import type { EtcdHash } from "../../../platform/index.ts";
import { EtcdVoters } from "../members/voters.ts";
import { namesOf } from "../../counts.ts";
import { needsEach, etcdMembers } from "../../affected-by.ts";

export default defineProbe({
  summary: "checks that all etcd voters have the same data",
  description:
    "It compares their hashes at the same revision. While a voter is down, the result is bad if the other voters differ, and unknown otherwise.",
  example: { every: "2s" },
  schema: z.strictObject({}),
  etcd: { rights: ["hash"] },
  traits: {
    wording: { failed: "etcd's members held different data", still: "etcd's members still held different data" },
    layer: "etcd",
  },
  affectedBy: etcdMembers,
  needsTargets: needsEach,
  needs: ["etcd"],
  defaults: { everyMs: 1000, timeoutMs: 2000 },

  async open(_spec, context) {
    const { timeoutMs, name } = context;
    const voters = await EtcdVoters.open(context);
    // Two rounds of requests per check: each gets a little less than half the timeout.
    const roundMs = timeoutMs * 0.45;

    const check = async (): Promise<Answer> => {
      const all = await Promise.all(voters.now().map((voter) => voters.ask(voter, roundMs)));
      const answers = all.filter(({ status }) => status);
      const silent = all.filter(({ status }) => !status).map(({ voter }) => voter.name);
      // Every member has reached the lowest revision.
      const revision = Math.min(...answers.map(({ status }) => status!.revision));
      const hashes = await Promise.all(
        answers.map(async ({ voter }) => {
          try {
            return { name: voter.name, hash: await voter.client!.hash(revision, roundMs), why: "" };
          } catch (error) {
            return { name: voter.name, hash: undefined, why: messageOf(error) };
          }
        }),
      );
      const answer = compare(
        hashes.flatMap(({ name: member, hash }) => (hash ? [{ member, ...hash }] : [])),
        revision,
      );
      if (answer.value === "bad") return answer;
      if (silent.length > 0) return { value: "unknown", why: `can't compare without ${namesOf(silent)}` };
      const failed = hashes.find(({ hash }) => !hash);
      return failed ? { value: "unknown", why: `${failed.name} returned no hash: ${failed.why}` } : answer;
    };
    return { streams: [{ name, indirect: true, check }], close: async () => {} };
  },
});

function compare(hashes: readonly (EtcdHash & { member: string })[], revision: number): Answer {
  if (new Set(hashes.map(({ compactRevision }) => compactRevision)).size > 1) {
    return { value: "unknown", why: "a compaction is in progress: hashes are not comparable" };
  }
  const members = new Map<string, string[]>();
  for (const { member, hash } of hashes) members.set(hash, [...(members.get(hash) ?? []), member]);
  if (members.size <= 1) return { value: "good" };
  const few = [...members.values()]
    .sort((a, b) => b.length - a.length)
    .slice(1)
    .flat();
  return { value: "bad", why: `data differs from the majority: ${namesOf(few)}`, detail: { revision } };
}
