import { plainStyle } from "../../reports/format.ts";
import { historyText } from "../../reports/past/history-text.ts";
import { sentenceLines } from "../../reports/terminal/columns.ts";
import { statusWords } from "../../reports/words/status.ts";
import { realClock } from "../../runner/core/index.ts";
import { listingOf, type Filter, type ListedRun } from "../../runner/history/index.ts";
import { styleFor } from "./judged-run.ts";
import { isPlainTerminal, mask } from "../terminal/output.ts";

const redrawMs = 500;
const plainEveryMs = 5_000;
const defaultRows = 24;

export interface JudgingProgress {
  /** @param runs those that this version has judged so far, newest first */
  update(runs: readonly ListedRun[], done: number, total: number): Promise<void>;
  /** Erases what was drawn. */
  clear(): void;
}

/**
 * Shows on a terminal how many runs are judged, below as many of the newest as fit on the screen. It stays silent for
 * a short wait.
 *
 * @param preview which runs to list meanwhile; none without it
 * @param environment lists only this one's runs
 */
export function judgingProgress(out: NodeJS.WriteStream, preview?: Filter, environment?: string): JudgingProgress {
  const draw = redrawing(out);
  let dueMs: number | undefined;
  let updates = 0;
  return {
    async update(runs, done, total) {
      // Leaves room for a blank line, the progress and the cursor.
      const height = Math.max(0, (out.rows || defaultRows) - 3);
      const hasFirstScreen = ++updates === height;
      dueMs ??= realClock.now() + redrawMs;
      if (!hasFirstScreen && realClock.now() < dueMs) return;
      const status = statusWords.judging(done, total);
      if (isPlainTerminal(process.env)) {
        dueMs = realClock.now() + plainEveryMs;
        out.write(`${status}\n`);
        return;
      }
      const style = (await styleFor(out)) ?? plainStyle;
      const footer = sentenceLines(status, style.columns).map(style.faint);
      const own = runs.filter(({ summary }) => environment === undefined || summary.environment === environment);
      const newest = preview ? listingOf(own, {}, preview).runs.slice(0, height) : [];
      // An area's score depends on runs that aren't judged yet.
      const table = historyText({ runs: newest, areas: [], campaigns: [], odd: [] }, style).trimEnd().split("\n");
      const above = newest.length === 0 ? [] : [...table.slice(0, Math.max(0, height + 1 - footer.length)), ""];
      draw(mask.text(`${[...above, ...footer].join("\n")}\n`));
      dueMs = realClock.now() + redrawMs;
    },
    clear: () => draw(""),
  };
}

/**
 * Each text replaces the one before. Not with log-update, whose Unicode tables take as long to load as four runs to
 * judge: these lines already fit, and with wrapping turned off, wide characters can't add a row.
 */
function redrawing(out: NodeJS.WriteStream): (text: string) => void {
  let rows = 0;
  return (text) => {
    const erase = rows > 0 ? `\r\u001B[${rows}A\u001B[J` : "";
    out.write(erase + (text && `\u001B[?7l${text}\u001B[?7h`));
    rows = text.split("\n").length - 1;
  };
}
