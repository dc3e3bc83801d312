/** What each autoscaler did under a fault, where the time went, and what was in its way. */
import { scalingObstacles, type ScalingObstacle, type ScalingReading } from "../core/index.ts";
import type { EntryBodies } from "../journal/index.ts";
import { isScaledByAutoscaler } from "../kubernetes-model/index.ts";
import { minShare } from "./causes/trouble.ts";
import type { Doubt } from "./facts/run.ts";
import type { ScalingFacts } from "./facts/scaling.ts";
import { faultBar } from "./fault-times.ts";
import type { RecoveryFacts } from "./judged-run.ts";
import type { FaultHistory, History } from "./run-history.ts";
import { windowOf } from "./slo/finding.ts";
import { recoveryFrom, type Recovered } from "./slo/recovery.ts";
import { undoBeganMs } from "./until-undo.ts";
import { middle, recoveryBy, since } from "./waterfall.ts";
import { scalingSteps, type ScalingStep } from "./waterfall/scaling.ts";
import { barOf } from "./waterfall/steps.ts";

type Change = EntryBodies["scaling"];

const carriedStep = "load carried";

export interface JudgedScaling {
  readonly facts: ScalingFacts;
  /** Its row of the waterfall, if it had to scale. */
  readonly recovery?: RecoveryFacts;
}

export function judgeScaling(history: History): JudgedScaling[] {
  const injected = history.faults.filter(({ injectedMs }) => injectedMs !== null);
  const fault = injected.find(({ surge }) => surge) ?? injected[0];
  if (!fault) return [];
  const own = history.scaling.filter(({ probe }) => probe in history.started.scenario.probes);
  return [...Map.groupBy(own, ({ probe, target }) => `${probe} ${target}`).values()].map((all) =>
    judgeOne(all, fault, history),
  );
}

function judgeOne(all: readonly Change[], fault: FaultHistory, history: History): JudgedScaling {
  const begun = faultBar(fault);
  const changes = changesUnder(fault, all, history);
  const first = changes[0]!;
  const readings = changes.map(({ reading }) => reading);
  const { probe, target, namespace, autoscaler } = first;
  const [before, last] = [first.reading.desired, readings.at(-1)!];
  const peakDesired = Math.max(...readings.map(({ desired }) => desired));
  const peakReady = Math.max(...readings.map(({ ready }) => ready));
  const [peakMetric] = readings
    .flatMap(({ metric }) => metric ?? [])
    .sort((a, b) => b.value / b.target - a.value / a.target);

  const load = loadUnder(fault, history);
  const isOverloaded = fault.surge !== undefined && load?.wasBad === true && load.at.max === Infinity;
  const wasCut = first.seen > begun.min;
  const isNeeded = peakDesired > before || isOverloaded || wasCut || last.isAboveTarget === true;
  // An autoscaler that lacks one metric still scales up on the others, and one that is held back does so later.
  const hasNotReacted = isNeeded && peakDesired === before;
  const stoppedBy = firstOf(
    last.obstacles.filter(({ code }) => (code !== "unread-metric" && code !== "held-back") || hasNotReacted),
  );
  const delayedBy = isNeeded && !stoppedBy ? (delayIn(readings) ?? heldBackIn(changes, begun.min)) : undefined;
  const back =
    all[all.findLastIndex(({ reading: one }) => Math.max(one.desired, one.ready) > before || one.terminating) + 1];
  const intervention = interventionIn(changes, all);
  const outcome = (): ScalingFacts["outcome"] => {
    if (intervention) return "scaled-by-others";
    if (!isNeeded) return "not-needed";
    if (peakDesired > before && peakDesired === first.reading.min && peakReady >= peakDesired)
      return "minimum-restored";
    if (stoppedBy) return "stopped";
    if (peakDesired === before) return "no-reaction";
    return peakReady > before ? "scaled" : "not-ready";
  };
  const facts: ScalingFacts = {
    ...{ probe, target, ...(namespace !== undefined && { namespace }), autoscaler, fault: fault.id },
    outcome: outcome(),
    ...(intervention && { intervention }),
    ...{ before, peakDesired, peakReady, max: last.max },
    ...(peakMetric && { peakMetric }),
    ...(stoppedBy && { stoppedBy }),
    ...(delayedBy && { delayedBy }),
    ...(back && peakReady > before && { scaledBack: barOf(back, begun) }),
    stages: [],
    readings: all.map(({ reading, seen }) => ({ atMs: seen, ...reading })),
  };
  if (!isNeeded || intervention) return { facts };

  // A request counts when it was due, and may be answered thanks to a pod that came after that.
  const steps = scalingSteps(changes, begun, load?.wasBad ? load.at.max + load.timeoutMs : Infinity);
  const end = load ? (load.at.max === Infinity ? null : load.at) : (steps.at(-1)?.at ?? null);
  const isLast = steps.every(({ at }) => !at || !end || middle(at) <= middle(end));
  if (load?.wasBad && isLast) steps.push({ stage: carriedStep, step: carriedStep, at: end, source: "probes" });
  const recovery = recoveryBy(
    { kind: namespace === undefined ? "group" : "workload", name: target, id: autoscaler, zone: "", roles: [] },
    fault,
    [{ step: "fault", at: begun, source: "journal" }, ...steps.map(({ stage: _, ...step }) => step)],
    end && since(begun, end),
  );
  const rounds = steps.filter(({ stage, at }) => stage === "autoscaler decided" && at).length;
  return {
    facts: { ...facts, stages: stagesOf(steps, recovery), rounds },
    recovery: { ...recovery, until: load ? "load-carried" : "scaled" },
  };
}

