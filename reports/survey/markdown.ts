import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { roughTime } from "../../runner/core/durations.ts";
import {
  cellTally,
  dependencyHeads,
  dependencyRow,
  surveyAlarm,
  surveyHeadline,
  surveyTitle,
  surveyWarnings,
  surveyWords,
} from "../words/survey.ts";
import { utcOf } from "../words/times.ts";
import { escaped, fitting, mostCharacters, table } from "../escaping/markdown.ts";
import { findingMarkdown, type Finding } from "./findings.ts";
import { gridMarkdown } from "./grid.ts";
import { dependenciesOf, findingsOf, gridNotes, resultGrids, skipsOf, surveyLook } from "./view.ts";

/** Together they fit in a comment on GitHub, which takes 65,536 characters. */
const maxBytes = { grids: 21_000, findings: 22_000, skips: 5_000, dependencies: 7_000, notes: 2_000 };
const rest = "on the survey's page";

/** A survey for a pull request or a job's summary, with the verdict first. */
export function surveyMarkdown(result: SurveyResult): string {
  const alarm = surveyAlarm(result);
  const grids = resultGrids(result);
  const dependencies = dependenciesOf(result).map((one) => dependencyRow(one).map((text) => escaped(text)));
  const blocks = [
    `## ${surveyLook(result).sign} ${escaped(surveyTitle(result))}`,
    ...(alarm ? [`> **${alarm.title}**`, ...notes(alarm.lines)] : []),
    `**${escaped(surveyHeadline(result), mostCharacters.sentence)}**`,
    ...notes(surveyWarnings(result)),
    [
      cellTally(result.cells),
      roughTime(result.tookMs),
      escaped(utcOf(result.startedAt)),
      `exit code ${result.exitCode}`,
    ]
      .filter(Boolean)
      .join(" · "),
    ...grids.map((grid) => gridMarkdown(grid, maxBytes.grids / grids.length, rest)),
    ...notes(gridNotes(result, grids)),
    ...section("Causes and fixes", findingsOf(result), maxBytes.findings, "finding"),
    result.dependencies && `### Dependencies\n\n${table(dependencyHeads, dependencies, maxBytes.dependencies, rest)}`,
    ...section("Not run", skipsOf(result), maxBytes.skips, "reason"),
  ];
  return `${blocks.filter(Boolean).join("\n\n")}\n`;
}

function notes(sentences: readonly string[]): string[] {
  return limited(
    sentences.map((text) => escaped(text, mostCharacters.sentence)),
    maxBytes.notes,
    "note",
  );
}

function section(title: string, findings: readonly Finding[], limitBytes: number, noun: string): string[] {
  return findings.length === 0 ? [] : [`### ${title}`, ...limited(findings.map(findingMarkdown), limitBytes, noun)];
}

function limited(blocks: readonly string[], limitBytes: number, noun: string): string[] {
  const { shown, more } = fitting(blocks, limitBytes);
  return [...shown, ...(more > 0 ? [surveyWords.more(more, noun)] : [])];
}
