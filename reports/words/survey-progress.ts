/** What a survey says while it runs, and about how to go on. */
import type { SurveyPlan, SurveyResult } from "../../runner/campaigns/index.ts";
import { count, listed, listedInProse } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { planSummary, skipWords, surveyTitle, planWarnings } from "./survey.ts";
import { isSelected } from "../data/survey-cells.ts";
import { zoneNotes } from "./survey-zones.ts";
import { visible } from "../escaping/untrusted.ts";
import { quoted } from "../../scenarios/shell.ts";

export const progressWords = {
  inLab: (file: string) =>
    `There is no ${file} here, so this surveys three demo services in a temporary lab. It takes a few minutes.`,
  afterLab: `That was a temporary lab, so these fixes are not for your cluster.
  to try them      firedrill lab up --demo, then firedrill survey --lab lab --namespace demo
  your services    firedrill init --namespace <name>, then firedrill survey`,
  toRun: (command: string) => `Nothing was touched. To run it: ${command}`,

  started: (plan: SurveyPlan, withinMs: number | undefined, page: string, resume: string | undefined) =>
    [
      `${surveyTitle(plan)}: ${planSummary(plan)}${withinMs === undefined ? "" : ` It stops after ${time(withinMs)}.`}`,
      `Results so far: ${page}`,
      ...(resume === undefined ? [] : [`If it is interrupted, continue with: ${resume}`]),
    ].join("\n"),

  settling: (service: string) => `Waiting for ${service} to recover from its last cell.`,
  resumed: (survey: string, kept: number, outdated: readonly string[]) =>
    `Continuing ${survey}, and keeping ${count(kept, "result")}.${outdated.length > 0 ? ` Running again, as the service may have changed: ${listedInProse(outdated)}.` : ""}`,
  toResume: ({ exitCode }: SurveyResult, command: string) =>
    `${exitCode === 6 ? "Once the platform is healthy, run" : "To run"} the cells that have no verdict yet: ${command}`,

  noCauses: (cell: string, why: string) => `warning: the cause of ${cell} could not be looked up: ${why}`,
  noFingerprint: (service: string, why: string) =>
    `warning: ${service} could not be read, so --resume won't keep its result: ${why}`,
};

const writtenBy = "Written by: ";
const leftOut = ({ cells }: SurveyPlan) => cells.filter((cell) => cell.skipped && isSelected(cell));

/** The names of those that a saved suite reads, each with its masked value. */
type Variables = ReadonlyMap<string, string>;

function variableLines(variables: Variables): string[] {
  if (variables.size === 0) return [];
  return [
    "The suite holds no private values. Before you run it, set these variables, with the real values in place of ***:",
    ...[...variables].map(([name, shown]) => `  ${name}=${quoted(shown)}`),
  ];
}

export const savedWords = {
  writtenBy: `${writtenBy}firedrill survey`,
  header: (plan: SurveyPlan, command: string, gate: string, variables: Variables): string[] =>
    [
      `${writtenBy}${command}`,
      `To run it:  ${gate}`,
      ...variableLines(variables),
      "It doesn't cover services that are added later, so save it again then. That overwrites your edits.",
      ...planWarnings(plan),
      ...zoneNotes(plan),
      ...(leftOut(plan).length > 0 ? ["The gate passes without these cells, which are left out:"] : []),
      ...leftOut(plan).map(({ id, skipped }) => `  ${id}: ${skipWords(skipped!).reason}`),
    ].map(visible),
  saved(path: string, plan: SurveyPlan, gate: string, variables: Variables): string {
    const drills = count(plan.cells.filter(({ entry }) => entry).length, "drill");
    const missing = leftOut(plan).length;
    return `Wrote ${drills} to ${path}.${missing > 0 ? ` It leaves out ${count(missing, "cell")}, which its header lists.` : ""}\n${[...variableLines(variables), progressWords.toRun(gate)].join("\n")}`;
  },
};

/** Each warning once, with the cells that it is about. */
export function cellWarnings({ cells }: SurveyPlan): string[] {
  const pairs = cells.flatMap(({ id, warnings = [] }) => warnings.map((warning) => ({ id, warning })));
  return [...Map.groupBy(pairs, ({ warning }) => warning)].map(
    ([warning, same]) => `In ${listed(same.map(({ id }) => id))}, ${warning}`,
  );
}