/** A surge that was carried with somebody's help proves nothing, unless that help is part of the drill. */
export function scaledByOthers(history: History): Doubt[] {
  if (!history.faults.some(({ surge }) => surge)) return [];
  return judgeScaling(history).flatMap(({ facts: { intervention, fault, target } }): Doubt[] =>
    intervention && intervention.by !== "firedrill" && history.responses.length === 0
      ? [{ code: "scaled-by-others", fault, target }]
      : [],
  );
}

/** An autoscaler adopts a size that others set, so `desired` doesn't tell who decided. */
function interventionIn(changes: readonly Change[], all: readonly Change[]): ScalingFacts["intervention"] {
  const first = changes[0]!.reading;
  for (const [index, { reading }] of changes.slice(1).entries()) {
    const previous = changes[index]!;
    const { min = 0, max, desired, replicas = 0, scaledBy: by } = reading;
    if (min > Math.max(previous.reading.min ?? min, previous.reading.desired)) return { raised: "minimum", to: min };
    if (max > first.max && desired > first.max) return { raised: "maximum", to: max };
    if (replicas <= Math.max(first.replicas ?? 0, previous.reading.replicas ?? replicas)) continue;
    // A paused autoscaler sets the size that somebody has asked for.
    if (reading.obstacles.some(({ code }) => code === "paused")) return { raised: "replicas", to: replicas };
    const asksForIt = all.slice(all.indexOf(previous)).some((one) => one.reading.scalingTo === replicas);
    if (!isScaledByAutoscaler(by, { asksForIt }))
      return { raised: "replicas", to: replicas, ...(by !== undefined && { by }) };
  }
  return undefined;
}

/** The state that the autoscaler had to start from, and each change until the fault ended. */
function changesUnder(fault: FaultHistory, all: readonly Change[], history: History): Change[] {
  const before = all.findLast(({ seen }) => seen <= faultBar(fault).min) ?? all[0]!;
  const later = all.slice(all.indexOf(before) + 1).filter(({ seen }) => seen <= windowOf(history).toMs);
  const during = later.filter(({ seen }) => seen <= (fault.undoingMs ?? undoBeganMs(fault, history)));
  const { desired } = before.reading;
  const isHit = fault.targets.some(({ kind, workload }) => kind === "workload" && workload === before.target);
  const cut = during.findIndex(({ reading }) => isHit && reading.desired < desired && reading.ready <= reading.desired);
  if (cut < 0) return [before, ...during];
  // If the autoscaler has asked for all that the fault took, the undo adds nothing.
  return (during.at(-1)!.reading.desired >= desired ? later : during).slice(cut);
}

/** When the requests of the surge, or else of the first probe that sends any, were good again. */
function loadUnder(fault: FaultHistory, history: History): (Recovered & { timeoutMs: number }) | null {
  const { slos, recovery } = history.started.scenario;
  const probe = history.probes.find(({ name, traits }) =>
    fault.surge ? name === fault.surge.probe : traits.countsRequests,
  );
  if (!probe) return null;
  const limitMs = slos.find((slo) => slo.probe === probe.name && slo.recoversWithin !== undefined)?.recoversWithin;
  const asked = { probe, endMs: windowOf(history).toMs, stableForMs: recovery.stableFor, limitMs };
  const found = recoveryFrom(fault, history.faults, asked).recovery;
  return found && { ...found, timeoutMs: probe.timeoutMs };
}

function firstOf(obstacles: readonly ScalingObstacle[]): ScalingObstacle | undefined {
  return scalingObstacles.flatMap((code) => obstacles.findLast((one) => one.code === code) ?? [])[0];
}

/** Waiting for a node is a step of its own, and metrics are often missing for a moment once new pods start. */
function delayIn(readings: readonly ScalingReading[]): ScalingObstacle | undefined {
  return firstOf(
    readings.flatMap(({ obstacles, desired }) =>
      obstacles.filter(
        ({ code }) =>
          code === "quota" ||
          code === "pods-refused" ||
          code === "kept-connections" ||
          (!["no-node-fits", "unread-metric", "held-back"].includes(code) && desired <= readings[0]!.desired),
      ),
    ),
  );
}

/** Any steep scale-up is limited for a moment, so this has to take up much of the time until the last pod was ready. */
function heldBackIn(changes: readonly Change[], faultMs: number): ScalingObstacle | undefined {
  const peak = Math.max(...changes.map(({ reading }) => reading.ready));
  const last = changes.findIndex(({ reading }) => reading.ready === peak);
  const until = last > 0 ? changes.slice(0, last + 1) : changes;
  const spans = until.slice(0, -1).flatMap(({ reading, seen }, index) => {
    const obstacle = reading.obstacles.find(({ code }) => code === "held-back");
    return obstacle ? { obstacle, ms: until[index + 1]!.seen - Math.max(seen, faultMs) } : [];
  });
  const totalMs = (some: typeof spans): number => some.reduce((sum, { ms }) => sum + ms, 0);
  const [longest] = [...Map.groupBy(spans, ({ obstacle }) => obstacle.detail).values()].sort(
    (a, b) => totalMs(b) - totalMs(a),
  );
  return totalMs(spans) >= minShare * (until.at(-1)!.seen - faultMs) ? longest?.[0]!.obstacle : undefined;
}

function stagesOf(steps: readonly ScalingStep[], { steps: timed }: RecoveryFacts): ScalingFacts["stages"] {
  const totals = new Map<string, number>();
  for (const { step, tookMs } of timed) {
    const stage = steps.find((one) => one.step === step)?.stage;
    if (stage !== undefined && tookMs !== null) totals.set(stage, (totals.get(stage) ?? 0) + tookMs);
  }
  // A load that is carried as soon as the pods are ready took no time of its own.
  if (totals.get(carriedStep)! < 1_000) totals.delete(carriedStep);
  return [...totals].map(([stage, tookMs]) => ({ stage, tookMs }));
}
