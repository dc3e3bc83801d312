import type { JudgedRun } from "../../runner/judging/index.ts";
import { callersHeads, callersTable, callersTitle } from "../words/callers.ts";
import { cut } from "../data/cut.ts";
import { section } from "./document.ts";
import { andMore, cell, html, name, plainTable, rowHead, type Content } from "./markup.ts";

const maxRows = 30;

/** A row for each pod and each Service that it called. */
export function callersSection(run: JudgedRun): Content {
  const table = callersTable(run);
  if (!table) return false;
  const { shown, more } = cut(table.rows, maxRows);
  const rows = shown.map(({ verdict, cells: [pod = "", service = "", before, since, kinds = "", result = ""] }) => {
    const look = verdict === "held" ? "" : "bad";
    return html`<tr role="row">${rowHead(name(pod))}${cell(name(service))}${cell(before, "num left")}${cell(since, `num left ${look}`)}${cell(name(kinds))}${cell(name(result), look)}</tr>`;
  });
  const columns = callersHeads.map((head) => [head] as const);
  return section("callers", callersTitle, [
    html`<p class="faint">${table.caption}</p>`,
    rows.length > 0 && plainTable(columns, rows),
    andMore(more, "row"),
  ]);
}
