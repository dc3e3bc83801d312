import { count, formatWorkloadId, hashOf, hasKind, isDaemon, parseWorkloadId } from "../../../core/index.ts";
import { heldBack, objectAddress, podsUnder, rolloutLimits, type Scheduler } from "../../../kubernetes-model/index.ts";
import type { V1Deployment } from "../../../platform/index.ts";
import { workloadOf } from "../../reading/workload.ts";
import type { SeenPod, Snapshot } from "../../snapshot.ts";
import { changedFields, type Change } from "./changes.ts";
import { noteDefects } from "./defects.ts";
import { findIn, replacing, type Draft, type Notes } from "./draft.ts";
import { describeTemplate, noteFields } from "./fields.ts";
import { serviceIdOf } from "./links/graph.ts";
import { trafficTo } from "./links/traffic.ts";
import { needsOtherPlaces, nodesOfDaemon, place, type Update } from "./placement.ts";
import { idOf, isStateful, type Workload } from "./pods.ts";
import { replicasAfter, withinRange } from "./replicas.ts";
import { hostnameKey, spreadStrength } from "./safeguards.ts";

export function applyWorkload(change: Change<V1Deployment>, draft: Draft, scheduler: Scheduler): void {
  const { before, after } = draft;
  const [previous, written] = [change.previous, change.next].map(
    (raw) => raw && (workloadOf(change.kind.toLowerCase(), raw) as Workload),
  );
  const { namespace, ref } = (written ?? previous)!;
  const id = idOf({ namespace, ref });
  const namesakes = before.workloads.filter((one) => one.ref === ref);
  const live = namesakes.find((one) => one.namespace === namespace) as Workload | undefined;
  const pods = scheduler.podsOf(id);
  const notes = draft.notesOn(change, [id], resourcesOf(change, ref, pods, before));
  // `helm template` without --namespace writes `default`.
  if (!live && (previous || (namespace === "default" && namesakes.length > 0)))
    return notes.unknown(
      "not-on-platform",
      [],
      namesakes[0] && `there is one in ${namesakes[0].namespace}; render the manifests for that namespace`,
    );
  if (!written) {
    noteDeletion(change, pods.length, draft, notes);
    if (isDaemon({ ref }))
      notes.unknown("undetermined", [], "it is not known what still needs its pods when they are stopped");
    for (const pod of pods) scheduler.remove(pod);
    after.workloads = replacing(after.workloads, live, undefined);
    return;
  }
  const fields = live ? changedFields(live.spec, previous?.spec, written.spec) : [];
  const hasNewTemplate = fields.some((path) => path.startsWith("spec.template"));
  const { wants, applied } = isDaemon(written)
    ? daemonPods(written, live, before)
    : replicasAfter(change, written, live, draft, notes);
  const { strategy } = written.spec;
  const next: Workload =
    live && !hasNewTemplate
      ? { ...live, wants, maxUnavailable: written.maxUnavailable, spec: { ...live.spec, strategy } }
      : { ...written, wants, ...(live?.owner !== undefined && { owner: live.owner }) };
  // A change that was held back may be waiting.
  const resumes = live !== undefined && heldBack(strategy) < heldBack(live.spec.strategy);
  const update = { live, next, rolls: (hasNewTemplate || resumes) && heldBack(strategy) < wants };
  noteFields(change, update, previous, fields, notes);
  if (!live || hasNewTemplate) noteDefects(change, notes);
  if (live) {
    const hasNewStrategy = hashOf(strategy) !== hashOf(live.spec.strategy);
    if (!hasNewTemplate && !hasNewStrategy && wants === live.wants && applied >= wants) return;
    if (wants !== live.wants) noteScaling(live, next, change.next?.spec?.replicas === undefined, notes);
    if (hasNewTemplate) describeTemplate(change, live, next, fields, notes);
    if (hasNewStrategy) notes.edit(strategyPath(next), `changes its strategy to ${strategyText(next)}`);
    if (heldBack(strategy) > 0 && needsOtherPlaces(update))
      notes.unknown(
        "undetermined",
        [strategyPath(next)],
        "some of its pods only get the new template later, and may not fit then",
      );
    const remaining = pods.filter(({ ready }) => ready).slice(0, applied);
    const dropped = pods.filter(({ ready }) => ready).length - remaining.length;
    if (dropped > 0 && (applied < wants || update.rolls))
      notes.disrupt(
        "spec.replicas",
        `drops to ${count(applied, "replica")}${applied < wants ? " until its autoscaler reacts" : ""}`,
        { workload: id, count: dropped },
      );
    if (update.rolls) noteRollout({ ...next, wants: applied }, live, remaining.length, notes);
  } else
    notes.edit(
      "",
      `is created with ${count(wants, isDaemon(next) ? "pod" : "replica")}`,
      "create",
      isStandalone(change, draft) ? { isStandalone: true } : {},
    );
  settle(update, draft, scheduler, notes);
}

function noteDeletion(change: Change<unknown>, pods: number, { links }: Draft, notes: Notes): void {
  const address = objectAddress(change);
  const [heir] = [...links.renamed].flatMap(([is, was]) => (was === address ? [links.after.objects.get(is)!] : []));
  if (!heir) return notes.edit("", "is deleted", "delete");
  notes.edit("", `is renamed to ${heir.name}`, "replace", { services: [change, heir].map(serviceIdOf) });
  if (trafficTo(links.before, address).length > 0)
    notes.disrupt("", `may be deleted before ${heir.name} is ready`, { workload: serviceIdOf(change), count: pods });
}

/** A new workload that gets no requests, and takes the place of no other. */
function isStandalone(change: Change<unknown>, { links }: Draft): boolean {
  const address = objectAddress(change);
  return !links.renamed.has(address) && trafficTo(links.after, address).length === 0;
}

