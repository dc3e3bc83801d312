import { count, listed } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { parseStreamName } from "../data/stream-name.ts";
import type { JudgedFault, JudgedProbe, JudgedRun, JudgedStream, MeasuredWork } from "../../runner/judging/index.ts";
import { tickName } from "../words/lengths.ts";
import { endOfWork, phaseCalled } from "../words/events.ts";
import { outputOf, type OutputLine } from "../data/command-output.ts";
import { chartWords } from "../words/requests.ts";
import { totalRequests } from "../data/request-totals.ts";
import { targetsInWords } from "../words/faults.ts";
import { firstLabel } from "../words/sentences.ts";
import { cut } from "../data/cut.ts";
import { byRepeatedFault } from "../data/repeats.ts";
import { clock, moment, zeroOf } from "../words/times.ts";
import { plainWords, streamInWords } from "../words/verdicts.ts";
import { longestOutage } from "../data/outages.ts";
import { faultSpan } from "./fault-span.ts";
import {
  anchorAt,
  axisOf,
  block,
  grid,
  laneRow,
  percent,
  rounded,
  streamLane,
  timeAxis,
  upright,
  type Axis,
  type View,
} from "./lanes.ts";
import { latencyLane, slowdownLane } from "./latency.ts";
import { andMore, html, name, type Content, type Markup } from "./markup.ts";
import { loadRequests, requestLanes, streamRequests } from "./requests.ts";
import { scalingLanes } from "./scaling.ts";
import { writeLanes } from "./writes.ts";
import { holderLanes, type HolderLane } from "../words/roles.ts";
import { undoneInWords } from "../words/undone.ts";

interface Choice {
  readonly name: string;
  readonly axis: Axis;
}

/**
 * The whole run and close-ups of it, since an election takes a second and a recovery minutes. Radio buttons and CSS
 * switch between them without a script; the script zooms into whichever fits best.
 */
export function timelines(run: JudgedRun): Markup {
  const choices = choicesOf(run);
  if (choices.length === 1) return timeline(run, { axis: choices[0]!.axis, gridId: "grid-0" });
  return html`<div class="views">
${choices.map(
  (choice, index) =>
    html`<input type="radio" name="view" id="view-${index}"${index === 0 && html` checked=""`}/>
<label for="view-${index}">${choice.name} <span class="faint">${time(choice.axis.toMs - choice.axis.fromMs)}</span></label>`,
)}
${choices.map(
  ({ axis }, index) => html`<div class="view view-${index}">${timeline(run, { axis, gridId: `grid-${index}` })}</div>`,
)}
</div>`;
}

/** A close-up is offered if it is less than this fraction of the previous view. */
const worthIt = 0.6;

function choicesOf(run: JudgedRun): Choice[] {
  const whole = { name: "whole run", axis: axisOf(run) };
  const closeUps = [
    { name: "recovery", untilMs: lastChangeMs(run) },
    { name: "first moments", untilMs: firstRepairMs(run) },
  ];
  return closeUps.reduce<Choice[]>(
    (choices, { name, untilMs }) => {
      const before = choices.at(-1)!.axis;
      const axis = timeAxis(Math.max(before.fromMs, -0.1 * untilMs), Math.min(before.toMs, 1.1 * untilMs));
      const fits = untilMs > 0 && axis.toMs - axis.fromMs < worthIt * (before.toMs - before.fromMs);
      return fits ? [...choices, { name, axis }] : choices;
    },
    [whole],
  );
}

/** The last change caused by a fault; 0 if there was none. */
function lastChangeMs(run: JudgedRun): number {
  const streams = run.probes.flatMap((probe) => probe.streams);
  return latest([
    ...run.faults.flatMap((fault) => [fault.injectedMs, fault.undone?.atMs]),
    ...streams.flatMap(({ outages }) => outages.map(({ end }) => end?.max)),
    ...streams.map(({ segments }) => segments.findLast(({ firing }) => firing)?.toMs),
    ...holderLanes(run).flatMap(({ segments }) => segments.slice(1).map((one) => one.fromMs)),
    ...run.lives.flatMap((life) => life.segments.slice(1).map((segment) => segment.fromMs)),
    ...run.waterfall.flatMap((recovery) => recovery.steps.map((step) => step.at?.max)),
  ]);
}

