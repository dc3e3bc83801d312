import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedRun, MeasuredWork } from "../../runner/judging/index.ts";
import { cut } from "../words/sentences.ts";
import { endOfWork, outputOf, outagesByStep, type OutputLine } from "../words/events.ts";
import { moment } from "../words/times.ts";
import { percent, type Axis } from "./axis.ts";
import { timeLink } from "./browser/instants.ts";
import { block, laneRow, upright, type View } from "./lanes.ts";
import { html, name, type Markup } from "./markup.ts";
import { cell, rowHead, tableHead } from "./tables.ts";

const most = { marks: 200, lines: 300, outages: 60 };

/** How many letters fit into a percent of the width, on a page that is neither wide nor narrow. */
const lettersInPercent = 0.9;
const fewestLetters = 8;

/** The work that was measured, as a block with each line of its output at its instant. */
export function workLane(run: JudgedRun, view: View, work: MeasuredWork): Markup {
  const { shown, more } = cut(outputOf(run), most.marks);
  const toMs = work.toMs ?? run.run.endMs;
  const failed = work.exitCode !== undefined && work.exitCode !== 0;
  return laneRow(view, {
    name: work.of === "command" ? "the command" : "others at work",
    detail: `${work.exitCode === undefined ? "" : `exit ${work.exitCode}, `}${time(toMs - work.fromMs)}${more > 0 ? `, and ${count(more, "more line")}` : ""}`,
    label: `${work.says}: from ${moment(work.fromMs)} to ${moment(toMs)}; ${endOfWork(work)}`,
    heightPx: shown.length > 0 ? 46 : 28,
    drawing: [
      block(
        view.axis,
        {
          fromMs: work.fromMs,
          toMs,
          look: failed ? "work failed" : "work",
          hint: `${work.says}\n${endOfWork(work)}`,
          text: work.of === "command" ? work.says : "",
        },
        4,
        18,
      ),
      shown.map((line, index) => mark(view.axis, line, shown[index + 1]?.atMs ?? view.axis.toMs)),
    ],
  });
}

/** With as much of its text as there is room for before the next one. */
function mark(axis: Axis, { atMs, text }: OutputLine, nextMs: number): Markup {
  const letters = Math.floor((axis.at(Math.min(nextMs, axis.toMs)) - axis.at(atMs)) * lettersInPercent);
  const shortened = text.length > letters ? `${text.slice(0, Math.max(0, letters - 1))}…` : text;
  return html`<g class="output"><title>${moment(atMs)}: ${text}</title>${upright(axis, atMs, 24, 42, "line")}${
    letters >= fewestLetters &&
    html`<text class="faint" x="${percent(axis.at(atMs))}" dx="4" y="37">${shortened}</text>`
  }</g>`;
}

/** What was down in which step, and all that the command said. */
export function workSection(run: JudgedRun, work: MeasuredWork): Markup {
  const outages = cut(outagesByStep(run), most.outages);
  const output = cut(outputOf(run), most.lines);
  const at = (atMs: number): Markup => html`<a href="${timeLink(atMs)}">${moment(atMs)}</a>`;
  return html`<p>${work.of === "command" ? html`<code>${work.says}</code> ${endOfWork(work)}.` : `${work.says}; it ${endOfWork(work)}.`}
firedrill itself broke nothing.</p>
${
  outages.shown.length === 0
    ? html`<p>No outage was seen.</p>`
    : html`<div class="scroll" tabindex="0" role="region" aria-label="what was down"><table class="plain">
${tableHead([["from"], ["what was down"], ["for"], ["reason"], ...(output.shown.length > 0 ? [["after this line"] as const] : [])])}
<tbody>${outages.shown.map(
        ({ atMs, stream, lasted, why, after }) =>
          html`<tr>${rowHead(at(atMs))}${cell(name(stream))}${cell(lasted, "num left")}${cell(name(why))}${output.shown.length > 0 && cell(name(after ?? "none yet"))}</tr>`,
      )}</tbody></table></div>${outages.more > 0 && html`<p class="more">and ${count(outages.more, "more time", "more times")}, in report.json</p>`}`
}
${
  output.shown.length > 0 &&
  html`<details><summary>${count(output.shown.length + output.more, "line")} of output</summary>
<ol class="notes">${output.shown.map(({ atMs, text }) => html`<li><span class="num">${at(atMs)}</span> <span>${name(text)}</span></li>`)}</ol>
${output.more > 0 && html`<p class="more">and ${count(output.more, "more line")}, in report.json</p>`}</details>`
}`;
}
