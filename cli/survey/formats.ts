import { join } from "node:path";
import { surveyJunit } from "../../reports/survey/junit.ts";
import { surveyMarkdown } from "../../reports/survey/markdown.ts";
import { surveyPage } from "../../reports/survey/page.ts";
import { surveyText } from "../../reports/survey/text.ts";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { reportCampaign } from "../results/campaign.ts";
import { readSurvey, surveyFile } from "../results/survey-record.ts";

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
  const result = readSurvey(folder);
  const page = join(folder, "survey.html");
  return reportCampaign({ kind: "survey", result, page, text: surveyText, formats: surveyFormats }, format, out);
}