/** Shortly after the first new leader and the end of the first outage. */
function firstRepairMs(run: JudgedRun): number {
  const ends = run.probes
    .flatMap((probe) => probe.streams.flatMap((stream) => stream.outages.map((outage) => outage.end?.max)))
    .filter((end) => end !== undefined && end > 0);
  const leaderBack = run.leader.find(
    (one, index) => one.fromMs > 0 && one.leader !== null && run.leader[index - 1]?.leader === null,
  );
  return 1.4 * latest([leaderBack?.fromMs, ends.length > 0 ? Math.min(...(ends as number[])) : undefined]);
}

function latest(moments: readonly (number | null | undefined)[]): number {
  return moments.reduce<number>((last, one) => (Number.isFinite(one ?? Number.NaN) ? Math.max(last, one!) : last), 0);
}

/** As many as keep a page readable; the rest are counted, and are in the JSON. */
const most = { faults: 12, lives: 40, segments: 400, streams: 18, requests: 6, marks: 200 };

export function timeline(run: JudgedRun, view: View): Markup {
  return html`<div class="lanes" data-from="${rounded(view.axis.fromMs)}" data-to="${rounded(view.axis.toMs)}">
${grid(view, run)}
${axisLane(run, view)}
${phaseLane(run, view)}
${run.measured ? workLane(run, view, run.measured) : run.faults.length > 0 && faultLane(run, view, "faults", run.faults)}${run.responses && run.responses.given.length > 0 && faultLane(run, view, "responses", run.responses.given)}
${run.probes.map((probe) => [probeLanes(run, view, probe), writeLanes(run, view, probe.name), scalingLanes(run, view, probe.name)])}
${run.loads && run.loads.length > 0 && loadRequests(view, run)}
${holderLanes(run).map((lane) => holderLane(lane, view))}
${run.lives.length > 0 && lifeLanes(run, view)}
${axisLane(run, view)}
</div>`;
}

function axisLane(run: JudgedRun, view: View): Markup {
  const { axis } = view;
  const wanted = axis.ticks.filter((tick) => axis.at(tick) <= 99.5);
  // Narrower pages label fewer ticks, but always zero.
  const zero = Math.max(0, wanted.indexOf(0));
  const label = `time axis from ${moment(axis.fromMs)} to ${moment(axis.toMs)}; t counts from ${zeroOf(run)}`;
  const spacing = wanted.length > 1 ? axis.at(wanted[1]!) - axis.at(wanted[0]!) : 100;
  return html`<div class="lane axis">
<div class="lane-name"><small>from ${run.run.firstFaultAt === null ? "the start" : run.measured ? "its start" : "the first fault"}<br/>UTC</small></div>
<svg class="lane-chart" role="img" aria-label="${label}" width="100%" height="34">${wanted.map((tick, index) => {
    const x = axis.at(tick);
    const rank = ["whole", "odd", "half", "odd"][Math.abs(index - zero) % 4];
    const place = html`x="${percent(x)}" text-anchor="${anchorAt(x)}"`;
    // The time of day is wide: leave it out near an end if it would overlap its neighbour or leave the page.
    const roomy = (x > 4.6 && x < 95.4) || (anchorAt(x) !== "middle" && spacing > 14);
    return html`
<g class="${rank}${x < 13 && " early"}${x > 87 && " late"}"><text ${place} y="13">${tickName(tick)}</text>${
      roomy && html`<text class="faint" ${place} y="28">${clock(run, tick)}</text>`
    }</g>`;
  })}</svg></div>`;
}

function phaseLane(run: JudgedRun, view: View): Markup {
  const words = run.phases.map(
    (phase) => `${phaseCalled(run, phase.phase)} from ${moment(phase.fromMs)} to ${moment(phase.toMs)}`,
  );
  return laneRow(view, {
    name: "phases",
    label: `phases: ${words.length > 0 ? words.join(", ") : "none"}`,
    heightPx: 26,
    drawing: run.phases.map((phase, index) =>
      block(
        view.axis,
        { ...phase, look: `phase-${phase.phase}`, hint: words[index]!, text: phaseCalled(run, phase.phase) },
        3,
        20,
      ),
    ),
  });
}

