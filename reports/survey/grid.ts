// A table of verdicts, for the terminal, a page and Markdown. It knows nothing of surveys.
import type { Style } from "../format.ts";
import { figures, html, name, rowHead, tableHead, type Markup } from "../page/markup.ts";
import { sentenceLines } from "../terminal/columns.ts";
import { escaped, table } from "../escaping/markdown.ts";
import { visible } from "../escaping/untrusted.ts";
import { searchable } from "./controls.ts";

/** `predicted` is a weakness that was found without a run. `lossy` held, but lost requests. `qualified` held, but proves little. */
export type Tone = "held" | "lossy" | "qualified" | "broken" | "predicted" | "inconclusive" | "not-run" | "planned";

export interface GridCell {
  readonly tone: Tone;
  /** With its sign: `✗ 14 failed`. */
  readonly label: string;
  /** In full, for a tooltip and for screen readers. */
  readonly description?: string;
  readonly href?: string | undefined;
}

export interface GridRow {
  readonly name: string;
  readonly detail?: string;
  /** What its cells asked, one request on each line. */
  readonly asked?: readonly string[];
  readonly href?: string | undefined;
  /** What else the search finds it by. */
  readonly keywords?: readonly string[];
  readonly isBroken?: boolean;
  /** One for each column. */
  readonly cells: readonly (GridCell | undefined)[];
  /** Small cells in the column of notes, only on a page. */
  readonly runs?: readonly GridCell[];
  readonly notes?: readonly { readonly text: string; readonly look?: string; readonly href?: string }[];
}

export interface Grid {
  /** Above the names. */
  readonly title: string;
  readonly columns: readonly string[];
  /** Above what the rows asked, where that is a column. */
  readonly askedTitle?: string;
  /** Above the notes; without it, they are left out. */
  readonly notesTitle?: string | undefined;
  readonly rows: readonly GridRow[];
}

const gap = "  ";
const minNotesWidth = 28;
const maxRowsUnscrolled = 30;

export function painted(text: string, tone: Tone, style: Style): string {
  if (tone === "planned" || tone === "lossy" || tone === "qualified") return text;
  return style[tone === "predicted" ? "broken" : tone === "not-run" ? "faint" : tone](text);
}

const notesOf = ({ notes = [] }: GridRow): string => visible(notes.map(({ text }) => text).join(", "));

/**
 * Names are never shortened, since people type them: one that is too long gets a line of its own. Notes are left out if
 * there is no room for them.
 */
export function gridLines(grid: Grid, style: Style): string[] {
  const { title, columns, notesTitle, rows } = grid;
  if (columns.length === 0) return [];
  const widths = columns.map((head, at) =>
    rows.reduce((max, { cells }) => Math.max(max, cells[at]?.label.length ?? 0), head.length),
  );
  const spare = widths.reduce((left, width) => left - width - gap.length, style.columns ?? Infinity);
  if (spare < 0) return stackedLines(grid, style);
  const lengths = [title, ...rows.map((row) => visible(row.name))].map(({ length }) => length);
  const nameWidth = Math.max(0, ...lengths.filter((length) => length <= spare));
  const notesWidth = spare - nameWidth - gap.length;
  const hasNotesColumn = notesTitle !== undefined && notesWidth >= minNotesWidth;

  const line = (first: string, cells: readonly string[], last = ""): string[] => {
    const fits = first.length <= nameWidth;
    const rest = [(fits ? first : "").padEnd(nameWidth), ...cells, last].join(gap).trimEnd();
    return fits ? [rest] : [first, rest];
  };
  const padded = (texts: readonly string[]): string[] => widths.map((width, at) => (texts[at] ?? "").padEnd(width));
  return [
    ...line(title, padded(columns), hasNotesColumn ? notesTitle : "").map((text) => style.faint(text)),
    ...rows.flatMap((row) => {
      const cells = row.cells.map(
        (cell, at) =>
          (cell ? painted(cell.label, cell.tone, style) : "") + " ".repeat(widths[at]! - (cell?.label.length ?? 0)),
      );
      const asked = askedLines(row, style);
      if (!hasNotesColumn) return [...line(visible(row.name), cells), ...asked];
      const [first, ...more] = sentenceLines(notesOf(row), notesWidth);
      return [
        ...line(visible(row.name), cells, first),
        ...more.flatMap((text) => line("", padded([]), text)),
        ...asked,
      ];
    }),
  ];
}

