import { z } from "zod";
import { distinctLosses, ExpectedError, withDeadline, type Instance, type Inventory } from "../../../core/index.ts";
import type { Select } from "../../../../scenarios/select.ts";
import { defineFault, matchGroups, targetOf } from "../../../kinds/index.ts";
import { taggedRecord } from "../../../undoing/index.ts";
import { nodePoolRules, planNodePools } from "./node-pools-plan.ts";
import { checkNodePools, excludeNodePools, nodePoolMarks, preflightNodePools } from "./node-pools.ts";
import { healthProcesses, planMachines } from "./power-loss-machines.ts";
import { powerRecord, restorePower, restorePowerByHand } from "./power-loss-undo.ts";
import {
  instanceTags,
  pendingWithinMs,
  stopInstances,
  stopPermissions,
  stopTargets,
} from "../instances/stopped-instances.ts";
import { protectedGroups, protectionPermissions, resumeWithinMs, suspensionPermissions } from "../groups/suspension.ts";
import { checkStates, termination } from "../instances/termination.ts";
import {
  checkExcluded,
  excludeZone,
  exclusionPermissions,
  exclusionTags,
  planExclusion,
  preflightExclusion,
} from "../groups/zone-exclusion.ts";
import { startedInZone, surveyZone } from "./zone-starts.ts";

const poolCheckMs = 3_000;

