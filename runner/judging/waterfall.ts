import type { Bar, Target } from "../core/index.ts";
import type { Milestone } from "../journal/index.ts";
import { faultBar, hitBar } from "./history.ts";
import type { RecoveryFacts, StepFacts } from "./judged-run.ts";
import type { FaultHistory } from "./run-history.ts";
import { windowOf } from "./slo/finding.ts";
import { recoveryFrom } from "./slo/recovery.ts";
import {
  electionSteps,
  replacementSteps,
  restartSteps,
  reunionSteps,
  runsAgain,
  survivorEnds,
  survivorSteps,
} from "./waterfall/machines.ts";
import { isNode, nodeSteps, podSteps, servedSteps } from "./waterfall/kubernetes.ts";
import { isOf, newsOf, stepOf, type Step, type WaterfallInput, type WayBack } from "./waterfall/steps.ts";

/**
 * How each lost target came back, step by step. Only the replacement's milestones count: a different instance, or a
 * member that answers after it was seen down. Observed steps are in chronological order; a missing one keeps its usual
 * place, with the reason.
 */
export function waterfall(input: WaterfallInput): RecoveryFacts[] {
  return input.faults
    .filter((fault) => fault.injectedMs !== null || fault.failedMs !== null)
    .flatMap((fault) => fault.targets.filter(comesBack).map((target) => recoveryOf(target, fault, input)));
}

/** Neither a workload nor a drained node is lost: their pods have the waterfalls. */
function comesBack({ kind }: Target): boolean {
  return kind === "instance" || kind === "pod";
}

function recoveryOf(target: Target, fault: FaultHistory, input: WaterfallInput): RecoveryFacts {
  const begun = hitBar(fault, target);
  if (target.kind === "pod") return onCluster(target, fault, input, podSteps(target, begun, input));
  const news = newsOf(target, input.milestones).filter(({ facet, seen }) => facet !== "leader" && seen >= begun.min);
  const isLostNode = isNode(target) && !target.survives && target.etcdMember === undefined && !runsAgain(target, news);
  if (isLostNode) return onCluster(target, fault, input, nodeSteps(target, begun, input));
  const steps = [
    { step: "fault", at: begun, source: "journal" },
    ...electionSteps(target, fault, begun, input),
    ...waysBack(target, fault, news, begun, input),
    ...sloMet(fault, input),
  ];
  if (!isReplaced(target))
    return {
      ...recoveryBy(target, fault, steps, sinceStep("old instance gone", steps, begun)),
      notReplaced: "no-group",
    };
  return recoveryBy(target, fault, steps, wholeOf(steps, begun, target, input));
}

/** For targets that Kubernetes replaces, without steps for leaders or disks. */
function onCluster(
  target: Target,
  fault: FaultHistory,
  input: WaterfallInput,
  { steps, last, notReplaced }: WayBack,
): RecoveryFacts {
  const begun = hitBar(fault, target);
  const all = [
    { step: "fault", at: begun, source: "journal" },
    ...steps,
    ...servedSteps(target, fault, input),
    ...sloMet(fault, input),
  ];
  const neverDown =
    target.survives && steps.length === 0 && input.milestones.some(({ detail }) => detail?.["uid"] === target.id);
  const recovery = recoveryBy(
    target,
    fault,
    all,
    sinceStep(last, steps, begun) ?? (neverDown ? { min: 0, max: 0 } : null),
  );
  return notReplaced === undefined ? recovery : { ...recovery, notReplaced };
}

function recoveryBy(target: Target, fault: FaultHistory, steps: readonly Step[], whole: Bar | null): RecoveryFacts {
  const timed = withDurations(inOrder(steps));
  // The SLOs wait for all targets, so that step isn't this target's own.
  const own = timed.filter(({ step }) => step !== sloStep);
  const slowest = own.reduce<StepFacts | undefined>((a, b) => ((b.tookMs ?? 0) > (a?.tookMs ?? 0) ? b : a), undefined);
  const node = isNode(target) ? { node: target.node! } : {};
  return {
    target: target.name,
    zone: target.zone,
    ...node,
    fault: fault.id,
    steps: timed,
    slowest: slowest?.step ?? null,
    whole,
  };
}

/** A machine without a group is not replaced, but an etcd member has to be, by hand if necessary. */
function isReplaced({ survives, group, etcdMember }: Target): boolean {
  return survives === true || group !== undefined || etcdMember !== undefined;
}

function sinceStep(name: string, steps: readonly Step[], begun: Bar): Bar | null {
  const at = steps.find(({ step }) => step === name)?.at;
  return at ? since(begun, at) : null;
}

