import type { SurveyPlan, SurveyResult } from "../../runner/campaigns/index.ts";
import { listed } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { plainStyle, type Style } from "../format.ts";
import { paragraphs, sentenceLines, tableLines } from "../terminal/columns.ts";
import { cut } from "../data/cut.ts";
import { candidateHeads, candidateRows, dependencyWarnings } from "../words/survey-dependencies.ts";
import { measureNotes } from "../words/survey-requests.ts";
import {
  cellTally,
  dependencyHeads,
  dependencyRow,
  planSummary,
  surveyAlarm,
  surveyHeadline,
  surveyTitle,
  surveyWarnings,
  surveyWords,
  planWarnings,
} from "../words/survey.ts";
import { cellWarnings } from "../words/survey-progress.ts";
import { zoneNotes } from "../words/survey-zones.ts";
import { visible, visibleMessage } from "../escaping/untrusted.ts";
import { findingLines, type Finding } from "./findings.ts";
import { gridLines, type Grid } from "./grid.ts";
import {
  dependenciesOf,
  findingsOf,
  gridNotes,
  planGrids,
  resultGrids,
  servicesByCause,
  skipsOf,
  surveyLook,
  type ServiceFinding,
} from "./view.ts";

/** The page has the rest. */
const max = { rows: 40, findings: 25, reasons: 10, dependencies: 40 };
/** With more findings, the table has scrolled off the screen. */
const maxFindingsWithoutRecap = 2;

/** The table, what didn't run, and each cause with its fix. The last lines sum it up, since people look there. */
export function surveyText(result: SurveyResult, style: Style = plainStyle): string {
  const findings = findingsOf(result);
  const grids = resultGrids(result);
  return paragraphs([
    ...grids.map((grid) => shortGrid(grid, style)),
    wrapped(gridNotes(result, grids), style, "faint"),
    dependencyLines(result, style),
    ...firstFindings(skipsOf(result), max.reasons, "reason", style),
    ...firstFindings(findings, max.findings, "finding", style),
    findings.length > maxFindingsWithoutRecap ? recap(findings, style) : [],
    ending(result, style),
  ]);
}

/** Every cell with its duration, however many there are, since one confirmation covers them all. */
export function surveyPlanText(plan: SurveyPlan, style: Style = plainStyle): string {
  const outages = plan.cells.filter(({ forecast, skipped }) => forecast && !skipped).map(({ id }) => id);
  return paragraphs([
    wrapped([surveyTitle(plan)], style, "strong"),
    ...planGrids(plan).map((grid) => gridLines(grid, style)),
    candidateLines(plan, style),
    wrapped([...zoneNotes(plan), ...measureNotes(plan)], style, "faint"),
    ...skipsOf(plan).map((skip) => findingLines(skip, style)),
    [
      ...wrapped([...planWarnings(plan), ...cellWarnings(plan)], style, "inconclusive"),
      ...wrapped(outages.length > 0 ? [surveyWords.plannedOutages(outages)] : [], style, "broken"),
      ...wrapped(dependencyWarnings(plan), style, "broken"),
      ...wrapped([planSummary(plan)], style, "strong"),
    ],
  ]);
}

function shortGrid(grid: Grid, style: Style): string[] {
  const rows = grid.rows.filter(
    ({ isBroken, cells }) =>
      isBroken ||
      cells.length === 0 ||
      cells.some((cell) => !cell || !["held", "lossy", "qualified"].includes(cell.tone)),
  );
  const hidden = grid.rows.length - rows.length;
  if (grid.rows.length <= max.rows || hidden === 0) return gridLines(grid, style);
  return [...(rows.length > 0 ? gridLines({ ...grid, rows }, style) : []), surveyWords.allHeld(hidden)];
}

function firstFindings(findings: readonly Finding[], limit: number, noun: string, style: Style): string[][] {
  const { shown, more } = cut(findings, limit);
  return [...shown.map((finding) => findingLines(finding, style)), more > 0 ? [surveyWords.more(more, noun)] : []];
}

function candidateLines(plan: SurveyPlan, { columns }: Style): string[] {
  if (plan.dependencySearch?.candidates.length === 0) return [surveyWords.noDependencies(plan)];
  const rows = candidateRows(plan).map((row) => row.map(visible));
  return rows.length === 0 ? [] : tableLines({ heads: candidateHeads, rows }, columns).flat();
}

function dependencyLines(result: SurveyResult, style: Style): string[] {
  if (result.dependencies?.length === 0) return [surveyWords.noDependencies(result)];
  const { shown, more } = cut(dependenciesOf(result), max.dependencies);
  if (shown.length === 0) return [];
  const rows = shown.map((dependency) => dependencyRow(dependency).map(visible));
  const spare = [5, 4, 3].map((column) => [column, `${dependencyHeads[column]}:`] as const);
  const [head, ...lines] = tableLines({ heads: dependencyHeads, rows, spare }, style.columns);
  return [
    ...head!.map((line) => style.faint(line)),
    ...lines.flat(),
    ...(more > 0 ? [surveyWords.more(more, "row")] : []),
  ];
}

function recap(findings: readonly ServiceFinding[], { columns }: Style): string[] {
  const rows = servicesByCause(findings).map(([label, services]) => [label, visible(listed(services, 2))]);
  return tableLines({ rows }, columns).flat();
}

function ending(result: SurveyResult, style: Style): string[] {
  const { cells, tookMs, exitCode } = result;
  const { sign, colour } = surveyLook(result);
  const alarm = surveyAlarm(result);
  const tally = cellTally(cells);
  return [
    ...wrapped(tally ? [`${tally}, in ${roughTime(tookMs)}`] : [], style, "faint"),
    ...wrapped(surveyWarnings(result), style, "inconclusive"),
    ...wrapped([`${sign} ${surveyHeadline(result)} (exit ${exitCode})`], style, colour),
    ...wrapped(alarm ? [`${alarm.title}:`, ...alarm.lines] : [], style, "broken"),
  ];
}

function wrapped(sentences: readonly string[], style: Style, look: Exclude<keyof Style, "columns">): string[] {
  return sentences
    .flatMap((text) => sentenceLines(visibleMessage(text), style.columns))
    .map((line) => style[look](line));
}
