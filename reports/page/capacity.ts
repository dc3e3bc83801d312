import type { JudgedRun } from "../../runner/judging/index.ts";
import { capacityTable } from "../words/capacity.ts";
import { cut } from "../data/cut.ts";
import { section } from "./document.ts";
import { andMore, html, name, type Markup } from "./markup.ts";
import { headsOf } from "../tables/table.ts";

const maxGroups = 50;
const barPx = { width: 15, step: 22, height: 28, empty: 2 };

/** A row for each group, with a bar for each zone: before, at worst and at the end. */
export function capacitySection(run: JudgedRun): Markup | false {
  const table = capacityTable(run);
  if (table.rows.length === 0) return false;
  const { shown, more } = cut(table.groups, maxGroups);
  const rows = shown.map((group, row) => {
    const [label = "", short, ...rest] = Object.values(table.rows[row]!);
    const spreads = [group.before, group.worst, group.end];
    const scale = Math.max(1, ...spreads.flatMap((spread) => Object.values(spread)));
    const charts = spreads.map(
      (spread, index) =>
        html`<td class="num left">${bars(
          table.zones.map((zone) => spread[zone]),
          scale,
        )}<div>${rest[index]}</div></td>`,
    );
    return html`<tr><th scope="row">${name(label)}</th><td class="num left">${short}</td>${charts}<td${group.state === "short" && html` class="bad"`}>${rest.at(-1)}</td></tr>`;
  });
  return section(
    "capacity",
    table.title,
    html`<p class="faint">${table.notes?.map(name)}</p>
<div class="scroll" tabindex="0" role="region" aria-label="groups"><table class="plain">
<thead><tr>${headsOf(table).map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>
<tbody>${rows}</tbody></table></div>${andMore(more, "group")}`,
  );
}

function bars(byZone: readonly (number | undefined)[], scale: number): Markup {
  const rects = byZone.map((units, index) => {
    if (units === undefined) return false;
    const height = Math.max(barPx.empty, Math.round((units / scale) * barPx.height));
    return html`<rect class="block ${units === 0 ? "bad" : "good"}" x="${index * barPx.step}" y="${barPx.height - height}" width="${barPx.width}" height="${height}"/>`;
  });
  return html`<svg aria-hidden="true" width="${byZone.length * barPx.step}" height="${barPx.height}">${rects}</svg>`;
}
