/** The parts of a run's result in a terminal. Each returns its lines, and lists at most `max` items. */
import { count } from "../../runner/core/counts.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { Style } from "../format.ts";
import { indentedTable, tableLines, sentenceLines, titleLines } from "./columns.ts";
import { operationLines, consistencyTable } from "../words/findings.ts";
import { counterexamples } from "../data/counterexamples.ts";
import { cut } from "../data/cut.ts";
import { requestsTable, shadowsTable } from "../tables/requests.ts";
import { comparisonTable } from "../words/recoveries.ts";
import { reasonOf, responsibility, tally } from "../words/verdicts.ts";
import { notesBesides } from "../words/events.ts";
import { capacityTable } from "../words/capacity.ts";
import { outputsInWords, outputsTitle } from "../words/outputs.ts";
import { moment, nothing, zeroOf } from "../words/times.ts";
import { visible, visibleMessage } from "../escaping/untrusted.ts";
import { writesInLines, writesTitle } from "../words/writes.ts";
import { messageParts } from "../../runner/core/command-lines.ts";
import { fieldLines } from "../fields/render.ts";
import { lookOf, signs } from "../words/looks.ts";
import { faultsTable, outagesTable, recoveriesTable, responsesTable } from "../tables/run.ts";
import { headsOf, type Table } from "../tables/table.ts";

const maxOf = { notes: 5, outputs: 3, lines: 8, ids: 3, sentences: 20 };

const widest = 60;

const signWidth = 18;

/** What comes between the title and the verdict, in order. */
export const details = {
  work: tableOf(outagesTable),
  faults: tableOf(faultsTable),
  responses: tableOf(responsesTable),
  comparison: tableOf(comparisonTable),
  recoveries: tableOf(recoveriesTable),
  capacity: tableOf(capacityTable),
  writes: tableOf((run) => ({ title: writesTitle, rows: [], notes: writesInLines(run, maxOf.ids) })),
  requests: tableOf(requestsTable),
  shadows: tableOf(shadowsTable),
  notes,
  outputs,
  consistency,
  surprises,
};

export function title(run: JudgedRun, style: Style): string[] {
  const where = `(${visible(run.run.drill)} in ${visible(run.environment.name)}, seed ${run.run.seed})`;
  return [
    ...titleLines(visible(run.run.title), where, style),
    ...(run.run.unverified ?? []).flatMap((one) => sentenceLines(`TLS not verified: ${visible(one)}`, style.columns)),
  ];
}

export function provenance(run: JudgedRun, style: Style): string[] {
  const facts = responsibility(run).map(({ what, says }) => `${what} ${says}`);
  return sentences([`t counts from ${zeroOf(run)}`, ...facts], style, 0).map(style.faint);
}

function tableOf(build: (run: JudgedRun) => Table) {
  return (run: JudgedRun, style: Style, max: number): string[] => {
    const table = build(run);
    const { shown, more } = cut(table.rows, max);
    const heads = headsOf({ ...table, rows: shown }).filter((head) => !table.filesOnly?.includes(head));
    const rows = shown.map((row) => heads.map((head) => visibleMessage(row[head]!)));
    // On a narrow terminal, columns move below their row, the last one first.
    const spare = heads.map((head, column) => [column, `${head}:`] as const);
    const below = cut(table.notes ?? [], maxOf.sentences);
    const lines = [
      ...(rows.length > 0
        ? indentedTable({ heads, rows, spare: spare.slice(1).reverse() }, style.columns, widest)
        : []),
      ...rest(more, "row"),
      ...sentences(below.shown, style),
      ...rest(below.more, "line"),
    ];
    return lines.length > 0 ? [style.strong(table.title), ...lines] : [];
  };
}

function notes(run: JudgedRun, style: Style, max: number): string[] {
  const all = notesBesides(run);
  if (all.length === 0) return [];
  const { shown, more } = cut(all, Math.min(max, maxOf.notes));
  const rows = shown.map((note) => [moment(note.atMs), visibleMessage(note.text)]);
  const lines = style.columns === undefined ? rows.map((row) => `  ${row.join("  ")}`) : indented(rows, style);
  return [style.strong("Notes"), ...lines, ...rest(more, "note")];
}

