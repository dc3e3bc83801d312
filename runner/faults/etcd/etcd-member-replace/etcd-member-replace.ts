import type { Target } from "../../../core/index.ts";
import { defineFault, type ActiveCheck } from "../../../kinds/index.ts";
import {
  chore,
  choreSchema,
  newMembers,
  prepareChore,
  requireHealthy,
  runChore,
  type ChoreRecord,
} from "../chores/chore.ts";
import { hasHealthyVoters, labelOf, readCluster, type ClusterState } from "../chores/cluster-state.ts";
import { memberSelects, pickVoters } from "../chores/targets.ts";

export default defineFault({
  name: "etcd-member-replace",
  summary: "replaces an etcd member, by your own command",
  description:
    "It runs the command that has `use: etcd-member-replace`, with the member's name as `$names` and its id as `$ids`. The fault has taken effect once that id is gone, and one new member votes and has caught up.",
  notes: [
    "A replacement that is cut short is not rolled back. If a voter is then missing or unhealthy, or there is an extra member, the run says what state each member is in, and exits with 6.",
    "`select.pick` defaults to 1. A drill that selects more than one member is refused.",
  ],
  undoneBy: "checking that etcd has all its voters again (the replacement itself is permanent)",
  example: { select: { follower: true, pick: 1 } },
  schema: choreSchema,
  selects: memberSelects,
  wording: { participle: "replaced" },
  ...chore(async (record, context) => (await requireHealthy(record, context)).says),

  async prepare(spec, context) {
    const targets = pickVoters(spec, 1, context).map(({ survives: _survives, ...target }) => target);
    const { record, text } = await prepareChore(spec, "etcd-member-replace", targets, context);
    if (targets.length > 1) context.refuse("it replaces one member at a time; use pick: 1");
    const says = `replace etcd member ${targets.map(labelOf).join(", ")} by running ${text} (not undone)`;
    context.plan({ targets, says, undoOnlyCleansUp: true });
    return record;
  },

  inject: (_settings, context) =>
    runChore(context.targets, context, (state, record) => effectOn(context.target, state, record)),

  async isActive(_settings, { world, targets, state: record }) {
    const state = await readCluster(world);
    return targets.map((target) => ({ ...effectOn(target, state, record), inForce: true }));
  },
});

function effectOn(old: Target, state: ClusterState, record: ChoreRecord): ActiveCheck {
  const { id } = old;
  if (state.members.some((member) => member.id === id))
    return { id, active: false, says: `${labelOf(old)} is still a member` };
  const added = newMembers(state, record);
  return added.length === 1 && added[0]!.problem === undefined && hasHealthyVoters(state, record.voters)
    ? { id, active: true, says: `${labelOf(old)} is gone, and ${labelOf(added[0]!)} votes and has caught up` }
    : { id, active: false, says: state.says };
}
