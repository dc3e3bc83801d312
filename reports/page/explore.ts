import { time } from "../../runner/core/durations.ts";
import type {
  JudgedProbe,
  JudgedRun,
  JudgedStream,
  LatencySlice,
  MeasuredWork,
  RequestSlice,
} from "../../runner/judging/index.ts";
import { phaseCalled } from "../words/events.ts";
import { outputOf } from "../data/command-output.ts";
import { loadName, notSent } from "../words/requests.ts";
import { totalRequests } from "../data/request-totals.ts";
import { firstLabel } from "../words/sentences.ts";
import { cut } from "../data/cut.ts";
import { segmentInWords } from "../words/verdicts.ts";
import { moment } from "../words/times.ts";
import { zeroTimeOf } from "../data/times.ts";
import { visible } from "../escaping/untrusted.ts";
import type { LaneReading, Readings } from "./browser/time.ts";
import { faultSpan } from "./fault-span.ts";
import { slowdowns, usualGapMs } from "../../runner/core/slowdowns.ts";
import { hasLatencyLane, inTimes } from "./latency.ts";
import { andMore, cell, html, Markup, name, rowHead, tableHead } from "./markup.ts";
import { answeredIn, dueIn, spanOf } from "./requests.ts";
import { pageScript } from "./script.ts";
import { drawnStreams, streamLabel } from "./timeline.ts";
import { holderLanes } from "../words/roles.ts";

/** Implemented in `browser/controls.ts`. */
const keys: readonly (readonly [keys: readonly string[], does: string])[] = [
  [["←", "→"], "move the crosshair"],
  [["Shift ←", "Shift →"], "move it far"],
  [["+", "−"], "zoom in and out around it"],
  [["0"], "show the whole run"],
  [["/"], "search the events"],
  [["Esc"], "remove the crosshair; in the search, clear it"],
  [["?"], "show this"],
];

/** Hidden until the script runs, as they do nothing without it. */
export const tools: Markup = html`<div class="tools scripted-only" role="group" aria-label="zoom">
<button type="button" data-does="in">zoom in</button><button type="button" data-does="out">zoom out</button><button type="button" data-does="whole">whole run</button>
<button type="button" data-does="keys">keys</button><span class="faint">shown: <output id="shown"></output></span>
<span class="faint hint">Point at the charts, or press an arrow key, for the values at an instant.</span></div>`;

/** The crosshair's time and readings. Stays in view as long as the charts do. */
export const readout: Markup = html`<div class="readout scripted-only" id="readout" role="group" aria-label="at the crosshair" tabindex="0" hidden="">
<p><b id="readout-instant" class="num"></b> <span id="readout-utc" class="num faint"></span></p>
<dl id="readout-values"></dl></div><p id="spoken" class="unseen-text scripted-only" role="status"></p>`;

export const keysDialog: Markup = html`<dialog id="keys" aria-labelledby="keys-title"><h2 id="keys-title">Keys</h2>
<table class="plain keys" role="table">${tableHead([["key"], ["does"]])}
<tbody role="rowgroup">${keys.map(([names, does]) => html`<tr role="row">${rowHead(names.map((one) => html`<kbd>${one}</kbd> `))}${cell(does)}</tr>`)}</tbody></table>
<p>With a pointer: drag across the charts to zoom, click to link to an instant, double-click for the whole run; Ctrl and the wheel zoom too.</p>
<p><label><input type="checkbox" id="single-keys" checked=""/> enable single-key shortcuts</label></p>
<form method="dialog"><button>close</button></form></dialog>`;

export const {
  text: script,
  hash: scriptHash,
  element: scriptElement,
} = await pageScript([
  "runner/core/durations",
  "reports/words/lengths",
  ...["charts", "controls", "time"].map((name) => `reports/page/browser/${name}`),
]);

/** As many as the charts draw; for the tables, as many as a reader can take in. */
const most = { faults: 12, lives: 40, loads: 6, lanes: 80, spans: 100 };

interface Said {
  readonly fromMs: number;
  readonly toMs: number;
  readonly text: string;
  /** The value is bad, late, unknown or missing. */
  readonly isUnusual?: boolean;
}

