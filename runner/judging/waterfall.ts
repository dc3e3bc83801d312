import { definitionOf } from "../../scenarios/slo-forms.ts";
import { managedKinds, type Bar, type Target } from "../core/index.ts";
import { faultBar, hitBar } from "./fault-times.ts";
import type { RecoveryFacts, StepFacts } from "./judged-run.ts";
import type { FaultHistory } from "./run-history.ts";
import { windowOf } from "./slo/finding.ts";
import { recoveryFrom } from "./slo/recovery.ts";
import type { JudgedTarget } from "./target-records.ts";
import { isNode } from "./waterfall/kubernetes.ts";
import type { Step, WaterfallInput } from "./waterfall/steps.ts";

/** Where the steps that the platform showed don't reach as far as the check of a target's record. */
const checkStep = "proven back";

/**
 * The recovery table: each target's record, with its steps. Those that were seen are in chronological order; a missing
 * one keeps its usual place, with the reason. What only holds other things, such as a workload or a drained node, is
 * listed only if it isn't back.
 */
export function waterfall(targets: readonly JudgedTarget[], input: WaterfallInput): RecoveryFacts[] {
  const met = new Map(input.faults.map((fault) => [fault, sloMet(fault, input)]));
  return targets
    .filter(
      ({ record }) =>
        ["instance", "pod", "process", ...managedKinds].includes(record.kind) || record.state === "not-proven",
    )
    .map(({ target, fault, way, record: { state, back, notReplaced, absent } }) => {
      const begun = hitBar(fault, target);
      const checked: Step[] = absent
        ? [{ step: checkStep, at: null, source: "firedrill", remark: { code: "absent", absent } }]
        : back && back !== way.end
          ? [{ step: fault.checks.has(target.id) ? checkStep : "restored", at: back, source: "firedrill" }]
          : [];
      // Steps that a target turned out not to need are not missing.
      const isNeeded = ({ at, remark }: Step): boolean =>
        at !== null || remark?.code !== "not-seen" || state === "not-proven" || !fault.checks.has(target.id);
      const steps = [
        { step: "fault", at: begun, source: "journal" },
        ...way.steps.filter(isNeeded),
        ...checked,
        ...met.get(fault)!,
      ];
      const end = notReplaced ? (way.notReplaced ? way.end : way.lost) : back;
      const whole = end ? since(begun, end) : state === "back" ? { min: 0, max: 0 } : null;
      return { ...recoveryBy(target, fault, steps, whole), ...(notReplaced && { notReplaced }) };
    });
}

export function recoveryBy(
  target: Target,
  fault: FaultHistory,
  steps: readonly Step[],
  whole: Bar | null,
): RecoveryFacts {
  const timed = withDurations(inOrder(steps));
  // The SLOs wait for all targets, so that step isn't this target's own, and a check is no cause of delay.
  const own = timed.filter(({ step }) => step !== sloStep && step !== checkStep);
  const slowest = own.reduce<StepFacts | undefined>((a, b) => ((b.tookMs ?? 0) > (a?.tookMs ?? 0) ? b : a), undefined);
  const node = isNode(target) ? { node: target.node! } : {};
  return {
    target: target.name,
    id: target.id,
    zone: target.zone,
    ...node,
    fault: fault.id,
    steps: timed,
    slowest: slowest?.step ?? null,
    whole,
  };
}

export function since(begun: Bar, { min, max }: Bar): Bar {
  return { min: Math.max(0, min - begun.max), max: max - begun.min };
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

export function middle({ min, max }: Bar): number {
  return (min + max) / 2;
}

const sloStep = "SLO met";

export function sloMet(fault: FaultHistory, input: WaterfallInput): Step[] {
  const { scenario } = input.started;
  const begun = faultBar(fault);
  const endMs = windowOf(input).toMs;
  const step = sloStep;
  const found = scenario.slos.flatMap((slo) => {
    const probe = !definitionOf(slo).expectsBadAnswers && input.probes.find(({ name }) => name === slo.probe);
    if (!probe) return [];
    const asked = { probe, endMs, stableForMs: scenario.recovery.stableFor, limitMs: slo.recoversWithin };
    return { slo, recovery: recoveryFrom(fault, input.faults, asked).recovery };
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
  "in service": ["new instance running"],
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
  answers: ["ready"],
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
  for (const { fault, steps, until } of waterfall) {
    // The time of a check depends on when firedrill looked.
    const seen = new Map(
      steps.flatMap(({ step, at }) => (at && step !== checkStep ? [[step, middle(at)] as const] : [])),
    );
    for (const { step, tookMs } of steps) {
      const endMs = seen.get(step);
      if (step === "fault" || endMs === undefined) continue;
      // Each step of a scale-up waits for the one before.
      const ms = Math.max(0, until ? (tookMs ?? 0) : endMs - beginOf(step, steps, seen));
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
