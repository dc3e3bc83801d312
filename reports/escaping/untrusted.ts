import { commandLines, messageParts } from "../../runner/core/command-lines.ts";

/**
 * Invisible characters that affect the text around them: controls, line and paragraph separators, bidirectional marks,
 * zero-width characters, byte order marks, lone surrogates, tags.
 */
const unseen =
  // oxlint-disable-next-line no-control-regex -- control characters are what this is about
  /[\u0000-\u001f\u007f-\u009f\u00ad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]|\p{Surrogate}|[\u{e0000}-\u{e007f}]/gu;

/**
 * Makes untrusted text safe for one line: line breaks become spaces, and characters that could reorder or hide text are
 * spelled out (`\u202e`). Apply the format's own escaping afterwards.
 */
export function visible(text: string): string {
  if (!text.includes("\n\t")) return inOneLine(text);
  const parts = messageParts(text).map((part) => [part.text, part.commands.join("; ")].filter(Boolean).join(" "));
  return inOneLine(parts.join("; "));
}

/** The same for a message, whose commands keep their own lines. */
export function visibleMessage(message: string): string {
  return messageParts(message)
    .map(({ text, commands }) => inOneLine(text) + commandLines(...commands.map(inOneLine)))
    .join("");
}

function inOneLine(text: string): string {
  return text
    .replaceAll(/\s*[\r\n]+\s*/g, " ")
    .replaceAll("\t", " ")
    .replaceAll(unseen, spelled);
}

/** The same for a JSON text, where a reversed name could deceive a reader too. */
export function visibleJson(json: string): string {
  return json.replaceAll(unseen, (character) => (character === "\n" ? character : spelled(character)));
}

function spelled(character: string): string {
  return [...Array(character.length).keys()]
    .map((index) => `\\u${character.charCodeAt(index).toString(16).padStart(4, "0")}`)
    .join("");
}

export function csvLine(cells: readonly string[]): string {
  return `${cells.join(",")}\r\n`;
}

/** Quotes as needed, and puts an apostrophe before anything that a spreadsheet would read as a formula. */
export function csvText(words: string): string {
  const shown = visible(words);
  const inert = /^\s*[=+\-@\uff1d\uff0b\uff0d\uff20]/.test(shown) ? `'${shown}` : shown;
  return /[",]|^\s|\s$/.test(inert) ? `"${inert.replaceAll('"', '""')}"` : inert;
}
