import { existsSync, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { historyText } from "../../reports/past/history-text.ts";
import { indexPage } from "../../reports/past/index-page.ts";
import { trendPage } from "../../reports/past/trend-page.ts";
import { trendText } from "../../reports/past/trend-text.ts";
import { recordWords } from "../../reports/words/evidence.ts";
import { listingOf, trendOf, type Filter, type Listing } from "../../runner/history/index.ts";
import { advice, exitCodes, ExpectedError, privateFolder } from "../../runner/core/index.ts";
import { partsOfRunName } from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { out as usualOut, type OptionsOf } from "../options.ts";
import { styleFor } from "../results/judged-run.ts";
import { noSuchFolder } from "../terminal/mistyped.ts";
import { print, printJson, warn, writing } from "../terminal/output.ts";
import type { history } from "./command.ts";
import { mayPass, momentOf } from "../results/read-runs.ts";
import { readTeamRuns } from "./team-runs.ts";
import type { Style } from "../../reports/format.ts";
import { saveRecord } from "../terminal/output-file.ts";

type Options = OptionsOf<typeof history>;

export async function historyCommand(options: Options): Promise<number> {
  const { out, drill, verdict, since, until, html } = options;
  const filter: Filter = {
    drill,
    verdict,
    sinceMs: since === undefined ? undefined : momentOf("--since", since),
    untilMs: until === undefined ? undefined : momentOf("--until", until),
  };
  const { runs, ...rest } = await readTeamRuns(options, mayPass(filter), html ? undefined : filter);
  const listing = listingOf(runs, rest, filter);
  const hint = drill !== undefined && listing.runs.length === 0 && (await drillMeant(drill, out));
  // Not about a run: bad input.
  if (hint) warn(`there is no run of ${drill} in ${out}; ${hint}`);
  if (out !== usualOut.default && runs.length === 0 && !existsSync(out)) warn(noSuchFolder(out, "--out").message);
  const trends = html ? await writeTrends(out, listing) : new Map<string, string>();
  return show(listing, options, { file: "index.html", page: (data) => indexPage(data, trends), text: historyText });
}

async function drillMeant(drill: string, out: string): Promise<string | undefined> {
  return meant(
    drill,
    (await runNames(out)).flatMap((name) => partsOfRunName(name)?.drill ?? []),
  );
}

/** Returns the file names by drill. */
async function writeTrends(out: string, { runs, incomplete }: Listing): Promise<Map<string, string>> {
  const pages = new Map<string, string>();
  for (const [drill, own] of Map.groupBy(
    runs.map(({ summary }) => summary),
    (summary) => summary.drill,
  )) {
    if (own.filter(({ complete }) => complete).length < 2) continue;
    pages.set(drill, trendFileName(drill));
    await writePage(join(out, trendFileName(drill)), trendPage({ ...trendOf(drill, own), incomplete }));
  }
  return pages;
}

export async function trendCommand(drill: string, options: Options): Promise<number> {
  const { out } = options;
  // A run that was named by hand may be of any drill.
  const { runs, odd, incomplete } = await readTeamRuns(
    options,
    (folder) => folder.includes(`-${drill}-`) || !partsOfRunName(folder),
  );
  for (const one of odd) warn(recordWords.leftOut(one));
  const own = runs.filter(({ summary }) => summary.drill === drill);
  if (own.length === 0) {
    if (incomplete !== undefined) throw new ExpectedError(incomplete, exitCodes.inconclusive);
    const hint = (await drillMeant(drill, out)) ?? `${advice("history")} lists the existing runs`;
    throw new ExpectedError(`there is no run of ${drill} in ${out}; ${hint}`);
  }
  const trend = trendOf(
    drill,
    own.map(({ summary }) => summary),
  );
  return show({ ...trend, incomplete }, options, { file: trendFileName(drill), page: trendPage, text: trendText });
}

/** A drill's name may come from anybody's journal, so the file name must not escape the folder. */
function trendFileName(drill: string): string {
  return `trend-${encodeURIComponent(drill)}.html`;
}

/** @returns 4 if the data is incomplete, otherwise 0 */
export async function show<T extends Pick<Listing, "incomplete">>(
  data: T,
  { out, json, html }: Options,
  as: { readonly file: string; page(data: T): string; text(data: T, style?: Style): string },
): Promise<number> {
  if (html) {
    await writePage(join(out, as.file), as.page(data));
    print(join(out, as.file));
  } else if (json) printJson({ schemaVersion: 1, ...data });
  else process.stdout.write(as.text(data, await styleFor(process.stdout)));
  if (data.incomplete === undefined) return exitCodes.held;
  warn(data.incomplete);
  return exitCodes.inconclusive;
}

const writePage = (path: string, text: string): Promise<void> =>
  writing(path, () => {
    mkdirSync(dirname(path), privateFolder);
    saveRecord(path, text);
  });
