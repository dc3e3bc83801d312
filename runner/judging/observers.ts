import type { Bar } from "../core/index.ts";
import { routeOf } from "../kinds/index.ts";
import type { JudgedObserver, SharedOutage } from "./facts/run.ts";
import type { Note, Outage, SloFacts } from "./judged-run.ts";
import { joined, type Stall } from "./observations.ts";
import { sharedOutages } from "./outages.ts";
import type { History, ProbeHistory, StreamHistory } from "./run-history.ts";
import { segmentsOf } from "./segments.ts";
import {
  absencesOf,
  endsUnknown,
  outagesIn,
  rank,
  undecided,
  unheardOf,
  windowOf,
  type Window,
} from "./slo/finding.ts";

type Judge = (window: Window | null, probe: ProbeHistory, blind: readonly Stall[]) => SloFacts;

/** Judges an SLO on all of a probe's observers together or, if it says for how many it has to hold, on each. */
export function byObservers(
  { observers: wanted }: SloFacts["slo"],
  probe: ProbeHistory,
  part: Window | null,
  history: History,
  judge: Judge,
): SloFacts {
  if (wanted === undefined) return adjustForClockSkew(probe, part, history, judge);
  const each = [...Map.groupBy(probe.streams, ({ by }) => by!.observer)]
    .map(([observer, streams]) => ({ observer, slo: adjustForClockSkew({ ...probe, streams }, part, history, judge) }))
    .sort((a, b) => rank[a.slo.verdict] - rank[b.slo.verdict] || (a.slo.used ?? 0) - (b.slo.used ?? 0));
  const of = each.length;
  const needed = wanted === "all" ? of : wanted === "any" ? 1 : Math.ceil((of * Number.parseFloat(wanted)) / 100);
  // It holds for enough of them exactly if it holds for this one.
  const { observer, slo } = each[needed - 1]!;
  return { ...slo, among: { observer, needed, of, held: each.filter((one) => one.slo.verdict === "held").length } };
}

/** On an observer's clock, the SLO's part of the run may be a little longer or shorter. The verdict must not care. */
function adjustForClockSkew(probe: ProbeHistory, part: Window | null, history: History, judge: Judge): SloFacts {
  const observers = [...new Set(probe.streams.map(({ by }) => by!.observer))];
  const blind = joined(
    observers.flatMap((name) => (name === "here" ? history.blind : (history.observers.get(name)?.blind ?? []))),
  );
  const found = judge(part, probe, blind);
  const clockMs = probe.streams.reduce((most, { by }) => Math.max(most, by!.clockMs), 0);
  if (!part || found.verdict === "inconclusive") return found;
  const [unheard] = unheardOf(probe, part);
  if (found.verdict === "held" && unheard !== undefined)
    return { ...found, ...undecided(found.measure, { code: "no-data", stream: unheard }) };
  if (clockMs === 0) return found;
  const { toMs: endMs } = windowOf(history);
  const wider = { fromMs: part.fromMs - clockMs, toMs: Math.min(part.toMs + clockMs, endMs) };
  // Before the first fault all was good, and after the run nothing counts.
  const narrower = {
    fromMs: part.fromMs === 0 ? 0 : part.fromMs + clockMs,
    toMs: part.toMs === endMs ? endMs : part.toMs - clockMs,
  };
  const others = [wider, narrower].map((window) => judge(window, probe, blind));
  if (others.some(({ verdict }) => verdict !== found.verdict))
    return { ...found, ...undecided(found.measure, { code: "clock", clockMs }) };
  const { measure } = found;
  if (measure.code !== "share") return found;
  const bars = [found, ...others].flatMap((one): Bar[] => (one.measure.code === "share" ? [one.measure.share] : []));
  const share = { min: Math.min(...bars.map(({ min }) => min)), max: Math.max(...bars.map(({ max }) => max)) };
  return { ...found, measure: { ...measure, share } };
}

/**
 * An observer that is gone doesn't show that the service stayed down. It is left out if the probe's SLOs can do without
 * it, or are inconclusive anyway.
 */
export function withoutGone(probe: ProbeHistory, slos: readonly SloFacts[], window: Window): ProbeHistory {
  const gone = probe.streams.filter((stream) => stream.by && endsUnknown(stream, probe, window));
  const { size } = new Set(gone.map(({ by }) => by!.observer));
  const own = slos.filter((slo) => slo.probe === probe.name);
  const isSpare =
    own.some(({ verdict }) => verdict === "inconclusive") ||
    (own.length > 0 && own.every(({ among }) => among && among.of - size >= among.needed));
  return size > 0 && isSpare ? { ...probe, streams: probe.streams.filter((one) => !gone.includes(one)) } : probe;
}

