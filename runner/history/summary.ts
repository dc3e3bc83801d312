import { numericLimit } from "../../scenarios/slo-forms.ts";
import { exitCodes, measuresRequests, probeTraits, type Bar, type WellAgain } from "../core/index.ts";
import {
  areaScores,
  ownLengths,
  type AreaScore,
  type JudgedRun,
  type JudgedSlo,
  type OwnLength,
  type Qualification,
  type Recovery,
  type Score,
  type VerdictFields,
  type VerdictValue,
} from "../judging/index.ts";
import { environmentNameOf, measureOf } from "./baseline.ts";
import { differences, median, tolerance, type Difference, type Sample } from "./statistics.ts";
import { askedOf, hitsIn, subjectKey, subjectLabels, subjectOf, type Hit, type Subject } from "./subject.ts";

/** Enough of a run to list and compare it. Plain data; durations in milliseconds. */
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
  readonly subject: Subject;
  /** A fingerprint of faults, probes and SLOs: a later run with the same one and the same subject is a retest. */
  readonly asked: string;
  readonly hits: readonly Hit[];
  /** An SLO is about requests or writes, and not just about replicas coming back. */
  readonly judgesTraffic: boolean;
  /** The gate, survey, game day or search that it was part of. */
  readonly campaign?: string;
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  /** It is still running, so these results are partial. */
  readonly running?: true;
  readonly tookMs: number;
  readonly verdict: VerdictValue;
  readonly qualifications?: readonly Qualification[] | undefined;
  readonly exitCode: number;
  readonly headline: string;
  /** Missing in what earlier versions have stored, whose headline says it all. */
  readonly fields?: VerdictFields | undefined;
  readonly score: Score;
  /** It ran to completion and broke something, so its measurements can be compared. */
  readonly complete: boolean;
  /** Whether the plan expected etcd to keep its quorum; omitted without etcd. */
  readonly keepsQuorum?: boolean;
  readonly slos: readonly SummedSlo[];
  /** Each recovery step's own duration. */
  readonly steps: readonly OwnLength[];
  /** Of a drill with responses. */
  readonly responses?: {
    readonly leftOut: boolean;
    /** Like {@link measure}, but ignoring responses: it matches runs with responses to runs without. */
    readonly measure: string;
    readonly well: readonly WellAgain[];
  };
  /** Until its last target was healthy again; null if one never was, or none was down. */
  readonly recovery: SummedTime | null;
}

export interface SummedSlo {
  readonly name: string;
  readonly verdict: VerdictValue;
  readonly measured: string;
  /** The share of its limit that was used; null if unknown. */
  readonly used: number | null;
  readonly times: readonly (SummedTime & { readonly of: string; readonly limitMs: number | null })[];
}

export interface SummedTime {
  /** The best estimate; infinite if it hadn't ended. */
  readonly ms: number;
  /** The error bar, above and below. */
  readonly plusMs: number;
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
    subject: subjectOf(judged),
    asked: askedOf(judged),
    hits: hitsIn(judged),
    judgesTraffic: slos.some((slo) => isAboutTraffic(slo, judged)),
    ...(run.campaign !== undefined && { campaign: run.campaign }),
    startedAt: run.startedAt,
    tookMs: run.endMs - run.startMs,
    verdict: verdict.value,
    ...(verdict.qualifications && { qualifications: verdict.qualifications }),
    exitCode: verdict.exitCode,
    headline: verdict.headline,
    ...(verdict.fields && { fields: verdict.fields }),
    score,
    complete: run.outcome === "finished" && !run.undoneEarly && faults.some(({ injectedMs }) => injectedMs !== null),
    ...(plan?.quorum && { keepsQuorum: plan.quorum.holds }),
    slos: slos.map(summedSlo),
    steps: ownLengths(waterfall),
    recovery: lastBack(waterfall),
    ...(responses && {
      responses: { leftOut: responses.leftOut, measure: measureOf({ ...scenario, respond: [] }), well: responses.well },
    }),
  };
}

