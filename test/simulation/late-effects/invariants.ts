import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { isFair } from "../life.ts";
import type { Lived } from "../live.ts";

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

/** A fault waits a minute for the others, and some of that goes to planning them. */
const bridgedMs = 50_000;

/**
 * Faults that are due together were so for their time: in every held run, and in any other unless something prevents it.
 * In a life with slow injections, all are due at once, and each has a worker to itself.
 */
export function overlapsFaults({ life, late, scenario: { faults } }: Lived, run: JudgedRun | undefined): string[] {
  const delaysMs = life.platform.lateEffects?.injectionsMs;
  if (!late || !delaysMs || !run || faults.some(({ repeat }) => repeat !== undefined)) return [];
  const isUnhindered =
    isFair(life) &&
    life.accidents.length === 0 &&
    delaysMs.reduce((sum, ms) => sum + ms) < bridgedMs &&
    // Its group may replace a stopped machine.
    faults.every(({ kind }) => kind !== "instance-stop");
  if (!isUnhindered && run.verdict.value !== "held") return [];
  const spans = faults.map(({ select }) => late.absences.get(select!.names![0]!)![0] ?? { fromMs: 0, toMs: 0 });
  const togetherMs = Math.min(...spans.map(({ toMs }) => toMs)) - Math.max(...spans.map(({ fromMs }) => fromMs));
  const wantedMs = Math.min(...faults.map((fault) => fault.for!));
  const toleratedMs = isUnhindered ? 1 : Math.max(1_000, wantedMs / 10);
  return togetherMs < wantedMs - toleratedMs
    ? [
        `it is ${run.verdict.value}, and its faults were in force together for ${Math.max(0, togetherMs).toFixed(0)} of ${wantedMs} ms`,
      ]
    : [];
}
