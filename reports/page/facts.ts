import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Target } from "../../runner/core/index.ts";
import type { JudgedFault, JudgedResponses, JudgedRun, JudgedStream } from "../../runner/judging/index.ts";
import { affectedBy } from "../words/affected.ts";
import { cutEvents, eventKinds, eventsOf, notesBesides, type RunEvent } from "../words/events.ts";
import { outagesByStep } from "../tables/run.ts";
import { outputOf } from "../data/command-output.ts";
import { omittedRepeats } from "../words/faults.ts";
import { counterexamples } from "../data/counterexamples.ts";
import { inForceInWords } from "../words/recoveries.ts";
import { totalRequests } from "../data/request-totals.ts";
import { calledOf, firstLabel } from "../words/sentences.ts";
import { flattened } from "../data/flattened.ts";
import { cut } from "../data/cut.ts";
import { withKeyRepeats } from "../data/repeats.ts";
import { clock, moment, momentWithError, nothing, outageLength, utcOf } from "../words/times.ts";
import { blastInWords, outagesInWords, plainWords, responsibility } from "../words/verdicts.ts";
import { areOnlyStalls, certainOutages, longestOutage } from "../data/outages.ts";
import { timeLink } from "./browser/time.ts";
import { counterexampleDrawing } from "./counterexample.ts";
import { section } from "./document.ts";
import { andMore, cell, html, joined, name, rowHead, tableHead, type Content, type Markup } from "./markup.ts";

const most = {
  targets: 40,
  streams: 60,
  outages: 60,
  reasons: 6,
  notes: 200,
  settings: 120,
  values: 40,
  events: 1_500,
  lines: 300,
};

export function faultCards(run: JudgedRun): Markup {
  const { plan, faults } = withKeyRepeats(run);
  return html`${plan && html`<p>${name(blastInWords(plan))}</p>`}
<div class="cards">${faults.map(faultCard)}</div>${omittedRepeats(run).map((note) => html`<p class="faint">${note}</p>`)}`;
}

export function responseCards({ given, leftOut }: JudgedResponses): Markup {
  return html`${leftOut && html`<p>${plainWords.noResponses}</p>`}
${given.map((one) => html`<p><b>${name(one.id)}</b> ${name(inForceInWords(one))}.</p>`)}
${given.length > 0 && html`<div class="cards">${given.map(faultCard)}</div>`}`;
}

function faultCard(fault: JudgedFault): Markup {
  const { shown, more } = cut(fault.targets, most.targets);
  return html`<article class="card${fault.open && " open"}">
<h3>${name(fault.id)} <code>${fault.kind}</code></h3>
<p>${name(fault.says)}</p>
<dl class="pairs">
${pair("intent", moment(fault.intentMs))}
${pair("injected", fault.injectedMs === null ? html`<b class="bad">no</b>` : moment(fault.injectedMs))}
${fault.effect && pair("effect", effectSeen(fault.effect))}${fault.error !== null && pair("error", html`<b class="bad">${name(fault.error)}</b>`)}
${pair("undo", undo(fault))}
${fault.sum !== "" && pair("quorum just before", fault.sum)}
</dl>
<ul class="targets">${shown.map(
    (target) => html`<li><b>${name(calledOf(target))}</b> <code>${target.id}</code>
<span class="faint">${name(whereOf(target))}${target.etcdMember && html`, member <code>${target.etcdMember}</code>`}</span></li>`,
  )}${more > 0 && html`<li>and ${more} more</li>`}</ul>
</article>`;
}

function effectSeen({ value, at, says, over }: NonNullable<JudgedFault["effect"]>): Content {
  if (value !== "seen") return html`<b class="bad">${value.replace("-", " ")}: ${name(says)}</b>`;
  return over ? html`<b class="bad">${name(over.says)}</b>` : html`${at && html`${moment(at.max)}: `}${name(says)}`;
}

function whereOf({ kind, zone, namespace, workload, node }: Target): string {
  const onCluster =
    kind === "pod"
      ? [namespace && `in ${namespace}`, workload && `of ${workload}`, node && `on ${firstLabel(node)}`]
      : [kind === "workload" && namespace && `in ${namespace}`];
  return [zone, onCluster.filter(Boolean).join(" ")].filter(Boolean).join(", ");
}

function undo(fault: JudgedFault): Content {
  if (fault.undone !== null) {
    const said = html`${moment(fault.undone.atMs)}: ${name(fault.undone.said)}`;
    if (fault.undone.leftToPlatform) return said;
    return fault.undone.verified ? html`verified, ${said}` : html`<b class="bad">not verified</b>, ${said}`;
  }
  return fault.open ? html`<b class="bad">${plainWords.stillInPlace}</b>` : "nothing to undo";
}

