import { join } from "node:path";
import { historyText } from "../../reports/past/history-text.ts";
import { indexPage } from "../../reports/past/index-page.ts";
import { trendPage } from "../../reports/past/trend-page.ts";
import { listingOf, trendOf, type Filter, type Listing } from "../../runner/campaigns/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { mayPass, momentOf } from "./period.ts";
import { readRuns } from "./read-runs.ts";
import { show, writePage } from "./shown.ts";
import { trendFileName } from "./trend.ts";
import type { OptionsOf } from "../options.ts";
import type { history } from "./command.ts";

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
