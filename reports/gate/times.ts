// The chart of a gate's times: a dot for each run, above those of the baseline.
import { scaleLinear } from "d3-scale";
import type { ComparedTime, EndedRun, GateResult } from "../../runner/campaigns/index.ts";
import { time } from "../../runner/core/durations.ts";
import { anchorAt, percent } from "../page/lanes.ts";
import { figures, html, name, type Markup } from "../page/markup.ts";
import { searchable } from "../survey/controls.ts";
import { comparedInWords, gatePageWords } from "../words/gate.ts";
import { trackedName } from "../data/slos.ts";
import { nameOfRun, signOfTime } from "./text.ts";

interface Series {
  readonly drill: string;
  readonly slo: string;
  readonly of: string;
  readonly points: readonly { readonly run: EndedRun; readonly ms: number }[];
  readonly compared: ComparedTime | undefined;
}

/** Every time that was measured or compared, the slower ones first. */
export function seriesOf({ runs, comparison }: GateResult): Series[] {
  const keyOf = ({ drill, slo, of }: Pick<Series, "drill" | "slo" | "of">): string => JSON.stringify([drill, slo, of]);
  const measured = runs
    .filter(({ stalled, judged }) => !stalled && judged?.run.outcome === "finished" && !judged.run.undoneEarly)
    .flatMap((run) =>
      run.judged!.slos.flatMap((slo) =>
        (slo.times ?? []).map(({ of, bestMs }) => ({
          drill: run.drill.id,
          slo: trackedName(slo),
          of,
          run,
          ms: bestMs,
        })),
      ),
    );
  const points = Map.groupBy(measured, keyOf);
  const compared = new Map(comparison?.times.map((one) => [keyOf(one), one]));
  return [...Map.groupBy([...measured, ...compared.values()], keyOf)]
    .map(([key, [first]]): Series => ({ ...first!, points: points.get(key) ?? [], compared: compared.get(key) }))
    .sort((a, b) => Number(b.compared?.slower ?? false) - Number(a.compared?.slower ?? false));
}

/** @param keywords what else the search finds a drill by */
export function timesMarkup(all: readonly Series[], keywords: (drill: string) => readonly string[]): Markup {
  const rows = all.map((series) => {
    const { drill, slo, of, compared, points } = series;
    const isBroken = compared?.slower === true || points.some(({ run }) => run.exitCode === 1);
    const says = compared
      ? `${signOfTime(compared)} ${comparedInWords(compared)}`
      : gatePageWords.uncompared(points.map(({ ms }) => ms));
    return html`<li class="${compared?.slower && "slower"}"${searchable([drill, slo, ...keywords(drill)], isBroken)}>
<div><b>${name(drill)}</b> ${name(`${slo} (${of})`)}<p>${figures(says)}</p></div>${chart(series, says)}</li>\n`;
  });
  return html`<ul class="times" tabindex="0" aria-labelledby="times">${rows}</ul><p class="more">${gatePageWords.chart(all.some(({ compared }) => compared))}</p>`;
}

function chart({ points, compared }: Series, label: string): Markup {
  const before = compared?.beforeValuesMs ?? [];
  const toleratedMs = compared ? compared.beforeMs * (1 + compared.tolerated) : 0;
  const maxMs = Math.max(
    1,
    ...[toleratedMs, compared?.nowMs ?? 0, ...before, ...points.map(({ ms }) => ms)].filter(Number.isFinite),
  );
  const scale = scaleLinear([0, maxMs * 1.05], [1, 99])
    .nice(4)
    .clamp(true);
  const x = (ms: number): string => percent(scale(ms));
  const line = (look: string, ms: number, y1: number, y2: number): Markup =>
    html`<line class="${look}" x1="${x(ms)}" x2="${x(ms)}" y1="${y1}" y2="${y2}"/>`;
  return html`<svg role="img" aria-label="${label}" width="100%" height="56">
${scale.ticks(4).map((ms) => html`${line("mark", ms, 2, 42)}<text x="${x(ms)}" y="54" text-anchor="${anchorAt(scale(ms))}">${ms === 0 ? 0 : time(ms)}</text>`)}
${before.map((ms) => html`<circle class="was" cx="${x(ms)}" cy="32" r="3.5"><title>baseline: ${time(ms)}</title></circle>`)}
${points.map(({ run, ms }) => html`<circle cx="${x(ms)}" cy="12" r="4.5"><title>${nameOfRun(run)}: ${gatePageWords.took(ms)}</title></circle>`)}
${compared && [line("tolerated", toleratedMs, 2, 42), line("middle", compared.beforeMs, 24, 40), line("middle", compared.nowMs, 3, 21)]}</svg>`;
}
