import { count } from "../../runner/core/counts.ts";
import { messageParts } from "../../runner/core/command-lines.ts";
import type { Cut } from "../data/cut.ts";
import { visible } from "./untrusted.ts";

export const mostCharacters = { cell: 160, sentence: 500, command: 1_000 };

export function details(summary: string, body: string): string {
  return `<details><summary>${summary}</summary>\n\n${body}\n\n</details>`;
}

/** A table whose cells are Markdown already; the rows that don't fit are counted. */
export function table(
  head: readonly string[],
  rows: readonly (readonly string[])[],
  limitBytes: number,
  rest = "in report.json",
): string {
  if (rows.length === 0) return "None.";
  const lineOf = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  const { shown, more } = fitting(rows.map(lineOf), limitBytes);
  const lines = [lineOf(head), lineOf(head.map(() => "---")), ...shown];
  return more === 0 ? lines.join("\n") : `${lines.join("\n")}\n\n… and ${count(more, "more row")}, ${rest}.`;
}

export function fitting(texts: readonly string[], limitBytes: number): Cut<string> {
  let sizeBytes = 0;
  const tooMuch = texts.findIndex((text) => (sizeBytes += Buffer.byteLength(text) + 2) > limitBytes);
  return tooMuch === -1 ? { shown: texts, more: 0 } : { shown: texts.slice(0, tooMuch), more: texts.length - tooMuch };
}

/**
 * Escapes text for Markdown and HTML, truncated and on one line of source, as a table's cell needs it. Its commands are
 * shown on their own lines.
 */
export function escaped(message: string, limit: number = mostCharacters.cell): string {
  return partsWithin(message, limit)
    .flatMap(({ text, commands }) => [inert(text), ...commands.map((command) => `<code>${inert(command)}</code>`)])
    .join("<br>");
}

/**
 * A message as Markdown paragraphs, with its commands in fenced blocks.
 *
 * @param indent goes before each line but the first, inside a list item or a quote
 * @param mark highlights the first paragraph
 */
export function paragraphs(message: string, limit: number, indent = "", mark = (text: string) => text): string {
  return partsWithin(message, limit)
    .flatMap(({ text, commands }, index) => [
      index === 0 ? mark(inert(text)) : inert(text),
      ...(commands.length > 0 ? [commandBlock(commands)] : []),
    ])
    .join("\n\n")
    .replaceAll(/\n(.*)/g, (_line, rest: string) => `\n${rest === "" ? indent.trimEnd() : indent}${rest}`);
}

const mostCommandBytes = 3_000;

/** Truncates the texts of a message. A command is never truncated: from the first that doesn't fit, the rest is left out. */
function partsWithin(message: string, limit: number): { text: string; commands: readonly string[] }[] {
  const parts = [];
  let roomBytes = mostCommandBytes;
  for (const { text, commands } of messageParts(message)) {
    const { shown, more } = fitting(commands.map(visible), roomBytes);
    parts.push({ text: short(text, limit), commands: shown });
    roomBytes -= Buffer.byteLength(text + shown.join("\n"));
    // Not about a run: it says where the text was cut.
    if (more > 0) return [...parts, { text: "… the remaining commands are in report.json.", commands: [] }];
  }
  return parts;
}

function inert(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll(/[\\`*_{}[\]()#!~$]/g, (character) => `\\${character}`)
    // Last, as the # of an entity must not be escaped. In code an @ mentions nobody; an entity keeps an address from
    // becoming a link.
    .replaceAll("|", "&#124;")
    .replaceAll("@", "<code>@</code>")
    .replaceAll("://", "&#58;//")
    .replaceAll(/(?<=www)\./gi, "&#46;");
}

/** Uses HTML, since a pipe or a backquote between backquotes would end the cell or the code. */
export function code(text: string): string {
  return `<code>${escaped(text)}</code>`;
}

/** A fenced block whose fence is longer than any run of backquotes in it. */
export function codeBlock(text: string): string {
  return fenced("sh", short(text, mostCharacters.command));
}

/** The same for commands that have to be pasted whole, however long they are. */
export function commandBlock(commands: readonly string[], language = "sh"): string {
  return fenced(language, commands.map(visible).join("\n"));
}

export function textBlock(text: string): string {
  return fenced(
    "text",
    text
      .split("\n")
      .map((line) => short(line, mostCharacters.command))
      .join("\n"),
  );
}

function fenced(language: string, content: string): string {
  const longest = Math.max(2, ...[...content.matchAll(/`+/g)].map((match) => match[0].length));
  const fence = "`".repeat(longest + 1);
  return `${fence}${language}\n${content}\n${fence}`;
}

function short(text: string, limit: number): string {
  const characters = [...visible(text)];
  return characters.length <= limit ? characters.join("") : `${characters.slice(0, limit - 1).join("")}…`;
}
