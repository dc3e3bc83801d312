import type { Bar } from "../core/index.ts";
import type { VerdictValue } from "../judging/index.ts";
import type { DrillBaseline } from "./baseline.ts";
import {
  differences,
  grownStep,
  median,
  tolerance,
  type Difference,
  type GrownStep,
  type Sample,
  type StepTimes,
} from "./statistics.ts";
import type { RunSummary } from "./summary.ts";

/** One side of a comparison: runs from one period, of one or several drills. */
export interface Side {
  readonly name: string;
  /** At least one. */
  readonly runs: readonly RunSummary[];
}

/** A baseline, which comes before all sides. */
export interface BaselineSide {
  readonly name: string;
  readonly drills: readonly DrillBaseline[];
}

/** Runs of one drill side by side; the first is what the others are compared with. */
export interface RunsComparison {
  readonly drill: string;
  readonly sides: readonly ComparedSide[];
  readonly rows: readonly ComparedRow[];
  /** For each side after the first: the step that grew most, if any. */
  readonly grown: readonly (GrownStep | null)[];
  readonly notes: readonly ComparisonNote[];
}

/** Why a comparison may mislead. */
export type ComparisonNote =
  | { readonly code: "other-measure" }
  | { readonly code: "environments"; readonly environments: readonly string[] }
  | { readonly code: "incomplete"; readonly run: string };

export interface ComparedSide {
  readonly name: string;
  readonly runs: number;
  readonly verdicts: Readonly<Record<VerdictValue, number>>;
  /** Of all its runs that held. */
  readonly qualifications?: RunSummary["qualifications"];
  readonly score: number | null;
}

export interface ComparedRow {
  readonly kind: "slo" | "step";
  /** The SLO's name; for a step of the waterfall its fault and its name. */
  readonly name: string;
  /** Which figure: `recovery`, `p99`, or `used` for the share of a limit that was used. */
  readonly of: string;
  /** Milliseconds, or a share of the limit. */
  readonly unit: "ms" | "part";
  /** One for each side; null where it has none. */
  readonly figures: readonly (ComparedFigure | null)[];
  /** One for each side after the first. */
  readonly changes: readonly (Change | null)[];
}

export interface ComparedFigure {
  readonly median: number;
  readonly least: number;
  readonly most: number;
  readonly count: number;
  /** The typical error of a single value. */
  readonly plusMinus: number;
  /** For a single run: its error bar. */
  readonly bar?: Bar;
  /** For an SLO: how often it had each verdict. */
  readonly verdicts: Readonly<Record<VerdictValue, number>> | null;
}

export interface Change extends Difference {
  /** Null with too few runs. */
  readonly moreThanNoise: boolean | null;
}

interface Row extends Pick<ComparedRow, "kind" | "name" | "of"> {
  readonly figures: readonly (Figures | null)[];
}

/** Two figures to compare, and their family: explanatory figures must not make it harder to detect those that count. */
interface Compared {
  readonly now: Sample;
  readonly before: Sample;
  readonly isTime: boolean;
}

/**
 * Compares runs drill by drill, with the same test as gates: the times of all drills are one family. Returns a
 * comparison for each drill that at least two sides have. Pure.
 */
export function compareRuns(sides: readonly Side[], baseline?: BaselineSide): RunsComparison[] {
  const drills = new Set(sides.flatMap(({ runs }) => runs.map(({ drill }) => drill)));
  const compared = [...drills].flatMap((drill) => {
    const own = sides.flatMap(({ name, runs }) => ofDrill(name, runs, drill));
    const before = baseline?.drills.find((one) => one.drill === drill);
    return own.length + (before ? 1 : 0) < Math.min(2, sides.length + (baseline ? 1 : 0))
      ? []
      : [{ drill, sides: own, before: before && { name: baseline!.name, drill: before } }];
  });
  const drafts = compared.map((one) => ({
    ...one,
    rows: rowsOf([
      ...(one.before ? [baselineSamples(one.before.drill)] : []),
      ...one.sides.map(({ runs }) => allSamples(runs.filter(({ complete }) => complete))),
    ]),
  }));
  const found = changesOf(drafts.flatMap(({ rows }) => rows));
  return drafts.map(({ drill, sides: own, before, rows }) => ({
    drill,
    sides: [...(before ? [sideOfBaseline(before)] : []), ...own.map(comparedSide)],
    rows: rows.map((row) => ({
      kind: row.kind,
      name: row.name,
      of: row.of,
      unit: row.of === "used" ? "part" : "ms",
      figures: row.figures.map(figureOf),
      changes: found.get(row)!,
    })),
    grown: grownSteps(own, before?.drill),
    notes: notesOf(own, before?.drill),
  }));
}

function ofDrill(name: string, runs: readonly RunSummary[], drill: string): Side[] {
  const own = runs.filter((run) => run.drill === drill);
  return own.length === 0 ? [] : [{ name, runs: own }];
}

function rowsOf(samples: readonly Samples[]): Row[] {
  const keys = new Set(samples.flatMap((one) => [...one.keys()]));
  return [...keys].map((key) => {
    const [kind, name, of] = JSON.parse(key) as [ComparedRow["kind"], string, string];
    return { kind, name, of, figures: samples.map((one) => one.get(key) ?? null) };
  });
}

