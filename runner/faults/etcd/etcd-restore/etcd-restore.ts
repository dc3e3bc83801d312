import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { duration } from "../../../../scenarios/schema.ts";
import { messageOf } from "../../../core/index.ts";
import { defineFault, type ActiveCheck } from "../../../kinds/index.ts";
import { anyMember, oneMember } from "../../../platform/index.ts";
import { commandObjections, textOf } from "../../custom/running/commands.ts";
import {
  beginChore,
  chore,
  choreCommand,
  choreSchema,
  prepareChore,
  requireHealthy,
  settle,
  startWork,
  type ChoreRecord,
  type ChoreUndoContext,
} from "../chores/chore.ts";
import { hasHealthyVoters, readCluster, requestTimeoutMs, type ClusterState } from "../chores/cluster-state.ts";
import { memberTargets } from "../chores/targets.ts";

const schema = choreSchema.extend({
  snapshot: z
    .string()
    .min(1)
    .optional()
    .describe("The command that takes the snapshot; you can leave it out if only one has `use: etcd-snapshot`"),
  snapshotAge: duration
    .default(5_000)
    .describe("How long after the snapshot the restore begins. What is written meanwhile is lost"),
});

type Context = Pick<ChoreUndoContext, "world" | "run" | "fault">;

/**
 * Ids and revisions can't prove a restore: ids may stay the same, and the revision may be bumped. So one key is written
 * before the snapshot, which has to survive, and one after it, which must not. A restore that also replays
 * the changes since the snapshot therefore can't pass.
 */
export default defineFault({
  name: "etcd-restore",
  summary: "restores etcd from a snapshot, by your own commands",
  description:
    "It runs the command that has `use: etcd-snapshot`, waits, and runs the one that has `use: etcd-restore`. The fault has taken effect once every voter is healthy and has the data of that snapshot.",
  notes: [
    "Whatever any client writes between the snapshot and the restore is lost for good, so the environment needs `etcd-writes` under `allowLoss`. The restore takes every member down, so the drill needs `quorumLoss: expected`.",
    "If the restore changes the cluster's id, the current run continues with the new id. Put that id into `etcd.clusterId` before the next run.",
  ],
  undoneBy:
    "deleting the test keys that it wrote, and checking that etcd has all its voters (the restore itself is permanent)",
  example: { snapshotAge: "5s" },
  schema,
  selects: [],
  wording: { clause: "etcd was restored from a snapshot" },
  ...chore(async (record, context) => {
    const etcd = await context.world.etcd();
    const prefix = markerPrefix(context);
    etcd.followRestore?.(prefix);
    const state = await requireHealthy(record, context);
    const { says } = record.isPreparing
      ? { says: "the restore was not begun" }
      : await effectIn(state, record, context);
    await anyMember(etcd, (member) => member.deletePrefix(prefix, requestTimeoutMs));
    return `${says}; ${state.says}`;
  }),

  etcd: { rights: ["keys"] },

  async prepare(spec, context) {
    const { world, inventory } = context;
    const targets = memberTargets(spec.id, inventory).map(({ survives: _survives, ...target }) => target);
    const { record, text, waitsMs } = await prepareChore(spec, "etcd-restore", [], context);
    const { name, command } = choreCommand(spec.id, "etcd-snapshot", spec.snapshot, world.environment);
    context.plan({
      targets,
      says: `take a snapshot of etcd by running ${textOf(command.run, [])}, and restore it ${formatDuration(spec.snapshotAge)} later by running ${text} (not undone: what any client writes in between is lost)`,
      waitsMs: waitsMs + command.timeout + spec.snapshotAge,
      objections: await commandObjections(command, [], world),
      damage: [{ loss: "etcd-writes", says: "the restore discards what any client writes after the snapshot" }],
      undoOnlyCleansUp: true,
    });
    return { ...record, snapshot: name };
  },

  async inject({ snapshotAge }, context) {
    const { world, clock, state: record, targets, signal, stopping = signal } = context;
    const etcd = await world.etcd();
    const prefix = markerPrefix(context);
    const mark = (key: string) =>
      oneMember(etcd, (member) => member.put(prefix + key, String(clock.wall()), requestTimeoutMs));
    const prepare = await beginChore({ ...record, isPreparing: true }, context);
    try {
      await mark("before");
      // The snapshot may come from any member, so each must have applied the marker.
      const state = await readCluster(world);
      if (!hasHealthyVoters(state, record.voters)) throw new Error(state.says);
      await prepare(record.snapshot);
      await clock.sleep(snapshotAge, AbortSignal.any([signal, stopping]));
      await mark("after");
    } catch (error) {
      context.spareTargets(targets.map(({ id }) => id));
      throw new Error(`${messageOf(error)}; the restore was not begun`, { cause: error });
    }
    const run = await beginChore(record, context);
    etcd.followRestore?.(prefix);
    await startWork(targets, context);
    await run(record.command);
    await settle(record, context, async (state) => (await effectIn(state, record, context)).active);
  },

  async isActive(_settings, context) {
    const effect = await effectIn(await readCluster(context.world), context.state, context);
    return context.targets.map(({ id }) => ({ id, ...effect, inForce: true }));
  },
});

function markerPrefix({ world, run, fault }: Context): string {
  return `${world.environment.etcd?.prefix ?? ""}${run.id}/${fault}.restore/`;
}

async function effectIn(state: ClusterState, record: ChoreRecord, context: Context): Promise<Omit<ActiveCheck, "id">> {
  if (!hasHealthyVoters(state, record.voters)) return { active: false, says: state.says };
  const prefix = markerPrefix(context);
  const voters = state.members.filter(({ learner }) => !learner);
  let keys: string[][];
  try {
    keys = await Promise.all(voters.map(({ client }) => client!.keys(prefix, requestTimeoutMs)));
  } catch (error) {
    return { active: false, says: `etcd can't be read: ${messageOf(error)}` };
  }
  const where = (key: string, isThere: boolean): string =>
    voters.flatMap(({ name }, index) => (keys[index]!.includes(prefix + key) === isThere ? name : [])).join(", ");
  const [older, untouched] = [where("before", false), where("after", true)];
  if (older)
    return { active: false, says: `a key from before the snapshot is missing on ${older}: the data is older, or gone` };
  if (untouched)
    return {
      active: false,
      says: `a key from after the snapshot is still on ${untouched}, so that data was not restored`,
    };
  return state.clusterId === record.clusterId
    ? { active: true, says: "every member has the data of the snapshot" }
    : {
        active: true,
        partly: true,
        says: `the restored cluster has a new id: set etcd.clusterId to ${state.clusterId} in the environment file`,
      };
}
