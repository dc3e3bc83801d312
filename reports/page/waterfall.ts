import { time } from "../../runner/core/durations.ts";
import type { Bar } from "../../runner/core/index.ts";
import type { JudgedRun, Recovery, RecoveryStep } from "../../runner/judging/index.ts";
import { tickName } from "../words/lengths.ts";
import { eventsOf, type RunEvent } from "../words/events.ts";
import { criticalPath, recoveryName, recoveryTime, unseenWay, stepName } from "../words/recoveries.ts";
import { because } from "../words/sentences.ts";
import { cut } from "../data/cut.ts";
import { withKeyRepeats } from "../data/repeats.ts";
import { clock, moment, momentWithError, nothing, utc } from "../words/times.ts";
import { middle } from "../data/times.ts";
import { timeLink } from "./browser/time.ts";
import { eventRows } from "./facts.ts";
import { anchorAt, errorBar, percent, timeAxis, upright, type Axis } from "./lanes.ts";
import { andMore, cell, html, name, rowHead, tableHead, type Markup } from "./markup.ts";

const most = { targets: 24, steps: 30, events: 60 };

/** One Gantt chart per lost target, all on the same scale so that they can be compared. */
export function waterfalls(run: JudgedRun): Markup {
  const { shown, more } = cut(withKeyRepeats(run).waterfall, most.targets);
  const axis = sharedAxis(run);
  const ids = targetIds(shown);
  const events = eventsOf(run);
  return html`<div class="recoveries">${shown.map(
    (recovery, index) => html`<article id="${ids[index]}">${recoveryTable(run, recovery, ids[index]!, axis)}
${targetDetails(run, recovery, events)}</article>`,
  )}</div>
${andMore(more, "target")}`;
}

function sharedAxis(run: JudgedRun): Axis {
  const steps = run.waterfall.flatMap((recovery) => recovery.steps);
  const moments = steps.flatMap(({ at }) => (at ? [at.min, at.max] : [])).filter(Number.isFinite);
  const from = Math.min(0, ...moments);
  return timeAxis(from, Math.max(from + 100, ...moments), 5);
}

function recoveryTable(run: JudgedRun, recovery: Recovery, id: string, axis: Axis): Markup {
  const { shown, more } = cut(recovery.steps, most.steps);
  const came = recoveryTime(recovery);
  const slowest = criticalPath(recovery);
  const rows = shown.map((step, index) =>
    stepRow(run, recovery, step, lastSeenMs(recovery.steps.slice(0, index)), axis),
  );
  return html`<table class="recovery" role="table" data-from="${axis.fromMs}" data-to="${axis.toMs}">
<caption role="caption"><b><a href="#${id}">${name(recoveryName(recovery))}</a></b> <span class="faint">${recovery.zone ? html`${name(recovery.zone)}, ` : ""}fault ${name(recovery.fault)}</span>
<span class="whole">${came === null ? html`<b class="bad">${unseenWay(recovery)}</b>` : html`<b>${came}</b>`}</span>
${slowest !== null && html`<span class="critical">most of it: ${name(slowest)}</span>`}</caption>
${tableHead([["step"], [scale(axis), "chart"], ["at", "num"], ["took", "num"]])}
<tbody role="rowgroup">${rows}</tbody>
</table>${andMore(more, "step")}`;
}

function scale(axis: Axis): Markup {
  const label = `time from ${moment(axis.fromMs)} to ${moment(axis.toMs)}`;
  return html`<svg width="100%" height="14" role="img" aria-label="${label}">${axis.ticks.map((tick) => {
    const x = axis.at(tick);
    return html`<text x="${percent(x)}" y="11" text-anchor="${anchorAt(x)}">${tickName(tick)}</text>`;
  })}</svg>`;
}

function lastSeenMs(steps: readonly RecoveryStep[]): number | null {
  const last = steps.findLast((step) => step.at !== null);
  return last?.at ? middle(last.at) : null;
}

