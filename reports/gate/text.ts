import type { ComparedTime, EndedRun, GateDrill, GateResult, PlannedRun } from "../../runner/campaigns/index.ts";
import { time } from "../../runner/core/durations.ts";
import { plainStyle, type Style } from "../format.ts";
import { indentedTable, paragraphs, sentenceLines, tableLines } from "../terminal/columns.ts";
import { grownInWords } from "../words/differences.ts";
import { visible, visibleMessage } from "../escaping/untrusted.ts";
import { baselineWords, comparedInWords, byEnding, gateLook, tallyOf, verdictOf, whyOf } from "../words/gate.ts";
import { healthCaveats } from "../words/health.ts";
import { retryWords } from "../words/retries.ts";
import { plainWords } from "../words/verdicts.ts";
import { fieldLines } from "../fields/render.ts";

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
  const why = sentenceLines(visibleMessage(verdictOf(ended).summary), undefined).join("\n");
  return `${style[colour](`${sign} ${label}`)}  ${visible(retryWords.name(nameOfRun(ended), ended.retry))}  ${style.faint(`${time(tookMs)}, ${done} of ${all}`)}  ${why}`;
}

/** The gate as a table, with the verdict last, where people look. */
export function gateText(result: GateResult, style: Style = plainStyle): string {
  const sections = [table(result, style), compared(result, style), lacking(result, style), verdict(result, style)];
  return paragraphs(sections.map((lines) => (lines.length > 0 ? [lines.join("\n").trimEnd()] : [])));
}

function table(result: GateResult, style: Style): string[] {
  const drills = [...new Set([...result.runs, ...result.notRun].map(({ drill }) => drill))];
  const runsOf = (drill: GateDrill): EndedRun[] => result.runs.filter((run) => run.drill === drill);
  const rows = drills.map((drill) => {
    const runs = runsOf(drill);
    const counts = byEnding(runs).map((one) => `${one.sign} ${one.runs} ${one.label}`);
    const notRun = result.notRun.filter((each) => each.drill === drill).length;
    const retried = result.retried.filter((each) => each.drill === drill).length;
    const worst = worstOf(runs);
    return [
      visible(drill.id),
      [
        ...counts,
        ...(retried > 0 ? [`↻ ${retried} retried`] : []),
        ...(notRun > 0 ? [`– ${notRun} not run`] : []),
      ].join(", "),
      runs.length === 0 ? "–" : time(runs.reduce((sum, { tookMs }) => sum + tookMs, 0) / runs.length),
      worst ? visibleMessage(verdictOf(worst).summary) : "",
    ];
  });
  const [head, ...lines] = tableLines(
    { heads: ["drill", "runs", "took", rows.some((row) => row[3]) ? "why" : ""], rows, spare: [[3, ""]] },
    style.columns,
  );
  return rows.length === 0
    ? []
    : [
        ...head!.map(style.faint),
        ...lines.flatMap((own, index) => [...own, ...explanation(runsOf(drills[index]!), style)]),
      ];
}

/** The first that didn't hold, or else the pass that proves the least. */
export function worstOf(runs: readonly EndedRun[]): EndedRun | undefined {
  const score = ({ judged }: EndedRun): number => judged?.score?.value ?? 0;
  return (
    runs.find(({ exitCode }) => exitCode !== 0) ??
    runs.find((run) => gateLook(run).tone !== "held") ??
    runs.toSorted((a, b) => score(a) - score(b))[0]
  );
}

/** The runs whose fields are shown: of each drill, the first with each exit code other than 0. */
export function explainedRuns({ runs }: Pick<GateResult, "runs">): EndedRun[] {
  const notPassed = runs.filter((run) => run.exitCode !== 0 && verdictOf(run).fields);
  return [...Map.groupBy(notPassed, ({ drill, exitCode }) => `${exitCode} ${drill.id}`).values()].map(
    ([first]) => first!,
  );
}

/** The fields below a drill's row, which has the sentence of its worst run. */
function explanation(runs: readonly EndedRun[], style: Style): string[] {
  return explainedRuns({ runs }).flatMap((run) => {
    const { summary, fields } = verdictOf(run);
    const title = `${gateLook(run).sign} ${visible(nameOfRun(run))}: ${visibleMessage(summary)}`;
    const isInRow = run === worstOf(runs);
    return [...(isInRow ? [] : sentenceLines(title, style.columns)), ...fieldLines(fields, style), ""];
  });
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

function lacking(result: GateResult, style: Style): string[] {
  const { notWhole } = result;
  return notWhole.length === 0
    ? healthCaveats(result).flatMap((line) => sentenceLines(`? ${visible(line)}`, style.columns))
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

export function signOfTime({ finding }: ComparedTime): string {
  return finding === "slower" ? "✗" : finding === "too few runs" ? "?" : "✓";
}

/** What became slower than the baseline by more than noise. */
export function slowerTimes({ comparison }: GateResult): readonly ComparedTime[] {
  return comparison?.times.filter(({ slower }) => slower) ?? [];
}
