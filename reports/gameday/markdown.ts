import type { DayDrill, JudgedDay } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import {
  nobodyAsked,
  answersText,
  dayEnd,
  dayExit,
  dayHeadline,
  dayDetails,
  dayFooter,
  dayLook,
  drillSays,
  drillState,
  drillLook,
  keptFrom,
  leftBroken,
  momentTime,
  reportLink,
  recoverDrill,
} from "../words/day.ts";
import { code, codeBlock, escaped, fitting, mostCharacters, table, textBlock } from "../escaping/markdown.ts";
import { nothing } from "../words/times.ts";
import { alarmWords, plainWords } from "../words/verdicts.ts";
import { signs } from "../words/looks.ts";
import { fieldMarkdown } from "../fields/render.ts";

/** Long days are cut here; the day's journal has all of it. */
const mostBytes = { drills: 12_000, objectives: 20_000, timeline: 60_000 };

/**
 * The report of a game day; all outside text is escaped.
 *
 * @param written what people wrote below {@link keptFrom} in the previous report; blank fields by default
 */
export function dayMarkdown(day: JudgedDay, written?: string): string {
  const parts = [
    warning(day),
    `# ${dayLook(day).sign} Game day: ${escaped(day.day.title)}`,
    `**${escaped(dayHeadline(day), mostCharacters.sentence)}** Exit code ${day.exitCode} (${dayExit(day)}).`,
    ending(day),
    about(day),
    "## Drills",
    drills(day),
    "## Minutes",
    timeline(day),
    ...day.drills.flatMap(objectives),
    ...(day.announcement === null ? [] : ["## Announcement", textBlock(day.announcement)]),
    "## Run it again",
    codeBlock(day.day.command),
    keptFrom,
  ];
  return `${parts.filter((part) => part !== "").join("\n\n")}\n${written ?? `\n${blank}`}`;
}

const blank = `## Findings

1.
2.
3.

## Action items

| what | who | by when |
| --- | --- | --- |
|  |  |  |
|  |  |  |
|  |  |  |
`;

function warning(day: JudgedDay): string {
  const left = leftBroken(day);
  if (left.length === 0) return "";
  const lines = left.map(
    ({ planned, runId }) => `> - ${escaped(planned.title)}: ${alarmWords.byHand(code(recoverDrill(runId))).join("")}`,
  );
  return ["> [!CAUTION]", `> **${alarmWords.title}:**`, ...lines].join("\n");
}

function ending(day: JudgedDay): string {
  const end = dayEnd(day);
  return end === null ? "" : `> ${escaped(end, mostCharacters.sentence)}`;
}

function about(day: JudgedDay): string {
  const lines = [...dayDetails(day), ...(day.day.unattended ? [nobodyAsked] : []), dayFooter(day)];
  return lines.map((line) => `- ${escaped(line, mostCharacters.sentence)}`).join("\n");
}

function drills(day: JudgedDay): string {
  const rows = day.drills.map((drill) => [
    String(drill.number),
    drill.state === "run" ? `${drillLook(drill).sign} ${drillState(drill)}` : drillState(drill),
    `${escaped(drill.planned.title)} ${code(drill.planned.drill)}${drill.planned.drawnBy === null ? "" : `, drawn by ${code(drill.planned.drawnBy)}`}`,
    escaped(drillSays(drill), mostCharacters.sentence),
    escaped(answersText(drill) ?? nothing, mostCharacters.sentence),
    link(drill),
  ]);
  return table(["", "verdict", "drill", "outcome", "go or no-go", "report"], rows, mostBytes.drills);
}

function link(drill: DayDrill): string {
  const target = reportLink(drill);
  return target === null ? nothing : `[report](${target})`;
}

function objectives(drill: DayDrill): string[] {
  if (!drill.run) return [];
  const rows = drill.run.slos.map(({ verdict, name, objective, measured, margin, reason }) => [
    `${signs[verdict]} ${verdict}`,
    escaped(name),
    escaped(objective),
    escaped(measured),
    escaped(margin === "" ? nothing : margin),
    escaped(reason),
  ]);
  return [
    `## ${drill.number}. ${escaped(drill.planned.title)}`,
    escaped(drillSays(drill), mostCharacters.sentence),
    fieldMarkdown(drill.run.verdict.fields),
    rows.length === 0 ? "" : table(["", "SLO", "limit", "measured", "margin", "why"], rows, mostBytes.objectives),
  ];
}

function timeline(day: JudgedDay): string {
  const lines = day.timeline.map(
    (moment) => `- ${momentTime(moment)} ${escaped(moment.text, mostCharacters.sentence)}`,
  );
  const { shown, more } = fitting(lines, mostBytes.timeline);
  return [
    plainWords.utc,
    "",
    ...shown,
    ...(more === 0 ? [] : [`- … and ${count(more, "more line")}, in day.ndjson`]),
  ].join("\n");
}
