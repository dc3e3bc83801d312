import type { Evidence } from "../../runner/campaigns/index.ts";
import { csvLine, csvText } from "../escaping/untrusted.ts";
import { sparedByZone } from "../words/spared.ts";
import { weaknessLines } from "../words/differences.ts";
import { approvedBy, drillFileOf, ranBy, recordOf, subjectText } from "../words/evidence.ts";
import { fieldLabels } from "../words/verdict/fields.ts";
import type { VerdictFields } from "../../runner/judging/index.ts";

const fieldHeads = Object.values(fieldLabels).map((label) => label.toLowerCase());

function fieldCells(fields: VerdictFields = {}): string[] {
  return Object.keys(fieldLabels).map((key) => fields[key as keyof VerdictFields]?.join("; ") ?? "");
}

/** One line per test, for spreadsheets. */
export function testsCsv({ runs }: Evidence): string {
  const head = [
    "run",
    "drill",
    "title",
    "environment",
    "scope",
    "started",
    "ended",
    "verdict",
    "headline",
    "broken",
    "run by",
    "drill file",
    "plan",
    "approved by",
    "record",
    "journal sha256",
    "not hit",
    "subject",
    ...fieldHeads,
  ];
  return [
    csvLine(head),
    ...runs.map((run) =>
      csvLine(
        [
          run.run,
          run.drill,
          run.title,
          run.environment,
          run.scope.join("; "),
          run.startedAt,
          run.endedAt,
          run.verdict,
          run.headline,
          run.faults.map(({ says }) => says).join("; "),
          ranBy(run),
          drillFileOf(run),
          run.planHash ?? "",
          approvedBy(run),
          recordOf(run),
          run.record.sha256,
          sparedByZone(run).join("; "),
          subjectText(run.subject),
          ...fieldCells(run.fields),
        ].map(csvText),
      ),
    ),
  ].join("");
}

/** One line per finding, for spreadsheets and issue trackers. */
export function findingsCsv({ findings }: Evidence): string {
  return [
    csvLine([
      "state",
      "drill",
      "environment",
      "what",
      "found",
      "found in run",
      "times seen",
      "last seen in run",
      "held",
      "held in run",
      "subject",
      ...fieldHeads,
    ]),
    ...findings.map(({ state, drill, environment, broken, headline, fields, found, times, last, retest, subject }) =>
      csvLine(
        [
          state,
          drill,
          environment,
          weaknessLines({ broken }).join("; ") || headline,
          found.at,
          found.run,
          String(times),
          last.run,
          retest?.at ?? "",
          retest?.run ?? "",
          subjectText(subject),
          ...fieldCells(fields),
        ].map(csvText),
      ),
    ),
  ].join("");
}
