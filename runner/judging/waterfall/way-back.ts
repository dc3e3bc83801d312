import type { Bar, Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import { hitBar } from "../fault-times.ts";
import type { FaultHistory } from "../run-history.ts";
import {
  electionSteps,
  replacementSteps,
  restartSteps,
  reunionSteps,
  runsAgain,
  survivorEnds,
  survivorSteps,
} from "./machines.ts";
import { isNode, nodeSteps, podSteps, servedSteps } from "./kubernetes.ts";
import { isOf, newsOf, stepOf, type Step, type WaterfallInput, type WayBack } from "./steps.ts";

/** What the platform showed of a target's way back. */
export interface TimedWayBack extends Pick<WayBack, "steps" | "notReplaced"> {
  /** When its last required step was seen; for what nothing replaces, when it was gone. */
  readonly end: Bar | null;
  /** When a survivor was first seen to be down. */
  readonly lost?: Bar | undefined;
  /** A survivor that was watched, and not seen to be down. */
  readonly isUnharmed: boolean;
}

const losses: ReadonlySet<string> = new Set([
  "not ready",
  "gone",
  "node lost",
  "machine stopped",
  "instance gone",
  "old instance gone",
  "member unreachable",
  "volume attached",
]);

/** Only the replacement's milestones count: a different instance, or a member that answers after it was seen down. */
export function wayBackOf(target: Target, fault: FaultHistory, input: WaterfallInput): TimedWayBack {
  const way = stepsOf(target, fault, input);
  return { ...way, lost: way.steps.find(({ step, at }) => at && losses.has(step))?.at ?? undefined };
}

function stepsOf(target: Target, fault: FaultHistory, input: WaterfallInput): TimedWayBack {
  const begun = hitBar(fault, target);
  if (target.kind === "pod") return onCluster(target, fault, input, podSteps(target, begun, input));
  if (target.managed) return { steps: managedSteps(target, fault), end: null, isUnharmed: false };
  if (target.kind !== "instance") return { steps: [], end: null, isUnharmed: fault.undone?.verified === true };
  const news = newsOf(target, input.milestones).filter(({ facet, seen }) => facet !== "leader" && seen >= begun.min);
  const isLostNode = isNode(target) && !target.survives && target.etcdMember === undefined && !runsAgain(target, news);
  if (isLostNode) return onCluster(target, fault, input, nodeSteps(target, begun, input));
  const steps = [...electionSteps(target, fault, begun, input), ...waysBack(target, fault, news, begun, input)];
  return isReplaced(target)
    ? { steps, ...endOf(steps, target, input) }
    : { steps, end: timeOf("old instance gone", steps), isUnharmed: false, notReplaced: "no-group" };
}

/** No watch follows managed services, so only the fault's own check has seen anything. */
function managedSteps({ id, kind }: Target, { sightings }: FaultHistory): Step[] {
  const at = sightings.find((one) => one.id === id && one.took)?.at;
  return at ? [{ step: kind === "task" ? "task stopped" : "failover reported", at, source: "aws" }] : [];
}

/** For targets that Kubernetes replaces, without steps for leaders or disks. */
function onCluster(
  target: Target,
  fault: FaultHistory,
  input: WaterfallInput,
  { steps, last, notReplaced }: WayBack,
): TimedWayBack {
  return {
    steps: [...steps, ...servedSteps(target, fault, input)],
    end: timeOf(last, steps),
    isUnharmed: steps.length === 0 && input.milestones.some(({ detail }) => detail?.["uid"] === target.id),
    notReplaced,
  };
}

/** A machine without a group is not replaced, but an etcd member has to be, by hand if necessary. */
function isReplaced({ survives, group, pool, etcdMember }: Target): boolean {
  return survives === true || (group ?? pool) !== undefined || etcdMember !== undefined;
}

function timeOf(name: string, steps: readonly Step[]): Bar | null {
  return steps.find(({ step }) => step === name)?.at ?? null;
}

/** A survivor isn't replaced: it was stopped or cut off, or lost its disk and its process with it. */
function waysBack(
  target: Target,
  fault: FaultHistory,
  own: readonly Milestone[],
  begun: Bar,
  input: WaterfallInput,
): Step[] {
  const hostsMember = target.etcdMember !== undefined;
  if (!target.survives && !runsAgain(target, own))
    return [...replacementSteps(target, own, begun, input), ...(hostsMember ? restartSteps(own, begun) : [])];
  const loose = own.findIndex(({ facet, state }) => facet === "volume" && state !== "attached");
  const looksAtMember = hostsMember && isLookedAt(target, input);
  if (loose < 0) return looksAtMember ? reunionSteps(own, begun) : survivorSteps(target, fault, own, begun, input);
  const back = own.slice(loose).find(({ facet, state }) => facet === "volume" && state === "attached");
  return [stepOf("volume attached", back, begun, "ec2"), ...(hostsMember ? restartSteps(own, begun) : [])];
}

function isLookedAt(target: Target, { milestones }: WaterfallInput): boolean {
  return milestones.some(({ facet, subject }) => (facet === "member" || facet === "door") && isOf(subject, target));
}

/** The last required step: the member caught up, the new instance running, or a survivor's last step. */
function endOf(
  steps: readonly Step[],
  target: Target,
  input: WaterfallInput,
): Pick<TimedWayBack, "end" | "isUnharmed"> {
  if (target.etcdMember !== undefined && isLookedAt(target, input)) {
    const isUnharmed = target.survives === true && steps.every(({ step }) => step !== "member caught up");
    return { end: timeOf("member caught up", steps), isUnharmed };
  }
  const isBack = target.survives || steps.some(({ step }) => step === "machine running again");
  if (!isBack) return { end: timeOf("in service", steps) ?? timeOf("new instance running", steps), isUnharmed: false };
  const ends = steps.flatMap(({ step, at }) => (survivorEnds.includes(step) ? [at] : []));
  const end = ends.length === 0 || ends.includes(null) ? null : ends.reduce((a, b) => (b!.max > a!.max ? b : a));
  return { end, isUnharmed: false };
}
