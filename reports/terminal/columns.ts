import type { Style } from "../format.ts";
import { nothing } from "../../runner/core/durations.ts";
import { messageParts, type MessagePart } from "../../runner/core/command-lines.ts";

/**
 * Pads cells into columns, one line per row.
 * @param widest keeps one long cell from pushing the others away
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
const leastWide = 10;
const readable = 20;

export interface Table {
  readonly heads?: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** Columns that move below the others on a narrow terminal, in this order, each with its label. */
  readonly spare?: readonly (readonly [column: number, called: string])[];
}

/**
 * The lines of each row, headers first.
 *
 * @param columns the terminal's width; without it, each row is one line, aligned as by {@link aligned}
 */
export function tableLines(table: Table, columns: number | undefined, widest = Infinity): string[][] {
  // A command can't share its line with other cells, so a cell continues below its row from its first command on.
  const rows = table.rows.map((row) => row.map((cell) => messageParts(cell)[0]!.text));
  const below = table.rows.map((row) =>
    row.flatMap((cell) => {
      const [first, ...rest] = messageParts(cell);
      return [...first!.commands.map(indented), ...rest.flatMap((part) => partLines(part, columns))];
    }),
  );
  return rowLines({ ...table, rows }, columns, widest).map((lines, index) => [
    ...lines,
    ...(below[index - (table.heads ? 1 : 0)] ?? []),
  ]);
}

function rowLines({ heads, rows, spare = [] }: Table, columns: number | undefined, widest: number): string[][] {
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

/** A table indented by two characters, to go below a title. */
export function indentedTable(table: Table, columns: number | undefined, widest = Infinity): string[] {
  return tableLines(table, columns === undefined ? undefined : columns - gap, widest)
    .flat()
    .map((line) => `${" ".repeat(gap)}${line}`.trimEnd());
}

/** Wraps to the terminal's width; one line without a terminal. Each command gets its own line, however long. */
export function sentenceLines(text: string, columns: number | undefined): string[] {
  return messageParts(text).flatMap((part) => partLines(part, columns));
}

function partLines({ text, commands }: MessagePart, columns: number | undefined): string[] {
  return [...(columns === undefined ? [text] : brokenUp(text, columns)), ...commands.map(indented)];
}

function indented(command: string): string {
  return `${" ".repeat(gap)}${command}`;
}

/** Groups of lines as one text, with an empty line between them. Empty groups are left out. */
export function paragraphs(groups: readonly (readonly string[])[]): string {
  return groups
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join("\n")}\n`)
    .join("\n");
}

/** A title with a note next to it, or below it on a narrow terminal. */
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
 * The lines of each row, with long cells wrapped within their column.
 *
 * @param words each column's longest word; words are split only as a last resort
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

const program =
  /firedrill (?:approve|baseline|gameday|gate|history|list|permissions|plan|recover|report|run|status|stop|survey)|kubectl|etcdctl|aws \w+ \w+-[\w-]+/;
/** To the end of its clause, which a quoted argument doesn't end. */
const command = new RegExp(String.raw`\b(?:${program.source})(?:(?<![;,:.)]) (?:'[^']*'(?:\\''[^']*')*\S*|\S+))*`, "g");
/** Stands for a command's spaces while wrapping. */
const glue = "\0";

/**
 * Wraps between words, or in a name after a hyphen. Returns at least one line. A command stays whole even if it is too
 * long, so that it can be pasted.
 */
function brokenUp(text: string, width: number): string[] {
  const lines = [""];
  for (const word of text.replaceAll(command, (whole) => whole.replaceAll(" ", glue)).split(breaks)) {
    const line = lines.at(-1)!;
    if (line === "") lines[lines.length - 1] = word;
    else if (line.length + 1 + word.length <= width) lines[lines.length - 1] = `${line} ${word}`;
    else lines.push(word);
    while (lines.at(-1)!.length > width && !word.includes(glue)) {
      const long = lines.at(-1)!;
      const between = Math.max(long.lastIndexOf("-", width - 1), long.lastIndexOf(" ", width - 1)) + 1;
      const at = between > width / 2 ? between : width;
      lines.splice(-1, 1, long.slice(0, at).trimEnd(), long.slice(at));
    }
  }
  return lines.map((line) => line.replaceAll(glue, " "));
}
