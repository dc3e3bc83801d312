import { existsSync, readFileSync, statSync } from "node:fs";
import { dayReasons } from "../../reports/words/day-lines.ts";
import { outsideHours } from "../../runner/planning/index.ts";
import { readGameday } from "../../scenarios/gameday.ts";
import { ScenarioError } from "../../scenarios/problem.ts";

/**
 * A day keeps the plan that it began with, but a blackout that is added to its file still stops it.
 *
 * @returns a function that says why the file, as it is by then, forbids a drill at a given time
 */
export function watchHours(file: string): (span: { wallMs: number; takesMs: number }) => Promise<string[]> {
  // A pipe can't be read again.
  const textNow = (): string | undefined =>
    existsSync(file) && statSync(file).isFile() ? readFileSync(file, "utf8") : undefined;
  const original = textNow();
  return async (span) => {
    const text = textNow();
    if (text === undefined) return [];
    try {
      return outsideHours(await readGameday(file), span).map((reason) => dayReasons.forbiddenByEdit(file, reason));
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      // A resumed day doesn't need its file to be valid.
      if (text === original) return [];
      return [dayReasons.invalidAfterEdit(file, error.message)];
    }
  };
}
