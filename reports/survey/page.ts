import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { cell, figures, html, name, plainTable, rowHead, type Content, type Markup } from "../page/markup.ts";
import { measureNotes } from "../words/survey-requests.ts";
import {
  dependencyHeads,
  dependencyRow,
  strengthLabel,
  strengthMeanings,
  surveyAlarm,
  surveyHeadline,
  surveyTitle,
  surveyWarnings,
  surveyWords,
} from "../words/survey.ts";
import { isSelected, isUndecided, isWeakness } from "../data/survey-cells.ts";
import { zoneNotes } from "../words/survey-zones.ts";
import { utcOf } from "../words/times.ts";
import { copyable, searchable } from "./controls.ts";
import { findingsMarkup, retryFinding } from "./findings.ts";
import { framedPage, type Frame } from "./frame.ts";
import { graphMarkup } from "./graph.ts";
import { gridMarkup, type Grid } from "./grid.ts";
import {
  cellsByService,
  dependenciesOf,
  edgesOf,
  findingsOf,
  reportOf,
  resultGrids,
  servicesByCause,
  skipsOf,
  surveyLook,
  type ServiceFinding,
} from "./view.ts";

const maxUnfoldedRows = 25;

/** A survey as one page. It belongs in the survey's folder, since its cells link to their runs' reports. */
export function surveyPage(result: SurveyResult): string {
  const [findings, skips] = [findingsOf(result), skipsOf(result, Infinity)];
  const grids = resultGrids(result, [...findings, ...skips]);
  const retries = (result.retried ?? []).map((one) => retryFinding(one.cell, one.run, one.why));
  return framedPage({
    kind: "survey",
    title: surveyTitle(result),
    subtitle: `${count(cellsByService(result).length, "service")} · ${utcOf(result.startedAt).replace(/:\d\d\.\d+/, "")} · ${roughTime(result.tookMs)}`,
    alarm: surveyAlarm(result),
    verdict: surveyLook(result),
    headline: surveyHeadline(result),
    warnings: surveyWarnings(result),
    exitCode: result.exitCode,
    figures: keyFigures(result),
    sections: [
      grids.length > 0 && { id: "services", title: "Services", content: services(result, grids) },
      findings.length > 0 && {
        id: "causes",
        title: "Causes and fixes",
        content: [causeCounts(findings), findingsMarkup(findings)],
        isFiltered: true,
      },
      result.dependencies !== undefined && { id: "dependencies", title: "Dependencies", content: dependencies(result) },
      skips.length > 0 && { id: "not-run", title: "Not run", content: findingsMarkup(skips), isFiltered: true },
      retries.length > 0 && { id: "retries", title: "Retries", content: findingsMarkup(retries), isFiltered: true },
      { id: "again", title: "Run it again", content: copyable([result.command]) },
    ],
    footer: html`firedrill ${name(result.firedrillVersion)} · <code>${result.survey}</code>`,
  });
}

function keyFigures(result: SurveyResult): Frame["figures"] {
  const cells = result.cells.filter(isSelected);
  const inState = (wanted: string): number => cells.filter(({ state }) => state === wanted).length;
  const predicted = cells.filter(isWeakness).length - inState("broken");
  const ofAll = `of ${count(cells.length, "cell")}`;
  const found = dependenciesOf(result);
  const hard = found.filter(({ strength }) => strength === "hard").length;
  return [
    { label: "held", value: inState("held"), detail: ofAll },
    { label: "broken", value: inState("broken"), detail: predicted > 0 ? `and ${predicted} without a run` : ofAll },
    { label: "no verdict", value: cells.filter(isUndecided).length, detail: ofAll },
    { label: "not run", value: inState("not-run"), detail: ofAll },
    ...(found.length > 0 ? [{ label: "hard dependencies", value: hard, detail: `of ${found.length} found` }] : []),
  ];
}

function services(result: SurveyResult, grids: readonly Grid[]): Markup {
  return html`<ul class="legend" aria-label="legend">${surveyWords.legend.map(([tone, sign, meaning]) => html`<li><span class="outcome ${tone}">${sign}</span>${meaning}</li>`)}</ul>
${grids.map(gridMarkup)}
${notes([`${surveyWords.figures} ${surveyWords.openCell}`, ...zoneNotes(result), ...measureNotes(result)])}`;
}

function notes(sentences: readonly string[]): Content {
  return sentences.length > 0 && html`<div class="more">${sentences.map((text) => html`<p>${name(text)}</p>`)}</div>`;
}

function causeCounts(findings: readonly ServiceFinding[]): Content {
  const causes = servicesByCause(findings);
  return (
    causes.length < findings.length &&
    html`<p class="tools scripted-only">${causes.map(([label, own]) => html`<button type="button" data-query="${label}" aria-pressed="false">${label} <span class="faint">${own.length}</span></button>`)}</p>`
  );
}

function dependencies(result: SurveyResult): Content {
  const edges = edgesOf(result);
  if (edges.length === 0) return html`<p>${surveyWords.noDependencies(result)}</p>`;
  return html`<ul class="legend edges" aria-label="legend">${Object.entries(strengthMeanings).map(([strength, meaning]) => html`<li><i class="${strength}"></i><span><b>${strengthLabel(strength)}</b>: ${meaning}</span></li>`)}</ul>
${graphMarkup(edges)}${notes([surveyWords.openNode])}${dependencyTable(result)}`;
}

function dependencyTable(result: SurveyResult): Markup {
  const reports = new Map(result.cells.map((one) => [one.id, reportOf(one)]));
  const rows = dependenciesOf(result).map((dependency) => {
    const [service = "", target = "", strength = "", ...facts] = dependencyRow(dependency);
    const report = reports.get(dependency.cell);
    const verdict = html`<span class="strength ${dependency.strength}">${report === undefined ? strength : html`<a href="${report}">${strength}</a>`}</span>`;
    return html`<tr role="row"${searchable([service, target, strength], dependency.strength === "hard")}>${rowHead(name(service))}${cell(name(target))}${cell(verdict)}${facts.map((fact) => cell(figures(fact)))}</tr>\n`;
  });
  return html`<details data-group=""${rows.length <= maxUnfoldedRows && html` open=""`}><summary>${count(rows.length, "dependency", "dependencies")} as a table</summary>${plainTable(
    dependencyHeads.map((head) => [head]),
    rows,
    "calls",
  )}</details>`;
}
