import { indexPage } from "../../../reports/past/index-page.ts";
import { trendPage } from "../../../reports/past/trend-page.ts";
import { listingOf, trendOf } from "../../../runner/history/index.ts";
import { summed } from "../../runner/history/many-runs.ts";

const runs = [summed(1), summed(2, { verdict: "broken", exitCode: 1, drill: "a_long_name_".repeat(8) })];
const listed = runs.map((summary) => ({ summary, folder: summary.run, hasPage: true, problems: [] }));

/** What `history --html` writes. */
export const pastPages = {
  history: indexPage(listingOf(listed, {}, {})),
  trend: trendPage(trendOf(runs[0]!.drill, runs)),
};
