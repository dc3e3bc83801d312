import type { JudgedRun } from "../runner/judging/index.ts";
import { defineFormat } from "./format.ts";
import {
  counterexampleSection,
  eventTable,
  faultCards,
  notes,
  probeTable,
  responseCards,
  runFacts,
  settings,
  workSection,
} from "./page/facts.ts";
import { capacitySection } from "./page/capacity.ts";
import { chartTables, keysDialog, readingsElement, readout, scriptElement, scriptHash, tools } from "./page/explore.ts";
import { document, patterns, section } from "./page/document.ts";
import { html, name, type Markup } from "./page/markup.ts";
import { observerMap } from "./page/observers.ts";
import { hero, objectives, surprises } from "./page/verdict.ts";
import { timelines } from "./page/timeline.ts";
import { waterfalls } from "./page/waterfall.ts";
import { writesSection } from "./page/writes.ts";
import { notesBesides } from "./words/events.ts";
import { outputsInWords, outputsTitle } from "./words/outputs.ts";
import { utcOf, zeroOf } from "./words/times.ts";
import { plainWords } from "./words/verdicts.ts";
import { lookOf } from "./words/looks.ts";
import { tableSection } from "./page/table.ts";
import { changesTable } from "./tables/run.ts";
import { callersTable } from "./words/callers.ts";
import { consistencyTable } from "./words/findings.ts";
import { comparisonTable } from "./words/recoveries.ts";
import { requestsTable, shadowsTable } from "./tables/requests.ts";

export default defineFormat({
  summary:
    "For people: the recovery report, one page to explore, that needs no network and reads well without its script.",
  extension: "html",
  render: (run) => `${page(run).text}\n`,
});

function page(run: JudgedRun): Markup {
  return document(
    `${lookOf(run.verdict).label}: ${run.run.title}`,
    html`${patterns}
<header class="top"><p class="kind">firedrill <span>recovery report</span></p>
<h1>${name(run.run.title)}</h1>
<p class="why">${name(run.run.why)}</p>
<p class="when"><code>${run.run.drill}</code> in <code>${run.environment.name}</code> · ${utcOf(run.run.startedAt)}</p></header>
<main>
${hero(run)}
${counterexampleSection(run)}${surprises(run)}${run.slos.length > 0 && section("objectives", "SLOs", objectives(run))}${tableSection("callers", callersTable(run), { isBad: (row) => run.callers?.calls[row]?.verdict !== "held" })}${outputs(run)}
${run.observers && section("observers", "Who could reach whom", observerMap(run, run.observers))}${section("timeline", "What happened", [html`<p class="faint">All times count from ${zeroOf(run)}.</p>`, legend(run), tools, timelines(run), readout, chartTables(run)])}
${writesSection(run)}${
      run.waterfall.length > 0 &&
      section("recovery", "Recovery of each target", [html`<p class="faint">${plainWords.bars}</p>`, waterfalls(run)])
    }
${capacitySection(run)}${section("events", "Events", eventTable(run))}
${run.measured ? workSection(run) : run.faults.length > 0 && section("faults", "Faults", faultCards(run))}${run.responses && section("responses", "What was done about it", responseCards(run.responses))}${tableSection("comparison", comparisonTable(run))}
${section("probes", "What the probes saw", probeTable(run))}
${tableSection("consistency", consistencyTable(run))}${tableSection("requests", requestsTable(run))}
${tableSection("shadows", shadowsTable(run))}${tableSection("changes", changesTable(run), { isCollapsed: true })}
${notesBesides(run).length > 0 && section("notes", "Notes", notes(run))}
<div class="columns">
${section("run", "The run", runFacts(run))}
${section("environment", "The environment", settings(run.environment))}
</div>
${section("again", "Run it again", [
  html`<pre class="command"><code>${run.run.command}</code></pre>`,
  html`<details><summary>the drill as run</summary>${settings(run.scenario)}</details>`,
])}
</main>
<footer>firedrill ${name(run.run.firedrillVersion)} · <code>${run.run.id}</code></footer>
${keysDialog}
${readingsElement(run)}`,
    { element: scriptElement, hash: scriptHash },
  );
}

function outputs(run: JudgedRun): Markup | false {
  const all = outputsInWords(run).map(
    ({ caption, lines, explainsVerdict }) =>
      html`<details${explainsVerdict && " open"}><summary>${name(caption)}</summary><pre class="command">${lines.map((line) => html`<code>${line}</code>\n`)}</pre></details>`,
  );
  return all.length > 0 && section("outputs", outputsTitle, all);
}

const legend = (run: JudgedRun): Markup => html`<ul class="legend" aria-label="legend">
<li><i class="good"></i>good</li>
<li><i class="partial"></i>good for some users only</li>
<li><i class="late"></i>answered late</li>
<li><i class="bad"></i>bad</li>${run.probes.some(({ expectsAlert }) => expectsAlert) && html`<li><i class="firing"></i>alert firing</li>`}
<li><i class="unknown"></i>unknown</li>
<li><i class="outage-key"></i>outage with error bars</li>
<li><i class="injection-key"></i>${run.measured ? "the end of the work" : "injection"}</li>
</ul>`;
