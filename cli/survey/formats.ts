import { basename, join } from "node:path";
import { surveyJunit } from "../../reports/survey/junit.ts";
import { surveyMarkdown } from "../../reports/survey/markdown.ts";
import { surveyPage } from "../../reports/survey/page.ts";
import { surveyText } from "../../reports/survey/text.ts";
import type { SurveyCell, SurveyResult } from "../../runner/campaigns/index.ts";
import { reportCampaign } from "../results/campaign.ts";
import { readSurvey, surveyFile } from "../results/survey-record.ts";
import { isRunId } from "../../runner/journal/index.ts";
import { judgedRun } from "../results/judged-run.ts";

/** The files in a survey's folder, under the names that `report --format` has for them. */
export const surveyFormats = [
  { name: "json", file: surveyFile, render: (result: SurveyResult) => `${JSON.stringify(result, null, 2)}\n` },
  { name: "html", file: "survey.html", render: surveyPage },
  { name: "markdown", file: "survey.md", render: surveyMarkdown },
  { name: "junit", file: "survey.xml", render: surveyJunit },
];

/** `firedrill report` for a survey's folder. Returns the survey's exit code. */
export async function reportSurvey(
  folder: string,
  format: string | undefined,
  out: string | undefined,
): Promise<number> {
  const stored = readSurvey(folder);
  const cells = [];
  for (const cell of stored.cells) cells.push(format === "json" ? cell : await withFields(cell, folder));
  const result = { ...stored, cells };
  const page = join(folder, "survey.html");
  return reportCampaign({ kind: "survey", result, page, text: surveyText, formats: surveyFormats }, format, out);
}

/** Earlier versions stored no fields. They come from the run's journal, if that is there and has the cell's verdict. */
async function withFields(cell: SurveyCell, folder: string): Promise<SurveyCell> {
  const run = basename(cell.run ?? "");
  if (cell.fields || cell.headline === undefined || !isRunId(run)) return cell;
  const { verdict } = (await judgedRun(join(folder, "..", run))) ?? {};
  return verdict?.value === cell.state ? { ...cell, headline: verdict.summary, fields: verdict.fields } : cell;
}
