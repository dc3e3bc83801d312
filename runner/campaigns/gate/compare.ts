import { ExpectedError } from "../../core/index.ts";
import { ownLengths, type JudgedRun } from "../../judging/index.ts";
import { stepsOf } from "../past/samples.ts";
import { differences, fewestRuns, type Sample } from "../statistics/differences.ts";
import { grownStep } from "../statistics/grown-step.ts";
import { median } from "../statistics/median.ts";
import {
  environmentNameOf,
  otherPlatform,
  rounded,
  samplesOf,
  stepOf,
  type Baseline,
  type DrillBaseline,
} from "./baseline.ts";
import type { ComparedTime, Comparison, EndedRun, GateDrill, NotCompared } from "./result.ts";

/** A time of a drill, as it is now and as it was. */
interface Pair {
  readonly drill: GateDrill;
  readonly slo: string;
  readonly of: string;
  readonly now: Sample;
  readonly before: Sample;
}

/**
 * Compares what recovery took with what it took before: every time of every drill, in one test over all of them.
 *
 * @param drills those of the gate; one that did not run has nothing to compare
 * @param source where the baseline came from, for people
 */
export function compareWith(
  baseline: Baseline,
  source: string,
  drills: readonly GateDrill[],
  runs: readonly EndedRun[],
): Comparison {
  const missing: { drill: string; because: NotCompared }[] = [];
  const pairs: Pair[] = [];
  for (const drill of drills) {
    const judged = measured(runs, drill);
    const before = baseline.drills[drill.id];
    const because: NotCompared | undefined =
      judged.length === 0 ? { code: "not-measured" } : whyNot(drill, judged[0]!, before);
    if (because) missing.push({ drill: drill.id, because });
    else pairs.push(...pairsOf(drill, before!, samplesOf(judged)));
  }
  const found = differences(pairs.map(({ now, before, drill }) => ({ now, before, tolerated: drill.slower })));
  const times = pairs.map(({ drill, slo, of, now, before }, index): ComparedTime => {
    const difference = found[index]!;
    const sizes = {
      nowMs: median(now.values),
      beforeMs: median(before.values),
      nowRuns: now.values.length,
      beforeRuns: before.values.length,
    };
    return {
      drill: drill.id,
      slo,
      of,
      ...sizes,
      tolerated: drill.slower,
      ...difference,
      slower: difference.finding === "slower",
    };
  });
  const slower = drills.filter(({ id }) => times.some((time) => time.slower && time.drill === id));
  const grown = slower.flatMap((drill) => {
    const step = grownStep(
      stepsOf(measured(runs, drill).map(({ waterfall }) => ({ steps: ownLengths(waterfall) }))),
      stepsOf(baseline.drills[drill.id]!),
    );
    return step ? [{ drill: drill.id, ...step }] : [];
  });
  return { baseline: source, times, grown, missing };
}

function measured(runs: readonly EndedRun[], drill: GateDrill): JudgedRun[] {
  return runs.flatMap((run) => (run.drill === drill && run.judged && isMeasurement(run.judged) ? [run.judged] : []));
}

/** A run that ended early cut its recovery short, so a missing recovery says nothing. */
function isMeasurement({ run, faults }: JudgedRun): boolean {
  return run.outcome === "finished" && faults.length > 0;
}

/** Why a drill can't be compared; undefined when it can. */
function whyNot(drill: GateDrill, run: JudgedRun, before: DrillBaseline | undefined): NotCompared | undefined {
  if (!before) return { code: "not-in-baseline" };
  if (before.measure !== drill.measure) return { code: "other-measure" };
  return otherPlatform(before, { environment: environmentNameOf(run), platform: run.run.platform });
}

/** Both are rounded to the same step, so that rounding can't make a difference. */
function pairsOf(drill: GateDrill, before: DrillBaseline, samples: ReturnType<typeof samplesOf>): Pair[] {
  return samples.flatMap(({ slo, of, sample }) => {
    const was = before.times[slo]?.[of];
    if (!was) return [];
    const stepMs = stepOf(was.plusMinusMs);
    const now = { values: sample.values.map((value) => rounded(value, stepMs)), plusMinus: sample.plusMinus };
    return [{ drill, slo, of, now, before: { values: was.ms, plusMinus: was.plusMinusMs } }];
  });
}

/**
 * Checks that a gate has enough runs to detect a slowdown at all: otherwise it would pass everything.
 *
 * @throws ExpectedError with how many it takes
 */
export function requireEnoughRuns(baseline: Baseline, drills: readonly GateDrill[]): void {
  const compared = drills.flatMap((drill) => {
    const before = baseline.drills[drill.id];
    const times =
      before && before.measure === drill.measure
        ? Object.values(before.times).flatMap((parts) => Object.values(parts))
        : [];
    return times.map((time) => ({ drill, before: time.ms.length }));
  });
  for (const { drill, before } of compared) {
    const least = fewestRuns(before, compared.length);
    if (least !== undefined && drill.repeat >= least) continue;
    const times = `${compared.length} time${compared.length === 1 ? "" : "s"}`;
    const remedy =
      least === undefined
        ? "make a baseline of more runs (10 at least, better 20)"
        : `give --repeat ${least} or more, better 10`;
    throw new ExpectedError(
      `${drill.id} would be run ${drill.repeat === 1 ? "once" : `${drill.repeat} times`} and compared with a baseline of ${before} run${before === 1 ? "" : "s"}, one of ${times}: too few to tell a slowdown from chance; ${remedy}, or leave --baseline out`,
    );
  }
}
