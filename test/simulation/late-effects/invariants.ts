import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import type { Lived } from "../live.ts";
import type { Span } from "../truth.ts";

/** The truth about a life's late effects. */
export interface LateTruth {
  /** What was still in motion when the run ended. */
  readonly pending: readonly string[];
  /** The rest is read once the platform is at rest. */
  readonly lostWrites: number;
  readonly failovers: number;
  /** When each worker was down or cut off. */
  readonly absences: ReadonlyMap<string, readonly Span[]>;
}

export function holdsOnlyAtRest({ late }: Lived, run: JudgedRun | undefined): string[] {
  return late && run?.verdict.value === "held" ? late.pending.map((what) => `it is held while ${what}`) : [];
}

export function countsLostWrites({ late }: Lived, run: JudgedRun | undefined): string[] {
  if (!late || !run) return [];
  return run.slos
    .filter(({ slo, verdict }) => slo.lossless && verdict === (late.lostWrites > 0 ? "held" : "broken"))
    .map(({ name, verdict }) => `“${name}” is ${verdict}, and at rest ${late.lostWrites} acknowledged writes are lost`);
}

export function holdsOnlyAfterFailover({ late, scenario }: Lived, run: JudgedRun | undefined): string[] {
  if (late?.failovers !== 0 || run?.verdict.value !== "held") return [];
  return scenario.faults
    .filter((fault) => fault.select?.role === "primary" && fault.for !== undefined)
    .map(({ id }) => `it is held, and no replica took over while fault ${id} kept the primary away`);
}

/** In a life with slow injections, all faults are due at once, and each has a worker to itself. */
export function overlapsFaults({ life, late, scenario: { faults } }: Lived, run: JudgedRun | undefined): string[] {
  if (!late || !life.platform.lateEffects?.injectionsMs || run?.verdict.value !== "held") return [];
  const spans = faults.map(({ select }) => late.absences.get(select!.names![0]!)![0] ?? { fromMs: 0, toMs: 0 });
  const togetherMs = Math.min(...spans.map(({ toMs }) => toMs)) - Math.max(...spans.map(({ fromMs }) => fromMs));
  const wantedMs = Math.min(...faults.map((fault) => fault.for!));
  return Math.round(togetherMs) < wantedMs
    ? [`it is held, and its faults were in force together for ${Math.max(0, togetherMs).toFixed(0)} of ${wantedMs} ms`]
    : [];
}
