import { document } from "../page/document.ts";
import { figures, html, name, type Content } from "../page/markup.ts";
import { pageScript } from "../page/script.ts";
import { overviewStyle } from "./style.ts";
import { verdictWord } from "../page/verdict.ts";
import type { Look } from "../words/looks.ts";

const script = await pageScript(["reports/page/browser/overview"]);

export interface Frame {
  /** The command that made it: `survey`. */
  readonly kind: string;
  readonly title: string;
  readonly subtitle: Content;
  readonly alarm?: { readonly title: string; readonly lines: readonly string[] } | undefined;
  /** Without it, the page has no headline and no exit code either. */
  readonly verdict?: Look;
  readonly headline?: string;
  /** Sentences that limit the headline. */
  readonly warnings: readonly string[];
  readonly exitCode?: number;
  readonly figures: readonly { readonly label: string; readonly value: string | number; readonly detail: string }[];
  readonly sections: readonly (Section | false)[];
  readonly footer: Content;
}

interface Section {
  readonly id: string;
  readonly title: string;
  readonly content: Content;
  /** Hidden while the search matches nothing in it. */
  readonly isFiltered?: boolean;
}

/** A page about many runs, which needs no network: the verdict, key figures, and sections under one search. */
export function framedPage(frame: Frame): string {
  const { kind, title, subtitle, alarm, verdict, headline = "", warnings, exitCode, footer } = frame;
  const sections = frame.sections.filter((section) => section !== false);
  const limits = warnings.map((line) => html`<p class="odd">${name(line)}</p>`);
  const body = html`${alarm && html`<section class="alarm" role="alert" aria-labelledby="alarm"><h2 id="alarm">${alarm.title}</h2>${alarm.lines.map((line) => html`<p>${name(line)}</p>`)}</section>`}
<header class="top"><p class="kind">firedrill <span>${kind}</span></p>
<h1>${name(title)}</h1><p class="when">${subtitle}</p></header>
<main>
${
  verdict === undefined
    ? limits.length > 0 && html`<section class="part" role="alert">${limits}</section>`
    : html`<section class="hero ${verdict.tone}" aria-labelledby="verdict">
${verdictWord(verdict)}
<div><p class="headline">${figures(headline)}</p>${limits}<p class="exit">exit code <b>${exitCode}</b></p></div></section>`
}
${frame.figures.length > 0 && html`<dl class="figures">${frame.figures.map(({ label, value, detail }) => html`<div><dt>${label}</dt><dd><b>${value}</b><small>${detail}</small></dd></div>`)}</dl>`}
<div class="toolbar"><div class="search scripted-only" role="search">
<input type="search" id="search" aria-label="Search" aria-keyshortcuts="/" placeholder="Search ( / )"/>
<label><input type="checkbox" id="only-broken"/> only broken</label><output id="found"></output></div>
<nav aria-label="sections">${sections.map((section) => html`<a href="#${section.id}">${section.title}</a>`)}</nav></div>
${sections.map(
  (section) =>
    html`<section class="part" aria-labelledby="${section.id}"${section.isFiltered && html` data-group=""`}><h2 id="${section.id}">${section.title}</h2>
${section.content}</section>\n`,
)}</main>
<footer>${footer}</footer>`;
  return `${document(`${verdict?.label ?? "firedrill"}: ${title}`, body, script, overviewStyle).text}\n`;
}
