import { closingLines } from "../../reports/words/day-lines.ts";
import type { JudgedDay } from "../../runner/campaigns/index.ts";
import { shellWords } from "../terminal/shell-words.ts";
import { visibleLines } from "../terminal/visible-lines.ts";

/**
 * The short text that a day ends with, and where the rest is. Ends in a newline.
 *
 * @param folder of the day
 */
export function closingText(day: JudgedDay, folder: string, paths: readonly string[]): string {
  const lines = ["", ...closingLines(day, shellWords(["firedrill", "gameday", "run", "--resume", folder])), ...paths];
  return `${visibleLines(lines.join("\n"))}\n`;
}