/** A drain evicts a node's pods together, but not at the same instant. */
const leavingMs = 1_000;
/** After a longer silence, its clients may have been cut off before the drain. */
const noticedWithinMs = 10_000;

/**
 * A drain that no plan foresaw, as by a command, takes a node's clients away with their observer. If they had no
 * failure until then, the other observers decide, and that node is listed as not tested. One that is only silent stays:
 * its node may be cut off, with its clients still on it.
 */
export function withoutDrained(history: History): History {
  const left = new Map(
    history.notes.flatMap(({ fact, atMs }) => (fact.code === "observer-left" ? [[fact.name, atMs]] : [])),
  );
  if (left.size === 0) return history;
  const window = windowOf(history);
  const notes: Note[] = [];
  const probes = history.probes.map((probe) => {
    const drained = probe.streams.filter((stream) => {
      if (!stream.by || !left.has(stream.by.observer) || !endsUnknown(stream, probe, window)) return false;
      let [firstBadMs, lastKnownMs] = [Infinity, -Infinity];
      stream.observations.each((start, _end, value) => {
        if (value === "bad" && start >= window.fromMs) firstBadMs = Math.min(firstBadMs, start);
        if (value !== "unknown") lastKnownMs = start;
      });
      return firstBadMs > lastKnownMs - leavingMs && left.get(stream.by.observer)! - lastKnownMs < noticedWithinMs;
    });
    if (drained.length === 0 || drained.length === probe.streams.length) return probe;
    const { service } = routeOf(history.started.scenario.probes[probe.name]!)!;
    const names = drained.map(({ by }) => by!.observer);
    notes.push({ atMs: history.endMs, fact: { code: "ways-untested", service, names } });
    return { ...probe, streams: probe.streams.filter((stream) => !drained.includes(stream)) };
  });
  const distinct = new Map(notes.map((note) => [JSON.stringify(note), note]));
  return { ...history, probes, notes: [...history.notes, ...distinct.values()] };
}

/** A window of requests is unknown if most were skipped, but each one that succeeded ends a gap. */
function gapsIn({ from, to }: Stall, { requests }: StreamHistory): number[] {
  const gapsMs: number[] = [];
  let knownMs = from;
  for (const { good } of requests?.windows ?? []) {
    if (!good || good.lastMs < from || good.firstMs >= to) continue;
    gapsMs.push(good.firstMs - knownMs);
    knownMs = good.lastMs;
  }
  return [...gapsMs, to - knownMs].filter((ms) => ms > 0);
}

function unknownTime(stream: StreamHistory, probe: ProbeHistory, window: Window) {
  const gapsMs = absencesOf(stream, probe, window).flatMap((absence) => gapsIn(absence, stream));
  return {
    unknownMs: gapsMs.reduce((sum, ms) => sum + ms, 0),
    longestUnknownMs: gapsMs.reduce((max, ms) => Math.max(max, ms), 0),
  };
}

/** Who saw what; undefined if no probe has observers. */
export function judgedObservers(history: History): { all: JudgedObserver[]; outages: SharedOutage[] } | undefined {
  const asked = history.probes.flatMap((probe) =>
    probe.streams.flatMap((stream) => (stream.by ? [{ probe, stream }] : [])),
  );
  if (asked.length === 0) return undefined;
  const window = windowOf(history);
  const all = [...Map.groupBy(asked, ({ stream }) => stream.by!.observer)].map(([name, own]): JudgedObserver => {
    const { places = [] } = history.observers.get(name) ?? {};
    const hitBy = history.faults.find(({ targets }) =>
      targets.some(({ kind, id, name: called }) =>
        places.some(({ node, machine }) => (kind === "node" ? called === node : kind === "instance" && id === machine)),
      ),
    );
    const { zone, node } = places[0] ?? {};
    return {
      name,
      ...(zone !== undefined && { zone }),
      ...(node !== undefined && { node }),
      ...(hitBy && { hitBy: hitBy.id }),
      restarts: Math.max(0, places.length - 1),
      clockMs: Math.max(...own.map(({ stream }) => stream.by!.clockMs)),
      saw: own.map(({ probe, stream }) => ({
        probe: probe.name,
        target: stream.by!.target,
        segments: segmentsOf(stream, probe.everyMs),
        outages: stream.outages,
        ...unknownTime(stream, probe, window),
      })),
    };
  });
  const outages = [...Map.groupBy(asked, ({ stream }) => stream.by!.target)].flatMap(([target, own]) => {
    const certain = (stream: StreamHistory): Outage[] =>
      outagesIn(stream, window).filter(({ length }) => length.min > 0);
    const seen = own.flatMap(({ stream }) => certain(stream).map((outage) => ({ outage, by: stream.by!.observer })));
    return sharedOutages(seen).map((outage) => ({ ...outage, probe: own[0]!.probe.name, target }));
  });
  return { all, outages };
}