interface Spoken {
  readonly group: string;
  readonly name: string;
  readonly said: readonly Said[];
}

export function readingsElement(run: JudgedRun): Markup {
  const json = JSON.stringify(readingsOf(run)).replaceAll("<", String.raw`\u003c`);
  return new Markup(`<script type="application/json" id="readings">${json}</script>`);
}

export function readingsOf(run: JudgedRun): Readings {
  const places = new Map<string, number>();
  const spoken = spokenLanes(run);
  const lanes = spoken
    .map((lane): LaneReading => ({
      group: visible(lane.group),
      name: visible(lane.name),
      spans: spansOf(lane.said, places),
    }))
    .filter(({ spans }) => spans.length > 0);
  const unusual = spoken
    .flatMap(({ said }) => said)
    .flatMap(({ text, isUnusual }) => (isUnusual ? (places.get(visible(text)) ?? []) : []));
  return { zeroMs: zeroTimeOf(run), texts: [...places.keys()], unusual: [...new Set(unusual)], lanes };
}

/** Sorted and without overlap, as they are looked up by binary search. */
function spansOf(said: readonly Said[], places: Map<string, number>): number[] {
  const sorted = said
    .filter(({ fromMs, toMs }) => Number.isFinite(fromMs) && toMs > fromMs)
    .sort((left, right) => left.fromMs - right.fromMs);
  return sorted.flatMap(({ fromMs, toMs, text }, index) => {
    const shown = visible(text);
    if (!places.has(shown)) places.set(shown, places.size);
    const [from, to] = [
      Math.round(fromMs),
      Math.round(Math.min(toMs, sorted[index + 1]?.fromMs ?? Infinity, Number.MAX_SAFE_INTEGER)),
    ];
    return [from, to - from, places.get(shown)!];
  });
}

function spokenLanes(run: JudgedRun): Spoken[] {
  return [
    {
      group: "phase",
      name: "phase",
      said: run.phases.map(({ fromMs, toMs, phase }) => ({ fromMs, toMs, text: phaseCalled(run, phase) })),
    },
    ...(run.measured
      ? [
          {
            group: "work",
            name: run.measured.of === "command" ? "the command" : "others",
            said: whileAtWork(run, run.measured),
          },
        ]
      : cut(run.faults, most.faults).shown.map((fault): Spoken => ({
          group: "in place",
          name: fault.id,
          said: whileInPlace(run, fault),
        }))),
    ...run.probes.flatMap((probe) => ofProbe(run, probe)),
    ...cut(run.loads ?? [], most.loads).shown.flatMap((load) =>
      ofRequests(`load ${loadName(load)}`, load.slices, load.latencies),
    ),
    ...holderLanes(run).map((lane) => ({
      group: lane.name,
      name: lane.name,
      said: lane.segments.map((one) => ({ ...one, isUnusual: one.holders.length === 0 })),
    })),
    ...cut(run.lives, most.lives).shown.map((life): Spoken => ({
      group: life.kind === undefined ? "instances" : `${life.kind}s`,
      name: life.kind === "node" ? firstLabel(life.name) : life.name,
      said: life.segments.map(({ fromMs, toMs, state }) => ({ fromMs, toMs, text: state })),
    })),
  ];
}

/** A command's latest line of output at each moment. */
function whileAtWork(run: JudgedRun, { says, fromMs, toMs }: MeasuredWork): Said[] {
  const lines = [{ atMs: fromMs, text: says }, ...outputOf(run)];
  return lines.map(({ atMs, text }, index) => ({
    fromMs: atMs,
    toMs: lines[index + 1]?.atMs ?? toMs ?? run.run.endMs,
    text,
  }));
}

function whileInPlace(run: JudgedRun, fault: JudgedRun["faults"][number]): Said[] {
  return fault.injectedMs === null ? [] : [{ ...faultSpan(run, fault), text: fault.kind }];
}

