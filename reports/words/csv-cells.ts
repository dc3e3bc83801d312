import { visible } from "./untrusted.ts";

/** A line of CSV after RFC 4180. Cells with text from outside go through {@link csvText}. */
export function csvLine(cells: readonly string[]): string {
  return `${cells.join(",")}\r\n`;
}

/** In quotes where it has to be; what a spreadsheet would take for a formula begins with an apostrophe. */
export function csvText(words: string): string {
  const shown = visible(words);
  const inert = /^\s*[=+\-@\uff1d\uff0b\uff0d\uff20]/.test(shown) ? `'${shown}` : shown;
  return /[",]|^\s|\s$/.test(inert) ? `"${inert.replaceAll('"', '""')}"` : inert;
}
