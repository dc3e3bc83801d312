// A verdict's fields in each medium. Every report uses these; Slack's are in runner/notifying/slack.ts.
import type { VerdictFields } from "../../runner/judging/index.ts";
import { plainStyle, type Style } from "../format.ts";
import { figures, html, type Markup } from "../page/markup.ts";
import { sentenceLines } from "../terminal/columns.ts";
import { commandBlock, escaped, fitting, mostCharacters } from "../escaping/markdown.ts";
import { visible, visibleMessage } from "../escaping/untrusted.ts";
import { briefLines, fieldsOf } from "../words/verdict/fields.ts";

const labelWidth = 12;

/** Two indented columns of text. A command is never wrapped. */
export function fieldLines(
  fields: VerdictFields | undefined,
  { columns, faint }: Style = plainStyle,
  maxLines = briefLines,
): string[] {
  const width = columns && columns - labelWidth - 4;
  return fieldsOf(fields, maxLines).flatMap(({ label, items }) =>
    items
      .flatMap(({ text, commands }) => [
        ...(text === ""
          ? []
          : sentenceLines(visibleMessage(text), width).map((line, index) => (index > 0 ? `  ${line}` : line))),
        ...commands.map((command) => `${text === "" ? "" : "  "}${visible(command)}`),
      ])
      .map((line, index) => `  ${index === 0 ? faint(label.padEnd(labelWidth)) : " ".repeat(labelWidth)}${line}`),
  );
}

export function fieldList(fields: VerdictFields | undefined, maxLines = briefLines): Markup | null {
  const all = fieldsOf(fields, maxLines);
  if (all.length === 0) return null;
  return html`<dl class="fields">${all.map(
    ({ label, items }) =>
      html`<div><dt>${label}</dt>${items.map(
        ({ text, commands }) =>
          html`<dd>${figures(text)}${commands.map((command) => html`<code class="paste">${command}</code>`)}</dd>`,
      )}</div>`,
  )}</dl>`;
}

/** One run among many on a page: its sentence and its fields, which are usually folded if it held. */
export function verdictInRow(sentence: string, fields: VerdictFields | undefined, isFolded: boolean): Markup {
  const list = fieldList(fields);
  return list && isFolded
    ? html`<details class="in-row"><summary>${figures(sentence)}</summary>${list}</details>`
    : html`<div class="in-row"><p>${figures(sentence)}</p>${list}</div>`;
}

const maxFieldBytes = 3_000;

/** A list item for each field, with a nested list if it has several lines. */
export function fieldMarkdown(fields: VerdictFields | undefined, maxLines = briefLines): string {
  return fieldsOf(fields, maxLines)
    .map(({ label, items }) => {
      const isNested = items.length > 1;
      const lines = items.map(({ text, commands }) =>
        [
          escaped(text, mostCharacters.sentence),
          ...(commands.length > 0 ? commandBlock(commands).split("\n") : []),
        ].join(isNested ? "\n    " : "\n  "),
      );
      const { shown, more } = fitting(lines, maxFieldBytes);
      const all = [...shown, ...(more > 0 ? ["… more in report.json"] : [])];
      return `- **${label}:**${all.map((line) => `${isNested ? "\n  - " : " "}${line}`).join("")}`;
    })
    .join("\n");
}