const faultRowPx = 32;

function faultLane(run: JudgedRun, view: View, called: "faults" | "responses", faults: readonly JudgedFault[]): Markup {
  // The repeats of a fault share a row.
  const rows = byRepeatedFault(faults, run, ({ id }) => id);
  const { shown, more } = cut(rows, most.faults);
  const inWords = ([fault, ...later]: readonly JudgedFault[]): string =>
    `${fault!.id}, ${faultInWords(fault!)}${later.length > 0 ? `; ${count(later.length, "more repeat")}` : ""}`;
  return laneRow(view, {
    name: called,
    detail: more > 0 && `and ${more} more`,
    label: `${called}: ${shown.map(inWords).join("; ")}`,
    heightPx: shown.length * faultRowPx + 6,
    drawing: shown.flatMap((steps, row) =>
      steps.map((fault, index) => faultMarks(run, view, fault, row * faultRowPx + 26, index === 0)),
    ),
  });
}

export function faultInWords(fault: JudgedFault): string {
  const { undone, error, injectedMs } = fault;
  return [
    `${fault.kind} on ${targetsInWords(fault)}`,
    injectedMs === null ? "not injected" : `injected at ${moment(injectedMs)}`,
    error !== null && `failed: ${error}`,
    undone && `${undoneInWords(undone, "undo not verified")} at ${moment(undone.atMs)}: ${undone.said}`,
    fault.open && plainWords.stillInPlace,
  ]
    .filter(Boolean)
    .join("; ");
}

/** With more streams, their requests are collapsed; the total and the outages stay visible. */
const mostOpen = 2;

const cross = html`<line x1="-5" y1="-5" x2="5" y2="5"/><line x1="-5" y1="5" x2="5" y2="-5"/>`;
const bull = html`<circle r="6"/><circle class="core" r="2"/>`;

/** A bar as long as the fault was in force. Its label is above it, where it can't hide a short one. */
function faultMarks(run: JudgedRun, view: View, fault: JudgedFault, y: number, hasLabel: boolean): Markup {
  const { axis } = view;
  const { fromMs, toMs } = faultSpan(run, fault);
  const x = axis.at(fromMs);
  const side = x > 62 ? { anchor: "end", dx: -6 } : { anchor: "start", dx: 6 };
  const look = fault.injectedMs === null ? "failed" : fault.open ? "open" : "done";
  const hint = `${fault.id}: ${faultInWords(fault)}`;
  const words = [
    `${fault.id}: ${fault.kind}${fault.targets.length > 0 ? ` × ${fault.targets.length}` : ""}`,
    fault.injectedMs === null && "not injected",
    fault.open && plainWords.stillInPlace,
  ];
  return html`<g class="fault ${look}"><title>${hint}</title>
${toMs > fromMs && block(axis, { fromMs, toMs, look: `fault-span ${look}`, hint }, y - 5, 10)}
${fault.undone && upright(axis, fault.undone.atMs, y - 8, y + 8, "undo")}
<svg class="mark" x="${percent(x)}" y="${y}">${fault.injectedMs === null ? cross : bull}</svg>
${hasLabel && html`<text class="note" x="${percent(x)}" y="${y - 16}" dx="${side.dx}" dy="0.35em" text-anchor="${side.anchor}">${words.filter(Boolean).join(", ")}</text>`}</g>`;
}