export function probeTable(run: JudgedRun): Markup {
  const rows = run.probes.flatMap((probe) => {
    const total = totalRequests(probe);
    return [...(total ? [total] : []), ...probe.streams].map((of) => ({ of, stands: probe.stands }));
  });
  if (rows.length === 0) return html`<p>${plainWords.noAnswer}</p>`;
  const { shown, more } = cut(rows, most.streams);
  return html`<div class="scroll" tabindex="0" role="region" aria-label="probes"><table class="plain">
${tableHead([["stream"], ["good", "num"], ["bad", "num"], ["unknown", "num"], ["outages", "num"], ["longest outage"], ["reasons"]])}
<tbody>${shown.map(({ of, stands }) => {
    const longest = longestOutage(of.outages);
    return html`<tr>${rowHead([name(of.name), stands !== undefined && html`<small>${name(stands)}</small>`])}
${[of.good, of.bad, of.unknown, outageCount(of)].map((count) => cell(count, "num"))}
${cell(longest ? outageLength(longest) : nothing, "num left")}${cell(reasons(of))}</tr>`;
  })}</tbody></table></div>
${andMore(more, "stream")}
${outageTable(run)}`;
}

function outageCount({ outages }: Pick<JudgedStream, "outages">): Content {
  const certain = certainOutages(outages).length;
  const possible = outages.length - certain;
  const counted = possible === 0 ? certain : html`${certain} <small>and ${possible} possible</small>`;
  return [counted, areOnlyStalls(outages) && html`<small>${plainWords.onlyStalls}</small>`];
}

function reasons(stream: Pick<JudgedStream, "reasons">): Content {
  const { shown, more } = cut(stream.reasons, most.reasons);
  const rows = shown.map((reason) => html`<span class="row">${reason.count} × ${name(reason.why)}</span>`);
  return [rows, more > 0 && `and ${more} more`];
}

function outageTable(run: JudgedRun): Markup | null {
  const all = run.probes
    .flatMap((probe) =>
      probe.streams.flatMap((stream) => stream.outages.map((outage) => ({ stream: stream.name, outage }))),
    )
    .sort((left, right) => left.outage.start.min - right.outage.start.min);
  if (all.length === 0) return null;
  const { shown, more } = cut(all, most.outages);
  return html`<details><summary>${outagesInWords(all.map(({ outage }) => outage))}, with error bars</summary>
<div class="scroll" tabindex="0" role="region" aria-label="outages"><table class="plain">
${tableHead([["stream"], ["began"], ["ended"], ["lasted"], ["affected"], ["most frequent reason"]])}
<tbody>${shown.map(
    ({ stream, outage }) => html`<tr>${rowHead(name(stream))}${cell(momentWithError(outage.start), "num left")}
${cell(outage.end ? momentWithError(outage.end) : "not seen", "num left")}
${cell(outageLength(outage), "num left")}${cell(name(affectedBy(outage)))}${cell(name(outage.why))}</tr>`,
  )}</tbody></table></div>${andMore(more, "outage")}</details>`;
}

export function notes(run: JudgedRun): Markup {
  const { shown, more } = cut(notesBesides(run), most.notes);
  const items = shown.map(
    (note) => html`<li><span class="num">${moment(note.atMs)}</span> <span>${name(note.text)}</span></li>`,
  );
  return html`<ol class="notes">${items}</ol>
${andMore(more, "note")}`;
}

/** What an auditor needs to place this run and to repeat it. */
export function runFacts(run: JudgedRun): Markup {
  const { outcome, outcomeReason, tags } = run.run;
  return html`<dl class="pairs">
${pair("run", html`<code>${run.run.id}</code>`)}
${pair("drill", html`<code>${run.run.drill}</code>${tags.length > 0 && html` <span class="faint">${name(tags.join(", "))}</span>`}`)}
${pair("started", utcOf(run.run.startedAt))}
${pair(run.measured ? "start of the work" : "first fault", run.run.firstFaultAt === null ? "none" : utcOf(run.run.firstFaultAt))}
${pair("ended", html`${utcOf(run.run.endedAt)}, ${time(run.run.endMs - run.run.startMs)} after the start`)}
${pair("outcome", html`${outcome ?? "none"}${outcomeReason !== "" && html`: ${name(outcomeReason)}`}`)}
${responsibility(run).map(({ what, says }) => pair(what, name(says)))}${pair("seed", String(run.run.seed))}
${Object.entries(run.plan?.zones ?? {}).map(([parameter, zone]) => pair(parameter, name(zone)))}
${
  run.run.unverified &&
  pair(
    "TLS not verified",
    run.run.unverified.map((one) => html`<span class="row">${name(one)}</span>`),
  )
}${pair("firedrill", name(run.run.firedrillVersion))}
${pair("Node", name(run.run.nodeVersion))}
</dl>`;
}