function stepRow(run: JudgedRun, recovery: Recovery, step: RecoveryStep, beforeMs: number | null, axis: Axis): Markup {
  const slowest = step.step === recovery.slowest;
  const look = step.at === null ? "unseen" : slowest ? "slowest" : "";
  return html`<tr role="row" class="${look}">
${rowHead(html`${stepName(step.step)}<small>${name(step.source)}${step.note !== "" && step.at !== null && html`, ${name(step.note)}`}</small>`)}
${
  step.at === null
    ? html`<td role="cell" class="why" colspan="3">${notSeen(step)}</td>`
    : html`${cell(gantt(step, step.at, beforeMs, axis, slowest), "chart")}
<td role="cell" class="num" title="${utc(run, middle(step.at))}">${moment(middle(step.at))}<small>± ${spread(step.at)}</small></td>
${cell([step.tookMs === null ? nothing : time(step.tookMs), slowest && html`<span class="tag">longest</span>`], "num")}`
}
</tr>`;
}

function notSeen({ note, remark }: RecoveryStep): string {
  return remark?.code === "not-seen" ? note : `not seen${because(note)}`;
}

function spread(bar: Bar): string {
  return time((bar.max - bar.min) / 2);
}

/** A bar from the previous step to this one, ending in this step's error bar. */
function gantt(step: RecoveryStep, at: Bar, beforeMs: number | null, axis: Axis, slowest: boolean): Markup {
  const from = axis.at(beforeMs ?? middle(at));
  const to = axis.at(middle(at));
  const label = `${stepName(step.step)} at ${momentWithError(at)}${step.tookMs === null ? "" : `, took ${time(step.tookMs)}`}`;
  return html`<svg width="100%" height="20" role="img" aria-label="${label}"><title>${label}</title>${axis.ticks.map(
    (tick) => upright(axis, tick, "0", "100%", "tick"),
  )}
<rect class="step${slowest && " slowest"}" x="${percent(Math.min(from, to))}" y="5" width="${percent(Math.abs(to - from))}" height="10"/>
<g class="seen">${errorBar(axis, at, 10, 5)}</g></svg>`;
}

/** URL fragments such as `target-peer-1`; a repeated name gets a number. */
export function targetIds(recoveries: readonly Recovery[]): string[] {
  const taken = new Map<string, number>();
  return recoveries.map(({ target }) => {
    const id = `target-${target
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, "-")
      .replaceAll(/^-|-$/g, "")
      .slice(0, 60)}`;
    const count = (taken.get(id) ?? 0) + 1;
    taken.set(id, count);
    return count === 1 ? id : `${id}-${count}`;
  });
}

/** @param all the run's events */
function targetDetails(run: JudgedRun, recovery: Recovery, all: readonly RunEvent[]): Markup {
  const { shown, more } = cut(recovery.steps, most.steps);
  const called = recoveryName(recovery);
  const own = all.filter(({ subjects }) =>
    subjects.some((subject) => subject === recovery.target || subject === called || subject === recovery.node),
  );
  const events = cut(own, most.events);
  return html`<details><summary>details of ${name(called)}</summary>
<div class="scroll" tabindex="0" role="region" aria-label="steps of ${called}"><table class="plain" role="table">
${tableHead([["step"], ["not before"], ["not after"], ["UTC, about"], ["took", "num"], ["seen by"]])}
<tbody role="rowgroup">${shown.map(({ step, at, tookMs, source, note }) => {
    const head =
      at === null || !Number.isFinite(middle(at))
        ? name(stepName(step))
        : html`<a href="${timeLink(middle(at))}">${name(stepName(step))}</a>`;
    return html`<tr role="row">${rowHead(head)}${cell(at === null ? nothing : moment(at.min), "num left")}${cell(at === null ? nothing : moment(at.max), "num left")}
${cell(at === null ? nothing : clock(run, middle(at)), "num left")}${cell(tookMs === null ? nothing : time(tookMs), "num")}${cell(name([source, note].filter(Boolean).join(", ")))}</tr>`;
  })}</tbody></table></div>
${andMore(more, "step")}
${events.shown.length > 0 && eventRows(run, events.shown, `events of ${called}`)}
${andMore(events.more, "event")}</details>`;
}
