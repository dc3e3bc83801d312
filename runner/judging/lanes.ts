import type { Value } from "../core/index.ts";
import { mostObserversApart, quantilesInPlace, rounded, type Bar } from "../core/index.ts";
import type { Milestone } from "../journal/index.ts";
import { failedIn, failingAddress, sumByAddress, whyFailed } from "../platform/index.ts";
import { errorsOf } from "./errors.ts";
import type { JudgedProbe, JudgedStream, RunFacts } from "./judged-run.ts";
import { ObservationColumns, type JudgedObservation, type Observation } from "./observations.ts";
import { sharedOutages } from "./outages.ts";
import type { History, ProbeHistory, StreamHistory } from "./run-history.ts";
import { badness, segmentsOf } from "./segments.ts";
import { countedRequests } from "./traffic/latencies.ts";
import { failedPublishes } from "./events.ts";

/** A chart can't show more than this, and the report would only grow. */
const maxSlices = 300;

export function judgedProbe(
  probe: ProbeHistory,
  { rules, faults, events }: Pick<History, "rules" | "faults" | "events">,
): JudgedProbe {
  const { name, kind, everyMs, streams, stands, destination, expectsAlert, traits, pods } = probe;
  if (expectsAlert)
    return { name, kind, everyMs, expectsAlert, streams: streams.map((one) => judgedAlert(one, everyMs)) };
  const errors = faults.length > 0 ? errorsOf(probe) : [];
  const publishes = failedPublishes(events.get(name));
  return {
    name,
    kind,
    everyMs,
    streams: (streams.length > mostObserversApart &&
    streams.every(({ by }) => by) &&
    streams.some(({ requests }) => requests)
      ? [together(name, streams, everyMs)]
      : streams
    ).map((stream) => {
      const [goodBefore, badBefore] = rules >= 4 && faults.length > 0 ? beforeFault(stream) : [0, 0];
      const judged = judgedStream(stream, everyMs, traits.hidesLatency);
      return {
        ...judged,
        ...(pods && byPod(pods, stream, judged)),
        // Earlier rules counted the baseline's successes too, and their runs keep those figures.
        ...(goodBefore > 0 && rules >= 5 && { goodBefore }),
        ...(badBefore > 0 && { badBefore }),
      };
    }),
    ...(stands === undefined ? {} : { stands }),
    ...destination,
    ...(publishes && { publishes }),
    ...(errors.length > 0 && { errors }),
  };
}

function byPod(
  pods: readonly string[],
  { requests }: StreamHistory,
  { segments }: JudgedStream,
): Pick<JudgedStream, "pods" | "segments"> {
  const windows = requests?.windows ?? [];
  const sums = new Map(sumByAddress(windows).map((one) => [one.address, one]));
  const podByReason = new Map(windows.filter(failedIn).map((one) => [whyFailed([one]), failingAddress([one])]));
  return {
    pods: pods.map((name) => {
      const { failed = 0, of = 0 } = sums.get(name) ?? {};
      return { name, good: of - failed, bad: failed };
    }),
    segments: segments.map((one) => {
      const pod = podByReason.get(one.why);
      return pod === undefined ? one : { ...one, pod };
    }),
  };
}

/** What was still in flight at the first fault may have failed because of it, and is left out. */
function beforeFault({ observations, requests }: StreamHistory): [good: number, bad: number] {
  if (requests)
    return [
      requests.windows.reduce((sum, one) => sum + (one.toMs <= 0 ? one.ok : 0), 0),
      requests.windows.reduce((sum, one) => sum + (one.bad && one.bad.settledMs < 0 ? failedIn(one) : 0), 0),
    ];
  const range = observations.range(-Infinity, 0);
  const countOf = (value: Value): number =>
    range.end.filter((endMs, index) => endMs < 0 && range.valueAt(index) === value).length;
  return [countOf("good"), countOf("bad")];
}

function judgedAlert(stream: StreamHistory, everyMs: number): JudgedStream {
  const judged = judgedStream({ ...stream, outages: [] }, everyMs);
  return { ...judged, segments: judged.segments.map((one) => (one.value === "bad" ? { ...one, firing: true } : one)) };
}

/** The requests of a large fleet of observers as one stream: in each window, the worst value wins. */
function together(name: string, streams: readonly StreamHistory[], everyMs: number): StreamHistory {
  const worst = new Map<number, Observation>();
  for (const { observations } of streams)
    observations.each((start, end, value, why) => {
      const window = Math.floor(start / everyMs);
      const known = worst.get(window);
      if (!known || badness[value] > badness[known.value]) worst.set(window, { start, end, value, why });
    });
  const windows = streams.flatMap(({ requests }) => requests?.windows ?? []).sort((a, b) => a.fromMs - b.fromMs);
  const seen = streams.flatMap(({ name: by, outages }) => outages.map((outage) => ({ outage, by })));
  return {
    name,
    observations: ObservationColumns.of(worst.values()),
    outages: sharedOutages(seen).map(({ by: _by, ...outage }) => outage),
    silences: [],
    failures: new Map(streams.flatMap(({ failures = [] }) => [...failures])),
    requests: { windows, spacingMs: streams.find(({ requests }) => requests)!.requests!.spacingMs / streams.length },
  };
}

