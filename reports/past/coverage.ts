import { advice } from "../../runner/core/advice.ts";
import type { Coverage, Proof } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { plainStyle, type Style } from "../format.ts";
import { cell, html, name, plainTable, rowHead } from "../page/markup.ts";
import { searchable } from "../survey/controls.ts";
import { framedPage } from "../survey/frame.ts";
import { gridLines, gridMarkup, type Grid, type Tone } from "../survey/grid.ts";
import { paragraphs, sentenceLines, tableLines } from "../terminal/columns.ts";
import {
  coverageHeadline,
  coverageNotes,
  coverageTally,
  coverageWords,
  proofDescription,
  proofLabel,
  proofLook,
} from "../words/coverage.ts";
import { subjectText } from "../words/evidence.ts";
import { sentence } from "../words/sentences.ts";
import { failureTitle } from "../words/survey.ts";
import { utcOf } from "../words/times.ts";
import { visible } from "../escaping/untrusted.ts";
import { signs } from "../words/looks.ts";
import { verdictInRow } from "../fields/render.ts";

interface Shown extends Coverage {
  readonly warnings: readonly string[];
  /** Why runs or services may be missing. */
  readonly incomplete?: string | undefined;
}

/** The folders of the runs whose reports are beside the page, by run. */
type Pages = ReadonlyMap<string, string>;

const titles = { workload: "workloads", group: "groups", etcd: "etcd", other: "others" };

/** @param pathOf the folder of a run that `firedrill report` would not find by its name */
export function coverageText(coverage: Shown, style: Style = plainStyle, pathOf = (run: string) => run): string {
  const wrapped = (texts: readonly string[]): string[] =>
    texts.flatMap((text) => sentenceLines(visible(text), style.columns));
  const rows = brokenCells(coverage).map(({ id, proof }) =>
    [`${signs.broken} ${id}`, advice("report", pathOf(proof.run))].map(visible),
  );
  return paragraphs([
    wrapped([coverageWords.title(coverage.environment)]).map(style.strong),
    ...gridsOf(coverage).map((grid) => gridLines(grid, style)),
    wrapped(coverageNotes(coverage)).map(style.faint),
    rows.length > 0 ? tableLines({ rows }, style.columns).flat() : [],
    [...wrapped(coverage.warnings).map(style.inconclusive), ...wrapped([coverageHeadline(coverage)])],
  ]);
}

export function coveragePage(coverage: Shown, pages: Pages): string {
  const { environment, at, services, warnings, incomplete } = coverage;
  const cells = services.flatMap((service) => service.cells);
  const broken = brokenCells(coverage).map(
    ({ id, proof }) =>
      html`<tr role="row"${searchable([id, proof.drill], true)}>${rowHead(name(id))}${cell([verdictInRow(proof.headline, proof.fields, false), html`<small>${name(subjectText(proof.subject))}</small>`], "result")}${cell(html`<code>${proof.run}</code>`)}</tr>`,
  );
  const notes = [...coverageNotes(coverage), coverageWords.openCell].map((note) => html`<p>${name(note)}</p>`);
  return framedPage({
    kind: "coverage",
    title: coverageWords.title(environment),
    subtitle: `${count(services.length, "service")} · ${count(coverage.runs, "run")} · ${utcOf(at).slice(0, 16)} UTC`,
    warnings: [...(incomplete === undefined ? [] : [sentence(incomplete)]), ...warnings],
    figures: coverageTally(coverage).map(([label, value]) => ({
      label,
      value,
      detail: `of ${count(cells.length, "cell")}`,
    })),
    sections: [
      {
        id: "services",
        title: "Services",
        content: [gridsOf(coverage, pages).map(gridMarkup), html`<div class="more">${notes}</div>`],
      },
      broken.length > 0 && {
        id: "broken",
        title: "Broken",
        content: plainTable([["cell"], ["outcome"], ["run"]], broken, "stacked"),
        isFiltered: true,
      },
    ],
    footer: html`<code>firedrill history --coverage</code>`,
  });
}

function brokenCells({ services }: Coverage): { id: string; proof: Proof }[] {
  return services.flatMap(({ id, kind, cells }) =>
    cells.flatMap(({ failure, last }) =>
      last?.verdict === "broken" ? { id: kind === "other" ? id : `${id}/${failure}`, proof: last } : [],
    ),
  );
}

/** A table for each kind of service, as each has its own failures. */
function gridsOf({ services }: Coverage, pages: Pages = new Map()): Grid[] {
  return Object.entries(titles)
    .map(([kind, title]) => {
      const own = services.filter((service) => service.kind === kind);
      const failures = [...new Set(own.flatMap(({ cells }) => cells.map(({ failure }) => failure)))];
      const rows = own.map(({ id, name: called, namespace, cells }) => ({
        name: id,
        detail: namespace === undefined ? "" : `${called} in ${namespace}`,
        keywords: [namespace ?? "", ...new Set(cells.flatMap(({ last }) => (last ? last.drill : "never")))],
        isBroken: cells.some(({ last }) => last?.verdict === "broken"),
        notes: [...new Set(cells.flatMap(({ last }) => last?.since.parts ?? []))].map((text) => ({ text })),
        cells: failures.map((failure) => {
          const last = cells.find((one) => one.failure === failure)?.last;
          if (last === undefined) return undefined;
          const folder = last ? pages.get(last.run) : undefined;
          const href = folder && `${encodeURIComponent(folder)}/report.html`;
          return {
            tone: toneOf(last),
            label: proofLabel(last),
            href,
            ...(last && { description: proofDescription(last) }),
          };
        }),
      }));
      const notesTitle = rows.some(({ notes }) => notes.length > 0) ? "what changed" : undefined;
      return { title, columns: failures.map((failure) => failureTitle(failure, kind)), notesTitle, rows };
    })
    .filter(({ rows }) => rows.length > 0);
}

/** Only what is known to still apply is green. */
function toneOf(proof: Proof | null): Tone {
  if (proof?.verdict !== "held") return proof?.verdict ?? "not-run";
  return ({ unchanged: proofLook(proof).tone, changed: "inconclusive", unknown: "planned" } as const)[
    proof.since.state
  ];
}
