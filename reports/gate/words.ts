import type { ComparedTime, EndedRun, GateResult } from "../../runner/campaigns/index.ts";
import { time } from "../../runner/core/durations.ts";
import { differenceInWords } from "../words/differences.ts";
import { endWords, lastWordsOf } from "../words/gate.ts";
import { exitMeaning } from "../words/verdicts.ts";

export function signOf(exitCode: number): string {
  if (exitCode === 0) return "✓";
  return exitCode === 4 || exitCode === 3 ? "?" : "✗";
}

export function wordOf(exitCode: number): string {
  return endWords[exitCode] ?? `exit code ${exitCode}`;
}

/** Why a run ended as it did; empty if it held. */
export function whyOf(ended: EndedRun): string {
  const { exitCode, judged } = ended;
  if (exitCode === 0) return "";
  if (judged && judged.verdict.exitCode === exitCode) return judged.verdict.summary;
  return lastWordsOf(ended) || exitMeaning(exitCode);
}

/** `4.20 s, was 3.10 s: slower by 1.1 s (900 ms to 1.3 s)`. */
export function comparedInWords(compared: ComparedTime): string {
  return `${time(compared.nowMs)}, was ${time(compared.beforeMs)}: ${differenceInWords(compared, compared.nowRuns)}`;
}

export function signOfTime({ finding }: ComparedTime): string {
  return finding === "slower" ? "✗" : finding === "too few runs" ? "?" : "✓";
}

export function slowerTimes({ comparison }: GateResult): readonly ComparedTime[] {
  return comparison?.times.filter(({ slower }) => slower) ?? [];
}

/** Worst first: `1 broken, 3 held, 2 not run`. */
export function tallyOf({ runs, notRun }: GateResult): string {
  const codes = [...new Set(runs.map(({ exitCode }) => exitCode))].sort(
    (a, b) => Number(a === 0) - Number(b === 0) || b - a,
  );
  const parts = codes.map((code) => `${runs.filter(({ exitCode }) => exitCode === code).length} ${wordOf(code)}`);
  return [...parts, ...(notRun.length > 0 ? [`${notRun.length} not run`] : [])].join(", ") || "nothing to run";
}
