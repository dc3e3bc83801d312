import { expectsAlert } from "../../scenarios/alerts.ts";
import { runsOnce } from "../../scenarios/once.ts";
import {
  ascending,
  connectionFailures,
  peakFactor,
  probeTraits,
  quantile,
  type Bar,
  type ConnectionFailure,
} from "../core/index.ts";
import { wallProbeName, wallsOf } from "../environment/index.ts";
import { valueOf, type EntryBodies, type RawObservation } from "../journal/index.ts";
import { describeLocation, destinationOf, routeOf } from "../kinds/index.ts";
import { connectionFailureOf, spacingOf } from "../platform/index.ts";
import { ObservationColumns, type Observation, type Stall } from "./observations.ts";
import { findOutages, toldIn, widenedBy, type Outages, type Told } from "./outages.ts";
import type { AskedBy, Attempt, History, ProbeHistory, StreamHistory } from "./run-history.ts";
import { toleratedMs } from "./slo/finding.ts";
import { withStalls } from "./traffic/stalls.ts";
import { findRequestOutages, readWindow, type ValuedWindow } from "./traffic/window.ts";

const assumedTimeoutMs = 1_000;

export interface StreamRead {
  readonly observations: ObservationColumns;
  readonly windows: ValuedWindow[];
  /** For a client with failover: the members that have answered. */
  readonly members: Set<unknown>;
  readonly told: Map<number, Told>;
  indirect: boolean;
  delayMs: number;
  isLost: boolean;
  /** See {@link StreamHistory.settled}. */
  settled?: ObservationColumns;
  loneSkips?: Set<number>;
  /** See {@link StreamHistory.failures}. */
  failures?: Map<string, ConnectionFailure>;
  /** See {@link StreamHistory.printed}. */
  printed?: Map<number, string>;
  by?: AskedBy;
  attempts?: Attempt[];
}

export function emptyStream(): StreamRead {
  return {
    observations: new ObservationColumns(),
    windows: [],
    members: new Set(),
    told: new Map(),
    indirect: false,
    delayMs: 0,
    isLost: false,
  };
}

export function readObservations(raw: readonly RawObservation[], zeroMs: number, stream: StreamRead): void {
  for (const one of raw) {
    // Nearly all of a long run's observations are good, and say nothing else.
    if (one.length === 3 && one[2] === "g" && !stream.settled) {
      stream.observations.add(one[0] - zeroMs, one[1] - zeroMs, "good", "");
      stream.isLost = false;
    } else readObservation(one, zeroMs, stream);
  }
}

export function readObservation(
  [start, end, letter, why, detail, requests]: RawObservation,
  zeroMs: number,
  stream: StreamRead,
): void {
  const { observations, windows, members, told } = stream;
  const value = valueOf[letter];
  if (detail?.["by"] !== undefined) members.add(detail["by"]);
  const client = detail?.["client"];
  if (typeof client === "string" && value !== "unknown")
    (stream.attempts ??= []).push({
      client,
      sentMs: start - zeroMs,
      answeredMs: end - zeroMs,
      isGood: value === "good",
      ...(typeof detail?.["servedAgoMs"] === "number" && { servedMs: start - zeroMs - detail["servedAgoMs"] }),
    });
  const besides = detail && toldIn(detail);
  if (besides) told.set(start - zeroMs, besides);
  if (value !== "unknown") stream.isLost = detail?.["forGood"] === true;
  const window = requests && readWindow(start, end, requests, (ms) => ms - zeroMs);
  if (window) windows.push({ window, value });
  const failure = window ? connectionFailureOf(window) : connectionFailures.find((one) => one === detail?.["failure"]);
  if (failure && why && value === "bad") (stream.failures ??= new Map()).set(why, failure);
  // A bad window is bad from its first failure on: it may have begun before the fault.
  const startMs = (value === "bad" ? window?.bad?.firstMs : undefined) ?? start - zeroMs;
  if (typeof detail?.["printed"] === "string") (stream.printed ??= new Map()).set(startMs, detail["printed"]);
  if (detail?.["loneSkip"] === true) (stream.loneSkips ??= new Set()).add(startMs);
  const inProgress = detail?.["inProgress"] === true;
  if (inProgress) stream.settled ??= ObservationColumns.of(observations.toArray());
  stream.settled?.add(startMs, end - zeroMs, inProgress ? "bad" : value, why ?? "");
  observations.add(startMs, end - zeroMs, value, inProgress ? "" : (why ?? ""));
}