function judgedStream(stream: StreamHistory, everyMs: number, hidesLatency = false): JudgedStream {
  const { name, observations, outages, requests } = stream;
  if (requests) return { name, segments: segmentsOf(stream, everyMs), outages, ...countedRequests(requests) };
  return {
    name,
    ...observations.counts,
    segments: segmentsOf(stream, everyMs),
    outages,
    latency: hidesLatency ? [] : latencySlices(observations),
    reasons: countReasons(observations),
  };
}

function countReasons(observations: ObservationColumns): JudgedStream["reasons"] {
  const range = observations.range();
  const reasons = new Map<string, number>();
  for (let index = 0; index < range.size; index++) {
    const why = range.valueAt(index) !== "good" && range.whyAt(index);
    if (why) reasons.set(why, (reasons.get(why) ?? 0) + 1);
  }
  return [...reasons].map(([why, count]) => ({ why, count })).sort((a, b) => b.count - a.count);
}

function latencySlices(observations: ObservationColumns): JudgedStream["latency"] {
  if (observations.counts.good === 0) return [];
  const range = observations.range();
  const { start, end, size } = range;
  const isGood = (_startMs: number, at: number): boolean => range.valueAt(at) === "good";
  const sliceMs = Math.max(
    1_000,
    Math.ceil((start.findLast(isGood)! - start.find(isGood)!) / maxSlices / 1_000) * 1_000,
  );
  // Each slice reuses the front of it: first touching fresh memory costs more than all the rest.
  const latencies = new Float64Array(size);
  const slices = [];
  for (let at = 0; at < size;) {
    const index = Math.floor(start[at]! / sliceMs);
    let count = 0;
    do {
      if (range.valueAt(at) === "good") latencies[count++] = end[at]! - start[at]!;
      at += 1;
    } while (at < size && Math.floor(start[at]! / sliceMs) === index);
    if (count === 0) continue;
    const [p50, p99, max] = quantilesInPlace(latencies.subarray(0, count), [0.5, 0.99, 1]);
    slices.push({ atMs: (index + 0.5) * sliceMs, p50: rounded(p50!, 2), p99: rounded(p99!, 2), max: rounded(max!, 2) });
  }
  return slices;
}

/** Each state counts from when it was first seen. */
export interface HolderChange {
  readonly role: string;
  readonly source: string;
  readonly at: Bar;
  readonly holders: string[];
  readonly silent: string[];
}

/** Each change of who held a role, or couldn't be asked. */
export function holderChanges(milestones: readonly Milestone[]): HolderChange[] {
  const names = (joined: unknown): string[] => (typeof joined === "string" && joined ? joined.split(", ") : []);
  return milestones
    .filter(({ facet }) => facet === "holder")
    .map(({ detail = {}, source, notYet, seen }) => ({
      role: String(detail["role"]),
      source,
      at: { min: notYet ?? seen, max: seen },
      holders: names(detail["holders"]),
      silent: names(detail["silent"]),
    }));
}

/** Who led etcd, and who held each role that was watched. */
export function holderTimelines(milestones: readonly Milestone[], endMs: number): Pick<RunFacts, "leader" | "roles"> {
  let term = 0;
  const leader = milestones
    .filter(({ facet }) => facet === "leader")
    .map(({ seen, state, detail }, index, all) => {
      if (typeof detail?.["term"] === "number") term = detail["term"];
      return { fromMs: seen, toMs: all[index + 1]?.seen ?? endMs, leader: state === "none" ? null : state, term };
    });
  const roles = [...Map.groupBy(holderChanges(milestones), ({ source }) => source).values()].map((changes) => ({
    role: changes[0]!.role,
    segments: changes.map(({ at, holders, silent }, index) => ({
      fromMs: at.max,
      toMs: changes[index + 1]?.at.max ?? endMs,
      holders,
      silent,
    })),
  }));
  return { leader, ...(roles.length > 0 && { roles }) };
}

/** All answers of all streams in order of start, produced lazily, as there may be millions. */
export function observationsOf({ probes }: Pick<History, "probes">): Iterable<JudgedObservation> {
  return {
    *[Symbol.iterator]() {
      const streams = probes.flatMap((probe) =>
        probe.streams.map((stream) => ({
          probe: probe.name,
          name: stream.name,
          observations: stream.observations.toArray(),
          requests: stream.requests,
          next: 0,
        })),
      );
      for (;;) {
        let first: (typeof streams)[number] | undefined;
        let firstMs = Infinity;
        for (const one of streams) {
          const startMs = one.observations[one.next]?.start ?? Infinity;
          if (startMs < firstMs) [first, firstMs] = [one, startMs];
        }
        if (!first) return;
        yield observed(first.probe, first, first.next);
        first.next += 1;
      }
    },
  };
}

function observed(
  probe: string,
  { name, observations, requests }: { observations: readonly Observation[] } & Pick<StreamHistory, "name" | "requests">,
  index: number,
): JudgedObservation {
  const { start, end, value, why } = observations[index]!;
  // Both are in time order; an observation that was cut off before its requests were recorded has no window.
  const window = requests?.windows.length === observations.length ? requests.windows[index] : undefined;
  const one = { probe, stream: name, fromMs: window?.fromMs ?? start, toMs: end, value, why };
  return window ? { ...one, requests: { ok: window.ok, failed: failedIn(window), unknown: window.unknown } } : one;
}