function ofProbe(run: JudgedRun, probe: JudgedProbe): Spoken[] {
  const { shown, withRequests } = drawnStreams(probe);
  const judged = run.slos.some((slo) => slo.probe === probe.name && slo.form === "latency");
  const total = totalRequests(probe);
  const ofTotal = total ? ofRequests(total.name, total.slices, total.latencies) : [];
  return [
    ...ofTotal,
    ...shown.flatMap((stream) => {
      const values: Spoken = {
        group: probe.name,
        name: streamLabel(stream),
        said: stream.segments.map((one) => ({
          fromMs: one.fromMs,
          toMs: one.toMs,
          text: segmentInWords(one),
          isUnusual: !one.firing && !one.partial && (one.late === true || one.value !== "good"),
        })),
      };
      return [values, ...figuresOf(probe, stream, judged, withRequests.has(stream))];
    }),
  ];
}

function figuresOf(probe: JudgedProbe, stream: JudgedStream, judged: boolean, withRequests: boolean): Spoken[] {
  if (stream.requests) return withRequests ? ofRequests(stream.name, stream.requests.slices, stream.latency) : [];
  return hasLatencyLane(probe, stream, judged) ? [latencyOf(stream.name, stream.latency)] : [];
}

function ofRequests(called: string, slices: readonly RequestSlice[], latencies: readonly LatencySlice[]): Spoken[] {
  const group = `${called} requests`;
  return [
    { group, name: group, said: slices.map((slice) => ({ ...spanOf(slice), text: requestsInWords(slice) })) },
    latencyOf(called, latencies),
  ];
}

function requestsInWords(slice: RequestSlice): string {
  const failed = Object.entries(slice.failed)
    .filter(([, count]) => count > 0)
    .map(([kind, count]) => `${count} × ${kind}`);
  const unheard = slice.unknown > 0 ? [`${slice.unknown} ${notSent}`] : [];
  return [`${answeredIn(slice)} of ${dueIn(slice)} answered`, ...failed, ...unheard].join(", ");
}

function latencyOf(called: string, latencies: readonly LatencySlice[]): Spoken {
  const halfMs = usualGapMs(latencies) / 2;
  const { slices = [] } = slowdowns(latencies) ?? {};
  const besides = new Map(slices.map(({ fromMs, factor }) => [fromMs, `, ${inTimes(factor)} as long as before`]));
  const said = latencies.map(({ atMs, ...summary }) => ({
    fromMs: atMs - halfMs,
    toMs: atMs + halfMs,
    text:
      (["p50", "p99", "p99.9", "max"] as const)
        .flatMap((which) => (summary[which] === undefined ? [] : [`${which} ${time(summary[which])}`]))
        .join(", ") + (besides.get(atMs - halfMs) ?? ""),
  }));
  return { group: `${called} latency`, name: `${called} latency`, said };
}

/** Each lane as a table, for screen readers and for those who want the figures. */
export function chartTables(run: JudgedRun): Markup | null {
  const { lanes, texts } = readingsOf(run);
  if (lanes.length === 0) return null;
  const { shown, more } = cut(lanes, most.lanes);
  return html`<details id="chart-tables"><summary>the charts as tables</summary>
${shown.map((lane) => laneTable(lane, texts))}
${andMore(more, "lane")}</details>`;
}

function laneTable({ group, name: called, spans }: LaneReading, texts: readonly string[]): Markup {
  const rows = Array.from(
    { length: spans.length / 3 },
    (_, index) => spans.slice(3 * index, 3 * index + 3) as [number, number, number],
  );
  const { shown, more } = cut(rows, most.spans);
  return html`<table class="plain said" role="table"><caption role="caption">${name(group === called ? called : `${group}: ${called}`)}</caption>
${tableHead([["from"], ["to"], ["what it says"]])}
<tbody role="rowgroup">${shown.map(
    ([
      fromMs,
      forMs,
      text,
    ]) => html`<tr role="row">${rowHead(moment(fromMs))}${cell(moment(fromMs + forMs), "num left")}${cell(name(texts[text]!))}</tr>
`,
  )}</tbody></table>${andMore(more, "row")}`;
}
