import type { EndedRun, GateResult, PlannedRun } from "../../runner/campaigns/index.ts";
import { time } from "../../runner/core/durations.ts";
import { plainStyle, type Style } from "../format.ts";
import { indentedTable, sentenceLines, tableLines } from "../words/columns.ts";
import { grownInWords } from "../words/differences.ts";
import { visible, visibleMessage } from "../words/untrusted.ts";
import {
  baselineWords,
  comparedInWords,
  byEnding,
  gateLook,
  signOfTime,
  slowerTimes,
  tallyOf,
  whyOf,
} from "../words/gate.ts";
import { retryWords } from "../words/retries.ts";
import { plainWords } from "../words/verdicts.ts";

/** `etcd-leader-loss 2/10`. */
export function nameOfRun({ drill, round }: PlannedRun): string {
  return drill.repeat === 1 ? drill.id : `${drill.id} ${round}/${drill.repeat}`;
}

export function retriedLine(spoiled: EndedRun): string {
  return retryWords.retried(nameOfRun(spoiled), whyOf(spoiled));
}

/** One line for a finished run. */
export function endedLine(ended: EndedRun, done: number, all: number, style: Style = plainStyle): string {
  const { tookMs } = ended;
  const { sign, label, colour } = gateLook(ended);
  const why = whyOf(ended);
  return `${style[colour](`${sign} ${label}`)}  ${visible(retryWords.name(nameOfRun(ended), ended.retry))}  ${style.faint(`${time(tookMs)}, ${done} of ${all}`)}${why === "" ? "" : `  ${sentenceLines(visibleMessage(why), undefined).join("\n")}`}`;
}

/** The gate as a table, with the verdict last, where people look. */
export function gateText(result: GateResult, style: Style = plainStyle): string {
  const sections = [table(result, style), compared(result, style), lacking(result, style), verdict(result, style)];
  return `${sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join("\n"))
    .join("\n\n")}\n`;
}

function table(result: GateResult, style: Style): string[] {
  const drills = [...new Set([...result.runs, ...result.notRun].map(({ drill }) => drill))];
  const rows = drills.map((drill) => {
    const runs = result.runs.filter((run) => run.drill === drill);
    const counts = byEnding(runs).map((one) => `${one.sign} ${one.runs} ${one.label}`);
    const notRun = result.notRun.filter((each) => each.drill === drill).length;
    const retried = result.retried.filter((each) => each.drill === drill).length;
    const worst = runs.find(({ exitCode }) => exitCode !== 0);
    return [
      visible(drill.id),
      [
        ...counts,
        ...(retried > 0 ? [`↻ ${retried} retried`] : []),
        ...(notRun > 0 ? [`– ${notRun} not run`] : []),
      ].join(", "),
      runs.length === 0 ? "–" : time(runs.reduce((sum, { tookMs }) => sum + tookMs, 0) / runs.length),
      worst ? visibleMessage(whyOf(worst)) : "",
    ];
  });
  const [head, ...lines] = tableLines(
    { heads: ["drill", "runs", "took", rows.some((row) => row[3]) ? "why" : ""], rows, spare: [[3, ""]] },
    style.columns,
  );
  return rows.length === 0 ? [] : [...head!.map(style.faint), ...lines.flat()];
}

function compared({ comparison }: GateResult, style: Style): string[] {
  if (!comparison) return [];
  const rows = comparison.times.map((time) => [
    signOfTime(time),
    visible(time.drill),
    visible(`${time.slo} (${time.of})`),
    comparedInWords(time),
  ]);
  return [
    style.strong(`Beside the baseline (${visible(comparison.baseline)})`),
    ...tableLines({ rows, spare: [[3, ""]] }, style.columns).flat(),
    ...comparison.grown.flatMap((step) =>
      indentedTable({ rows: [[`${visible(step.drill)}: ${grownInWords(step)}`]] }, style.columns),
    ),
    ...comparison.missing.flatMap(({ drill, why, remedy }) =>
      sentenceLines(`? ${visible(baselineWords.notCompared(drill, why, remedy))}`, style.columns),
    ),
  ];
}

function lacking({ notWhole }: GateResult, style: Style): string[] {
  return notWhole.length === 0
    ? []
    : [
        style.broken(plainWords.unhealthy),
        ...indentedTable({ rows: notWhole.map((line) => [visibleMessage(line)]) }, style.columns),
      ];
}

function verdict(result: GateResult, style: Style): string[] {
  const { exitCode, headline, notRun } = result;
  const { sign, colour } = gateLook(result);
  const slower = slowerTimes(result).length;
  return [
    ...result.notes.flatMap((note) => sentenceLines(visibleMessage(note), style.columns)),
    ...result.retried.flatMap((run) => sentenceLines(`↻ ${visible(retriedLine(run))}`, style.columns)),
    `${tallyOf(result)}${slower > 0 ? `, ${slower} slower than the baseline` : ""}`,
    ...(notRun.length > 0
      ? sentenceLines(
          `${visible(notRun.map(nameOfRun).join(", "))}: not run, as ${visible(notRun[0]!.why)}`,
          style.columns,
        )
      : []),
    ...sentenceLines(`${sign} ${visibleMessage(headline)} (exit ${exitCode})`, style.columns).map((line) =>
      style[colour](line),
    ),
  ];
}
