import { join } from "node:path";
import { historyText } from "../../reports/past/history-text.ts";
import { indexPage } from "../../reports/past/index-page.ts";
import { trendPage } from "../../reports/past/trend-page.ts";
import { trendText } from "../../reports/past/trend-text.ts";
import { listingOf, trendOf, type Filter, type Listing } from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, replaceFile } from "../../runner/core/index.ts";
import { partsOfRunName } from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { nearest } from "../../scenarios/nearest.ts";
import type { OptionsOf } from "../options.ts";
import { styleFor } from "../report/judged-run.ts";
import { print, printJson, warn, writing } from "../terminal/output.ts";
import type { history } from "./command.ts";
import { mayPass, momentOf, readRuns } from "./read-runs.ts";

/**
 * `firedrill history`: the runs of a folder, newest first, each judged from its journal, and what they say of the areas
 * of the platform.
 *
 * @returns 0, whatever the runs' verdicts
 * @throws ExpectedError for an invalid time
 */
export async function historyCommand({
  out,
  drill,
  verdict,
  since,
  until,
  json = false,
  html = false,
}: OptionsOf<typeof history>): Promise<number> {
  const filter: Filter = {
    ...(drill === undefined ? {} : { drill }),
    ...(verdict === undefined ? {} : { verdict }),
    ...(since === undefined ? {} : { sinceMs: momentOf("--since", since) }),
    ...(until === undefined ? {} : { untilMs: momentOf("--until", until) }),
  };
  const { runs, ...rest } = await readRuns(out, mayPass(filter));
  const listing = listingOf(runs, rest, filter);
  const trends = html ? await writeTrends(out, listing) : new Map<string, string>();
  await show(
    { data: listing, path: join(out, "index.html"), page: (data) => indexPage(data, trends), text: historyText },
    { json, html },
  );
  return exitCodes.held;
}

/** Writes a page next to the index for each drill that can have a trend; returns their file names by drill. */
async function writeTrends(out: string, { runs }: Listing): Promise<Map<string, string>> {
  const pages = new Map<string, string>();
  for (const [drill, own] of Map.groupBy(
    runs.map(({ summary }) => summary),
    (summary) => summary.drill,
  )) {
    if (own.filter(({ complete }) => complete).length < 2) continue;
    pages.set(drill, trendFileName(drill));
    await writePage(join(out, trendFileName(drill)), trendPage(trendOf(drill, own)));
  }
  return pages;
}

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
  for (const { folder, why } of odd) warn(`${folder} is left out: ${why}`);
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
function trendFileName(drill: string): string {
  return `trend-${encodeURIComponent(drill)}.html`;
}

type Style = Awaited<ReturnType<typeof styleFor>>;

/** A summary of several runs, in each output format. */
interface Shown<T extends object> {
  readonly data: T;
  /** The path of the page. */
  readonly path: string;
  page(data: T): string;
  text(data: T, style: Style): string;
}

/**
 * Prints it, as text or as JSON; or writes it as a page, and prints where.
 *
 * @throws ExpectedError when the page can't be written
 */
export async function show<T extends object>(
  { data, path, page, text }: Shown<T>,
  { json = false, html = false }: { readonly json?: boolean; readonly html?: boolean },
): Promise<void> {
  if (html) {
    await writePage(path, page(data));
    print(path);
  } else if (json) printJson({ schemaVersion: 1, ...data });
  else process.stdout.write(text(data, await styleFor(process.stdout)));
}

const writePage = (path: string, text: string): Promise<void> => writing(path, () => replaceFile(path, text));