function daemonPods(
  next: Workload,
  live: Workload | undefined,
  snapshot: Snapshot,
): { applied: number; wants: number } {
  const wants = live && !needsOtherPlaces({ live, next }) ? live.wants : nodesOfDaemon(next, live, snapshot).length;
  return { applied: wants, wants };
}

/** Scales the workload of an autoscaler that has changed into its new range. */
export function enforceRange(change: Change<unknown>, draft: Draft, scheduler: Scheduler): void {
  const autoscaler = findIn(draft.after.autoscalers ?? [], change);
  if (!autoscaler || draft.before.autoscalers?.includes(autoscaler)) return;
  const id = formatWorkloadId(autoscaler.namespace, autoscaler.workload);
  const notes = draft.notesOn(change, [id]);
  const live = draft.after.workloads.find((one) => idOf(one) === id) as Workload | undefined;
  if (!live) return notes.unknown("not-on-platform", ["spec.scaleTargetRef"]);
  const wants = withinRange(live.wants, autoscaler);
  if (wants !== live.wants) settle({ live, next: { ...live, wants }, rolls: false }, draft, scheduler, notes);
}

function settle(update: Update, draft: Draft, scheduler: Scheduler, notes: Notes): void {
  const { live, next, rolls } = update;
  const hasNewPods = rolls || next.wants > (live?.wants ?? 0);
  const isPlaced = (!rolls && next.wants === live?.wants) || place(update, scheduler, draft, notes);
  if (live || isPlaced) draft.after.workloads = replacing(draft.after.workloads, live, next);
  const { webhooks = [], services } = draft.before;
  const blocking = webhooks.find(
    ({ failurePolicy, covers, service }) =>
      failurePolicy === "Fail" &&
      covers.some((id) => (live ? id === idOf(next) : parseWorkloadId(id).namespace === next.namespace)) &&
      services.some(({ namespace, name, ready }) => ready === 0 && `${namespace}/${name}` === service),
  );
  if (hasNewPods && blocking)
    notes.unknown(
      "undetermined",
      [],
      `its new pods may be refused, because the admission webhook ${blocking.name} is down`,
    );
}

/** Itself, and the Services and budgets of its pods. */
function resourcesOf({ namespace, name }: Change<unknown>, ref: string, pods: SeenPod[], snapshot: Snapshot): string[] {
  const services = snapshot.services.filter((one) => one.namespace === namespace && one.workloads.includes(ref));
  const budgets = snapshot.budgets.filter((one) => podsUnder(one, snapshot, pods).length > 0);
  return [...new Set([{ name }, ...services, ...budgets].map((one) => `${namespace}/${one.name}`))];
}

function noteScaling(live: Workload, next: Workload, isOmitted: boolean, notes: Notes): void {
  const { wants, spec } = next;
  if (isDaemon(live)) {
    notes.edit("spec.template.spec", `runs on ${count(wants, "node")} instead of ${live.wants}`);
    if (wants < live.wants)
      notes.unknown(
        "undetermined",
        ["spec.template.spec"],
        "it is not known what needs it on the nodes that it leaves",
      );
    return;
  }
  const isFree = live.wants === 1 && wants > 1 && spreadStrength(next, hostnameKey) === 0;
  const caveat = isFree ? ", which the scheduler usually keeps apart, although no rule tells it to" : "";
  const why = isOmitted && wants === 1 ? ", because replicas is no longer set" : "";
  notes.edit("spec.replicas", `goes from ${count(live.wants, "replica")} to ${wants}${why}${caveat}`);
  if (wants > 0 && wants < live.wants && spec.claimTemplates.length > 0)
    notes.unknown(
      "undetermined",
      ["spec.replicas"],
      "the pods that are removed have their own data, which the others may need",
    );
}

function noteRollout(next: Workload, live: Workload, ready: number, notes: Notes): void {
  const { ref, spec, wants } = next;
  const { unavailable } = rolloutLimits(ref, spec.strategy, wants);
  // The controller counts from the new number of replicas, and pods that aren't ready use up the allowance.
  const stopped = Math.min(
    ready,
    Math.max(ready - (wants - unavailable), isStateful(next) && wants <= live.wants ? 1 : 0),
  );
  if (unavailable === 0 || stopped === 0) return;
  const description =
    stopped < ready
      ? `replaces up to ${stopped} of its ${ready} pods at a time`
      : `stops ${ready === 1 ? "its only pod" : "all its pods"} before a new one is ready (${strategyText(next)})`;
  const wasLeft = live.wants - rolloutLimits(ref, live.spec.strategy, live.wants).unavailable;
  const routine = ready - stopped >= wasLeft ? { fix: rolloutFix(next) } : undefined;
  notes.disrupt(strategyPath(next), description, { workload: idOf(next), count: stopped }, routine);
}

function rolloutFix(workload: Workload): string {
  if (isStateful(workload) || workload.spec.claims.length > 0)
    return "Run replicas that can take over, each with its own data, or release it when a pause is acceptable.";
  return "Use RollingUpdate with maxUnavailable: 0 and maxSurge: 1.";
}

const strategyPath = ({ ref }: Workload): string =>
  hasKind(ref, "deployment") ? "spec.strategy" : "spec.updateStrategy";

function strategyText({ spec }: Workload): string {
  const { type, maxUnavailable, maxSurge, partition } = spec.strategy;
  if (type !== "RollingUpdate") return type;
  return `${type} with maxUnavailable ${maxUnavailable}${maxSurge === "0" ? "" : ` and maxSurge ${maxSurge}`}${partition > 0 ? ` and partition ${partition}` : ""}`;
}
