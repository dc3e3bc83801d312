import { roughTime } from "../../runner/core/durations.ts";
import { parseStreamName } from "../data/stream-name.ts";
import type { JudgedObserver, JudgedRun } from "../../runner/judging/index.ts";
import { aboutObserver, mapCaption } from "../words/observers.ts";
import { cut } from "../data/cut.ts";
import { certainOutages, longestOutage } from "../data/outages.ts";
import { block, strip, timeAxis, upright, type Axis } from "./lanes.ts";
import { andMore, html, name, type Markup } from "./markup.ts";

type Seen = JudgedObserver["saw"][number];

const most = { observers: 40, targets: 12 };

/** Who could reach whom, when: a row per observer, a column per target, and in each cell the whole run. */
export function observerMap(run: JudgedRun, { all }: NonNullable<JudgedRun["observers"]>): Markup {
  // Before the baseline the observers were still starting, and in the last phase they are removed.
  const axis = timeAxis(
    run.phases[0]?.fromMs ?? run.run.startMs,
    run.phases.find(({ phase }) => phase === "done")?.fromMs ?? run.run.endMs,
  );
  const troubleMs = ({ outages, unknownMs }: Seen): number => (longestOutage(outages)?.lengthMs ?? 0) + unknownMs;
  const worstFirst = all.toSorted((a, b) => Math.max(...b.saw.map(troubleMs)) - Math.max(...a.saw.map(troubleMs)));
  const { shown, more } = cut(worstFirst, most.observers);
  const targets = cut([...new Set(all.flatMap(({ saw }) => saw.map(({ target }) => target)))], most.targets);
  const row = (observer: JudgedObserver): Markup =>
    html`<tr><th scope="row">${name(observer.name)}<small>${name(aboutObserver(observer))}</small></th>${targets.shown.map(
      (target) =>
        cell(
          run,
          axis,
          target,
          observer.saw.find((one) => one.target === target),
        ),
    )}</tr>`;
  return html`<p class="faint">${mapCaption(axis)}</p>
<table class="reach">
<thead><tr><th scope="col">observer</th>${targets.shown.map((target) => html`<th scope="col">${name(shortLabel(target))}</th>`)}</tr></thead>
<tbody>${all.filter((one) => shown.includes(one)).map(row)}</tbody></table>
${andMore(more, "observer")}${andMore(targets.more, "target")}`;
}

const shortLabel = (stream: string): string => parseStreamName(stream).path.at(-1) ?? stream;

function cell({ faults }: JudgedRun, axis: Axis, target: string, seen: Seen | undefined): Markup {
  if (!seen) return html`<td data-to="${shortLabel(target)}" class="idle"></td>`;
  const longest = longestOutage(certainOutages(seen.outages));
  const hasFailed = seen.segments.some(({ value }) => value === "bad");
  const said = longest
    ? `${longest.late ? "stalled" : "down"} ${roughTime(longest.lengthMs)}`
    : hasFailed
      ? "some failed"
      : seen.unknownMs > 0 && "partly unknown";
  // What no answer covers is unknown, too.
  const ground = { fromMs: 0, toMs: axis.toMs, look: "unknown", hint: "unknown" };
  return html`<td data-to="${shortLabel(target)}"><svg role="img" aria-label="${said || "reached throughout"}" width="100%" height="24">${[
    seen.unknownMs > 0 && block(axis, ground, 3, 18),
    strip(axis, seen.segments, 3, 18),
    cut(faults, 12).shown.map(({ injectedMs }) => injectedMs !== null && upright(axis, injectedMs, 0, 24, "injection")),
  ]}</svg><small${longest && html` class="bad"`}>${said}</small></td>`;
}