export function settings(value: unknown): Markup {
  const { shown, more } = cut(flattened(value), most.settings);
  const rows = shown.map(({ path, values }) =>
    pair(
      breakable(path),
      cut(values, most.values).shown.map((one) => html`<span class="row">${name(one)}</span>`),
    ),
  );
  return html`<dl class="pairs">${rows}${more > 0 && pair("and", `${more} more, in report.json`)}</dl>`;
}

/** A long path may wrap after its dots. */
function breakable(path: string): Content {
  return joined(path.split("."), html`.<wbr/>`);
}

function pair(term: Content, value: Content): Markup {
  return html`<div><dt>${term}</dt><dd>${value}</dd></div>`;
}

export function eventTable(run: JudgedRun): Markup {
  const all = eventsOf(run);
  const { shown, more } = cutEvents(all, most.events);
  const kinds = eventKinds.filter((kind) => shown.some((event) => event.kind === kind));
  return html`<div class="search scripted-only" role="search">
<label for="search">search</label><input id="search" type="search" autocomplete="off" spellcheck="false" aria-describedby="found"/>
<label for="event-kind">kind</label><select id="event-kind"><option value="">all</option>${kinds.map((kind) => html`<option value="${kind}">${kind}</option>`)}</select>
<output id="found"></output></div>
<details id="event-list"><summary>${count(all.length, "event")}${shown.length > 0 && html`, the first on ${utcOf(run.run.startedAt).slice(0, 10)}`}</summary>
${eventRows(run, shown, "events")}
${andMore(more, "event")}</details>`;
}

export function eventRows(run: JudgedRun, events: readonly RunEvent[], called: string): Markup {
  return html`<div class="scroll" tabindex="0" role="region" aria-label="${called}"><table class="plain events" role="table">
${tableHead([["at"], ["UTC"], ["kind"], ["what happened"]])}
<tbody role="rowgroup">${events.map(
    ({
      atMs,
      kind,
      what,
    }) => html`<tr role="row" data-kind="${kind}">${rowHead(html`<a href="${timeLink(atMs)}">${moment(atMs)}</a>`)}${cell(clock(run, atMs), "num left")}${cell(kind)}${cell(name(what))}</tr>
`,
  )}</tbody></table></div>`;
}

export function workSection(run: JudgedRun): Markup | null {
  const outages = cut(outagesByStep(run), most.outages);
  const output = cut(outputOf(run), most.lines);
  if (outages.shown.length + output.shown.length === 0) return null;
  const at = (atMs: number): Markup => html`<a href="${timeLink(atMs)}">${moment(atMs)}</a>`;
  const content = html`${
    outages.shown.length > 0 &&
    html`<div class="scroll" tabindex="0" role="region" aria-label="what was down"><table class="plain">
${tableHead([["from"], ["what was down"], ["for"], ["reason"], ...(output.shown.length > 0 ? [["after this line"] as const] : [])])}
<tbody>${outages.shown.map(
      ({ atMs, stream, lasted, why, after }) =>
        html`<tr>${rowHead(at(atMs))}${cell(name(stream))}${cell(lasted, "num left")}${cell(name(why))}${output.shown.length > 0 && cell(name(after ?? "none yet"))}</tr>`,
    )}</tbody></table></div>${andMore(outages.more, "time")}`
  }
${
  output.shown.length > 0 &&
  html`<details><summary>${count(output.shown.length + output.more, "line")} of output</summary>
<ol class="notes">${output.shown.map(({ atMs, text }) => html`<li><span class="num">${at(atMs)}</span> <span>${name(text)}</span></li>`)}</ol>
${andMore(output.more, "line")}</details>`
}`;
  return section("work", "What was measured", content);
}

export function counterexampleSection(run: JudgedRun): Markup | null {
  const found = counterexamples(run);
  if (found.length === 0) return null;
  return section(
    "counterexample",
    "Consistency violations",
    found.map(
      ({ probe, check, shown }) => html`<h3>${name(probe)}: ${check}</h3>
<p>${name(shown.says)}</p>
${counterexampleDrawing(shown)}`,
    ),
  );
}