/** One test over all figures of a kind. */
function changesOf(rows: readonly Row[]): ReadonlyMap<Row, (Change | null)[]> {
  const pairs = new Map(
    rows.map((row) => {
      const [before, ...after] = row.figures;
      const isTime = row.kind === "slo" && row.of !== "used";
      return [
        row,
        after.map((now): Compared | null =>
          before && now && before.values.length > 0 && now.values.length > 0 ? { before, now, isTime } : null,
        ),
      ];
    }),
  );
  const all = [...pairs.values()].flat().filter((pair) => pair !== null);
  const found = new Map(
    [all.filter(({ isTime }) => isTime), all.filter(({ isTime }) => !isTime)].flatMap((family) => {
      const told = differences(family.map(({ now, before }) => ({ now, before, tolerated: tolerance })));
      return family.map((pair, index) => [pair, told[index]!] as const);
    }),
  );
  return new Map([...pairs].map(([row, own]) => [row, own.map((pair) => pair && changeOf(found.get(pair)!))]));
}

function changeOf(difference: Difference): Change {
  const { finding } = difference;
  return { ...difference, moreThanNoise: finding === "too few runs" ? null : finding !== "no slower" };
}

function grownSteps(sides: readonly Side[], baseline: DrillBaseline | undefined): (GrownStep | null)[] {
  const steps = [
    ...(baseline ? [stepsOf(baseline)] : []),
    ...sides.map(({ runs }) => stepsOf(runs.filter(({ complete }) => complete))),
  ];
  return steps.slice(1).map((now) => grownStep(now, steps[0]!));
}

function figureOf(figures: Figures | null): ComparedFigure | null {
  if (!figures || (figures.values.length === 0 && figures.verdicts === null)) return null;
  const { values, plusMinus, verdicts } = figures;
  if (values.length === 0) return { median: Infinity, least: Infinity, most: Infinity, count: 0, plusMinus, verdicts };
  const [bar] = figures.bars ?? [];
  return {
    median: median(values),
    least: Math.min(...values),
    most: Math.max(...values),
    count: values.length,
    plusMinus,
    verdicts,
    ...(values.length === 1 && bar ? { bar } : {}),
  };
}

function comparedSide({ name, runs }: Side): ComparedSide {
  const verdicts = { held: 0, broken: 0, inconclusive: 0 };
  for (const { verdict } of runs) verdicts[verdict] += 1;
  const scores = runs.map(({ score }) => score.value);
  // As for one run: broken outranks unknown, which outranks the rest.
  const broken = scores.filter((value) => value !== null && value <= 0) as number[];
  const score =
    broken.length > 0 ? Math.min(...broken) : scores.includes(null) ? null : Math.min(...(scores as number[]));
  const qualifications = runs.flatMap((run) => run.qualifications ?? []);
  return { name, runs: runs.length, verdicts, ...(qualifications.length > 0 && { qualifications }), score };
}

function sideOfBaseline({ name, drill }: { readonly name: string; readonly drill: DrillBaseline }): ComparedSide {
  return { name, runs: drill.runs, verdicts: { held: drill.runs, broken: 0, inconclusive: 0 }, score: null };
}

function notesOf(sides: readonly Side[], baseline: DrillBaseline | undefined): ComparisonNote[] {
  const runs = sides.flatMap((side) => side.runs);
  const all = [...runs, ...(baseline ? [baseline] : [])];
  const measures = new Set(all.map(({ measure }) => measure));
  const environments = new Set(all.map(({ environment }) => environment));
  const incomplete = runs.filter(({ complete }) => !complete);
  return [
    ...(measures.size > 1 ? [{ code: "other-measure" as const }] : []),
    ...(environments.size > 1 ? [{ code: "environments" as const, environments: [...environments] }] : []),
    ...incomplete.map(({ run }) => ({ code: "incomplete" as const, run })),
  ];
}

interface Figures extends Sample {
  /** One for each value; a baseline keeps none. */
  readonly bars?: readonly Bar[];
  /** For an SLO: how often it had each verdict. */
  readonly verdicts: Readonly<Record<VerdictValue, number>> | null;
}

/** By kind, name and figure, as JSON. */
type Samples = ReadonlyMap<string, Figures>;

const exact = { plusMs: 0, minusMs: 0 };

function allSamples(runs: readonly RunSummary[]): Samples {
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

function baselineSamples(baseline: DrillBaseline): Samples {
  const ofSlos = Object.entries(baseline.times).flatMap(([slo, parts]) =>
    Object.entries(parts).map(([of, { ms, plusMinusMs }]) => [["slo", slo, of], ms, plusMinusMs] as const),
  );
  const ofSteps = stepsOf(baseline).map(
    ({ fault, step, ms }) => [["step", `${fault}: ${step}`, "longest"], ms, 0] as const,
  );
  return new Map(
    [...ofSlos, ...ofSteps].map(([key, values, plusMinus]) => [
      JSON.stringify(key),
      { values, plusMinus, verdicts: null },
    ]),
  );
}

/** Each recovery step's own duration, from a baseline or from runs of one drill. */
export function stepsOf(source: DrillBaseline | readonly Pick<RunSummary, "steps">[]): StepTimes[] {
  if ("times" in source)
    return Object.entries(source.steps ?? {}).flatMap(([fault, own]) =>
      Object.entries(own).map(([step, ms]) => ({ fault, step, ms })),
    );
  const steps = source.flatMap((run) => run.steps);
  const byStep = Map.groupBy(steps, ({ fault, step }) => JSON.stringify([fault, step]));
  return [...byStep.values()].map((own) => ({ fault: own[0]!.fault, step: own[0]!.step, ms: own.map(({ ms }) => ms) }));
}
