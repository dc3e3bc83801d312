import { defineFault, type ActiveCheck } from "../../../kinds/index.ts";
import { NeedsHuman } from "../../../undoing/index.ts";
import { runUndo, textOf } from "../../custom/running/commands.ts";
import {
  chore,
  choreCommand,
  choreSchema,
  newMembers,
  prepareChore,
  runChore,
  settle,
  type ChoreRecord,
  type ChoreUndoContext,
} from "../chores/chore.ts";
import { hasHealthyVoters, labelOf, readCluster, type ClusterState } from "../chores/cluster-state.ts";
import { memberTargets } from "../chores/targets.ts";
import { byHandText, etcdctl } from "../../../platform/index.ts";
import { undoByHand } from "../../custom/running/recorded-undo.ts";

export default defineFault({
  name: "etcd-member-add",
  summary: "adds an etcd member for a while, by your own command",
  description:
    "It runs the command that has `use: etcd-member-add`. The fault has taken effect once one new member votes and has caught up, and `for` counts from then.",
  notes: [
    "The guard counts the new member as a voter that is down, since it raises the quorum even if it never starts.",
    "firedrill dials the new member at the client URL that it advertises, with the credentials under `etcd` in the environment file.",
  ],
  undoneBy: "running the command's undo, and checking that the member is gone",
  example: { for: "30s" },
  schema: choreSchema,
  selects: [],
  wording: { clause: "an extra etcd member joined and caught up" },
  ...chore(removeMember),

  async prepare(spec, context) {
    // None of them is taken down, but all have to opt in to a change of their cluster.
    const targets = memberTargets(spec.id, context.inventory).map((target) => ({
      ...target,
      etcdMember: undefined,
      addsVoter: true as const,
    }));
    const { record, command, text } = await prepareChore(spec, "etcd-member-add", [], context);
    context.plan({ targets, says: `add a member to etcd by running ${text} (undo: ${textOf(command.undo!, [])})` });
    return record;
  },

  inject: (_settings, context) => runChore([], context, effectIn),

  async isActive(_settings, { world, targets, state: record }) {
    const effect = effectIn(await readCluster(world), record);
    // A sweep knows no targets.
    return (targets.length > 0 ? targets : [{ id: "etcd" }]).map(({ id }) => ({ id, ...effect }));
  },

  byHand({ command }, { environment }) {
    return [...undoByHand(command, [], environment), etcdctl(environment, "member", "list")];
  },
});

function effectIn(state: ClusterState, record: ChoreRecord): Omit<ActiveCheck, "id"> {
  const added = newMembers(state, record);
  if (added.length === 0 && state.clusterId !== undefined) return { active: false, says: "etcd has no new member" };
  const active = added.length === 1 && added[0]!.problem === undefined && hasHealthyVoters(state, record.voters + 1);
  return { active, inForce: true, says: active ? `${labelOf(added[0]!)} votes and has caught up` : state.says };
}

async function removeMember(record: ChoreRecord, context: ChoreUndoContext): Promise<string> {
  const { world, fault } = context;
  const { command } = choreCommand(fault, "etcd-member-add", record.command, world.environment);
  const text = textOf(command.undo!, []);
  const before = await readCluster(world);
  if (before.clusterId !== record.clusterId)
    throw new Error(`${text} was not run, as etcd cluster ${record.clusterId} does not answer`);
  // The command still runs: it may have started a process or a machine.
  if (newMembers(before, record).length === 0) context.hadEnded?.("the new etcd member had already been removed");
  await runUndo(record.command, command, [], context);
  const isAsBefore = ({ members }: ClusterState): boolean =>
    members
      .map(({ id }) => id)
      .sort()
      .join() === record.memberIds.join();
  const state = await settle(record, context, isAsBefore);
  if (isAsBefore(state)) return `ran ${text}; ${state.says}`;
  if (state.members.length === record.memberIds.length && hasHealthyVoters(state, record.voters)) {
    context.notAsBefore?.(`etcd has other members than before: ${newMembers(state, record).map(labelOf).join(", ")}`);
    return `ran ${text}; ${state.says}`;
  }
  const removals = newMembers(state, record).map(({ id }) => etcdctl(world.environment, "member", "remove", id));
  throw new NeedsHuman(
    `${text} did not leave etcd with the members that it had; ${state.says}${byHandText(world.environment, removals)}`,
  );
}