function isAboutTraffic({ counts, probe, untilUndo, slo }: JudgedSlo, { probes }: JudgedRun): boolean {
  // An outage that only the undo ended shows no failover, nor does an SLO that lets every request fail.
  if (untilUndo || slo.availability === 0) return false;
  const { kind = "", wording } = probes.find(({ name }) => name === probe) ?? {};
  return counts === "requests" || measuresRequests({ ...probeTraits(kind), ...(wording && { wording }) });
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

function limitOf(slo: JudgedSlo["slo"], of: string): number | null {
  return numericLimit(slo) ?? slo.latency?.[of as keyof typeof slo.latency] ?? null;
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

export interface ListedRun {
  readonly summary: RunSummary;
  /** The name of its folder, in the folder of runs. */
  readonly folder: string;
  /** Whether `report.html` is there. */
  readonly hasPage: boolean;
  /** It was read from the store, and not from that folder. */
  readonly isStored?: true;
  /** What is wrong with its journal, one line each. */
  readonly problems: readonly string[];
}

/** A gate or a game day, whose runs have folders of their own. */
export interface ListedCampaign {
  readonly kind: "gate" | "survey" | "game day" | "margin";
  readonly folder: string;
  readonly says: string;
  /** Of a gate or a survey that has ended. */
  readonly exitCode?: number | undefined;
  /** The file name of its report, if any. */
  readonly page: string | null;
}

export interface Listing {
  /** Newest first. */
  readonly runs: readonly (ListedRun & { /** What it drilled. */ readonly label: string })[];
  readonly areas: readonly AreaScore[];
  /** Newest first. */
  readonly campaigns: readonly ListedCampaign[];
  /** Folders that aren't runs, or can't be read, each with the reason. */
  readonly odd: readonly { readonly folder: string; readonly why: string }[];
  /** Why runs in the store may be missing; absent if none are. */
  readonly incomplete?: string;
}

export interface Filter {
  readonly drill?: string;
  readonly verdict?: VerdictValue;
  /** Bounds on the start time, as Unix time; the upper one is exclusive. */
  readonly sinceMs?: number;
  readonly untilMs?: number;
}

/** The runs that match a filter, newest first. Pure. */
export function listingOf(
  runs: readonly ListedRun[],
  { odd = [], campaigns = [], incomplete }: Partial<Pick<Listing, "odd" | "campaigns" | "incomplete">>,
  { drill, verdict, sinceMs = -Infinity, untilMs = Infinity }: Filter,
): Listing {
  const shown = runs.filter(({ summary }) => {
    const beganMs = Date.parse(summary.startedAt);
    return (
      (drill === undefined || summary.drill === drill) &&
      (verdict === undefined || (summary.verdict === verdict && !summary.running)) &&
      beganMs >= sinceMs &&
      beganMs < untilMs
    );
  });
  const inOrder = shown.toSorted((a, b) => (a.summary.startedAt < b.summary.startedAt ? 1 : -1));
  const labelOf = subjectLabels(runs.map(({ summary }) => summary));
  return {
    runs: inOrder.map((run) => ({ ...run, label: labelOf(run.summary) })),
    areas: areaScores(
      inOrder.flatMap(({ summary }) => (summary.running ? [] : [summary])),
      subjectKey,
    ),
    campaigns: campaigns
      .filter((one) => verdict === undefined || hasVerdict(one, verdict, shown))
      .toSorted((a, b) => (a.folder < b.folder ? 1 : -1)),
    odd,
    ...(incomplete !== undefined && { incomplete }),
  };
}

/** One without a verdict of its own, such as a game day or an interrupted gate, has those of its runs. */
function hasVerdict(
  { folder, exitCode }: ListedCampaign,
  verdict: VerdictValue,
  matching: readonly ListedRun[],
): boolean {
  const own = (["held", "broken", "inconclusive"] as const).find((value) => exitCodes[value] === exitCode);
  return own ? own === verdict : matching.some(({ summary }) => summary.campaign === folder);
}

/** Recovery times over successive runs. */
export interface Trend extends Pick<Listing, "incomplete"> {
  readonly drill: string;
  readonly series: readonly TrendSeries[];
  /** How many runs are left out because they ended early or broke nothing. */
  readonly leftOut: number;
}

export interface TrendSeries {
  /** The SLO's name, or `last target whole again`. */
  readonly name: string;
  /** Which figure: `recovery`, `p99`. */
  readonly of: string;
  /** What was drilled, and where; absent if that is the same for all runs of the drill. */
  readonly subject?: string;
  /** By time, oldest first; at least one. */
  readonly points: readonly TrendPoint[];
  /** The newest runs compared with earlier ones; null if there are none. */
  readonly change: (Difference & { readonly newest: number; readonly before: number }) | null;
}

export interface TrendPoint extends SummedTime {
  readonly run: string;
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  readonly verdict: VerdictValue;
  readonly qualifications?: RunSummary["qualifications"];
  /** The limit at the time, if any. */
  readonly limitMs: number | null;
}

/** How many runs count as recent at most, and how many earlier ones they are compared with. */
const sizes = { newest: 5, before: 20 } as const;

/** The one series that doesn't belong to an SLO. */
// Not about a run: a name in baselines.
const wholeAgain = "the last target is healthy again";

/** A drill's SLO times and total recovery time over its runs, given in any order. Pure. */
export function trendOf(drill: string, runs: readonly RunSummary[]): Trend {
  const complete = runs.filter((run) => run.complete).toSorted((a, b) => (a.startedAt < b.startedAt ? -1 : 1));
  const series = new Map<string, { name: string; of: string; subject?: string; points: TrendPoint[] }>();
  const subjects = trendSubjects(complete);
  for (const [index, { run, startedAt, slos, recovery, verdict, qualifications }] of complete.entries()) {
    const subject = subjects[index];
    const add = (name: string, of: string, point: TrendPoint): void => {
      const key = JSON.stringify([subject, name, of]);
      const one = series.get(key) ?? { name, of, ...(subject && { subject }), points: [] };
      series.set(key, one);
      one.points.push({ ...point, ...(qualifications && { qualifications }) });
    };
    for (const slo of slos) {
      for (const { of, limitMs, ms, plusMs, minusMs } of slo.times)
        add(slo.name, of, { run, startedAt, verdict: slo.verdict, limitMs, ms, plusMs, minusMs });
    }
    if (recovery) add(wholeAgain, "recovery", { run, startedAt, verdict, limitMs: null, ...recovery });
  }
  const all = [...series.values()];
  const halves = all.map((one) => {
    const points = one.points.filter((point) => !isGuess(point));
    const from = points.length - Math.min(sizes.newest, Math.ceil(points.length / 2));
    return { newest: points.slice(from), before: points.slice(Math.max(0, from - sizes.before), from) };
  });
  const compared = halves.filter(({ before }) => before.length > 0);
  const found = differences(
    compared.map(({ newest, before }) => ({ now: sampleOf(newest), before: sampleOf(before), tolerated: tolerance })),
  );
  const changes = halves.map((half) => {
    const index = compared.indexOf(half);
    return index < 0 ? null : { ...found[index]!, newest: half.newest.length, before: half.before.length };
  });
  return {
    drill,
    series: all.map((one, index) => ({ ...one, change: changes[index]! })),
    leftOut: runs.length - complete.length,
  };
}

/** As after a stall, the time may be less than half of what was seen. One such outlier can hide a slowdown. */
function isGuess({ verdict, ms, minusMs }: TrendPoint): boolean {
  return verdict === "inconclusive" && minusMs > ms / 2;
}

/** A label for each run; none if they all drilled the same thing. */
function trendSubjects(runs: readonly RunSummary[]): string[] {
  const labelOf = subjectLabels(runs);
  const idsOf = ({ environment, platform = {} }: RunSummary): string =>
    environment === "lab" ? "" : Object.values(platform).join(" ");
  const places = [({ environment }: RunSummary) => environment, idsOf];
  const varying = places.filter((placeOf) => new Set(runs.map(placeOf).filter(Boolean)).size > 1);
  const labels = runs.map((run) =>
    [...varying.map((placeOf) => placeOf(run)), labelOf(run)].filter(Boolean).join(", "),
  );
  return new Set(labels).size > 1 ? labels : [];
}

function sampleOf(points: readonly TrendPoint[]): Sample {
  return { values: points.map(({ ms }) => ms), plusMinus: median(points.map(({ plusMs }) => plusMs)) };
}