function probeLanes(run: JudgedRun, view: View, probe: JudgedProbe): Markup {
  const slos = run.slos.filter((slo) => slo.probe === probe.name);
  const judged = slos.some((slo) => slo.form === "latency");
  const every = `${probe.kind}, every ${time(probe.everyMs)}`;
  const only = probe.streams.length === 1 ? probe.streams[0] : undefined;
  if (only) {
    return html`${streamLane(view, only, name(probe.name), `${probe.name}: ${streamInWords(only)}`, every)}
${only.requests ? streamRequests(view, only, slos) : latencyLane(view, probe, only, judged)}
${slowdownLane(view, probe.name, only.latency)}`;
  }
  const { shown, withRequests } = drawnStreams(probe);
  const left = probe.streams.length - shown.length;
  const total = totalRequests(probe);
  const lanes = shown.map((stream) => [
    streamLane(view, stream, name(streamLabel(stream)), `${stream.name}: ${streamInWords(stream)}`),
    stream.requests
      ? !total && withRequests.has(stream) && streamRequests(view, stream, slos)
      : latencyLane(view, probe, stream, judged),
    slowdownLane(view, stream.name, stream.latency),
  ]);
  const single = total ? shown.filter((stream) => withRequests.has(stream)) : [];
  return html`<div class="lane-group"><div class="lane-name"><span>${name(probe.name)}</span></div>
<small>${every}${probe.streams.length === 0 && ", no stream"}</small></div>
${[
  total && requestLanes(view, { ...total, slos }),
  lanes,
  total &&
    html`<details class="single"${single.length <= mostOpen && html` open=""`}><summary>${chartWords.streams(single.length, probe.streams.length)}</summary>
${single.map((stream) => streamRequests(view, stream, []))}</details>`,
]}
${andMore(left, "stream", probe.name)}`;
}

function holderLane({ name: title, detail, segments }: HolderLane, view: View): Markup {
  const names = [...new Set(segments.flatMap(({ holders }) => holders))];
  const words = segments.map((one) => `${one.text} from ${moment(one.fromMs)} to ${moment(one.toMs)}`);
  return laneRow(view, {
    name: title,
    detail,
    label: `${title}: ${cut(words, 20).shown.join(", ")}`,
    heightPx: 28,
    drawing: cut(segments, most.segments).shown.map(({ fromMs, toMs, holders, isUnknown, short }, index) => {
      const look =
        holders.length === 1 ? `leader-${names.indexOf(holders[0]!) % 2}` : isUnknown ? "unknown" : "no-leader";
      const hint = `${words[index]!}, ${time(toMs - fromMs)}`;
      return block(view.axis, { fromMs, toMs, look, hint, text: short }, 4, 20);
    }),
  });
}

/** The states of machines, as EC2 names them, and of pods and nodes. Any other looks like `stopped`. */
const looks = new Map(
  Object.entries({
    ...Object.fromEntries(
      ["pending", "running", "shutting-down", "terminated", "stopping", "stopped"].map((state) => [state, state]),
    ),
    started: "pending",
    ready: "running",
    terminating: "shutting-down",
    down: "down",
  }),
);

type Life = JudgedRun["lives"][number];

const lifeKinds = [
  { kind: undefined, noun: "instance", states: ["pending", "running", "down", "shutting-down", "terminated"] },
  { kind: "node", noun: "node", states: ["pending", "ready", "down", "not ready"] },
  { kind: "pod", noun: "pod", states: ["pending", "ready", "down", "terminating", "not ready"] },
] as const;

function lifeLanes(run: JudgedRun, view: View): Content {
  return lifeKinds.map(({ kind, noun, states }) => {
    const lives = run.lives.filter((life) => life.kind === kind).sort(kind === undefined ? byZone : byBeginning);
    return lives.length > 0 && lifeGroup(lives, view, noun, states);
  });
}

/** Keeps the lanes of a lost zone together. */
function byZone(left: Life, right: Life): number {
  return left.zone < right.zone ? -1 : Number(left.zone > right.zone);
}

/** Puts each replacement below what it replaced. */
function byBeginning(left: Life, right: Life): number {
  return (left.segments[0]?.fromMs ?? 0) - (right.segments[0]?.fromMs ?? 0);
}

/** How many characters of a name and its detail fit on one line; pods get two lines. */
const oneLine = 24;

