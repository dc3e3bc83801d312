import { z } from "zod";
import { ExpectedError, type Answer } from "../../../core/index.ts";
import { defineProbe } from "../../../kinds/index.ts";
import type { EtcdMemberClient } from "../../../platform/index.ts";
import { namesOf } from "../../counts.ts";
import { needsEach, etcdMembers } from "../../affected-by.ts";

/** Tries new connections, since open ones may survive whatever blocks those. */
export default defineProbe({
  summary: "checks that every etcd endpoint accepts connections",
  description: "It opens a new TCP connection to each endpoint.",
  example: { every: "1s" },
  schema: z.strictObject({}),
  traits: { wording: { failed: "members were unreachable", still: "members were still unreachable" }, layer: "etcd" },
  affectedBy: etcdMembers,
  needsTargets: needsEach,
  needs: ["etcd"],
  defaults: { everyMs: 500, timeoutMs: 1000 },

  async open(_spec, { world, clock, name, timeoutMs, milestone }) {
    if (!world.environment.etcd)
      throw ExpectedError.ofProbe(name, `environment ${world.environment.name} has no etcd section`);
    const { members } = await world.etcd();
    // Slightly shorter than the check's own timeout, so that the reason can name who didn't answer. Without an address,
    // it counts as closed.
    const isOpen = (member: EtcdMemberClient): Promise<boolean> =>
      member.takesConnections(timeoutMs * 0.9).catch(() => false);
    /** The last state of each port, and when the check that saw it started. */
    const known = new Map<string, { state: "open" | "closed"; askedMs: number }>();
    const knockAt = async (member: EtcdMemberClient): Promise<boolean> => {
      const askedMs = clock.now();
      const taken = await isOpen(member);
      const state = taken ? "open" : "closed";
      const before = known.get(member.name);
      // Checks may overlap: an older one adds nothing.
      if (before && askedMs < before.askedMs) return taken;
      if (before?.state !== state)
        milestone({
          facet: "door",
          subject: member.name,
          state,
          notYet: before?.askedMs ?? null,
          seen: clock.now(),
          source: "tcp",
        });
      known.set(member.name, { state, askedMs });
      return taken;
    };
    const check = async (): Promise<Answer> => {
      const open = await Promise.all(members.map(knockAt));
      const closed = members.filter((_, index) => !open[index]).map((member) => member.name);
      return closed.length === 0 ? { value: "good" } : { value: "bad", why: `cannot connect to ${namesOf(closed)}` };
    };
    return { streams: [{ name, check }], close: async () => {} };
  },
});
