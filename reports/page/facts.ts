import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Target } from "../../runner/core/index.ts";
import { listed } from "../../runner/core/lists.ts";
import type { JudgedFault, JudgedProbe, JudgedResponses, JudgedRun, JudgedStream } from "../../runner/judging/index.ts";
import { calledOf, cut, firstLabel, flattened } from "../words/sentences.ts";
import { notesBesides } from "../words/events.ts";
import { percentiles, percentilesOfTotal, rateOf, totalRequests } from "../words/requests.ts";
import { inForceInWords, worthInWords } from "../words/recoveries.ts";
import { certainOutages, effectInWords, longestOutage, outagesInWords, responsibility } from "../words/verdicts.ts";
import { moment, momentWithError, nothing, outageLength, utcOf } from "../words/times.ts";
import { html, joined, name, type Content, type Markup } from "./markup.ts";
import { cell, rowHead, tableHead } from "./tables.ts";

const most = { targets: 40, streams: 60, outages: 60, reasons: 6, notes: 200, settings: 120, values: 40 };

/** Each fault with its targets, the quorum sum just before it, and how it was undone. */
export function faultCards(run: JudgedRun): Markup {
  return html`${blastRadius(run)}
${
  run.faults.length === 0
    ? html`<p>Nothing: no fault was injected.</p>`
    : html`<div class="cards">${run.faults.map(faultCard)}</div>`
}`;
}

/** What was done about the faults, and what that was worth. */
export function responseCards(run: JudgedRun, { given, leftOut }: JudgedResponses): Markup {
  return html`${leftOut && html`<p>The responses of this drill were left out.</p>`}
${worthInWords(run).map((text) => html`<p>${name(text)}</p>`)}
${given.map((one) => html`<p><b>${name(one.id)}</b> ${name(inForceInWords(one))}.</p>`)}
${given.length > 0 && html`<div class="cards">${given.map(faultCard)}</div>`}`;
}

function blastRadius(run: JudgedRun): Markup {
  if (run.plan === null) return html`<p>There is no plan in the journal.</p>`;
  const { blastRadius: blast, quorum } = run.plan;
  const left = quorum && quorum.voters - quorum.down - quorum.taken;
  return html`<p>Planned blast radius: <b>${reach(blast)}</b>,
zones lost: <b>${name(listed(blast.zonesLost))}</b>, etcd members down at worst: <b>${blast.etcdMembersDown}</b>.
${
  quorum &&
  html`Quorum: ${quorum.voters} voters − ${quorum.down} down − ${quorum.taken} taken = <b>${left}</b>,
needed ${quorum.needed}: <b>${quorum.holds ? "holds" : "is lost"}</b>.`
}</p>`;
}

function reach({ instances, nodes, pods }: NonNullable<JudgedRun["plan"]>["blastRadius"]): string {
  const onCluster = [nodes !== undefined && count(nodes, "node"), pods !== undefined && count(pods, "pod")].filter(
    (part) => part !== false,
  );
  return listed(instances === 0 && onCluster.length > 0 ? onCluster : [count(instances, "instance"), ...onCluster]);
}

function faultCard(fault: JudgedFault): Markup {
  const { shown, more } = cut(fault.targets, most.targets);
  return html`<article class="card${fault.open && " open"}">
<h3>${name(fault.id)} <code>${fault.kind}</code></h3>
<p>${name(fault.says)}</p>
<dl class="pairs">
${pair("intent", moment(fault.intentMs))}
${pair("injected", fault.injectedMs === null ? html`<b class="bad">no</b>` : moment(fault.injectedMs))}
${fault.effect && pair("took effect", tookHold(fault))}${fault.error !== null && pair("error", html`<b class="bad">${name(fault.error)}</b>`)}
${pair("undo", undo(fault))}
${fault.sum !== "" && pair("quorum just before", fault.sum)}
</dl>
<ul class="targets">${shown.map(
    (target) => html`<li><b>${name(calledOf(target))}</b> <code>${target.id}</code>
<span class="faint">${name(whereOf(target))}${target.etcdMember && html`, member <code>${target.etcdMember}</code>`}</span></li>`,
  )}${more > 0 && html`<li>and ${more} more</li>`}</ul>
</article>`;
}

