import type { JudgedObserver, JudgedRun } from "../../runner/judging/index.ts";
import { aboutObserver } from "../words/observers.ts";
import { cut } from "../words/sentences.ts";
import { moment, outageLength } from "../words/times.ts";
import { certainOutages, longestOutage } from "../words/verdicts.ts";
import { axisOf, block, drawable, segmentHint, upright, type Axis } from "./lanes.ts";
import { andMore, html, name, type Markup } from "./markup.ts";

type Seen = JudgedObserver["saw"][number];

const most = { observers: 40, targets: 12 };

/** Who could reach whom, when: a row per observer, a column per target, and in each cell the whole run. */
export function observerMap(run: JudgedRun, { all }: NonNullable<JudgedRun["observers"]>): Markup {
  const axis = axisOf(run);
  const troubleMs = ({ outages, unknownMs }: Seen): number => (longestOutage(outages)?.lengthMs ?? 0) + unknownMs;
  const worstFirst = all.toSorted((a, b) => Math.max(...b.saw.map(troubleMs)) - Math.max(...a.saw.map(troubleMs)));
  const { shown, more } = cut(worstFirst, most.observers);
  const targets = cut([...new Set(all.flatMap(({ saw }) => saw.map(({ target }) => target)))], most.targets);
  const row = (observer: JudgedObserver): Markup =>
    html`<tr><th scope="row">${name(observer.name)}<small${observer.hitBy !== undefined && html` class="bad"`}>${name(aboutObserver(observer))}</small></th>${targets.shown.map(
      (target) =>
        cell(
          run,
          axis,
          target,
          observer.saw.find((one) => one.target === target),
        ),
    )}</tr>`;
  return html`<p class="faint">Each strip is the whole run, from ${moment(axis.fromMs)} to ${moment(axis.toMs)}; a dashed line is an injection.</p>
<div class="scroll" tabindex="0" role="region" aria-label="observers and targets"><table class="reach">
<thead><tr><th scope="col">from</th>${targets.shown.map((target) => html`<th scope="col">to ${name(target)}</th>`)}</tr></thead>
<tbody>${all.filter((one) => shown.includes(one)).map(row)}</tbody></table></div>
${andMore(more, "observer")}${andMore(targets.more, "target")}`;
}

function cell({ faults }: JudgedRun, axis: Axis, target: string, seen: Seen | undefined): Markup {
  if (!seen) return html`<td data-to="${target}" class="idle"><small>not asked</small></td>`;
  const longest = longestOutage(certainOutages(seen.outages));
  const hasFailed = seen.segments.some(({ value }) => value === "bad");
  const said = longest
    ? `down for ${outageLength(longest)}`
    : hasFailed
      ? "single failures"
      : seen.unknownMs > 0
        ? "partly unknown"
        : "reached throughout";
  // What no answer covers is unknown, too.
  const ground = { fromMs: 0, toMs: axis.toMs, look: "unknown", hint: "unknown" };
  return html`<td data-to="${target}"><svg role="img" aria-label="${said}" width="100%" height="24">${[
    seen.unknownMs > 0 && block(axis, ground, 3, 18),
    drawable(seen.segments, axis).map((one) => block(axis, { ...one, look: one.value, hint: segmentHint(one) }, 3, 18)),
    cut(faults, 12).shown.map(({ injectedMs }) => injectedMs !== null && upright(axis, injectedMs, 0, 24, "injection")),
  ]}</svg><small${longest && html` class="bad"`}>${said}</small></td>`;
}