function since(begun: Bar, { min, max }: Bar): Bar {
  return { min: Math.max(0, min - begun.max), max: max - begun.min };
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

/**
 * Up to the last required step: the member caught up, the new instance running, or a survivor's last step. Zero for a
 * survivor that was watched and never seen down.
 */
function wholeOf(steps: readonly Step[], begun: Bar, target: Target, input: WaterfallInput): Bar | null {
  const ends = steps.filter(({ step }) => survivorEnds.includes(step));
  if (target.etcdMember !== undefined && isLookedAt(target, input)) {
    const whole = sinceStep("member caught up", steps, begun);
    const neverDown = target.survives && steps.every(({ step }) => step !== "member caught up");
    return whole ?? (neverDown ? { min: 0, max: 0 } : null);
  }
  const isBack = target.survives || steps.some(({ step }) => step === "machine running again");
  if (!isBack) return sinceStep("new instance running", steps, begun);
  if (ends.length === 0 || ends.some(({ at }) => at === null)) return null;
  return since(
    begun,
    ends.map(({ at }) => at!).reduce((a, b) => (b.max > a.max ? b : a)),
  );
}

/** Observed steps by time; a missing one follows all that are listed before it. */
function inOrder(steps: readonly Step[]): Step[] {
  const seen = steps.filter(({ at }) => at !== null).sort((a, b) => middle(a.at!) - middle(b.at!));
  const result = [...seen];
  steps.forEach((one, index) => {
    if (one.at !== null) return;
    const place = Math.max(...steps.slice(0, index).map((before) => result.indexOf(before))) + 1;
    result.splice(place, 0, one);
  });
  return result;
}

/** The SLOs may be met within another step's error bar, so no step is timed from them. */
function withDurations(steps: readonly Step[]): StepFacts[] {
  let before: Bar | null = null;
  return steps.map((one) => {
    const tookMs = before && one.at ? middle(one.at) - middle(before) : null;
    if (one.step !== sloStep) before = one.at ?? before;
    return { ...one, tookMs };
  });
}

function middle({ min, max }: Bar): number {
  return (min + max) / 2;
}

const sloStep = "SLO met";

export function sloMet(fault: FaultHistory, input: WaterfallInput): Step[] {
  const { scenario } = input.started;
  const begun = faultBar(fault);
  const endMs = windowOf(input).toMs;
  const step = sloStep;
  const found = scenario.slos.flatMap((slo) => {
    const probe = slo.never === undefined ? input.probes.find(({ name }) => name === slo.probe) : undefined;
    return probe
      ? [
          {
            slo,
            recovery: recoveryFrom(fault, input.faults, {
              probe,
              endMs,
              stableForMs: scenario.recovery.stableFor,
              limitMs: slo.recoversWithin,
            }).recovery,
          },
        ]
      : [];
  });
  if (found.length === 0) return [];
  const open = found.find(({ recovery }) => recovery === null || recovery.at.max === Infinity);
  if (open) return [{ step, at: null, source: "probes", remark: { code: "not-seen", detail: open.slo.name } }];
  const wrong = found.filter(({ recovery }) => recovery!.wasBad);
  if (wrong.length === 0) return [{ step, at: begun, source: "probes", remark: { code: "never-bad" } }];
  const last = wrong.reduce((a, b) => (b.recovery!.at.max > a.recovery!.at.max ? b : a));
  const at = { min: Math.max(begun.min, ...wrong.map(({ recovery }) => recovery!.at.min)), max: last.recovery!.at.max };
  return [{ step, at, source: `probe ${last.slo.probe}`, remark: { code: "last-slo", slo: last.slo.name } }];
}

/**
 * What each step waits for. The order varies between runs: DNS may follow the new machine by a moment or by half a
 * minute. So a step's own time counts from its last prerequisite, not from the previous step.
 */
const waitsFor: Readonly<Record<string, readonly string[]>> = {
  "leader elected": ["leader lost"],
  "first write": ["leader elected"],
  "new instance running": ["group noticed"],
  "volume attached": ["old instance gone", "new instance running"],
  "DNS changed": ["new instance running"],
  "member started": ["volume attached", "new instance running", "machine running again"],
  "member reachable": ["member unreachable"],
  "member caught up": ["member started", "member reachable"],
  "machine running again": ["machine stopped"],
  "node registered": ["new instance running"],
  "node ready": ["node lost", "node registered", "machine running again"],
  scheduled: ["replacement created"],
  started: ["scheduled"],
  ready: ["started"],
  "address of its Service": ["ready"],
  "first request served": ["ready"],
};

export interface OwnLength {
  readonly fault: string;
  readonly step: string;
  readonly ms: number;
}

/** How long each step took by itself, so that runs can be compared step by step. */
export function ownLengths(waterfall: readonly RecoveryFacts[]): OwnLength[] {
  const longest = new Map<string, OwnLength>();
  for (const { fault, steps } of waterfall) {
    const seen = new Map(steps.flatMap(({ step, at }) => (at ? [[step, (at.min + at.max) / 2] as const] : [])));
    for (const { step } of steps) {
      const endMs = seen.get(step);
      if (step === "fault" || endMs === undefined) continue;
      const ms = Math.max(0, endMs - beginOf(step, steps, seen));
      const key = JSON.stringify([fault, step]);
      if ((longest.get(key)?.ms ?? -Infinity) < ms) longest.set(key, { fault, step, ms });
    }
  }
  return [...longest.values()];
}

/** When a step's prerequisites were met; one that wasn't seen is replaced by its own prerequisites. */
function beginOf(step: string, steps: readonly StepFacts[], seen: ReadonlyMap<string, number>): number {
  // The objectives are met once everything else is.
  const before =
    step === "SLO met" ? steps.flatMap((one) => (one.step === step ? [] : [one.step])) : (waitsFor[step] ?? []);
  return Math.max(seen.get("fault") ?? 0, ...before.map((one) => seen.get(one) ?? beginOf(one, steps, seen)));
}
