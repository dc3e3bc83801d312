import { z } from "zod";
import { loadJsonDocument } from "../../scenarios/document.ts";
import { trackedDrill } from "../../scenarios/former-names.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { advice, hashOf, inKeyOrder } from "../core/index.ts";
import { withoutCredentials, maskedAsBefore } from "../environment/index.ts";
import { ownLengths, type JudgedRun } from "../judging/index.ts";
import { median, type Sample } from "./statistics.ts";

const time = z.strictObject({
  /** One per run, sorted, and rounded to what the error bars justify. */
  ms: z.array(z.number().min(0)).min(1),
  /** Their typical error. */
  plusMinusMs: z.number().min(0),
});

const drill = z.strictObject({
  drill: z.string(),
  environment: z.string(),
  firedrill: z.string(),
  /** Distinguishes the platform from others of the same name; older baselines don't have it. */
  platform: z.record(z.string(), z.string()).optional(),
  /** How it was measured: `measureOf`. */
  measure: z.string(),
  runs: z.int().min(1),
  /** By the SLO's name, then by figure. */
  times: z.record(z.string(), z.record(z.string(), time)),
  /** Each recovery step's own duration, by fault and step, sorted; used to name the step behind a slowdown. */
  steps: z.record(z.string(), z.record(z.string(), z.array(z.number().min(0)))).optional(),
  /** Why runs were accepted that wouldn't normally make a baseline, newest last. */
  accepted: z.array(z.strictObject({ on: z.string(), what: z.string(), why: z.string() })).optional(),
});

const baselineSchema = z.strictObject({ schemaVersion: z.literal(1), drills: z.record(z.string(), drill) });

/** Known-good recovery times, by the drill's id in the suite. */
export type Baseline = z.output<typeof baselineSchema>;
export type DrillBaseline = z.output<typeof drill>;

export function parseBaseline(text: string, file: string): Baseline {
  const remedy = `make one with: ${advice("baseline update")}`;
  return loadJsonDocument(text, file, { schema: baselineSchema, what: "the baseline" }, remedy);
}

/** Formatted for readable diffs: sorted keys, and each list of numbers on one line. Ends in a newline. */
export function printBaseline(baseline: Baseline): string {
  const text = JSON.stringify(inKeyOrder(baseline), null, 2);
  return `${text.replaceAll(/\[\s+([\d.,\s]+?)\s+\]/g, (_list, numbers: string) => `[${numbers.replaceAll(/\s+/g, " ")}]`)}\n`;
}

/** The name of the environment in a baseline: labs are alike, whatever they are called. */
export function environmentNameOf({ environment }: Pick<JudgedRun, "environment">): string {
  return environment.enter ? "lab" : environment.name;
}

/** Why the two can't be compared, if they are from different platforms; undefined if nothing suggests that. */
export function otherPlatform(
  before: Pick<DrillBaseline, "environment" | "platform">,
  now: Pick<DrillBaseline, "environment" | "platform">,
): NotCompared | undefined {
  if (before.environment !== now.environment)
    return { code: "other-platform", what: null, before: before.environment, now: now.environment };
  const [what] = Object.keys({ ...before.platform, ...now.platform }).filter(
    (key) => before.platform && now.platform && before.platform[key] !== now.platform[key],
  );
  return what === undefined
    ? undefined
    : { code: "other-platform", what, before: before.platform![what], now: now.platform![what] };
}

/** The baseline from a drill's held runs, of which there must be at least one. */
export function drillBaseline(runs: readonly JudgedRun[], measure: string): DrillBaseline {
  const first = runs[0]!;
  const samples = samplesOf(runs);
  const times: DrillBaseline["times"] = {};
  for (const { slo, of, sample } of samples) {
    if (!sample.values.every(Number.isFinite)) continue;
    const stepMs = stepOf(sample.plusMinus);
    (times[slo] ??= {})[of] = {
      ms: sample.values.map((value) => rounded(value, stepMs)).sort((a, b) => a - b),
      plusMinusMs: rounded(sample.plusMinus, stepMs),
    };
  }
  return {
    drill: first.run.drill,
    environment: environmentNameOf(first),
    firedrill: first.run.firedrillVersion,
    ...(first.run.platform && { platform: first.run.platform }),
    measure,
    runs: runs.length,
    times,
    ...stepTimes(runs),
  };
}

