import type { Slo } from "../../../scenarios/schema.ts";
import { definitionOf, downtimeLimitMs, formOf, type SloForm } from "../../../scenarios/slo-forms.ts";
import { faultTraits, isKill, type Bar, type Expectation, type Target } from "../../core/index.ts";
import { concerns } from "../causes/trouble.ts";
import type { SloBasis, Surprise } from "../facts/slo.ts";
import { faultBar, planOf } from "../fault-times.ts";
import type { RecoveryFacts, SloFacts } from "../judged-run.ts";
import { isMeasured, type FaultHistory, type History, type ProbeHistory } from "../run-history.ts";
import { judgeAlways, judgeAvailability, judgeErrorBudget, judgeNever, judgeWall } from "./availability.ts";
import { judgeConsistent, judgeDuplicates, judgeLossless, judgeOrdered, judgeRpo } from "./integrity.ts";
import {
  atMost,
  countsRequests,
  notMeasured,
  timeOf,
  usedOf,
  windowOf,
  type Finding,
  type SloInput,
  type Window,
} from "./finding.ts";
import { withStalls } from "../stalls.ts";
import { judgeAlert } from "./fires-within.ts";
import { judgeLatency } from "./latency.ts";
import { judgeLongestOutage } from "./longest-outage.ts";
import { judgeRecovery } from "./recovers-within.ts";
import { withUnknownAnswers } from "./unknown-answers.ts";

const judges: Record<SloForm, (input: SloInput) => Finding> = {
  always: judgeAlways,
  never: judgeNever,
  availability: judgeAvailability,
  longestOutage: judgeLongestOutage,
  recoversWithin: judgeRecovery,
  firesWithin: judgeAlert,
  latency: judgeLatency,
  errorBudget: judgeErrorBudget,
  consistent: judgeConsistent,
  lossless: judgeLossless,
  duplicates: judgeDuplicates,
  rpo: judgeRpo,
  ordered: judgeOrdered,
};

/**
 * An SLO that can't be judged is inconclusive, with the reason.
 *
 * @param input its window is null if the run lacks the part that the SLO is about
 */
export function judgeSlo({
  window,
  ...input
}: Omit<SloInput, "window"> & { readonly window: Window | null }): SloFacts {
  const { slo } = input;
  const form = formOf(slo);
  const isWall = input.probe.wall !== undefined;
  const noun = input.writes?.noun ?? (input.probe.traits.recordsWrites && "write");
  const about = {
    name: slo.name,
    probe: slo.probe,
    form,
    slo,
    counts: isWall ? "attempts" : countsRequests(input.probe) ? "requests" : "answers",
    ...(noun && definitionOf(slo).needs === "writes" && { noun }),
  } as const;
  if (input.faults.length === 0) return { ...about, ...notMeasured({ code: "no-fault" }) };
  if (!window) return { ...about, ...notMeasured({ code: "no-time-after-fault" }) };
  const down = input.faults.some(isMeasured) ? earlierOutage(input.probe) : undefined;
  const whole = { ...input, window };
  return {
    ...about,
    ...(down
      ? notMeasured(down)
      : withUnknownAnswers(withStalls((isWall ? judgeWall : judges[form])(whole), whole), whole)),
    part: window,
  };
}

/** An outage that predates the measured work wasn't caused by it. */
function earlierOutage({ streams }: ProbeHistory): SloBasis | undefined {
  return streams.flatMap(({ name, outages }) =>
    outages
      .filter(({ start, end }) => start.max < 0 && (end?.min ?? Infinity) > 0)
      .map(({ why }): SloBasis => ({ code: "down-before", stream: name, why })),
  )[0];
}

/**
 * Some probes lag behind the platform, as an alarm does. Their SLO only holds if it does for all answers that may be
 * about its part of the run, and is only broken by answers that must be.
 *
 * @param part null when the run has no such part
 */
