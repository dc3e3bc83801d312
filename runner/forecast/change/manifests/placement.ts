/** Where a workload's pods are after a change, and where that can't be told. */
import { hashOf, isDaemon } from "../../../core/index.ts";
import {
  belongsOn,
  hasUnclearResource,
  isMetByNewNode,
  rollDaemonSet,
  rollDeployment,
  rolloutLimits,
  rollStatefulSet,
  scalesNodes,
  survivors,
  type Rollout,
  type Scheduler,
} from "../../../kubernetes-model/index.ts";
import type { SeenNode, SeenPod, Snapshot } from "../../snapshot.ts";
import type { Draft, Notes } from "./draft.ts";
import { admittedNeeds, idOf, isStateful, podMaker, priorityOf, type Workload } from "./pods.ts";
import { hostnameKey, spreadStrength, zoneKey } from "./safeguards.ts";

export interface Update {
  readonly live: Workload | undefined;
  readonly next: Workload;
  /** Its pods are replaced. */
  readonly rolls: boolean;
}

/** Whether its pods ask the scheduler for something else than before. */
export function needsOtherPlaces({ live, next }: Pick<Update, "live" | "next">): boolean {
  const asked = ({ spec: { needs, rules, claims, hostPorts } }: Workload): string =>
    hashOf([needs, rules, claims, hostPorts]);
  return !live || asked(live) !== asked(next);
}

export function nodesOfDaemon(next: Workload, live: Workload | undefined, snapshot: Snapshot): SeenNode[] {
  const needs = admittedNeeds(next, live, snapshot);
  return snapshot.nodes.filter((node) => belongsOn(needs, node));
}

/** Moves the workload's pods in the scheduler. @returns false if it can't tell where to, and has left them alone */
export function place(update: Update, scheduler: Scheduler, draft: Draft, notes: Notes): boolean {
  const { live, next, rolls } = update;
  const { before } = draft;
  const doubt = (detail: string, path = "spec.template"): void => notes.unknown("undetermined", [path], detail);
  const old = scheduler.podsOf(idOf(next));
  const moves = needsOtherPlaces(update);
  const needsRoom = next.wants > 0 && (moves || next.wants > live!.wants);
  if (before.unread.nodes !== undefined && (needsRoom || isDaemon(next))) {
    doubt("nodes could not be read, so it is not known where its pods fit");
    return false;
  }
  const spreadsMore = [zoneKey, hostnameKey].some(
    (key) => live && spreadStrength(next, key) > spreadStrength(live, key),
  );
  const makePod = podMaker(next, live, rolls, draft);
  const rollout: Rollout = {
    scheduler,
    workload: next,
    makePod,
    rolls,
    // A node autoscaler is assumed to work, and to add a node for the rollout's extra pod.
    surgeGetsNode: !needsRoom && scalesNodes(before) && next.spec.rules.every(isMetByNewNode),
    staysPut: spreadsMore ? "no" : moves || !mayStay(update, old, scheduler, before) ? "if-allowed" : "always",
  };
  if (isDaemon(next)) rollDaemonSet(rollout, nodesOfDaemon(next, live, before));
  else if (isStateful(next)) rollStatefulSet(rollout);
  else {
    const { kept, mayBeNarrower } = survivors(old, next.wants, scheduler);
    if (mayBeNarrower)
      doubt(
        "scaling down ignores zones and spread constraints, so the pods that are left may be close together",
        "spec.replicas",
      );
    rollDeployment(rollout, kept);
  }
  const pods = scheduler.podsOf(idOf(next));
  const pending = pods.find((pod) => pod.node === undefined && !old.includes(pod));
  const remedy = pending && mayMakeRoom(pending, scheduler, before);
  if (remedy !== undefined) {
    for (const pod of pods) scheduler.remove(pod);
    for (const pod of old) scheduler.add(pod);
    doubt(`its new pods fit on none of the present nodes, but ${remedy}`);
    return false;
  }
  const conflict = volumeConflict(update, draft.after);
  const isOld = live?.wants === next.wants && conflict === volumeConflict({ live, next: live, rolls }, before);
  if (isOld && conflict !== undefined)
    notes.worse("rollout-may-stall", "spec.template", `may stall, as in every rollout: ${conflict}`, {
      leads: "Its old pod goes on running.",
      fix: "Use the strategy Recreate, or a StatefulSet.",
      severity: "low",
      isOld,
    });
  const mayNotFit = needsRoom && !onlyIdleTolerationsChange(update, before);
  const reason = (mayNotFit ? unevaluated(update, draft) : undefined) ?? (isOld ? undefined : conflict);
  const isStandalone = !live && draft.edits.some((edit) => edit.isStandalone && edit.services.includes(idOf(next)));
  if (reason !== undefined) doubt(reason);
  else if (!pending && !isStandalone && !isDaemon(next) && reliesOnLuck(next, old, pods, scheduler))
    doubt("nothing keeps its pods apart, so they may end up in one zone or on one node; add topologySpreadConstraints");
  return true;
}

