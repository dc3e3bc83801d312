// What is wrong and how to fix it, for the terminal, a page and Markdown. Commands are never wrapped or shortened.
import type { Style } from "../format.ts";
import { figures, html, name, type Markup } from "../page/markup.ts";
import { sentenceLines } from "../terminal/columns.ts";
import { retryWords } from "../words/retries.ts";
import { commandBlock, escaped, mostCharacters } from "../escaping/markdown.ts";
import { visible, visibleMessage } from "../escaping/untrusted.ts";
import { anchorOf, copyable, searchable } from "./controls.ts";
import { cellMarkup, type GridCell, type Tone } from "./grid.ts";
import { fieldLines, fieldMarkdown, verdictInRow } from "../fields/render.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";

export interface Finding {
  /** Its id on the page. */
  readonly anchor: string;
  readonly tone: Tone;
  readonly summary: string;
  /** Where it was seen. */
  readonly cells: readonly GridCell[];
  /** Of the runs that showed it. A page folds all but the first. */
  readonly verdicts?: readonly Pick<JudgedRun["verdict"], "summary" | "fields">[];
  readonly evidence: readonly string[];
  readonly steps: readonly Step[];
  /** What else the search finds it by. */
  readonly keywords: readonly string[];
}

export interface Step {
  readonly label: "fix" | "yaml" | "check" | "allow";
  readonly advice?: string | undefined;
  /** For `yaml`, the lines of a manifest. */
  readonly commands: readonly string[];
}

/** @param run the folder of the run that a retry replaced, beside the page's own */
export function retryFinding(called: string, run: string, why: string, keywords: readonly string[] = []): Finding {
  const href = `../${encodeURIComponent(run.toWellFormed())}/report.html`;
  return {
    anchor: anchorOf("retry", run),
    tone: "not-run",
    summary: retryWords.retried(called, why),
    cells: [{ tone: "not-run", label: `↻ ${run}`, href }],
    evidence: [],
    steps: [],
    keywords,
  };
}

const indent = "  check   ".length;

export function findingLines({ summary, verdicts = [], evidence, steps, tone }: Finding, style: Style): string[] {
  const { columns, strong, faint } = style;
  const wrapped = (text: string): string[] =>
    sentenceLines(visibleMessage(text), columns && Math.max(10, columns - indent));
  const labelled = (label: string, lines: readonly string[]): string[] =>
    lines.map((line, at) => (at === 0 ? faint(`  ${label}`.padEnd(indent)) : " ".repeat(indent)) + line);
  return [
    ...sentenceLines(visibleMessage(summary), columns).map((line) => (tone === "not-run" ? line : strong(line))),
    ...verdicts.flatMap((one) => [
      ...labelled("seen", wrapped(one.summary)),
      ...labelled(
        "",
        fieldLines(one.fields, { ...style, ...(columns && { columns: columns - indent + 2 }) }).map((line) =>
          line.slice(2),
        ),
      ),
    ]),
    ...labelled(tone === "not-run" ? "cells" : "seen", evidence.flatMap(wrapped)),
    ...steps.flatMap(({ label, advice, commands }) =>
      labelled(label, [...(advice === undefined ? [] : wrapped(advice)), ...commands.map(visible)]),
    ),
  ];
}

export function findingMarkdown({ summary, verdicts = [], evidence, steps }: Finding): string {
  const safe = (text: string): string => escaped(text, mostCharacters.sentence).trim();
  return [
    `**${safe(summary)}**`,
    ...verdicts.flatMap((one) => [safe(one.summary), fieldMarkdown(one.fields)]),
    evidence.map((line) => `- ${safe(line)}`).join("\n"),
    ...steps.flatMap(({ label, advice = "", commands }) => [
      `_${label}:_ ${safe(advice)}`.trimEnd(),
      commands.length > 0 && commandBlock(commands, label === "yaml" ? "yaml" : "sh"),
    ]),
  ]
    .filter(Boolean)
    .join("\n\n");
}

/** With more than this many, each is folded to one line. */
const maxUnfolded = 10;
const maxUnfoldedLength = 600;

export function findingsMarkup(findings: readonly Finding[]): Markup {
  // The anchor is inside the fold, which a browser then opens when a link to it is followed.
  return html`<div class="findings">${findings.map(
    ({ anchor, tone, summary, cells, verdicts = [], evidence, steps, keywords }) =>
      html`<details class="finding ${tone}"${searchable([summary, ...keywords], tone === "broken" || tone === "predicted")}${findings.length <= maxUnfolded && evidence.join("").length <= maxUnfoldedLength && html` open=""`}>
<summary>${figures(summary)}</summary><div id="${anchor}">
${cells.length > 0 && html`<p class="where">${cells.map(cellMarkup)}</p>`}
${verdicts.map((one, index) => verdictInRow(one.summary, one.fields, index > 0))}
${evidence.length > 0 && html`<ul>${evidence.map((line) => html`<li>${figures(line)}</li>`)}</ul>`}
${steps.length > 0 && html`<dl>${steps.map(({ label, advice, commands }) => html`<dt>${label}</dt><dd>${advice !== undefined && html`<p>${name(advice)}</p>`}${commands.length > 0 && copyable(commands)}</dd>`)}</dl>`}</div></details>\n`,
  )}</div>`;
}
