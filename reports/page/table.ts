import { cut } from "../data/cut.ts";
import { headsOf, type Table } from "../tables/table.ts";
import { section } from "./document.ts";
import { andMore, cell, figures, html, rowHead, tableHead, type Content } from "./markup.ts";
import { count } from "../../runner/core/counts.ts";

const maxRows = 100;

interface Options {
  /** Whether the row with that index is highlighted. */
  readonly isBad?: (index: number) => boolean;
  readonly isCollapsed?: boolean;
}

export function tableSection(id: string, table: Table, { isBad, isCollapsed }: Options = {}): Content {
  const { title, rows, notes = [], code = [] } = table;
  if (rows.length + notes.length === 0) return false;
  const heads = headsOf(table);
  const { shown, more } = cut(rows, maxRows);
  const body = shown.map((row, index) => {
    const cells = heads.map((head, column) => {
      const isCode = code.includes(head);
      const content = isCode ? html`<code>${row[head]}</code>` : figures(row[head]!);
      return column === 0 ? rowHead(content) : cell(content, isBad?.(index) ? "bad" : isCode ? "num left" : "");
    });
    return html`<tr>${cells}</tr>`;
  });
  const content = [
    rows.length > 0 &&
      html`<div class="scroll" tabindex="0" role="region" aria-label="table: ${title}"><table class="plain">
${tableHead(heads.map((head) => [head]))}<tbody>${body}</tbody></table></div>`,
    andMore(more, "row"),
    notes.map((note) => html`<p class="more">${figures(note)}</p>`),
  ];
  return section(
    id,
    title,
    isCollapsed ? html`<details><summary>${count(rows.length, "row")}</summary>${content}</details>` : content,
  );
}