function outputs(run: JudgedRun, style: Style, max: number): string[] {
  const failures = outputsInWords(run).filter(({ explainsVerdict }) => explainsVerdict);
  const lines = failures
    .slice(-Math.min(max, maxOf.outputs))
    .flatMap((one) => [
      `  ${visible(one.caption)}`,
      ...one.lines.slice(-Math.min(max, maxOf.lines)).map((line) => style.faint(`    ${visible(line)}`)),
    ]);
  return lines.length > 0 ? [style.strong(outputsTitle), ...lines] : [];
}

function consistency(run: JudgedRun, style: Style, max: number): string[] {
  const table = tableOf(consistencyTable)(run, style, max);
  const [first] = counterexamples(run);
  if (!first) return table;
  const { shown, more } = cut(operationLines(first.shown), max);
  return [
    ...table,
    ...sentences([first.shown.says], style).map(style.broken),
    ...sentences(shown, style, 4),
    ...rest(more, "operation"),
  ];
}

/** Surprises are what drills are run for, so they go right above the verdicts. */
function surprises(run: JudgedRun, style: Style): string[] {
  const rows = run.slos.flatMap(({ name, surprise }) =>
    surprise === undefined ? [] : [[visible(name), visible(surprise)]],
  );
  return rows.length === 0 ? [] : [style.strong("Surprises"), ...indented(rows, style)];
}

/** In the drill's order. Those that held are the first to be left out. */
export function slos(run: JudgedRun, style: Style, max: number): string[] {
  const worstFirst = ["broken", "inconclusive", "held"].flatMap((value) =>
    run.slos.filter((slo) => slo.verdict === value),
  );
  const others = worstFirst.slice(max);
  const shown = run.slos.filter((slo) => !others.includes(slo));
  if (shown.length === 0) return [];
  const rows = shown.map((slo) => [
    visible(slo.name),
    visible(slo.measured),
    visible(slo.margin === "" ? nothing : slo.margin),
  ]);
  const [head, ...table] = tableLines(
    { heads: ["SLO", "measured", "margin"], rows, spare: [[2, ""]] },
    style.columns === undefined ? undefined : style.columns - signWidth,
    widest,
  );
  return [
    ...head!.map((line) => style.faint(`${" ".repeat(signWidth)}${line}`)),
    ...shown.flatMap((slo, index) => [
      `  ${style[slo.verdict](`${signs[slo.verdict]} ${slo.verdict}`.padEnd(signWidth - 2))}${table[index]![0]!}`,
      ...[...table[index]!.slice(1), ...why(slo, style)].map((line) => `${" ".repeat(signWidth)}${line}`),
    ]),
    ...rest(others.length, "SLO").map((line) => `${line}: ${tally({ ...run, slos: others })}`),
  ];
}

/** @param maxLines of each field */
export function verdict({ verdict: own }: JudgedRun, style: Style, maxLines = Infinity): string[] {
  const { sign, colour } = lookOf(own);
  const word = `${sign} ${own.value.toUpperCase()}`;
  const exit = `(exit ${own.exitCode})`;
  const [first, ...more] = sentenceLines(`${word} ${visibleMessage(own.summary)}`, style.columns);
  const lines = [`${style[colour](word)} ${style.strong(first!.slice(word.length + 1))}`, ...more.map(style.strong)];
  const endsInCommand = messageParts(own.summary).at(-1)!.commands.length > 0;
  const fits = !endsInCommand && (more.at(-1) ?? first!).length + 1 + exit.length <= (style.columns ?? Infinity);
  return [
    ...(fits ? [...lines.slice(0, -1), `${lines.at(-1)} ${style.faint(exit)}`] : [...lines, style.faint(exit)]),
    ...fieldLines(own.fields, style, maxLines),
  ];
}

/** What held needs no explanation here; the other formats have it. */
function why(slo: JudgedRun["slos"][number], style: Style): string[] {
  if (slo.verdict === "held") return [];
  const text = visible(`${slo.objective}: ${reasonOf(slo)}`);
  return sentenceLines(text, style.columns === undefined ? undefined : style.columns - signWidth).map((line) =>
    style.faint(line),
  );
}

export function sentences(texts: readonly string[], { columns }: Style, indent = 2): string[] {
  return texts
    .flatMap((text) => sentenceLines(visibleMessage(text), columns && columns - indent))
    .map((line) => `${" ".repeat(indent)}${line}`);
}

function indented(rows: readonly (readonly string[])[], { columns }: Style): string[] {
  return indentedTable({ rows }, columns, widest);
}

function rest(more: number, what: string): string[] {
  return more === 0 ? [] : [`  … and ${count(more, `more ${what}`)}`];
}
