/** The parts of a run's result in a terminal. Each returns its lines, and lists at most `max` items. */
import { count, listed } from "../../runner/core/counts.ts";
import type { JudgedFault, JudgedRun } from "../../runner/judging/index.ts";
import type { Style } from "../format.ts";
import { indentedTable, tableLines, sentenceLines, titleLines, type Table } from "./columns.ts";
import { consistencyInWords, counterexamples, operationLines } from "../words/findings.ts";
import { alsoHitInWords, targetsInWords } from "../words/faults.ts";
import { cut } from "../data/cut.ts";
import { requestHeads, requestRows, shadowsInWords } from "../words/requests.ts";
import {
  criticalPath,
  inForceInWords,
  recoveryName,
  recoveryTime,
  unseenWay,
  worthInWords,
  stepName,
} from "../words/recoveries.ts";
import { plainWords, reasonOf, responsibility, tally } from "../words/verdicts.ts";
import { notesBesides, outagesByStep } from "../words/events.ts";
import { capacityHeads, capacityTable, capacityTitle } from "../words/capacity.ts";
import { outputsInWords, outputsTitle } from "../words/outputs.ts";
import { moment, nothing, zeroOf } from "../words/times.ts";
import { visible, visibleMessage } from "../escaping/untrusted.ts";
import { writesInLines, writesTitle } from "../words/writes.ts";
import { messageParts } from "../../runner/core/command-lines.ts";
import { fieldLines } from "../fields/render.ts";
import { lookOf, signs } from "../words/looks.ts";

const maxOf = { notes: 5, outputs: 3, lines: 8, ids: 3 };

const widest = 60;

const signWidth = 18;

/** What comes between the title and the verdict, in order. */
export const details = {
  work,
  faults,
  responses,
  recoveries,
  capacity,
  writes,
  requests,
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

function work(run: JudgedRun, style: Style, max: number): string[] {
  if (!run.measured) return [];
  const { shown, more } = cut(outagesByStep(run), max);
  const rows = shown.map(({ atMs, stream, lasted, after }) => [
    moment(atMs),
    visible(stream),
    lasted,
    after === undefined ? "" : `after: ${visible(after)}`,
  ]);
  return rows.length === 0 ? [] : [style.strong("Outages"), ...indented(rows, style), ...rest(more, "time")];
}

function faults(run: JudgedRun, style: Style, max: number): string[] {
  if (run.faults.length === 0 || run.measured) return [];
  const { shown, more } = cut(run.faults, max);
  const rows = shown.map((fault) => [
    fault.injectedMs === null ? "not done" : moment(fault.injectedMs),
    visible(fault.id),
    visible(fault.kind),
    `${visible(targetsInWords(fault))}${visible(alsoHitInWords(fault, run))}${faultState(fault)}`,
  ]);
  return [style.strong("Injected"), ...indented(rows, style, [[3, ""]]), ...rest(more, "fault")];
}

function responses(run: JudgedRun, style: Style): string[] {
  if (!run.responses) return [];
  const given = run.responses.given.map((one) => [
    one.injectedMs === null ? "not done" : moment(one.injectedMs),
    visible(one.id),
    visible(one.kind),
    `${visible(inForceInWords(one))}${one.open ? ", NOT UNDONE" : ""}`,
  ]);
  const worth = worthInWords(run);
  return [
    style.strong(run.responses.leftOut ? plainWords.noResponses : "Responses"),
    ...indented(given, style),
    ...sentences(worth, style),
  ];
}

function faultState(fault: JudgedFault): string {
  const failed = fault.error === null ? "" : `, failed: ${visibleMessage(fault.error)}`;
  if (fault.open) return `${failed}, NOT UNDONE`;
  return fault.undone === null ? failed : `${failed}, undone at ${moment(fault.undone.atMs)}`;
}

function recoveries(run: JudgedRun, style: Style, max: number): string[] {
  if (run.waterfall.length === 0) return [];
  const { shown, more } = cut(run.waterfall, max);
  const rows = shown.map((recovery) => {
    const slowest = criticalPath(recovery);
    const check = recovery.steps.find(({ remark }) => remark?.code === "absent");
    const missing = recovery.steps
      .filter((step) => step.at === null && step !== check && step.step !== "SLO met")
      .map(({ step }) => stepName(step));
    return [
      visible(recoveryName(recovery)),
      visible(recovery.zone),
      visible(recoveryTime(recovery) ?? unseenWay(recovery)),
      missing.length > 0
        ? `not seen: ${visible(listed(missing, 3))}`
        : check || slowest === null
          ? visible(check?.note ?? "")
          : `slowest: ${visible(slowest)}`,
    ];
  });
  return [style.strong("Recovery"), ...indented(rows, style, [[3, ""]]), ...rest(more, "target")];
}

function writes(run: JudgedRun, style: Style): string[] {
  const lines = sentences(writesInLines(run, maxOf.ids), style);
  return lines.length > 0 ? [style.strong(writesTitle), ...lines] : [];
}

function capacity(run: JudgedRun, style: Style, max: number): string[] {
  const table = capacityTable(run);
  if (!table) return [];
  const { shown, more } = cut(table.rows, max);
  const rows = shown.map(({ cells }) => cells.map(visible));
  const spare = [
    [5, ""],
    [1, capacityHeads[1]],
  ] as const;
  return [
    style.strong(capacityTitle),
    ...indentedTable({ heads: capacityHeads, rows, spare }, style.columns, widest),
    ...rest(more, "group"),
    ...sentenceLines(visibleMessage(table.caption), style.columns && style.columns - 2).map(
      (line) => `  ${style.faint(line)}`,
    ),
  ];
}

function requests(run: JudgedRun, style: Style, max: number): string[] {
  const rows = requestRows(run);
  if (rows.length === 0) return [];
  const { shown, more } = cut(rows, max);
  return [
    style.strong("Requests"),
    ...indentedTable(
      {
        heads: requestHeads,
        rows: shown.map((row) => row.map(visible)),
        spare: [
          [4, "failed"],
          [1, requestHeads[1]],
          [3, "p50 / p99 / p99.9"],
        ],
      },
      style.columns,
      widest,
    ),
    ...rest(more, "stream"),
    ...shadows(run, style, max),
  ];
}

/** Shows only the first difference; the other formats have the rest. */
function shadows(run: JudgedRun, style: Style, max: number): string[] {
  const { shown, more } = cut(shadowsInWords(run), max);
  return [
    ...shown.flatMap(({ sentence, differences }) => [
      ...sentences([sentence], style),
      ...sentences(differences.slice(0, 1), style, 4),
    ]),
    ...rest(more, "shadow"),
  ];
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
  if (!run.consistency?.length) return [];
  const [first] = counterexamples(run);
  const lines = run.consistency.flatMap((one) => {
    const words = consistencyInWords(one);
    return [`${one.probe}: ${words.verdict}`, ...(words.cost === null ? [] : [words.cost])];
  });
  const { shown, more } = cut(first ? operationLines(first.shown) : [], max);
  const counterexample = first
    ? [
        ...sentences([first.shown.says], style).map(style.broken),
        ...sentences(shown, style, 4),
        ...rest(more, "operation"),
      ]
    : [];
  return [style.strong("Consistency"), ...counterexample, ...sentences(lines, style)];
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

function indented(rows: Table["rows"], { columns }: Style, spare: Table["spare"] = []): string[] {
  return indentedTable({ rows, spare }, columns, widest);
}

function rest(more: number, what: string): string[] {
  return more === 0 ? [] : [`  … and ${count(more, `more ${what}`)}`];
}
