import { z } from "zod";
import { ExpectedError, withDeadline, type Instance, type Inventory } from "../../../core/index.ts";
import type { Select } from "../../../../scenarios/select.ts";
import { definePlatformFault, matchGroups, targetOf } from "../../../kinds/index.ts";
import { liveGroups, waitOutStaleTags } from "../../../undoing/index.ts";
import { nodePoolRules, planNodePools } from "./node-pools-plan.ts";
import { excludeNodePools, observeNodePools, preflightNodePools } from "./node-pools.ts";
import { healthProcesses, planMachines, type PowerOff } from "./power-loss-machines.ts";
import { powerFromTags, powerRecord, restorePower, restorePowerByHand } from "./power-loss-undo.ts";
import { pendingWithinMs, stopInstances, stopPermissions, stopTargets } from "../instances/stopped-instances.ts";
import {
  changedGroups,
  protectedGroups,
  protectionPermissions,
  resumeWithinMs,
  suspensionPermissions,
} from "../groups/suspension.ts";
import { observeStates, termination } from "../instances/termination.ts";
import {
  excludeZone,
  exclusionPermissions,
  planExclusion,
  preflightExclusion,
  seenExcluded,
} from "../groups/zone-exclusion.ts";
import { startedInZone, surveyZone } from "./zone-starts.ts";

const poolCheckMs = 3_000;