/** The drill's probes, the environment's walls, and any other probe in the journal. */
export function probesOf(
  { scenario, environment, kinds, rules = 1 }: EntryBodies["run.started"],
  raw: ReadonlyMap<string, ReadonlyMap<string, StreamRead>>,
  notes: History["notes"] = [],
  faults: History["faults"] = [],
): ProbeHistory[] {
  const [raised] = notes.flatMap(({ fact }) => (fact.code === "slow-api" && fact.raised) || []);
  const watchingMs = notes.find(({ fact }) => fact.code === "watching")?.atMs ?? Infinity;
  const wallNames = new Map(Object.keys(environment.walls ?? {}).map((wall) => [wallProbeName(wall), wall]));
  const specs = { ...scenario.probes, ...wallsOf(environment).probes };
  const names = new Set([...Object.keys(specs).filter((name) => !runsOnce(specs[name])), ...raw.keys()]);
  return [...names].map((name) => {
    const spec = specs[name];
    const surges = faults.flatMap(({ surge }) => (surge?.probe === name ? surge : []));
    const ownRateUntilMs = Math.min(watchingMs, ...surges.map(({ fromMs }) => fromMs));
    const streams = [...(raw.get(name) ?? [])];
    const pods = spec && routeOf(spec)?.pods?.map((pod) => pod.name);
    const stands = spec && describeLocation(spec);
    const everyMs = spec?.every ?? usualDistance(streams.map(([, { observations }]) => observations.toArray()));
    const timeoutMs = raised?.probes.includes(name)
      ? raised.timeoutMs
      : (spec?.timeout ?? Math.max(assumedTimeoutMs, 2 * everyMs));
    const delayMs = Math.max(0, ...streams.map(([, one]) => one.delayMs));
    return {
      name,
      kind: spec?.kind ?? "unknown",
      traits: spec ? probeTraits(spec.kind, { kinds }) : {},
      everyMs,
      ...(stands === undefined ? {} : { stands }),
      ...(spec && { destination: destinationOf(spec, environment.kubernetes !== undefined) }),
      ...(pods && { pods }),
      timeoutMs,
      ...(delayMs > 0 ? { delayMs } : {}),
      ...(expectsAlert(scenario, name) && { expectsAlert: true }),
      ...(wallNames.has(name) && { wall: wallNames.get(name)! }),
      streams: streams.map(([stream, read]) => {
        const { observations: all, settled, windows, members, told, indirect, isLost, loneSkips, failures, by } = read;
        const historyOf = (observations: ObservationColumns): StreamHistory =>
          withClockOf(by, {
            name: stream,
            observations,
            ...(loneSkips && { loneSkips }),
            ...(failures && { failures }),
            ...(read.printed && { printed: read.printed }),
            ...(read.attempts && { attempts: read.attempts }),
            ...(isLost ? { isLost } : {}),
            ...(indirect ? { indirect } : {}),
            // As long as etcd has a quorum, fewer than half of its members are silent.
            ...delayedBy(
              delayMs,
              onlyWhatWasSeen(
                windows.length > 0
                  ? ofRequests(windows, rules, ownRateUntilMs, peakFactor(name, surges))
                  : findOutages(observations, everyMs, {
                      mostSilent: Math.max(0, Math.ceil(members.size / 2) - 1),
                      told,
                      indirect,
                    }),
                observations,
                toleratedMs({ everyMs, timeoutMs }),
              ),
            ),
          });
        return { ...historyOf(all), ...(settled && { settled: historyOf(settled) }) };
      }),
    };
  });
}

/** An observer's clock may be off by `clockMs` at either end of an outage. */
function withClockOf(by: AskedBy | undefined, stream: StreamHistory): StreamHistory {
  if (!by) return stream;
  const { clockMs } = by;
  const { outages, silences } = stream;
  return {
    ...stream,
    by: { ...by, own: { outages, silences } },
    outages: outages.map((outage) => widenedBy(clockMs, outage)),
    silences: silences.map(({ from, to }) => ({ from: from - clockMs, to: to + clockMs })),
  };
}

