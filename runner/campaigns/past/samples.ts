import type { Bar } from "../../core/index.ts";
import type { VerdictValue } from "../../judging/index.ts";
import type { DrillBaseline } from "../gate/baseline.ts";
import type { Sample } from "../statistics/differences.ts";
import type { StepTimes } from "../statistics/grown-step.ts";
import { median } from "../statistics/median.ts";
import type { RunSummary } from "./summary.ts";

/** What several runs measured of one thing. */
export interface Figures extends Sample {
  /** One for each value; a baseline keeps none. */
  readonly bars?: readonly Bar[];
  /** For an SLO: how often it had each verdict. */
  readonly verdicts: Readonly<Record<VerdictValue, number>> | null;
}

/** By kind, name and figure, as JSON. */
export type Samples = ReadonlyMap<string, Figures>;

const exact = { plusMs: 0, minusMs: 0 };

/** Of runs of one drill. */
export function allSamples(runs: readonly RunSummary[]): Samples {
  const found = new Map<string, { values: number[]; bars: Bar[]; verdicts: Record<VerdictValue, number> | null }>();
  const add = (
    key: readonly [kind: string, name: string, of: string],
    value: number | null,
    { plusMs, minusMs }: { plusMs: number; minusMs: number },
    verdict?: VerdictValue,
  ): void => {
    const text = JSON.stringify(key);
    const one = found.get(text) ?? {
      values: [],
      bars: [],
      verdicts: verdict ? { held: 0, broken: 0, inconclusive: 0 } : null,
    };
    found.set(text, one);
    if (value !== null) {
      one.values.push(value);
      one.bars.push({ min: value - minusMs, max: value + plusMs });
    }
    if (verdict && one.verdicts) one.verdicts[verdict] += 1;
  };
  for (const { slos, steps } of runs) {
    for (const slo of slos) {
      for (const { of, ms, ...error } of slo.times) add(["slo", slo.name, of], ms, error, slo.verdict);
      if (slo.times.length === 0) add(["slo", slo.name, "used"], slo.used, exact, slo.verdict);
    }
    for (const { fault, step, ms } of steps) add(["step", `${fault}: ${step}`, "longest"], ms, exact);
  }
  return new Map(
    [...found].map(([key, { values, bars, verdicts }]) => [
      key,
      {
        values,
        bars,
        plusMinus: median(bars.map(({ max }, index) => (Number.isFinite(max) ? max - values[index]! : 0))),
        verdicts,
      },
    ]),
  );
}

export function baselineSamples({ times, steps = {} }: DrillBaseline): Samples {
  const ofSlos = Object.entries(times).flatMap(([slo, parts]) =>
    Object.entries(parts).map(([of, { ms, plusMinusMs }]) => [["slo", slo, of], ms, plusMinusMs] as const),
  );
  const ofSteps = Object.entries(steps).flatMap(([fault, own]) =>
    Object.entries(own).map(([step, ms]) => [["step", `${fault}: ${step}`, "longest"], ms, 0] as const),
  );
  return new Map(
    [...ofSlos, ...ofSteps].map(([key, values, plusMinus]) => [
      JSON.stringify(key),
      { values, plusMinus, verdicts: null },
    ]),
  );
}

/** What each step of the recovery took by itself: in a baseline, or in runs of one drill. */
export function stepsOf(source: DrillBaseline | readonly Pick<RunSummary, "steps">[]): StepTimes[] {
  if ("times" in source)
    return Object.entries(source.steps ?? {}).flatMap(([fault, own]) =>
      Object.entries(own).map(([step, ms]) => ({ fault, step, ms })),
    );
  const found = new Map<string, { fault: string; step: string; ms: number[] }>();
  for (const { fault, step, ms } of source.flatMap(({ steps }) => steps)) {
    const key = JSON.stringify([fault, step]);
    const one = found.get(key) ?? { fault, step, ms: [] };
    found.set(key, one);
    one.ms.push(ms);
  }
  return [...found.values()];
}
