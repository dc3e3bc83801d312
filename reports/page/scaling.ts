/** An autoscaler's lanes of the timeline, on the same axis as the load and the latency. */
import { scaleLinear } from "d3-scale";
import type { JudgedRun, ScalingFacts } from "../../runner/judging/index.ts";
import { metricValue, obstacleText, unitOf } from "../words/scaling.ts";
import { block, laneRow, stairs, stretched, verticalScale, type View } from "./lanes.ts";
import { html, name, type Content, type Markup } from "./markup.ts";

type Reading = ScalingFacts["readings"][number];

interface Curve {
  readonly key: string;
  readonly look: "actual" | "wanted" | "bound";
  readonly spans: readonly Span<number>[];
}

interface Span<T> {
  readonly fromMs: number;
  toMs: number;
  readonly value: T;
}

const box = { heightPx: 72, topPx: 15, bottomPx: 5, labelPx: 12 } as const;

export function scalingLanes(run: JudgedRun, view: View, probe: string): Content {
  return run.scaling?.map((scaling) => {
    if (scaling.probe !== probe) return null;
    const { readings, peakMetric, target } = scaling;
    const curve = (key: string, look: Curve["look"], valueOf: (reading: Reading) => number | undefined): Curve => ({
      key,
      look,
      spans: spansOf(readings, run.run.endMs, valueOf),
    });
    const metric = ({ metric }: Reading) => (metric?.name === peakMetric?.name ? metric : undefined);
    return [
      peakMetric &&
        curveLane(
          view,
          peakMetric.name,
          [curve("value", "actual", (one) => metric(one)?.value), curve("target", "bound", () => peakMetric.target)],
          peakMetric.unit,
        ),
      curveLane(view, `${unitOf(scaling)}s of ${target}`, [
        curve("ready", "actual", ({ ready }) => ready),
        curve("desired", "wanted", ({ desired }) => desired),
        // A maximum that is far away would flatten the rest.
        curve("maximum", "bound", ({ max }) => (max <= 2 * scaling.peakDesired ? max : undefined)),
      ]),
      curveLane(view, "nodes", [curve("ready", "actual", ({ nodes }) => nodes)]),
      obstacleLanes(view, scaling, run.run.endMs),
    ];
  });
}

/** Equal neighbours are joined. */
function spansOf<T>(
  readings: readonly Reading[],
  endMs: number,
  valueOf: (reading: Reading) => T | undefined,
): Span<T>[] {
  const spans: Span<T>[] = [];
  readings.forEach((reading, index) => {
    const [value, last, toMs] = [valueOf(reading), spans.at(-1), readings[index + 1]?.atMs ?? endMs];
    if (value === undefined) return;
    if (last?.value === value && last.toMs === reading.atMs) last.toMs = toMs;
    else spans.push({ fromMs: reading.atMs, toMs, value });
  });
  return spans;
}

function curveLane(view: View, title: string, all: readonly Curve[], unit?: string): Markup | null {
  const curves = all.filter(({ spans }) => spans.length > 0);
  if (curves.length === 0) return null;
  const peaks = curves.map(({ spans }) => Math.max(...spans.map(({ value }) => value)));
  const y = scaleLinear([0, Math.max(...peaks) || 1], [box.heightPx - box.bottomPx, box.topPx]);
  const ticks = [...peaks.toReversed(), curves[0]!.spans[0]!.value].filter((tick, index, wanted) =>
    wanted.slice(0, index).every((other) => Math.abs(y(other) - y(tick)) >= box.labelPx),
  );
  const scale = verticalScale(ticks, y, (tick) => metricValue(tick, unit));
  const pathOf = ({ spans }: Curve): string =>
    stairs(
      spans.map((span) => ({ ...span, y: y(span.value) })),
      view.axis,
    );
  return laneRow(view, {
    name: name(title),
    detail: curves.map(({ key, look }) => html`<span class="key ${look}">${key}</span> `),
    label: `${title}: ${curves.map(({ key }, index) => `${key} up to ${metricValue(peaks[index]!, unit)}`).join(", ")}`,
    heightPx: box.heightPx,
    drawing: [
      scale.lines,
      stretched(
        "curves",
        box.heightPx,
        curves.toReversed().map((one) => html`<path class="${one.look}" d="${pathOf(one)}"/>`),
      ),
      scale.labels,
    ],
  });
}

function obstacleLanes(view: View, scaling: ScalingFacts, endMs: number): Content {
  const latest = new Map(scaling.readings.flatMap(({ obstacles }) => obstacles.map((one) => [one.code, one] as const)));
  return [...latest].map(([code, obstacle]) => {
    const hint = obstacleText(obstacle, scaling);
    const spans = spansOf(scaling.readings, endMs, ({ obstacles }) => obstacles.find((one) => one.code === code)?.code);
    return laneRow(view, {
      name: code.replaceAll("-", " "),
      label: hint,
      heightPx: 22,
      drawing: spans.map((span) => block(view.axis, { ...span, look: "bad", hint }, 4, 14)),
    });
  });
}