/** Tolerations that open or close no node leave its pods the room that they had. */
function onlyIdleTolerationsChange({ live, next }: Update, snapshot: Snapshot): boolean {
  if (!live || next.wants > live.wants) return false;
  const needs = { ...next.spec.needs, tolerations: live.spec.needs.tolerations };
  return (
    !needsOtherPlaces({ live, next: { ...next, spec: { ...next.spec, needs } } }) &&
    snapshot.nodes.every((node) => belongsOn(needs, node) === belongsOn(next.spec.needs, node))
  );
}

/** A node may have got a taint or lost a label since a pod was scheduled on it. */
function mayStay({ live, next }: Update, pods: readonly SeenPod[], scheduler: Scheduler, snapshot: Snapshot): boolean {
  const needs = admittedNeeds(next, live, snapshot);
  return pods.flatMap((pod) => scheduler.nodeOf(pod) ?? []).every((node) => belongsOn(needs, node));
}

function mayMakeRoom(pod: SeenPod, scheduler: Scheduler, snapshot: Snapshot): string | undefined {
  if (scheduler.mayPreempt(pod)) return "they may evict pods of a lower priority";
  return scalesNodes(snapshot) ? "the cluster's autoscaler may add one" : undefined;
}

/** What else may keep its pods from being scheduled. */
function unevaluated({ next: { namespace, spec } }: Update, { before, links }: Draft): string | undefined {
  const field = spec.rules.find(({ required, unclear }) => required && unclear !== undefined)?.unclear;
  if (field !== undefined) return `the ${field} of its placement rules is not evaluated`;
  // The other constraints that a plain forecast finds unclear are among the rules.
  if (hasUnclearResource(spec.needs)) return `its ${spec.needs.unclear} is not evaluated`;
  const other = ["schedulerName", "nodeName", "schedulingGates", "runtimeClassName"].find(
    (key) => `spec.template.spec.${key}` in spec.digests,
  );
  if (other !== undefined) return `its ${other} is not evaluated`;
  if (priorityOf(spec, before) === undefined && !links.after.objects.has(`PriorityClass ${spec.priorityClass}`))
    return `no running pod has the priority class ${spec.priorityClass}, which may not exist`;
  if (spec.claims.length + spec.claimTemplates.length > 0 && before.unread.volumes !== undefined)
    return "volumes could not be read";
  const claim = spec.claims.find(
    (name) => !before.volumes.some((one) => one.namespace === namespace && one.claim === name),
  );
  if (claim !== undefined) return `the claim ${claim} has no volume yet`;
  return before.namespaces && "pods in other namespaces were not read, and they need capacity too";
}

function volumeConflict(
  { live, next: { namespace, ref, wants, spec }, rolls }: Update,
  { volumes }: Snapshot,
): string | undefined {
  const claim = volumes.find(
    (one) => one.exclusive && one.namespace === namespace && spec.claims.includes(one.claim),
  )?.claim;
  const overlaps =
    wants > 1
      ? rolls || wants > (live?.wants ?? 0)
      : rolls && wants === 1 && rolloutLimits(ref, spec.strategy, wants).unavailable === 0;
  return claim !== undefined && overlaps
    ? `only one node can use the claim ${claim}, so a new pod on another node would not start`
    : undefined;
}

/** Whether it is only by the scheduler's default preference that pods which are new, or had to move, are apart. */
function reliesOnLuck(
  workload: Workload,
  old: readonly SeenPod[],
  pods: readonly SeenPod[],
  scheduler: Scheduler,
): boolean {
  const homes = new Set(old.map(({ node }) => node));
  return [zoneKey, hostnameKey].some((key) => {
    const areApart = (some: readonly SeenPod[]): boolean =>
      new Set(some.map((pod) => scheduler.nodeOf(pod)?.labels[key])).size > 1;
    // What was in one place can't get worse.
    const matters = old.length === 0 || areApart(old);
    return (
      matters &&
      areApart(pods) &&
      !areApart(pods.filter(({ node }) => homes.has(node))) &&
      spreadStrength(workload, key) === 0
    );
  });
}