function askedLines({ asked = [] }: GridRow, style: Style): string[] {
  const width = style.columns === undefined ? undefined : style.columns - gap.length;
  return sentenceLines(visible(asked.join("; ")), width)
    .filter(Boolean)
    .map((text) => style.faint(gap + text));
}

function stackedLines(grid: Grid, style: Style): string[] {
  const width = Math.max(...grid.columns.map(({ length }) => length));
  return grid.rows.flatMap((row) => [
    visible(row.name),
    ...row.cells.flatMap((cell, at) =>
      cell ? [gap + grid.columns[at]!.padEnd(width) + gap + painted(cell.label, cell.tone, style)] : [],
    ),
    ...askedLines(row, style),
  ]);
}

/** @param rest where the rows are that don't fit */
export function gridMarkdown(grid: Grid, limitBytes: number, rest: string): string {
  const { title, columns, askedTitle, notesTitle, rows } = grid;
  const textOf = ({ tone, label }: GridCell): string =>
    tone === "broken" || tone === "predicted" ? `**${escaped(label)}**` : escaped(label);
  return table(
    [title, ...columns, ...[notesTitle, askedTitle].filter((head) => head !== undefined)].map((head) => escaped(head)),
    rows.map((row) => [
      escaped(row.name),
      ...row.cells.map((cell) => (cell ? textOf(cell) : "")),
      ...(notesTitle === undefined ? [] : [escaped(notesOf(row))]),
      ...(askedTitle === undefined ? [] : [escaped(row.asked?.join("; ") ?? "")]),
    ]),
    limitBytes,
    rest,
  );
}

export function gridMarkup({ title, columns, notesTitle, rows }: Grid): Markup {
  const rowOf = ({
    name: called,
    detail = "",
    asked = [],
    href,
    keywords = [],
    isBroken = false,
    cells,
    runs = [],
    notes = [],
  }: GridRow): Markup =>
    html`<tr role="row"${searchable([called, ...keywords], isBroken)}>${rowHead(html`${linked(name(called), href)}<small>${name(detail)}</small>${asked.map((line) => html`<small class="asked">${name(line)}</small>`)}`)}
${cells.map((cell, at) => html`<td role="cell" data-title="${columns[at]}">${cell && cellMarkup(cell)}</td>`)}
${notesTitle !== undefined && html`<td role="cell" class="row-notes" data-title="${notesTitle}">${runs.map(cellMarkup)}${notes.map((note) => html`<span class="chip ${note.look}">${linked(name(note.text), note.href)}</span> `)}</td>`}</tr>\n`;
  return html`<div class="grid-box${rows.length > maxRowsUnscrolled && " long"}" data-group=""><table class="grid${notesTitle !== undefined && " has-notes"}" role="table" aria-label="${title}">
${tableHead([[rows.length > maxRowsUnscrolled ? `${title} (${rows.length})` : title], ...columns.map((head) => [head, "verdicts"] as const), ...(notesTitle === undefined ? [] : [[notesTitle] as const])])}
<tbody role="rowgroup">${rows.map(rowOf)}</tbody></table></div>`;
}

export function cellMarkup({ tone, label, description, href }: GridCell): Markup {
  const attributes = html` class="outcome ${tone}"${description !== undefined && html` title="${description}"`}`;
  return href === undefined
    ? html`<span${attributes}>${figures(label)}</span>`
    : html`<a${attributes} href="${href}">${figures(label)}</a>`;
}

function linked(content: Markup, href: string | undefined): Markup {
  return href === undefined ? content : html`<a href="${href}">${content}</a>`;
}
