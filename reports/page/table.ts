import { cut } from "../data/cut.ts";
import { headsOf, type Table } from "../tables/table.ts";
import { section } from "./document.ts";
import { andMore, cell, figures, html, rowHead, tableHead, type Content } from "./markup.ts";

const maxRows = 100;

/** @param isBad whether the row with that index is highlighted */
export function tableSection(id: string, table: Table, isBad?: (index: number) => boolean): Content {
  const { title, rows, notes = [], code = [] } = table;
  if (rows.length + notes.length === 0) return false;
  const heads = headsOf(table);
  const { shown, more } = cut(rows, maxRows);
  const body = shown.map((row, index) => {
    const [first, ...rest] = heads.map((head) =>
      code.includes(head) ? html`<code>${row[head]}</code>` : figures(row[head]!),
    );
    return html`<tr>${rowHead(first)}${rest.map((one) => cell(one, isBad?.(index) ? "bad" : ""))}</tr>`;
  });
  return section(id, title, [
    rows.length > 0 &&
      html`<div class="scroll" tabindex="0" role="region" aria-label="table: ${title}"><table class="plain">
${tableHead(heads.map((head) => [head]))}<tbody>${body}</tbody></table></div>`,
    andMore(more, "row"),
    notes.map((note) => html`<p class="more">${figures(note)}</p>`),
  ]);
}