export function adjustForProbeLag(
  probe: ProbeHistory | undefined,
  part: Window | null,
  history: History,
  judgeIn: (window: Window | null) => SloFacts,
): SloFacts {
  if (!probe?.delayMs || !part || history.faults.length === 0) return judgeIn(part);
  const { delayMs } = probe;
  const { toMs: endMs } = windowOf(history);
  const open = (slo: SloFacts, doubt: "ended-too-soon" | "other-part"): SloFacts => ({
    ...slo,
    verdict: "inconclusive",
    used: null,
    lag: { delayMs, doubt },
  });

  const widest = {
    ...judgeIn({ fromMs: part.fromMs, toMs: Math.min(part.toMs + delayMs, endMs) }),
    part,
    lag: { delayMs },
  };
  if (widest.verdict === "inconclusive") return widest;
  if (widest.verdict === "held") {
    const recoveryFromMs = history.phases.findLast(({ phase }) => phase === "recover")?.fromMs ?? endMs;
    return endMs - recoveryFromMs >= delayMs ? widest : open(widest, "ended-too-soon");
  }
  // Before the first fault it was good, so early bad answers can only be about the fault.
  const fromMs = part.fromMs === 0 && widest.form !== "never" ? 0 : part.fromMs + delayMs;
  const isSure = fromMs < part.toMs && judgeIn({ fromMs, toMs: part.toMs }).verdict === "broken";
  return isSure ? widest : open(widest, "other-part");
}

/** In a run that ended early, an SLO that held so far proves nothing. */
export function adjustForUnfinishedRun(slo: SloFacts, { rules, ended }: Pick<History, "rules" | "ended">): SloFacts {
  if (rules < 2 || slo.verdict !== "held" || ended?.outcome === "finished") return slo;
  const soFar = ended === null && slo.used !== null && { usedSoFar: slo.used };
  const basis = { code: "unwatched", hasEnded: ended !== null, ...soFar } as const;
  return { ...slo, verdict: "inconclusive", used: null, basis };
}

/**
 * `fault` lasts from the first injection until the last fault is over, including pauses; `recovery` is the rest.
 *
 * @returns null if the run has no such part, because no fault ended before the run did
 */
export function partOf(
  history: Pick<History, "phases" | "endMs" | "faults" | "started" | "plan" | "rules">,
  recoveries: readonly RecoveryFacts[],
  slo: Pick<Slo, "during" | SloForm>,
): Window | null {
  const { during = "all" } = slo;
  const whole = windowOf(history);
  if (during === "all") return whole;
  const overMs = Math.max(whole.fromMs, ...history.faults.map((fault) => endOf(fault, recoveries, history)));
  if (during === "fault") {
    // Setup and cleanup would dilute a share or a percentile with good answers.
    const spans = history.faults.map((fault) =>
      definitionOf(slo).isAggregate && faultTraits(fault.kind, history.started).hasSetup
        ? { fromMs: faultBar(fault).min, toMs: (fault.injectedMs ?? Infinity) + (fault.lastsMs ?? Infinity) }
        : whole,
    );
    const toMs = Math.min(overMs, whole.toMs, Math.max(whole.fromMs, ...spans.map((span) => span.toMs)));
    return { fromMs: Math.min(toMs, ...spans.map((span) => span.fromMs)), toMs };
  }
  return overMs < whole.toMs ? { fromMs: overMs, toMs: whole.toMs } : null;
}

/**
 * When a fault is over at the latest: when its undo is verified and, for a kill, when its last target is back.
 * Infinite if that wasn't seen, or can't be, as with a rollout.
 */
function endOf(
  fault: FaultHistory,
  recoveries: readonly RecoveryFacts[],
  { plan, rules }: Pick<History, "plan" | "rules">,
): number {
  const { id, intentMs, injectedMs, undoRecord, undone } = fault;
  if (isMeasured(fault)) return injectedMs ?? Infinity;
  const backMs = recoveries.flatMap((one) => (one.fault === id ? intentMs + (one.whole?.max ?? Infinity) : []));
  if (!undone) return undoRecord !== null || backMs.length === 0 ? Infinity : Math.max(...backMs);
  if (!undone.verified) return Infinity;
  const planned = planOf(fault, { plan, rules });
  return rules >= 4 && planned && isKill(planned) ? Math.max(undone.atMs, ...backMs) : undone.atMs;
}