/** What was reported may have begun, and ended, up to the delay earlier. However short it was, it did happen. */
function delayedBy<T extends Outages>(delayMs: number, found: T): T {
  if (delayMs === 0) return found;
  const earlier = ({ min, max }: Bar): Bar => ({ min: min - delayMs, max });
  const outages = found.outages.map(({ start, end, length, ...rest }) => ({
    ...rest,
    start: earlier(start),
    end: end && earlier(end),
    length: { min: Math.max(1, length.min - delayMs), max: length.max + delayMs },
  }));
  return { ...found, outages };
}

function ofRequests(
  valued: readonly ValuedWindow[],
  rules: number,
  ownRateUntilMs: number,
  maxFactor: number,
): Outages & Required<Pick<StreamHistory, "requests">> {
  const inOrder = valued.toSorted((a, b) => a.window.fromMs - b.window.fromMs);
  const windows = inOrder.map(({ window }) => window);
  const spacingMs = spacingOf(windows.filter(({ toMs }, index) => index === 0 || toMs <= ownRateUntilMs));
  const { outages, silences } = findRequestOutages(inOrder, spacingMs);
  const requests = { windows, spacingMs, ...(maxFactor > 1 && { peakSpacingMs: spacingMs / maxFactor }) };
  return { requests, outages: rules < 4 ? outages : withStalls(outages, windows), silences };
}

/** The observed interval, for drills that leave it to the probe's kind. */
function usualDistance(streams: readonly (readonly Observation[])[]): number {
  const distances = streams.flatMap((observations) =>
    observations.slice(1).map((one, index) => one.start - observations[index]!.start),
  );
  return Math.max(1, Math.round(quantile(distances.sort(ascending), 0.5) ?? assumedTimeoutMs));
}

/** The longest gap in the data that is too short to split an outage of this length. */
export function negligibleMs(lengthMs: number, toleratedMs: number): number {
  return Math.min(toleratedMs, lengthMs / 10);
}

/**
 * Counts only observed downtime: in a gap between two refusals, the service may have been back. The lower bound is then
 * the longest observed part.
 *
 * @param toleratedMs the longest gap that doesn't count as missing data; in a short outage, even one missing answer may
 * hide that it was two
 */
function onlyWhatWasSeen<T extends Outages>(found: T, observations: ObservationColumns, toleratedMs: number): T {
  if (found.outages.length === 0) return found;
  const gaps = gapsIn(observations, toleratedMs);
  if (gaps.length === 0) return found;
  let next = 0;
  const outages = found.outages.map((outage) => {
    const { start, end, length } = outage;
    const until = end?.min ?? start.max + length.min;
    const shortMs = negligibleMs(length.min, toleratedMs);
    while (next < gaps.length && gaps[next]!.to <= start.max) next += 1;
    let seenMs = 0;
    let since = start.max;
    for (let index = next; index < gaps.length && gaps[index]!.from < until; index += 1) {
      const gap = gaps[index]!;
      if (gap.to - gap.from <= shortMs) continue;
      seenMs = Math.max(seenMs, gap.from - since);
      since = gap.to;
    }
    seenMs = Math.max(seenMs, until - since);
    return seenMs < length.min ? { ...outage, length: { ...length, min: seenMs } } : outage;
  });
  return { ...found, outages };
}

/** The stretches between two known answers that are too long, or in which an answer is missing. */
function gapsIn(observations: ObservationColumns, toleratedMs: number): Stall[] {
  const range = observations.range();
  const gaps: Stall[] = [];
  let from = Infinity;
  let isAnswerMissing = false;
  for (let index = 0; index < range.size; index++) {
    if (range.valueAt(index) === "unknown") {
      isAnswerMissing = true;
      continue;
    }
    const to = range.start[index]!;
    if (to > from && (isAnswerMissing || to - from > toleratedMs)) gaps.push({ from, to });
    from = to;
    isAnswerMissing = false;
  }
  return gaps;
}
