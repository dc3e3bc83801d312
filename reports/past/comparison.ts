import type { Change, ComparedFigure, ComparedRow, ComparedSide, RunsComparison } from "../../runner/history/index.ts";
import { count, measuredTime } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { sentenceLines, tableLines } from "../terminal/columns.ts";
import { comparisonNote, differenceInWords, grownInWords } from "../words/differences.ts";
import { escaped, fitting, table } from "../escaping/markdown.ts";
import { visible } from "../escaping/untrusted.ts";
import { scoreText } from "../words/verdicts.ts";
import { nothing } from "../words/times.ts";
import { signs, lookOf } from "../words/looks.ts";

const mostBytes = { rows: 50_000, notes: 4_000 };

/**
 * Runs side by side.
 * @param columns the terminal's width, if there is one
 */
export function comparisonText(comparison: RunsComparison, columns?: number): string {
  const { drill } = comparison;
  const notes = [...grownLines(comparison), ...comparison.notes.map(comparisonNote)];
  const lines = [
    ...sentenceLines(`${visible(drill)}: ${comparison.sides.map(({ name }) => visible(name)).join(" → ")}`, columns),
    "",
    ...tableLines(
      {
        heads: headOf(comparison).map(visible),
        rows: cellsOf(comparison).map((row) => row.map(visible)),
        spare: differencesOf(comparison),
      },
      columns,
    ).flat(),
    ...(notes.length === 0 ? [] : ["", ...notes.flatMap((note) => sentenceLines(visible(note), columns))]),
  ];
  return `${lines.join("\n")}\n`;
}

/** The same for a pull request, within a comment's size limit. */
export function comparisonMarkdown(comparison: RunsComparison): string {
  const { shown, more } = fitting(
    [...grownLines(comparison), ...comparison.notes.map(comparisonNote)].map((note) => `- ${escaped(note, 500)}`),
    mostBytes.notes,
  );
  const parts = [
    `## ${escaped(comparison.drill)}: ${count(comparison.sides.length, "side")} compared`,
    table(
      headOf(comparison).map((head) => escaped(head)),
      cellsOf(comparison).map((row) => row.map((cell) => escaped(cell))),
      mostBytes.rows,
      "with --format json",
    ),
    ...(shown.length === 0
      ? []
      : [[...shown, ...(more > 0 ? [`- … and ${count(more, "more note")}`] : [])].join("\n")]),
  ];
  return `${parts.join("\n\n")}\n`;
}

function headOf({ sides }: RunsComparison): string[] {
  return ["what", ...sides.flatMap(({ name }, index) => (index === 0 ? [name] : [name, "difference"]))];
}

/** The difference columns, labelled by side if there are several. */
function differencesOf({ sides }: RunsComparison): [number, string][] {
  return sides.slice(1).map(({ name }, index) => [3 + 2 * index, sides.length > 2 ? `${visible(name)}:` : ""]);
}

function cellsOf({ sides, rows }: RunsComparison): string[][] {
  return [
    ["verdict", ...besides(sides.map(verdictCell))],
    [
      "score",
      ...besides(
        sides.map(({ score }, index) => (index === 0 && sides[0]!.name === "baseline" ? nothing : scoreText(score))),
      ),
    ],
    ...rows.map((row) => [
      nameOf(row),
      ...row.figures.flatMap((figure, index) => [
        figureCell(figure, row),
        ...(index === 0 ? [] : [changeCell(row.changes[index - 1] ?? null, figure, row)]),
      ]),
    ]),
  ];
}

/** A row without differences, which only figures have. */
function besides(cells: readonly string[]): string[] {
  return cells.flatMap((cell, index) => (index === 0 ? [cell] : [cell, ""]));
}

function nameOf({ kind, name, of }: ComparedRow): string {
  if (kind === "step") return `step ${name}`;
  return of === "used" ? `${name} (of its limit)` : `${name} (${of})`;
}

function verdictCell({ runs, verdicts, qualifications }: ComparedSide): string {
  return (["held", "broken", "inconclusive"] as const)
    .filter((value) => verdicts[value] > 0)
    .map((value) => lookOf({ value, qualifications }))
    .map(({ sign, value, label }) => `${sign} ${runs === 1 ? label : `${verdicts[value]} ${label}`}`)
    .join(", ");
}

function figureCell(figure: ComparedFigure | null, { unit }: ComparedRow): string {
  if (figure === null) return nothing;
  const { median, least, most, count, plusMinus, bar, verdicts } = figure;
  const bad =
    verdicts && (verdicts.broken > 0 || verdicts.inconclusive > 0)
      ? (["broken", "inconclusive"] as const)
          .filter((value) => verdicts[value] > 0)
          .map((value) => ` ${signs[value]}${verdicts[value]}`)
          .join("")
      : "";
  if (count === 0) return `not known${bad}`;
  const said = (value: number): string => (unit === "ms" ? time(value) : scoreText(value));
  if (count === 1 && unit === "ms" && Number.isFinite(median))
    return `${measuredTime(bar ?? { min: median - plusMinus, max: median + plusMinus }, median)}${bad}`;
  if (count === 1) return `${said(median)}${bad}`;
  return `${said(median)} (${said(least)} to ${said(most)}, ${count} runs)${bad}`;
}

function changeCell(change: Change | null, figure: ComparedFigure | null, { unit, kind }: ComparedRow): string {
  // Steps only explain, so only those that changed are shown.
  if (
    change === null ||
    figure === null ||
    (kind === "step" && change.finding !== "slower" && change.finding !== "quicker")
  )
    return nothing;
  if (unit === "ms") return differenceInWords(change, figure.count);
  return differenceInWords(change, figure.count, (size) => `${Math.round(size * 100)} points`, {
    slower: "more",
    quicker: "less",
  });
}

function grownLines({ grown, sides, rows }: RunsComparison): string[] {
  return grown.flatMap((step, index) =>
    step && rows.some(({ kind, changes }) => kind === "slo" && changes[index]?.finding === "slower")
      ? [`${sides[index + 1]!.name}: ${grownInWords(step)}`]
      : [],
  );
}
