import { join } from "node:path";
import { trendPage } from "../../reports/past/trend-page.ts";
import { trendText } from "../../reports/past/trend-text.ts";
import { trendOf } from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import { partsOfRunName } from "../../runner/journal/index.ts";
import { visibleLines } from "../terminal/visible-lines.ts";
import { readRuns } from "./read-runs.ts";
import { show } from "./shown.ts";
import type { OptionsOf } from "../options.ts";
import type { history } from "./command.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { nearest } from "../../scenarios/problem.ts";

/**
 * `firedrill history --trend`: how long recovery took, over all runs of a drill in a folder.
 *
 * @param drill its name, as it is in the journal
 * @returns 0, whatever the runs' verdicts
 * @throws ExpectedError when there is no run of it
 */
export async function trendCommand(
  drill: string,
  { out, json = false, html = false }: OptionsOf<typeof history>,
): Promise<number> {
  // A run that was named by hand may be of any drill.
  const { runs, odd } = await readRuns(out, (folder) => folder.includes(`-${drill}-`) || !partsOfRunName(folder));
  for (const { folder, why } of odd) process.stderr.write(`${visibleLines(`${folder} is left out: ${why}`)}\n`);
  const own = runs.filter(({ summary }) => summary.drill === drill);
  if (own.length === 0) {
    const near = nearest(
      drill,
      (await runNames(out)).flatMap((name) => partsOfRunName(name)?.drill ?? []),
    );
    const hint = near && near !== drill ? `did you mean ${near}?` : "firedrill history lists the existing runs";
    throw new ExpectedError(`there is no run of ${drill} in ${out}; ${hint}`);
  }
  const trend = trendOf(
    drill,
    own.map(({ summary }) => summary),
  );
  await show({ data: trend, path: join(out, trendFileName(drill)), page: trendPage, text: trendText }, { json, html });
  return exitCodes.held;
}

/** A drill's name may come from anybody's journal, so the file name must not escape the folder. */
export function trendFileName(drill: string): string {
  return `trend-${encodeURIComponent(drill)}.html`;
}