/** Only these keys of a probe's selection can be matched against a target. */
const matchableKeys = new Set(["role", "namespace", "owner"]);

interface Downtime {
  readonly target: string;
  readonly length: Bar;
}

/**
 * Control planes may report a loss late, so a probe can measure less downtime than a target that it counts really had.
 * The SLO's error bar is then widened to the target's downtime, and judged again.
 */
export function widenToTargetDowntime(
  slo: SloFacts,
  history: History,
  probe: ProbeHistory | undefined,
  recoveries: readonly RecoveryFacts[],
): SloFacts {
  const limitMs = downtimeLimitMs(slo.slo);
  const [measured] = slo.times ?? [];
  if (
    history.rules < 2 ||
    slo.verdict !== "held" ||
    limitMs === undefined ||
    !measured ||
    !probe ||
    werePodsProbed(probe, history)
  )
    return slo;
  const longest = targetDowntimes(probe, history, recoveries).reduce<Downtime | undefined>(
    (a, b) => (a && a.length.min >= b.length.min ? a : b),
    undefined,
  );
  if (!longest || longest.length.min <= measured.length.max + probe.everyMs) return slo;
  const length = { min: measured.length.min, max: longest.length.max };
  const code = definitionOf(slo.slo).countsFromFault ? "recovery" : "outage";
  return {
    ...slo,
    verdict: atMost(length, limitMs),
    measure: { code, length, bestMs: longest.length.min },
    basis: { code: "slower-target", target: longest.target, took: longest.length, reported: measured.length },
    used: usedOf(longest.length.min, limitMs),
    times: [timeOf(measured.of, length, longest.length.min)],
  };
}

/** The pods' own answers are better evidence than what Kubernetes reported. */
function werePodsProbed({ name }: ProbeHistory, { asked }: History): boolean {
  const workloads = asked.get(name) ?? [];
  return workloads.length > 0 && workloads.every(({ way, unchecked }) => way !== undefined && unchecked === undefined);
}

/** How long each target that a probe counts was down. The list is empty if the probe accepts fewer than all. */
function targetDowntimes(probe: ProbeHistory, history: History, recoveries: readonly RecoveryFacts[]): Downtime[] {
  const spec = history.started.scenario.probes[probe.name];
  const steps = probe.traits.recoverySteps;
  if (!spec || !steps || "atLeast" in spec || Object.keys(spec.select ?? {}).some((key) => !matchableKeys.has(key)))
    return [];
  const isCounted = (target: Target): boolean =>
    probe.traits.layer === "nodes"
      ? target.node !== undefined && target.kind !== "pod"
      : concerns(probe, target, history);
  return history.faults.flatMap((fault) => {
    const names = new Set(fault.targets.filter(isCounted).map(({ name }) => name));
    return recoveries
      .filter((one) => one.fault === fault.id && names.has(one.target))
      .flatMap(({ target, steps: its }) => {
        const [gone, back] = [
          its.find(({ step }) => step === "fault")?.at,
          its.findLast(({ step }) => steps.includes(step))?.at,
        ];
        return gone && back
          ? [{ target, length: { min: Math.max(0, back.min - gone.max), max: back.max - gone.min } }]
          : [];
      });
  });
}

export function surpriseOf(slo: SloFacts, expected: Expectation): Surprise | undefined {
  // An unknown result is no surprise.
  if (slo.verdict === "inconclusive") return undefined;
  if (expected.verdict !== undefined && expected.verdict !== slo.verdict) return { code: "verdict" };
  for (const { of, minMs, maxMs } of expected.times ?? []) {
    const measured = slo.times?.find((time) => time.of === of)?.length;
    if (measured && measured.min > maxMs) return { code: "longer", of };
    if (measured && measured.max < minMs) return { code: "shorter", of };
  }
  return undefined;
}
