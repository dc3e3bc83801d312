import { mostRepeats } from "../../../scenarios/suite.ts";
import { exitCodes, ExpectedError, hashOf } from "../../core/index.ts";
import { ownLengths, type JudgedRun } from "../../judging/index.ts";
import {
  stepsOf,
  differences,
  fewestRuns,
  grownStep,
  median,
  tolerance,
  type Difference,
  type Sample,
  environmentNameOf,
  otherPlatform,
  rounded,
  samplesOf,
  stepOf,
  type Baseline,
  type DrillBaseline,
  type NotCompared,
} from "../../history/index.ts";
import type { ComparedTime, Comparison, EndedRun, GateDrill, Uncompared } from "./result.ts";

interface Pair {
  readonly drill: GateDrill;
  readonly slo: string;
  readonly of: string;
  readonly now: Sample;
  readonly before: Sample;
}

type Named = Pick<GateDrill, "id" | "formerly">;

interface Listed {
  /** Including those that this gate leaves out. */
  readonly drills: readonly Named[];
  readonly waive: Readonly<Record<string, string>>;
}

/**
 * Compares all recovery times of all drills with the baseline, in one test. `source` names the baseline for messages.
 *
 * @param suite absent for drills that were named one by one: their baseline may have any others
 */
export function compareWith(
  baseline: Baseline,
  source: string,
  drills: readonly GateDrill[],
  runs: readonly EndedRun[],
  suite?: Listed,
): Comparison {
  const missing: Uncompared[] = [];
  const pairs: Pair[] = [];
  for (const drill of drills) {
    const judged = measured(runs, drill);
    const before = entryOf(baseline.drills, drill);
    const mismatch = judged.length === 0 ? ({ code: "not-measured" } as const) : whyNot(drill, judged[0]!, before);
    const own = mismatch ? [] : pairsOf(drill, before!, samplesOf(judged));
    pairs.push(...own);
    const lost = Object.entries(before?.times ?? {})
      .flatMap(([slo, parts]) => Object.keys(parts).map((of) => ({ slo, of })))
      .filter(({ slo, of }) => !own.some((pair) => pair.slo === slo && pair.of === of));
    if (!mismatch && lost.length === 0) continue;
    // Without a run that held, the gate fails for a better reason.
    const isOmitted = lost.length > 0 && runs.some((run) => run.drill === drill && run.exitCode === exitCodes.held);
    missing.push({
      drill: drill.id,
      because: mismatch ?? { code: "times-gone", times: lost },
      // The key names the baseline's entry, so that a forgotten waiver doesn't cover the next change too.
      ...(isOmitted && waiverFor(`${drill.id}@${hashOf(before).slice(0, 8)}`, suite)),
    });
  }
  for (const id of Object.keys(baseline.drills))
    if (suite?.drills.every((drill) => drill.id !== id && drill.formerly !== id))
      missing.push({ drill: id, because: { code: "gone" }, ...waiverFor(id, suite) });
  const found = differences(pairs.map(({ now, before, drill }) => ({ now, before, tolerated: drill.slower })));
  const times = pairs.map(({ drill, slo, of, now, before }, index): ComparedTime => {
    const difference = found[index]!;
    const sizes = {
      nowMs: median(now.values),
      beforeMs: median(before.values),
      beforeValuesMs: before.values,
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
      stepsOf(entryOf(baseline.drills, drill)!),
    );
    return step ? [{ drill: drill.id, ...step }] : [];
  });
  return { baseline: source, times, grown, missing };
}

/** A drill's entry in a baseline, under its id or else its former one. */
export function entryOf(entries: Baseline["drills"], { id, formerly = id }: Named): DrillBaseline | undefined {
  return entries[id] ?? entries[formerly];
}

function waiverFor(key: string, suite: Listed | undefined): Pick<Uncompared, "fails" | "waiverKey" | "waived"> {
  if (!suite) return { fails: true };
  return Object.hasOwn(suite.waive, key) ? { waived: suite.waive[key]! } : { fails: true, waiverKey: key };
}