function tookHold(fault: JudgedFault): Content {
  const doubt = effectInWords(fault);
  if (doubt !== null) return html`<b class="bad">${name(doubt)}</b>`;
  return html`${fault.effect!.at && html`${moment(fault.effect!.at.max)}: `}${name(fault.effect!.says)}`;
}

/** Of a pod, also what keeps it alive and the node that it was on. */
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
    return fault.undone.verified ? html`verified, ${said}` : html`<b class="bad">not verified</b>, ${said}`;
  }
  return fault.open ? html`<b class="bad">may still be in place</b>` : "nothing to undo";
}

/** What each probe counted, and why its answers were bad. */
export function probeTable(run: JudgedRun): Markup {
  const rows = run.probes.flatMap((probe) => {
    const total = totalRequests(probe);
    const ofTotal = total
      ? [
          {
            of: total,
            called: rowName(
              probe,
              total.name,
              `${rateOf(total.slices)}, p50 / p99 / p99.9: ${percentilesOfTotal(total)}`,
            ),
          },
        ]
      : [];
    return [...ofTotal, ...probe.streams.map((stream) => ({ of: stream, called: streamName(probe, stream) }))];
  });
  if (rows.length === 0) return html`<p>No probe answered.</p>`;
  const { shown, more } = cut(rows, most.streams);
  return html`<div class="scroll" tabindex="0" role="region" aria-label="probes"><table class="plain">
${tableHead([["stream"], ["good", "num"], ["bad", "num"], ["unknown", "num"], ["outages", "num"], ["longest outage"], ["reasons"]])}
<tbody>${shown.map(({ of, called }) => {
    const longest = longestOutage(of.outages);
    return html`<tr>${rowHead(called)}
${[of.good, of.bad, of.unknown, outageCount(of)].map((count) => cell(count, "num"))}
${cell(longest ? outageLength(longest) : nothing, "num left")}${cell(reasons(of))}</tr>`;
  })}</tbody></table></div>
${more > 0 && html`<p class="more">and ${count(more, "more stream")}, in report.json</p>`}
${outageTable(run)}`;
}

function outageCount({ outages }: Pick<JudgedStream, "outages">): Content {
  const certain = certainOutages(outages).length;
  const possible = outages.length - certain;
  return possible === 0 ? certain : html`${certain} <small>and ${possible} possible</small>`;
}

/** Of requests, also from where they are sent, how many and how fast they were. */
function streamName(probe: JudgedProbe, { name: called, requests }: JudgedStream): Markup {
  return rowName(
    probe,
    called,
    requests && `${rateOf(requests.slices)}, p50 / p99 / p99.9: ${percentiles(requests.latency)}`,
  );
}

function rowName({ stands }: JudgedProbe, called: string, requests: string | undefined): Markup {
  return html`${name(called)}${stands !== undefined && html`<small>${name(stands)}</small>`}${requests !== undefined && html`<small>${requests}</small>`}`;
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
${tableHead([["stream"], ["began"], ["ended"], ["lasted"], ["most frequent reason"]])}
<tbody>${shown.map(
    ({ stream, outage }) => html`<tr>${rowHead(name(stream))}${cell(momentWithError(outage.start), "num left")}
${cell(outage.end ? momentWithError(outage.end) : "not seen", "num left")}
${cell(outageLength(outage), "num left")}${cell(name(outage.why))}</tr>`,
  )}</tbody></table></div>${more > 0 && html`<p class="more">and ${count(more, "more outage")}, in report.json</p>`}</details>`;
}

export function notes(run: JudgedRun): Markup {
  const { shown, more } = cut(notesBesides(run), most.notes);
  const items = shown.map(
    (note) => html`<li><span class="num">${moment(note.atMs)}</span> <span>${name(note.text)}</span></li>`,
  );
  return html`<ol class="notes">${items}</ol>
${more > 0 && html`<p class="more">and ${count(more, "more note")}, in report.json</p>`}`;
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
${pair("outcome", html`${outcome ?? "none: the run did not end"}${outcomeReason !== "" && html`: ${name(outcomeReason)}`}`)}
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