/** Rounded to 100 ms: they only serve to explain a slowdown. */
function stepTimes(runs: readonly JudgedRun[]): Pick<DrillBaseline, "steps"> {
  const steps: NonNullable<DrillBaseline["steps"]> = {};
  for (const { fault, step, ms } of runs.flatMap(({ waterfall }) => ownLengths(waterfall)))
    ((steps[fault] ??= {})[step] ??= []).push(rounded(ms, 100));
  for (const own of Object.values(steps)) for (const ms of Object.values(own)) ms.sort((a, b) => a - b);
  return Object.keys(steps).length === 0 ? {} : { steps };
}

interface NamedSample {
  readonly slo: string;
  readonly of: string;
  readonly sample: Sample;
}

/** The times of each SLO over several runs of one drill; runs that didn't measure a time are left out of it. */
export function samplesOf(runs: readonly JudgedRun[]): NamedSample[] {
  const times = runs
    .flatMap(({ slos }) => slos)
    .flatMap(({ name, slo, times = [] }) => times.map((time) => ({ ...time, slo: slo.formerly ?? name })));
  return [...Map.groupBy(times, ({ slo, of }) => JSON.stringify([slo, of])).values()].map((own) => {
    const { slo, of } = own[0]!;
    const errors = own
      .filter(({ length, bestMs }) => Number.isFinite(length.max) && Number.isFinite(bestMs))
      .map(({ length, bestMs }) => Math.max(0, length.max - bestMs));
    return { slo, of, sample: { values: own.map(({ bestMs }) => bestMs), plusMinus: median(errors) } };
  });
}

/**
 * The rounding step for figures with this error: 10 ms for 27 ms, 100 ms for 250 ms. At least a tenth of a millisecond.
 */
export function stepOf(plusMinusMs: number): number {
  return Math.max(0.1, 10 ** Math.floor(Math.log10(Math.max(plusMinusMs, 0.1))));
}

/** Avoids floating-point noise. */
export function rounded(value: number, stepMs: number): number {
  return Number.isFinite(value) ? Number((Math.round(value / stepMs) * stepMs).toFixed(1)) : value;
}

/**
 * A fingerprint of how a drill measures, in twelve hex digits: its faults, probes, intervals and the subject of each
 * SLO, but no limits or descriptions. Runs with the same one can be compared. Optional probes don't count, as they come
 * and go with the environment. Nor do credentials, so a new key changes nothing.
 *
 * @param drill as it is recorded, with a digest in place of its other private values
 */
export function measureOf(drill: Scenario): string {
  return measureAsGiven(withoutCredentials(drill));
}

/** What the baselines of earlier versions have for this drill, as they masked fewer of its values, or none. */
export function formerMeasuresOf(drill: Scenario): string[] {
  return [drill, maskedAsBefore(drill), withoutCredentials(drill)].map(measureAsGiven);
}

function measureAsGiven(drill: Scenario): string {
  const { probes, load, baseline, faults, respond = [], slos, recovery } = trackedDrill(drill);
  const what = slos
    .filter(({ probe }) => !probes[probe]?.optional)
    .map(({ name, probe, from, during, latency }) => ({
      name,
      probe,
      from,
      during,
      parts: latency && Object.keys(latency).sort(),
    }));
  const measured = {
    probes: Object.fromEntries(Object.entries(probes).filter(([, { optional }]) => !optional)),
    load,
    baseline: baseline.for,
    faults,
    ...(respond.length > 0 && { respond }),
    slos: what,
    stableFor: recovery.stableFor,
  };
  return fingerprintOf(measured);
}

/** Stored baselines and runs have `connection: keep-alive` where today's default is `mixed`; both count as the same. */
export function fingerprintOf(parts: object): string {
  const text = JSON.stringify(parts, (key, value) =>
    key === "connection" && value === "mixed" ? "keep-alive" : value,
  );
  return hashOf(JSON.parse(text)).slice(0, 12);
}

export type NotCompared =
  | { readonly code: "not-measured" | "not-in-baseline" | "other-measure" }
  /** `what`: the id that differs, such as `etcd cluster`; null if it is the environment's name. */
  | {
      readonly code: "other-platform";
      readonly what: string | null;
      readonly before: string | undefined;
      readonly now: string | undefined;
    };