export default definePlatformFault<{ machines?: PowerOff }>({
  summary: "cuts the power of a zone's instances, and blocks launches",
  description:
    "The Auto Scaling Groups that match the selection or have a selected machine can't launch in the zone while it lasts. If Karpenter runs a selected machine, neither can any node pool of its cluster that firedrill may change. Those that have other zones refill there, except groups with a balanced-only distribution.",
  notes: [
    "The drill can't hold if a machine that matches the selection starts in the zone while the fault lasts.",
    "With `machines: stop`, a group of one zone only gets its health checks back once its machines are healthy. The undo waits up to 15m for that.",
  ],
  undoneBy: "starting the machines that it stopped, and allowing launches in the zone again",
  triesUndo: true,
  example: { for: "2m", select: { role: "etcd", zone: "any" } },
  schema: z.strictObject({
    machines: z.enum(["terminate", "stop"]).optional().meta({
      default: "terminate",
      description:
        "`terminate` destroys the machines, `stop` starts them again afterwards with their disks; neither lets the OS shut down. Even with `stop`, Karpenter or a group that refills elsewhere may replace them, and the Spot and instance-store machines of groups and pools are terminated",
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
  traits: { wording: { clause: "{targets} lost power" } },

  async plan(spec, context) {
    const { inventory, world } = context;
    const { id: fault, select = {} } = spec;
    const { zone } = select;
    if (typeof zone !== "string")
      throw new ExpectedError(`fault ${fault}: choose the zone that loses power with select.zone`);
    const survey = await surveyZone({ ...select, zone }, context);
    const machines = await planMachines(spec, zone, context);
    const { lost, stopped, keptBy } = machines;
    const names = groupsToExclude(lost, select, inventory);
    const { live, marked } = await waitOutStaleTags(context, () => liveGroups(names, world));
    const alsoSuspend = (name: string) => (keptBy.includes(name) ? healthProcesses : []);
    const groups = await planExclusion(live, { fault, zone, alsoSuspend }, context);
    const pools = await planNodePools(
      lost.filter(({ managedBy }) => managedBy === undefined),
      { fault, zone },
      context,
    );
    // A machine's opt-in covers a group that only launches in its zone.
    const guarded = groups.record.groups.filter(
      ({ name, placement }) => placement ?? !lost.some(({ group }) => group === name),
    );
    const steps = [...machines.says, live.length > 0 && groups.says, pools.says, machines.saysOfLeftOut];
    return {
      targets: stopTargets(
        lost.map((instance) => targetOf(instance, inventory)),
        stopped,
      ),
      says: `cut the power to ${zone}: ${steps.filter(Boolean).join("; ")}`,
      undo: {
        ...groups.record,
        ...(stopped.length > 0 && { instances: stopped }),
        ...(pools.record && { nodePools: pools.record }),
      },
      before: survey.before,
      ...groups.plan,
      ...(guarded.length > 0 && { groups: guarded.map(({ name }) => name) }),
      ...(stopped.length > 0 &&
        lost.some(({ state }) => state === "pending") && { waitsMs: pendingWithinMs + (groups.plan.waitsMs ?? 0) }),
      objections: [...survey.objections, ...machines.objections, ...marked, ...groups.objections, ...pools.objections],
    };
  },

  claims(undoRecord) {
    const { instances = [], nodePools, ...record } = powerRecord.parse(undoRecord);
    return [
      ...changedGroups(record),
      ...instances.map(({ id }) => id),
      ...(nodePools?.pools ?? []).map(({ name }) => `node pool ${name}`),
    ];
  },

  async preflight({ undo }, context) {
    const record = powerRecord.parse(undo);
    await preflightExclusion(record, context);
    if (record.nodePools) await preflightNodePools(record.nodePools, context);
  },

  async inject(plan, injecting) {
    let record = powerRecord.parse(plan.undo);
    const context: typeof injecting = {
      ...injecting,
      amend: (part) => injecting.amend((record = powerRecord.parse({ ...record, ...part }))),
    };
    const { instances = [], nodePools } = record;
    // Block launches first: groups and pools replace machines quickly.
    await excludeZone(record, context);
    if (nodePools) await excludeNodePools(nodePools, context);
    const targets = plan.targets.filter(({ id }) => !instances.some((one) => one.id === id));
    if (targets.length > 0) await termination.inject({ targets }, context);
    if (instances.length > 0) await stopInstances({ ...record, instances }, context, { shutdown: false });
  },

  async observe(plan, context) {
    const { instances = [], nodePools, ...record } = powerRecord.parse(plan.undo);
    // Both at once, as a slow EC2 leaves no time for one after the other.
    const [states, zone] = await Promise.all([
      observeStates(plan.targets, context),
      context.undoneMs === undefined ? startedInZone(plan, context) : undefined,
    ]);
    // A terminated machine that is reported as running again is a stale read.
    const machines = states.map((check) =>
      instances.some(({ id }) => id === check.id) ? check : { ...check, inForce: true },
    );
    if (!zone || machines.some(({ took }) => !took)) return machines;
    const [groups, [pools]] = await Promise.all([
      seenExcluded({ ...record, groups: record.groups.filter(({ placement }) => placement) }, context),
      // The Kubernetes API may have gone down with the zone. EC2 still shows what Karpenter launches.
      Promise.allSettled([
        nodePools
          ? withDeadline(
              context.clock,
              poolCheckMs,
              "reading node pools",
              (signal) => observeNodePools(nodePools, { ...context, signal }),
              context.signal,
            )
          : [],
      ]),
    ]);
    return [...machines, zone, ...groups, ...(pools.status === "fulfilled" ? pools.value : [])];
  },
  leavesTrace: true,

  async finalCheck(plan, context) {
    const { took, says } = await startedInZone(plan, context);
    return took ? [] : [says];
  },

  undoWithinMs: resumeWithinMs,
  aws: { protects: protectedGroups },
  undo: (record, context) => restorePower(powerRecord.parse(record), context),
  fromTags: powerFromTags,
  byHand: (record, environment, _run, isPending) =>
    restorePowerByHand(powerRecord.parse(record), environment, isPending),
});

/** Includes groups that have no machine in the zone right now: they must not launch one there either. */
function groupsToExclude(lost: readonly Instance[], { names, ...select }: Select, { groups }: Inventory): string[] {
  const selectsGroups = select.role !== undefined || select.tags !== undefined || (select.optedIn && !names);
  const others = selectsGroups ? matchGroups(groups, select).filter(({ managedBy }) => managedBy === undefined) : [];
  return [...new Set([...lost.flatMap(({ group }) => group ?? []), ...others.map(({ name }) => name)])];
}