export default defineFault({
  name: "zone-power-loss",
  summary: "cuts the power of a zone's instances, and blocks launches",
  description:
    "During the fault, the Auto Scaling Groups of the selected machines can't launch in the zone. Neither can other groups that match `select`. If Karpenter runs a selected machine, firedrill also blocks the zone in each of that cluster's node pools that it is allowed to change. Groups and pools launch their replacements in the remaining zones, if they have any. Groups with the `balanced-only` distribution don't.",
  notes: [
    "The drill can't pass if a machine that matches the selection starts in the zone while the fault lasts.",
    "With `machines: stop`, firedrill suspends the health checks of each single-zone group, so that the group keeps its stopped machines. The undo starts the machines, and resumes the checks once they are healthy. If they aren't healthy within 15m, the undo fails, and the checks stay suspended.",
  ],
  undoneBy: "starting the machines that it stopped, and allowing launches in the zone again",
  triesUndo: true,
  example: { for: "2m", select: { role: "etcd", zone: "any" } },
  schema: z.strictObject({
    machines: z.enum(["terminate", "stop"]).optional().meta({
      default: "terminate",
      description:
        "`terminate` destroys the machines. `stop` keeps their disks, and starts them again afterwards. Neither lets the OS shut down. Karpenter or an Auto Scaling Group may replace a stopped machine in another zone. Spot and instance-store machines can't be stopped, so `stop` terminates them. The drill is refused if no group or node pool would replace such a machine",
    }),
  }),
  selects: ["role", "zone", "tags", "names", "optedIn"],
  permissions: { iam: [...termination.permissions.iam, ...suspensionPermissions] },
  conditionalPermissions: [
    { neededFor: "machines: stop", iam: stopPermissions, whenSet: ({ machines }) => machines === "stop" },
    { ...protectionPermissions, whenSet: ({ machines }) => machines === "stop" },
    {
      neededFor: "groups in several zones",
      iam: exclusionPermissions,
      whenPlanned: ({ undo }) => undo?.["zone"] !== undefined,
    },
    {
      neededFor: "Karpenter's node pools",
      iam: [],
      rbac: nodePoolRules,
      whenPlanned: ({ undo }) => undo?.["nodePools"] !== undefined,
    },
  ],
  hitsZone: true,
  standardFailure: () => "killed",
  wording: { clause: "{targets} lost power" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { inventory } = context;
    const { id: fault, select = {} } = spec;
    const { zone } = select;
    if (typeof zone !== "string")
      throw ExpectedError.ofFault(fault, "choose the zone that loses power with select.zone");
    const survey = await surveyZone({ ...select, zone }, context);
    const machines = await planMachines(spec, zone, context);
    const { lost, stopped, keptBy } = machines;
    const names = groupsToExclude(lost, select, inventory);
    const { live, marked } = await exclusionTags.inspect(names, context);
    const alsoSuspend = (name: string) => (keptBy.includes(name) ? healthProcesses : []);
    const groups = await planExclusion(live, { zone, alsoSuspend }, context);
    const pools = await planNodePools(
      lost.filter(({ managedBy }) => managedBy === undefined),
      zone,
      context,
    );
    // A machine's opt-in covers a group that only launches in its zone.
    const guarded = groups.record.groups.filter(
      ({ name, placement }) => placement ?? !lost.some(({ group }) => group === name),
    );
    const steps = [...machines.says, live.length > 0 && groups.says, pools.says, machines.saysOfLeftOut];
    context.plan({
      targets: stopTargets(
        lost.map((instance) => targetOf(instance, inventory)),
        stopped,
      ),
      says: `cut the power to ${zone}: ${steps.filter(Boolean).join("; ")}`,
      ...groups.plan,
      damage: distinctLosses([...machines.damage, ...groups.damage]),
      ...(guarded.length > 0 && { groups: guarded.map(({ name }) => name) }),
      ...(stopped.length > 0 &&
        lost.some(({ state }) => state === "pending") && { waitsMs: pendingWithinMs + (groups.plan.waitsMs ?? 0) }),
      objections: [...survey.objections, ...machines.objections, ...marked, ...groups.objections, ...pools.objections],
    });
    return {
      ...groups.record,
      ...(stopped.length > 0 && { instances: stopped }),
      ...(pools.record && { nodePools: pools.record }),
      baseline: survey.baseline,
    };
  },

  async preflight(_settings, context) {
    const { state } = context;
    await preflightExclusion(state, context);
    if (state.nodePools) await preflightNodePools(state.nodePools, context);
  },

  async inject(_settings, context) {
    // Block launches first: groups and pools replace machines quickly.
    const state = await excludeZone(context.state, context);
    const { instances = [], nodePools } = state;
    if (nodePools) await excludeNodePools(nodePools, context);
    const killed = context.targets.filter(({ id }) => !instances.some((one) => one.id === id));
    if (killed.length > 0) await termination.inject(killed, context);
    if (instances.length > 0) await stopInstances(state, context, { shutdown: false });
  },

  async isActive(_settings, context) {
    const { instances = [], nodePools, baseline, ...record } = context.state;
    // Both at once, as a slow EC2 leaves no time for one after the other.
    const [states, zone] = await Promise.all([
      checkStates(context.targets, context),
      context.undoneMs === undefined ? startedInZone(baseline, context) : undefined,
    ]);
    // A terminated machine that is reported as running again is a stale read.
    const machines = states.map((check) =>
      instances.some(({ id }) => id === check.id) ? check : { ...check, inForce: true },
    );
    if (!zone || machines.some(({ active }) => !active)) return machines;
    const checkPools = async (signal: AbortSignal) =>
      nodePools ? checkNodePools(nodePools, { ...context, signal }) : [];
    const [groups, [pools]] = await Promise.all([
      checkExcluded({ ...record, groups: record.groups.filter(({ placement }) => placement) }, context),
      // The Kubernetes API may have gone down with the zone. EC2 still shows what Karpenter launches.
      Promise.allSettled([withDeadline(context.clock, poolCheckMs, "reading node pools", checkPools, context.signal)]),
    ]);
    return [...machines, zone, ...groups, ...(pools.status === "fulfilled" ? pools.value : [])];
  },

  async finalCheck(_settings, context) {
    const { active, says } = await startedInZone(context.state.baseline, context);
    return active ? [] : [says];
  },

  undo: (_settings, context) => restorePower(context.state, context),

  leavesTrace: true,
  timeouts: { undoMs: resumeWithinMs },
  aws: { protects: protectedGroups },
  ...taggedRecord(powerRecord, [exclusionTags, instanceTags, nodePoolMarks], { groups: [] }),
  hasPartialMarks: true,
  byHand: restorePowerByHand,
});

/** Includes groups that have no machine in the zone right now: they must not launch one there either. */
function groupsToExclude(lost: readonly Instance[], { names, ...select }: Select, { groups }: Inventory): string[] {
  const selectsGroups = select.role !== undefined || select.tags !== undefined || (select.optedIn && !names);
  const others = selectsGroups ? matchGroups(groups, select).filter(({ managedBy }) => managedBy === undefined) : [];
  return [...new Set([...lost.flatMap(({ group }) => group ?? []), ...others.map(({ name }) => name)])];
}
