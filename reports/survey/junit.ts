import type { SurveyCell, SurveyResult, SurveyService } from "../../runner/campaigns/index.ts";
import { cellPasses } from "../../runner/core/survey-cells.ts";
import { plainStyle } from "../format.ts";
import { junitDocument, retriedCase, type TestCase, type TestSuite } from "../junit.ts";
import { retryWords } from "../words/retries.ts";
import { askedLines } from "../words/survey-requests.ts";
import {
  cellDescription,
  cellTitle,
  surveyAlarm,
  surveyHeadline,
  surveyTitle,
  surveyWarnings,
  surveyWords,
} from "../words/survey.ts";
import { isSelected, isWeakness } from "../data/survey-cells.ts";
import { findingLines, type Finding } from "./findings.ts";
import { cellsByService, findingsOf, surveyLook } from "./view.ts";

/** A test suite for each service with a test for each cell, and one for the survey itself. */
export function surveyJunit(result: SurveyResult): string {
  const findings = Map.groupBy(findingsOf(result), ({ service }) => service);
  const suites = cellsByService(result).map(({ service, cells }): TestSuite => {
    const own = findings.get(service.id) ?? [];
    const cases = cells.filter(isSelected).map((cell) =>
      testOf(
        service,
        cell,
        own.filter(({ cellIds }) => cellIds.includes(cell.id)),
      ),
    );
    return {
      name: service.id,
      startedAt: result.startedAt,
      tookMs: cases.reduce((sum, { tookMs }) => sum + tookMs, 0),
      properties: [
        ["measures", service.measures],
        ["asked", askedLines(service, cells).join("; ")],
      ],
      cases,
    };
  });
  return junitDocument([...suites, surveySuite(result)]);
}

function testOf(service: SurveyService, cell: SurveyCell, findings: readonly Finding[]): TestCase {
  const { state, tookMs = 0 } = cell;
  const test = { name: cellTitle(cell, service), className: service.id, tookMs };
  if (state === "held") return test;
  // CI counts a skipped test as passed, so a cell that should have run is an error instead.
  const kind = isWeakness(cell) ? "failure" : cellPasses(cell) ? "skipped" : "error";
  const text = findings.flatMap((finding) => findingLines(finding, plainStyle)).join("\n");
  return { ...test, outcome: { kind, type: state, message: cellDescription(cell), text } };
}

function surveySuite(result: SurveyResult): TestSuite {
  const { startedAt, exitCode, firedrillVersion, cells, unfinished, stopped, unread } = result;
  const [headline, alarm] = [surveyHeadline(result), surveyAlarm(result)];
  const warnings = [...(alarm ? [alarm.title, ...alarm.lines] : []), ...surveyWarnings({ ...result, retried: [] })];
  const hasGaps = alarm !== undefined || unfinished || stopped !== undefined || unread.length > 0;
  const isComplete = !hasGaps && (surveyLook(result).value === "held" || cells.some(isWeakness));
  const outcome = {
    kind: "error",
    type: "incomplete",
    message: warnings[0] ?? headline,
    text: warnings.join("\n"),
  } as const;
  return {
    name: surveyTitle(result),
    startedAt,
    tookMs: 0,
    properties: [
      ["exit code", String(exitCode)],
      ["headline", headline],
      ["firedrill", firedrillVersion],
    ],
    cases: [
      { name: surveyWords.wholeTest, className: "survey", tookMs: 0, ...(!isComplete && { outcome }) },
      ...(result.retried ?? []).map(({ cell, retry, why }) =>
        retriedCase(cell, "survey", retry, retryWords.retried(cell, why)),
      ),
    ],
  };
}
