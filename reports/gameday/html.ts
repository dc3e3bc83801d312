import type { DayDrill, JudgedDay } from "../../runner/campaigns/index.ts";
import { document, section } from "../page/document.ts";
import { cell, figures, html, name, plainTable, rowHead, tableHead, type Markup } from "../page/markup.ts";
import { badge, verdictWord } from "../page/verdict.ts";
import {
  nobodyAsked,
  answersText,
  dayEnd,
  dayExit,
  dayHeadline,
  dayDetails,
  dayFooter,
  dayLook,
  drillSays,
  drillState,
  drillLook,
  leftBroken,
  momentTime,
  reportLink,
  recoverDrill,
} from "../words/day.ts";
import { cut } from "../data/cut.ts";
import { nothing } from "../words/times.ts";
import { alarmWords, plainWords } from "../words/verdicts.ts";
import { verdictInRow } from "../fields/render.ts";

/** Long days are cut here; the day's journal has all of it. */
const mostMoments = 2_000;
const blankRows = [1, 2, 3, 4];

/** The report of a game day as one page that needs no network and no script. */
export function dayHtml(day: JudgedDay): string {
  const look = dayLook(day);
  const end = dayEnd(day);
  const { title, command, unattended } = day.day;
  return `${
    document(
      `${look.label}: ${title}`,
      html`${alarm(day)}
<header class="top"><p class="kind">firedrill <span>game day</span></p>
<h1>${name(title)}</h1>
${dayDetails(day).map((line) => html`<p class="when">${name(line)}</p>`)}</header>
<main>
<section class="hero ${look.tone}" aria-labelledby="verdict">
${verdictWord(look, "The day")}
<div class="sentence"><p class="headline">${dayHeadline(day)}</p>
${end !== null && html`<p class="odd">${name(end)}</p>`}
${unattended && html`<p class="odd">${nobodyAsked}</p>`}
<p class="exit">exit code <b>${day.exitCode}</b> <span>${dayExit(day)}</span></p></div>
</section>
${section("drills", "Drills", drills(day))}
${section("timeline", "Minutes", [html`<p class="faint">${plainWords.utc}</p>`, timeline(day)])}
${day.drills.map(objectives)}
${section("findings", "Findings", blanks(["finding"]))}
${section("actions", "Action items", blanks(["what", "who", "by when"]))}
${day.announcement !== null && section("announcement", "Announcement", html`<div class="command">${day.announcement.split("\n").map((line) => html`<span class="row">${line === "" ? "\u00a0" : line}</span>`)}</div>`)}
${section("again", "Run it again", html`<pre class="command"><code>${command}</code></pre>`)}
</main>
<footer>${name(dayFooter(day))}</footer>`,
    ).text
  }\n`;
}

function alarm(day: JudgedDay): Markup | null {
  const left = leftBroken(day);
  if (left.length === 0) return null;
  return html`<section class="alarm" role="alert" aria-labelledby="alarm">
<h2 id="alarm">${alarmWords.title}</h2>
<ul>${left.map(({ planned, runId }) => html`<li><b>${name(planned.title)}</b>: ${alarmWords.byHand(html`<code>${recoverDrill(runId)}</code>`)}</li>`)}</ul>
</section>`;
}

function drills(day: JudgedDay): Markup {
  return plainTable(
    [["verdict"], ["drill"], ["outcome"], ["go or no-go"], ["report"]],
    day.drills.map(
      (drill) => html`<tr role="row">
${cell(drillBadge(drill))}
${rowHead(html`${drill.number}. ${name(drill.planned.title)}<small><code>${drill.planned.drill}</code>${drill.planned.drawnBy !== null && html` · drawn by <code>${drill.planned.drawnBy}</code>`} · seed ${drill.planned.seed}</small>`)}
${cell(verdictInRow(drillSays(drill), drill.run?.verdict.fields, drill.exitCode === 0))}
${cell(name(answersText(drill) ?? nothing))}
${cell(link(drill))}
</tr>`,
    ),
    "keys slos day",
  );
}

function drillBadge(drill: DayDrill): Markup {
  if (drill.state !== "run") return html`<b>${drillState(drill)}</b>`;
  return badge(drillLook(drill));
}

function link(drill: DayDrill): Markup | string {
  const target = reportLink(drill);
  return target === null ? nothing : html`<a href="${target}">report</a>`;
}

function objectives(drill: DayDrill): Markup | null {
  if (!drill.run || drill.run.slos.length === 0) return null;
  const { slos } = drill.run;
  return section(`drill-${drill.number}`, `${drill.number}. ${drill.planned.title}`, [
    html`<p>${figures(drillSays(drill))} ${link(drill)}</p>`,
    plainTable(
      [["verdict"], ["SLO"], ["measured"], ["margin"], ["why"]],
      slos.map(
        ({ verdict, name: called, objective, measured, margin, reason }) => html`<tr role="row">
${cell(badge(verdict))}
${rowHead(html`${figures(called)}<small>${figures(objective)}</small>`)}
${cell(html`<b class="measured">${figures(measured)}</b>`)}
${cell(margin === "" ? nothing : figures(margin))}
${cell(figures(reason))}
</tr>`,
      ),
      "keys slos",
    ),
  ]);
}

function timeline(day: JudgedDay): Markup {
  const { shown, more } = cut(day.timeline, mostMoments);
  return html`<ul class="notes">${shown.map((moment) => html`<li><span class="num">${momentTime(moment)}</span><span>${name(moment.text)}</span></li>`)}${
    more > 0 && html`<li><span></span><span>and ${more} more, in day.ndjson</span></li>`
  }</ul>`;
}

/** To be filled in by hand, on paper or in the Markdown. */
function blanks(columns: readonly string[]): Markup {
  return html`<table class="plain keys" role="table">
${tableHead(columns.map((column) => [column]))}
<tbody role="rowgroup">${blankRows.map(() => html`<tr role="row">${columns.map(() => cell("\u00a0"))}</tr>`)}</tbody></table>`;
}
