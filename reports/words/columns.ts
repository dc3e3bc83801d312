import type { Style } from "../format.ts";
import { nothing } from "../../runner/core/durations.ts";

/**
 * Rows of a table for people, a line each: columns as wide as their widest cell.
 *
 * @param widest keeps one long cell from pushing all others away
 */
export function aligned(rows: readonly (readonly string[])[], widest = Infinity): string[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => Math.min(widest, row[column]?.length ?? 0))),
  );
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("  ")
      .trimEnd(),
  );
}

const gap = 2;
/** Narrower than this a column can't be read. */
const leastWide = 10;
/** As wide as a column of sentences should be at least. */
const readable = 20;

export interface Table {
  /** The column headers; left out where they are obvious. */
  readonly heads?: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /**
   * Columns that move below the others when the terminal is too narrow, the first one first. Each has the word that
   * labels it there.
   */
  readonly spare?: readonly (readonly [column: number, called: string])[];
}

/**
 * The lines of each row of a table, headers first.
 *
 * @param columns how many characters a line of the terminal has; undefined where there is none, and each row is one
 *   line
 * @param widest keeps one long cell from pushing all others away where each row is one line
 */
export function tableLines(
  { heads, rows, spare = [] }: Table,
  columns: number | undefined,
  widest = Infinity,
): string[][] {
  const all = heads ? [heads, ...rows] : rows;
  if (columns === undefined) return aligned(all, widest).map((line) => [line]);
  const cells = (all[0] ?? []).map((_, column) => rows.map((row) => row[column] ?? ""));
  // Headers may wrap: those of comparisons are the names of runs.
  const words = cells.map((own, column) =>
    Math.max(longestWord(own), heads ? Math.min(leastWide, longestWord([heads[column]!])) : 0),
  );
  const wanted = cells.map((own, column) => Math.max(words[column]!, Math.min(readable, widthOf(own))));
  const isBeside = wanted.map(() => true);
  const over = (): boolean =>
    wanted.reduce((sum, one, column) => (isBeside[column] ? sum + one + gap : sum), -gap) > columns;
  for (const [column] of spare) if (over()) isBeside[column] = false;
  const beside = wrapped(
    all.map((row) => row.filter((_, column) => isBeside[column])),
    columns,
    words.filter((_, column) => isBeside[column]),
  );
  const below = spare.filter(([column]) => !isBeside[column]).toSorted(([a], [b]) => a - b);
  return beside.map((lines, index) => [
    ...lines,
    ...(heads && index === 0 ? [] : linesBelow(all[index]!, below, columns)),
  ]);
}

/** The same below a title, indented by two characters. */
export function indentedTable(table: Table, columns: number | undefined, widest = Infinity): string[] {
  return tableLines(table, columns === undefined ? undefined : columns - gap, widest)
    .flat()
    .map((line) => `${" ".repeat(gap)}${line}`.trimEnd());
}

/** A sentence wrapped to the terminal's width; on one line without a terminal. */
export function sentenceLines(text: string, columns: number | undefined): string[] {
  return columns === undefined ? [text] : brokenUp(text, columns);
}

/** A title, and beside it what else there is to know; below it where a terminal is too narrow. */
export function titleLines(title: string, aside: string, { columns, strong, faint }: Style): string[] {
  if (`${title} ${aside}`.length <= (columns ?? Infinity)) return [`${strong(title)} ${faint(aside)}`];
  return [...sentenceLines(title, columns).map(strong), ...sentenceLines(aside, columns).map(faint)];
}

/** `  in lab · exit 0 · run 20261123T102133Z-zone-loss-1a2b`; cells without a value are left out. */
function linesBelow(row: readonly string[], below: NonNullable<Table["spare"]>, columns: number): string[] {
  const lines: string[] = [];
  for (const [column, called] of below) {
    const cell = row[column] ?? "";
    if (cell === "" || cell === nothing) continue;
    const text = called === "" ? cell : `${called} ${cell}`;
    const longer = `${lines.at(-1)} · ${text}`;
    if (lines.length > 0 && longer.length <= columns - gap) lines[lines.length - 1] = longer;
    else lines.push(...brokenUp(text, columns - gap));
  }
  return lines.map((line) => `${" ".repeat(gap)}${line}`);
}

/**
 * Rows of a table that has to fit a terminal: cells that are too long go on in the next line, within their column.
 *
 * @param width of all columns together, in characters
 * @param words how wide each column has to be for its words, which are broken only where there is no other way
 * @returns the lines of each row
 */
export function wrapped(rows: readonly (readonly string[])[], width: number, words?: readonly number[]): string[][] {
  const columns = (rows[0] ?? []).map((_, column) => rows.map((row) => row[column] ?? ""));
  const widths = columns.map(widthOf);
  for (const least of [words ?? columns.map(longestWord), columns.map(() => leastWide)]) {
    let over = widths.reduce((sum, one) => sum + one + gap, -gap) - width;
    for (; over > 0; over -= 1) {
      const widest = Math.max(...widths.filter((one, column) => one > least[column]!));
      if (widest === -Infinity) break;
      widths[widths.findIndex((one, column) => one === widest && one > least[column]!)]! -= 1;
    }
  }
  return rows.map((row) => {
    const cells = row.map((cell, column) => brokenUp(cell, widths[column]!));
    const height = Math.max(...cells.map((lines) => lines.length));
    return Array.from({ length: height }, (_, line) =>
      cells
        .map((lines, column) => (lines[line] ?? "").padEnd(widths[column]!))
        .join(" ".repeat(gap))
        .trimEnd(),
    );
  });
}

/** Between words, but not between a number and its unit or its error, a date and its time, a sign and its word. */
const breaks = /(?<!(?:^| )[✓✗?…±]) (?!(?:ms|s|min|h|%)(?![\w%])|± |\d\d:\d\d)/;

function widthOf(texts: readonly string[]): number {
  return Math.max(0, ...texts.map(({ length }) => length));
}

function longestWord(texts: readonly string[]): number {
  return widthOf(texts.flatMap((text) => text.split(breaks)));
}

/** A text in lines, broken between words where there are any, and in a name after a hyphen. At least one line. */
function brokenUp(text: string, width: number): string[] {
  const lines = [""];
  for (const word of text.split(breaks)) {
    const line = lines.at(-1)!;
    if (line === "") lines[lines.length - 1] = word;
    else if (line.length + 1 + word.length <= width) lines[lines.length - 1] = `${line} ${word}`;
    else lines.push(word);
    while (lines.at(-1)!.length > width) {
      const long = lines.at(-1)!;
      const between = Math.max(long.lastIndexOf("-", width - 1), long.lastIndexOf(" ", width - 1)) + 1;
      const at = between > width / 2 ? between : width;
      lines.splice(-1, 1, long.slice(0, at).trimEnd(), long.slice(at));
    }
  }
  return lines;
}
