import { listed } from "../../runner/core/counts.ts";
import type { JudgedRun, WriteList } from "../../runner/judging/index.ts";
import { countOf } from "../words/nouns.ts";
import { cut } from "../data/cut.ts";
import { clock, moment } from "../words/times.ts";
import { writeLists, writesSummary, writesTitle } from "../words/writes.ts";
import { section } from "./document.ts";
import { block, laneRow, type Axis, type View } from "./lanes.ts";
import { andMore, figures, html, name, type Content } from "./markup.ts";

const maxIds = 1_000;
/** Longer lists start collapsed. */
const maxOpen = 60;
/** Writes within this percentage of the axis share a mark. */
const markWidth = 0.25;

/** A lane for each kind of harm to a probe's writes, with a mark where each was sent. */
export function writeLanes(run: JudgedRun, view: View, probe: string): Content {
  const writes = run.writes?.find((one) => one.probe === probe);
  if (!writes) return false;
  return writeLists(writes).map((list) =>
    laneRow(view, {
      name: list.title,
      detail: name(countOf(list.count, writes.noun)),
      label: `${probe}: ${list.count} ${list.title}, ${moment(list.sentMs[0]!)} to ${moment(list.sentMs.at(-1)!)}`,
      heightPx: 30,
      drawing: marks(view.axis, list, list.isHarm ? "write bad" : "write pending"),
    }),
  );
}

function marks(axis: Axis, { ids, sentMs }: WriteList, look: string): Content {
  const widthMs = ((axis.toMs - axis.fromMs) * markWidth) / 100;
  const drawn: Content[] = [];
  for (let first = 0, end = 0; first < ids.length; first = end) {
    const fromMs = sentMs[first]!;
    while (end < ids.length && sentMs[end]! <= fromMs + widthMs) end += 1;
    const hint = `${moment(fromMs)}: ${listed(ids.slice(first, end), 1)}`;
    // A rectangle without width isn't drawn, not even its stroke.
    drawn.push(block(axis, { fromMs, toMs: Math.max(sentMs[end - 1]!, fromMs + widthMs / 50), look, hint }, 7, 16));
  }
  return drawn;
}

/** The counts of each probe, and the ids with the time of day, for searching the service's logs. */
export function writesSection(run: JudgedRun): Content {
  const parts = run.writes?.map((writes) => [
    writesSummary(writes).map((line, index) => html`<p${index > 0 && html` class="faint"`}>${figures(line)}</p>`),
    writeLists(writes).map(({ title, count, ids, sentMs }) => {
      const { shown, more } = cut(ids, maxIds);
      const items = shown.map(
        (id, n) => html`<li><span class="faint">${clock(run, sentMs[n]!)}</span> <code>${id}</code></li>`,
      );
      return html`<details${count <= maxOpen && html` open=""`}><summary>${count} ${title}</summary><ul class="ids">${items}</ul>${andMore(more, "id")}</details>`;
    }),
  ]);
  return parts && section("writes", writesTitle, parts);
}
