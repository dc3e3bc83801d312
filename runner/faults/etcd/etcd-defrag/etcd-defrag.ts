import { z } from "zod";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { messageOf } from "../../../core/index.ts";
import { defineFault } from "../../../kinds/index.ts";
import { askMembership, EtcdFailure } from "../../../platform/index.ts";
import { startWork } from "../chores/chore.ts";
import { readCluster } from "../chores/cluster-state.ts";
import { memberSelects, pickVoters, unhealthyVoters } from "../chores/targets.ts";

/** Writes free a few pages again at once, so a file without any is never seen. */
const maxFree = { share: 0.1, bytes: 256 * 1024 };

export default defineFault({
  name: "etcd-defrag",
  summary: "defragments etcd members one at a time, the leader last",
  description:
    "It asks each member to rewrite its database file, as `etcdctl defrag` does. The member serves no reads or writes meanwhile. Nothing is compacted.",
  notes: [
    "For several members, set `rolling: true`. The fault then waits for the probes to be good before each member, and the guard counts only one member as down.",
    "If etcd has authentication enabled, firedrill's user needs the etcd role `root`. A member needs disk space for a second copy of its data.",
  ],
  example: { select: { follower: true, pick: 1 } },
  schema: z.strictObject({ timeout: positiveDuration.default(300_000).describe("How long one member may take") }),
  selects: memberSelects,
  needs: ["etcd"],
  etcd: { rights: ["defragment"] },
  sparesZone: true,
  wording: { participle: "defragmented" },
  traits: { isChore: true },
  isSelfVerifying: true,

  prepare(spec, context) {
    const { inventory } = context;
    const targets = pickVoters(spec, "all", context);
    context.plan({
      targets,
      says: `defragment etcd member ${targets.map(({ name }) => name).join(", then ")}`,
      waitsMs: spec.timeout * targets.length,
      objections: unhealthyVoters(inventory),
    });
    const sizes = inventory.etcd!.members.map(({ id, status }) => [id, status?.dbSizeBytes ?? 0] as const);
    return { sizesBytes: Object.fromEntries(sizes) };
  },

  async inject({ timeout }, context) {
    const { world, targets, note, stopping } = context;
    context.allMarked?.();
    for (const target of targets) {
      const { members, says } = await readCluster(world);
      const client = members.find(({ id }) => id === target.id)?.client;
      if (!client || members.some(({ learner, problem }) => !learner && problem !== undefined))
        throw new Error(`${target.name} was not defragmented: ${says}`);
      await startWork([target], context);
      const goesOn = `${target.name} may still be defragmenting, which can't be stopped, and serves again when it is done`;
      const onStop = (): void => note(goesOn);
      stopping?.addEventListener("abort", onStop);
      try {
        await client.defragment(timeout);
      } catch (error) {
        const isOpen = error instanceof EtcdFailure && error.kind === "silent";
        throw new Error(
          `defragmenting ${target.name} failed: ${messageOf(error)}; ${isOpen ? goesOn : (await readCluster(world)).says}`,
          { cause: error },
        );
      } finally {
        stopping?.removeEventListener("abort", onStop);
      }
    }
  },

  async isActive(_settings, { world, targets, state }) {
    const { asked } = await askMembership(world);
    return targets.map(({ id, name }) => {
      const status = asked.find((one) => one.status?.memberId === id)?.status;
      if (!status) return { id, active: false, says: `${name} does not answer` };
      const { dbSizeBytes, dbSizeInUseBytes = 0 } = status;
      const [beforeBytes, freeBytes] = [state.sizesBytes[id]!, dbSizeBytes - dbSizeInUseBytes];
      return {
        id,
        active: dbSizeBytes < beforeBytes || freeBytes <= Math.max(maxFree.bytes, maxFree.share * dbSizeBytes),
        says: `the database of ${name} went from ${size(beforeBytes)} to ${size(dbSizeBytes)}, of which ${size(freeBytes)} are free`,
      };
    });
  },
});

function size(bytes: number): string {
  return bytes < 1e6 ? `${Math.round(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`;
}
