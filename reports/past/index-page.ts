import { advice } from "../../runner/core/advice.ts";
import type { ListedCampaign, ListedRun, Listing } from "../../runner/history/index.ts";
import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { cell, figures, html, labelledCell, name, plainTable, rowHead, type Markup } from "../page/markup.ts";
import { badge } from "../page/verdict.ts";
import { searchable } from "../survey/controls.ts";
import { framedPage } from "../survey/frame.ts";
import { sentence } from "../words/sentences.ts";
import { plainWords, scoreText } from "../words/verdicts.ts";
import { nothing, utcOf } from "../words/times.ts";
import { backAfter } from "./history-text.ts";
import { lookOfRow } from "../words/looks.ts";
import { verdictInRow } from "../fields/render.ts";

/**
 * The index of a folder of runs. Its links are relative, so it works from disk and wherever the folder is copied. Needs
 * no network.
 *
 * @param trends the trend pages next to it, by drill name
 */
export function indexPage(listing: Listing, trends: ReadonlyMap<string, string> = new Map()): string {
  const { runs, areas, campaigns, odd, incomplete } = listing;
  const newest = runs[0]?.summary.startedAt;
  return framedPage({
    kind: "runs",
    title: count(runs.length, "run"),
    subtitle: newest !== undefined && html`the newest began ${utcOf(newest)}`,
    warnings: incomplete === undefined ? [] : [sentence(incomplete)],
    figures: [],
    sections: [
      areas.length > 0 && {
        id: "areas",
        title: "Score by area",
        content: [html`<p class="faint">${plainWords.areas}</p>`, areaTable(listing)],
      },
      {
        id: "runs",
        title: "Runs",
        content: runs.length === 0 ? html`<p>None.</p>` : [filter(runs), runTable(runs, trends)],
      },
      campaigns.length > 0 && {
        id: "campaigns",
        title: "Gates, surveys and game days",
        content: campaignTable(campaigns),
      },
      odd.length > 0 && {
        id: "odd",
        title: "Not listed",
        content: html`<ul class="notes">${odd.map(({ folder, why }) => html`<li><code>${folder}</code><span>${name(why)}</span></li>`)}</ul>`,
      },
    ],
    footer: html`<code>firedrill history --html</code>`,
  });
}

function areaTable({ areas }: Listing): Markup {
  return plainTable(
    [["area"], ["score"], ["decided by"], ["drills"]],
    areas.map(
      ({ area, value, drill, drills }) =>
        html`<tr role="row">${rowHead(name(area))}${labelledCell("score", figures(scoreText(value)))}${labelledCell("decided by", html`<code>${drill}</code>`, "left")}${labelledCell("drills", drills)}</tr>`,
    ),
    "stacked",
  );
}

const shownStates = ["held", "broken", "inconclusive", "running"] as const;

/** Filters by outcome with CSS alone. */
function filter(runs: readonly ListedRun[]): Markup | null {
  const states = shownStates.filter((state) => runs.some((run) => stateOf(run) === state));
  if (states.length < 2) return null;
  const choice = (
    value: string,
    count: number,
  ): Markup => html`<input type="radio" name="show" id="show-${value}"${value === "all" && html` checked=""`}/>
<label for="show-${value}">${value} <span class="faint">${count}</span></label>`;
  return html`<div class="views" role="radiogroup" aria-label="Which runs to show">${choice("all", runs.length)}${states.map((state) => choice(state, runs.filter((run) => stateOf(run) === state).length))}</div>`;
}

function stateOf({ summary }: ListedRun): (typeof shownStates)[number] {
  return summary.running ? "running" : summary.verdict;
}

function campaignTable(campaigns: readonly ListedCampaign[]): Markup {
  return plainTable(
    [["what"], ["outcome"], ["report"]],
    campaigns.map(
      ({ kind, folder, says, page }) =>
        html`<tr role="row">${rowHead(html`${kind}<small><code>${folder}</code></small>`)}${cell(figures(says), "result")}${cell(page === null ? nothing : html`<a href="${encodeURIComponent(folder)}/${page}">report</a>`)}</tr>`,
    ),
    "stacked",
  );
}

function runTable(runs: Listing["runs"], trends: ReadonlyMap<string, string>): Markup {
  return plainTable(
    [["verdict"], ["drill and service"], ["began"], ["took"], ["recovered after"], ["score"], ["outcome"], ["report"]],
    runs.map((run) => runRow(run, trends.get(run.summary.drill))),
    "runs stacked",
  );
}

function runRow(run: Listing["runs"][number], trend: string | undefined): Markup {
  const { summary, folder, hasPage, isStored, problems, label } = run;
  const { verdict, drill, title, environment, startedAt, tookMs, score, headline, fields } = summary;
  const isRunning = summary.running === true;
  return html`<tr role="row" class="run is-${stateOf(run)}"${searchable([summary.run, title, environment, label, ...Object.values(summary.subject.parameters)], verdict === "broken")}>
${cell(isRunning ? html`<b>running</b>` : badge(lookOfRow(summary)))}
${rowHead(html`<code>${drill}</code><small><b>${name(label)}</b></small><small>${name(title)}, in ${name(environment)}</small>${trend !== undefined && html`<small><a href="${encodeURIComponent(trend)}">over time</a></small>`}`)}
${labelledCell("began", utcOf(startedAt).slice(0, 16))}
${labelledCell("took", figures(time(tookMs)))}
${labelledCell("recovered after", figures(backAfter(summary)))}
${labelledCell("score", isRunning ? nothing : figures(scoreText(score.value)))}
${cell([isRunning ? plainWords.onlyBegun : verdictInRow(headline, fields, verdict === "held"), isStored && html`<small><code>${advice("report", folder)}</code></small>`, problems.map((problem) => html`<small class="bad">${name(problem)}</small>`)], "result")}
${cell(hasPage ? html`<a href="${encodeURIComponent(folder)}/report.html">report</a>` : isStored ? "stored" : nothing)}
</tr>`;
}