function lifeGroup(lives: JudgedRun["lives"], view: View, noun: string, states: readonly string[]): Content {
  const { shown, more } = cut(lives, most.lives);
  return html`<div class="lane-group"><div class="lane-name"><span>${noun}s</span></div>
<small>${states.map((state) => html`<span class="state-key"><i class="${lookOf(state)}"></i>${state}</span> `)}</small></div>
${shown.map((life) => {
  const [called, where] = [life.kind === "node" ? firstLabel(life.name) : life.name, firstLabel(life.zone)];
  return laneRow(view, {
    name: name(called),
    detail: name(where),
    compact: life.kind !== "pod" && called.length + where.length <= oneLine,
    label: `${life.name} in ${life.zone}: ${listed(
      life.segments.map((one) => `${one.instanceId} ${one.state} from ${moment(one.fromMs)}`),
      20,
    )}`,
    heightPx: 22,
    drawing: cut(life.segments, most.segments).shown.map((one) =>
      block(
        view.axis,
        {
          ...one,
          look: lookOf(one.state),
          hint: `${one.instanceId} ${one.state}\n${moment(one.fromMs)} to ${moment(one.toMs)}, ${time(one.toMs - one.fromMs)}`,
          text: one.state === "running" ? one.instanceId : "",
        },
        3,
        16,
      ),
    ),
  });
})}
${andMore(more, noun)}`;
}

function lookOf(state: string): string {
  return looks.get(state) ?? "stopped";
}

/** On a page of medium width. */
const lettersInPercent = 0.9;
const fewestLetters = 8;

function workLane(run: JudgedRun, view: View, work: MeasuredWork): Markup {
  const { shown, more } = cut(outputOf(run), most.marks);
  const toMs = work.toMs ?? run.run.endMs;
  const failed = work.exitCode !== undefined && work.exitCode !== 0;
  return laneRow(view, {
    name: work.of === "command" ? "the command" : "others at work",
    detail: `${work.exitCode === undefined ? "" : `exit ${work.exitCode}, `}${time(toMs - work.fromMs)}${more > 0 ? `, and ${count(more, "more line")}` : ""}`,
    label: `${work.says}: from ${moment(work.fromMs)} to ${moment(toMs)}; ${endOfWork(work)}`,
    heightPx: shown.length > 0 ? 46 : 28,
    drawing: [
      block(
        view.axis,
        {
          fromMs: work.fromMs,
          toMs,
          look: failed ? "work failed" : "work",
          hint: `${work.says}\n${endOfWork(work)}`,
          text: work.of === "command" ? work.says : "",
        },
        4,
        18,
      ),
      shown.map((line, index) => mark(view.axis, line, shown[index + 1]?.atMs ?? view.axis.toMs)),
    ],
  });
}

/** Shows as much text as fits before the next mark. */
function mark(axis: Axis, { atMs, text }: OutputLine, nextMs: number): Markup {
  const letters = Math.floor((axis.at(Math.min(nextMs, axis.toMs)) - axis.at(atMs)) * lettersInPercent);
  const shortened = text.length > letters ? `${text.slice(0, Math.max(0, letters - 1))}…` : text;
  return html`<g class="output"><title>${moment(atMs)}: ${text}</title>${upright(axis, atMs, 24, 42, "line")}${
    letters >= fewestLetters &&
    html`<text class="faint" x="${percent(axis.at(atMs))}" dx="4" y="37">${shortened}</text>`
  }</g>`;
}

/** The streams that get a lane, in their own order, and those whose requests are drawn, most informative first. */
export function drawnStreams({ streams }: JudgedProbe): {
  readonly shown: readonly JudgedStream[];
  readonly withRequests: ReadonlySet<JudgedStream>;
} {
  const downMs = ({ outages }: JudgedStream): number => longestOutage(outages)?.lengthMs ?? 0;
  const worstFirst = [...streams].sort((left, right) => downMs(right) - downMs(left));
  const chosen = new Set(cut(worstFirst, most.streams).shown);
  return {
    shown: streams.filter((stream) => chosen.has(stream)),
    withRequests: new Set(cut(worstFirst, most.requests).shown),
  };
}

/** `peer-1` for `members/peer-1`. */
export function streamLabel({ name: stream }: JudgedStream): string {
  return parseStreamName(stream).path.join("/") || stream;
}