function measured(runs: readonly EndedRun[], drill: GateDrill): JudgedRun[] {
  return runs.flatMap((run) =>
    run.drill === drill && !run.stalled && run.judged && isMeasurement(run.judged) ? [run.judged] : [],
  );
}

/** A run that ended early cut its faults or its recovery short, so its times say nothing. */
function isMeasurement({ run, faults }: JudgedRun): boolean {
  return run.outcome === "finished" && !run.undoneEarly && faults.length > 0;
}

function hasSameMeasure({ measure, formerMeasures = [] }: GateDrill, before: DrillBaseline): boolean {
  return before.measure === measure || formerMeasures.includes(before.measure);
}

function whyNot(drill: GateDrill, run: JudgedRun, before: DrillBaseline | undefined): NotCompared | undefined {
  if (!before) return { code: "not-in-baseline" };
  if (!hasSameMeasure(drill, before)) return { code: "other-measure" };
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

/** Throws ExpectedError if a gate has too few runs to detect any slowdown: it would pass everything. */
export function requireEnoughRuns(baseline: Baseline, drills: readonly GateDrill[]): void {
  const compared = drills.flatMap((drill) => {
    const before = entryOf(baseline.drills, drill);
    const times =
      before && hasSameMeasure(drill, before)
        ? Object.values(before.times).flatMap((parts) => Object.values(parts))
        : [];
    return times.map((time) => ({ drill, before: time.ms.length }));
  });
  for (const { drill, before } of compared) {
    const least = fewestRuns(before, compared.length);
    if (least !== undefined && drill.repeat >= least) continue;
    const times = `${compared.length} time${compared.length === 1 ? "" : "s"}`;
    const remedy =
      least === undefined || least > mostRepeats
        ? "use a larger baseline (at least 10 runs, ideally 20)"
        : `give --repeat ${least} or more, ideally 10`;
    throw new ExpectedError(
      `${drill.id} would be run ${drill.repeat === 1 ? "once" : `${drill.repeat} times`} and compared with a baseline of ${before} run${before === 1 ? "" : "s"}, one of ${times}: too few to tell a slowdown from chance; ${remedy}, or leave --baseline out`,
    );
  }
}

/** The recommended number of repeats for a gate: a baseline that is too small for it is useless. */
const usualRepeats = 10;

export interface Objections {
  /** How many runs were broken or inconclusive, and out of how many. */
  readonly notHeld: { readonly count: number; readonly of: number } | null;
  readonly slower: readonly {
    readonly slo: string;
    readonly of: string;
    readonly runs: number;
    readonly difference: Difference;
  }[];
  /** With so few runs a gate of the usual size could not detect a slowdown. */
  readonly tooFew: boolean;
}

/**
 * A slowdown that is accepted silently becomes the new normal.
 *
 * @param next from the runs that held
 * @param ran the number of all runs
 */
export function objectionsTo(next: DrillBaseline, ran: number, before: DrillBaseline | undefined): Objections {
  const comparable = before?.measure === next.measure && otherPlatform(before, next) === undefined;
  const named = Object.entries(next.times).flatMap(([slo, parts]) =>
    Object.entries(parts).flatMap(([of, now]) => {
      const was = comparable ? before.times[slo]?.[of] : undefined;
      return was
        ? [
            {
              slo,
              of,
              runs: now.ms.length,
              pair: {
                now: { values: now.ms, plusMinus: now.plusMinusMs },
                before: { values: was.ms, plusMinus: was.plusMinusMs },
                tolerated: tolerance,
              },
            },
          ]
        : [];
    }),
  );
  const found = differences(named.map(({ pair }) => pair));
  const times = Object.values(next.times).reduce((sum, parts) => sum + Object.keys(parts).length, 0);
  return {
    notHeld: next.runs < ran ? { count: ran - next.runs, of: ran } : null,
    slower: named.flatMap(({ slo, of, runs }, index) =>
      found[index]!.finding === "slower" ? [{ slo, of, runs, difference: found[index]! }] : [],
    ),
    tooFew: times > 0 && (fewestRuns(next.runs, times) ?? Infinity) > usualRepeats,
  };
}
