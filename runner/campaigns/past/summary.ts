import type { Bar, WellAgain } from "../../core/index.ts";
import {
  ownLengths,
  type JudgedRun,
  type JudgedSlo,
  type OwnLength,
  type Recovery,
  type Score,
  type VerdictValue,
} from "../../judging/index.ts";
import { environmentNameOf } from "../gate/baseline.ts";
import { measureOf } from "../gate/measure.ts";

/** What is kept of a run to list it beside others, and to compare it with them. Plain data; lengths in milliseconds. */
export interface RunSummary {
  readonly run: string;
  readonly drill: string;
  readonly title: string;
  readonly tags: readonly string[];
  readonly environment: string;
  /** Distinguishes the platform from others of the same name; left out if unknown. */
  readonly platform?: Readonly<Record<string, string>>;
  /** A fingerprint of how it measured: runs with the same one can be compared. */
  readonly measure: string;
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  /** It is still running, so these results are partial. */
  readonly running?: true;
  readonly tookMs: number;
  readonly verdict: VerdictValue;
  readonly exitCode: number;
  readonly headline: string;
  readonly score: Score;
  /** It ran to completion and broke something, so its measurements can be compared. */
  readonly complete: boolean;
  /** Whether etcd was to keep its quorum, by the plan's sum; left out where there was none. */
  readonly keepsQuorum?: boolean;
  readonly slos: readonly SummedSlo[];
  /** What each step of the recovery took by itself. */
  readonly steps: readonly OwnLength[];
  /** Of a drill with responses. */
  readonly responses?: {
    readonly leftOut: boolean;
    /** Like {@link measure}, but ignoring responses: it matches runs with responses to runs without. */
    readonly measure: string;
    readonly well: readonly WellAgain[];
  };
  /** Until the last of its targets was whole again; null when one was not, or none was down. */
  readonly recovery: SummedTime | null;
}

export interface SummedSlo {
  readonly name: string;
  readonly verdict: VerdictValue;
  readonly measured: string;
  /** The part of its limit that was used; null not known. */
  readonly used: number | null;
  readonly times: readonly (SummedTime & { readonly of: string; readonly limitMs: number | null })[];
}

export interface SummedTime {
  /** The best single figure; infinite for what had not ended. */
  readonly ms: number;
  /** How far from it the truth may be, upwards. */
  readonly plusMs: number;
  /** And downwards. */
  readonly minusMs: number;
}

/** Pure. */
export function summaryOf(judged: JudgedRun): RunSummary {
  const { run, verdict, score, slos, waterfall, faults, responses, scenario, plan } = judged;
  return {
    run: run.id,
    drill: run.drill,
    title: run.title,
    tags: run.tags,
    environment: environmentNameOf(judged),
    ...(run.platform && { platform: run.platform }),
    measure: measureOf(scenario),
    startedAt: run.startedAt,
    tookMs: run.endMs - run.startMs,
    verdict: verdict.value,
    exitCode: verdict.exitCode,
    headline: verdict.headline,
    score,
    complete: run.outcome === "finished" && faults.some(({ injectedMs }) => injectedMs !== null),
    ...(plan?.quorum && { keepsQuorum: plan.quorum.holds }),
    slos: slos.map(summedSlo),
    steps: ownLengths(waterfall),
    recovery: lastBack(waterfall),
    ...(responses && {
      responses: { leftOut: responses.leftOut, measure: measureOf({ ...scenario, respond: [] }), well: responses.well },
    }),
  };
}

function summedSlo({ name, verdict, measured, used, times = [], slo }: JudgedSlo): SummedSlo {
  return {
    name: slo.formerly ?? name,
    verdict,
    measured,
    used,
    times: times.map(({ of, length, bestMs }) => ({ of, limitMs: limitOf(slo, of), ...timeOf(length, bestMs) })),
  };
}

function limitOf({ longestOutage, recoversWithin, latency }: JudgedSlo["slo"], of: string): number | null {
  return longestOutage ?? recoversWithin ?? latency?.[of as keyof typeof latency] ?? null;
}

function timeOf({ min, max }: Bar, bestMs: number): SummedTime {
  const ends = Number.isFinite(bestMs);
  return {
    ms: bestMs,
    plusMs: ends && Number.isFinite(max) ? Math.max(0, max - bestMs) : 0,
    minusMs: ends && Number.isFinite(min) ? Math.max(0, bestMs - min) : 0,
  };
}

function lastBack(waterfall: readonly Recovery[]): SummedTime | null {
  const expected = waterfall.filter(({ forGood }) => forGood === undefined);
  const whole = expected.flatMap((one) => (one.whole ? [one.whole] : []));
  if (whole.length === 0 || whole.length < expected.length) return null;
  const last = whole.reduce((a, b) => (b.min + b.max > a.min + a.max ? b : a));
  return last.max === 0 ? null : timeOf(last, (last.min + last.max) / 2);
}
