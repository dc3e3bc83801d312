import { actsOf } from "../../scenarios/schema.ts";
import {
  ExpectedError,
  entryOf,
  isRepeat,
  parseFaultId,
  surgeSchema,
  type Bar,
  type Counterpart,
  type Expectation,
  type Plan,
} from "../core/index.ts";
import {
  absenceSchema,
  entryOrder,
  journalVersion,
  timeOf,
  type Entry,
  type EntryBodies,
  type Milestone,
  type PhaseName,
} from "../journal/index.ts";
import type { RequestWindow } from "../platform/index.ts";
import { addEvents, withLateDeliveries } from "./events.ts";
import type { JudgedChange, Note } from "./judged-run.ts";
import { undelivered } from "./notifications.ts";
import {
  endingIn,
  measuresCommand,
  factOfNote,
  whySpared,
  type EventHistory,
  type FaultHistory,
  type History,
  type ObserverHistory,
} from "./run-history.ts";
import { joined, type Stall } from "./observations.ts";
import { withPartialOutages } from "./partial/partial-outages.ts";
import { emptyStream, probesOf, readObservations, type StreamRead } from "./stream-history.ts";
import { addLeaderless, addRemoved, readCheck, readRecord } from "./target-history.ts";
import { readWindow } from "./traffic/window.ts";
import { WriteCollector } from "./write-history.ts";

type Between = Pick<EntryBodies["fault.over"], "notYet" | "seen">;

/**
 * Groups a journal's entries, which may be only its beginning. Unknown types are left out, with a note.
 *
 * @throws ExpectedError without a `run.started` entry
 */
export function readHistory(entries: Iterable<Entry>): History {
  const { first, zero, all } = beginningOf(entries);
  const zeroMs = zero?.t ?? first.t;

  const barOf = ({ notYet, seen }: Between): Bar => ({ min: notYet - zeroMs, max: seen - zeroMs });
  const faults = new Map<string, FaultHistory>();
  const phases: { phase: PhaseName; fromMs: number; toMs: number }[] = [];
  const raw = new Map<string, Map<string, StreamRead>>();
  const loads = new Map<string, { load: string; endpoint: string; shadow: boolean; windows: RequestWindow[] }>();
  const comparisons: EntryBodies["shadow"][] = [];
  const blind: Stall[] = [];
  const milestones: Milestone[] = [];
  const notes: Note[] = [];
  const hasCommand = measuresCommand(first.scenario);
  const changes: JudgedChange[] = [];
  const recorded: EntryBodies["history"][] = [];
  const outputs: History["outputs"][number][] = [];
  const capacity: EntryBodies["capacity"][] = [];
  const scaling: EntryBodies["scaling"][] = [];
  const events = new Map<string, EventHistory>();
  const writes = new WriteCollector();
  const silent: History["silent"][number][] = [];
  const asked = new Map<string, EntryBodies["asked"]["workloads"]>();
  const observers = new Map<string, ObserverHistory>();
  const observer = (name: string): ObserverHistory =>
    observers.get(name) ?? observers.set(name, { places: [], blind: [] }).get(name)!;
  const callers: History["callers"] = { hit: [], rounds: [], zeroMs };
  const unknownTypes = new Set<string>();
  let plan: Plan | null = null;
  let expects: readonly Expectation[] = [];
  let counterparts: readonly Counterpart[] = [];
  let ended: EntryBodies["run.ended"] | null = null;
  let calls: EntryBodies["calls"] | null = null;
  let returned: EntryBodies["returned"] | null = null;
  let endMs = first.t - zeroMs;
  let ending: Entry = first;
  let wasSet = false;
  let gaps = 0;
  let repeated = 0;
  const inOrder = entryOrder();

  for (const entry of all) {
    const atMs = entry.t - zeroMs;
    const { isRepeated, afterGap } = inOrder(entry.seq);
    if (isRepeated) {
      repeated += 1;
      continue;
    }
    // Notifications aren't part of the run.
    if (entry.type !== "notification") {
      endMs = Math.max(endMs, atMs);
      ending = entry;
    }
    wasSet ||= entry.type === "note" && entry.clockSetMs !== undefined;
    if (afterGap !== undefined) {
      gaps += 1;
      notes.push({ atMs, fact: { code: "gap", entry: entry.seq, after: afterGap } });
    }
    switch (entry.type) {
      case "run.started":
        if (entry.version > journalVersion) {
          notes.push({ atMs, fact: { code: "newer-format", version: entry.version, known: journalVersion } });
        }
        break;
      case "plan":
        plan = entry.plan;
        expects = entry.expects ?? [];
        counterparts = entry.counterparts ?? [];
        break;
      case "phase": {
        const before = phases.at(-1);
        if (before) before.toMs = atMs;
        phases.push({ phase: entry.phase, fromMs: atMs, toMs: atMs });
        break;
      }
      case "fault.intent":
        faults.set(entry.fault, {
          ...parseFaultId(entry.fault),
          ...(isRepeat(parseFaultId(entry.fault), first.scenario) && { isRepeat: true }),
          kind: entry.kind,
          says: entry.says,
          sum: entry.sum,
          respondsTo: entry.respondsTo,
          lastsMs: entryOf(parseFaultId(entry.fault), actsOf(first.scenario))?.for,
          targets: entry.targets,
          records: entry.records && new Map(entry.records.map((one) => [one.id, readRecord(one)])),
          checks: new Map(),
          undoRecord: entry.undo,
          intentMs: atMs,
          injectedMs: null,
          failedMs: null,
          error: null,
          undone: null,
          spared: [],
          hits: new Map(),
          observed: entry.observed,
          sightings: [],
          over: [],
          awayAt: new Map(),
        });
        break;
      case "fault.injected": {
        const fault = faults.get(entry.fault);
        if (!fault) break;
        const { spared = [], why = {}, hits = {} } = entry;
        fault.injectedMs = atMs;
        fault.blockers = entry.blockers;
        fault.spared = fault.targets.flatMap((target) =>
          spared.includes(target.id) ? [{ target, why: whySpared(why[target.id] ?? "") }] : [],
        );
        fault.targets = fault.targets.filter(({ id }) => !spared.includes(id));
        fault.hits = new Map([
          ...fault.hits,
          ...Object.entries(hits).map(([id, [min, max]]) => [id, { min: min - zeroMs, max: max - zeroMs }] as const),
        ]);
        break;
      }
      case "fault.effect": {
        const { id, took, says, exitCode } = entry;
        faults.get(entry.fault)?.sightings.push({
          id,
          took,
          says,
          partly: entry.partly === true,
          mayMiss: entry.mayMiss === true,
          exitCode,
          at: barOf(entry),
        });
        break;
      }
      case "surge": {
        const fault = faults.get(entry.fault);
        if (fault) fault.surge = { ...surgeSchema.parse(entry), fromMs: entry.from - zeroMs };
        break;
      }
      case "fault.over":
        faults.get(entry.fault)?.over.push({ id: entry.id, says: entry.says, at: barOf(entry) });
        break;
      case "leaderless":
        addLeaderless(faults, entry, zeroMs);
        break;
      case "kill.checked":
        faults.get(entry.fault)?.awayAt?.set(entry.other, entry.isAway);
        break;
      case "others.took":
        addRemoved(faults.get(entry.fault), entry, barOf(entry));
        break;
      case "targets.checked":
        for (const check of entry.checks) faults.get(check.fault)?.checks.set(check.id, readCheck(check, zeroMs));
        break;
      case "fault.failed": {
        const fault = faults.get(entry.fault);
        if (fault) Object.assign(fault, { failedMs: atMs, error: entry.error });
        break;
      }
      case "fault.undone": {
        const fault = faults.get(entry.fault);
        const { verified, said, leftToPlatform, notAsBefore, hadEnded, tookMs } = entry;
        if (entry.lostProxy) notes.push({ atMs, fact: { code: "no-proxy", pods: entry.lostProxy } });
        if (fault?.lastsMs !== undefined) fault.lastsMs += entry.extendedMs ?? 0;
        if (!fault) break;
        if (tookMs !== undefined) fault.undoingMs = atMs - tookMs;
        fault.undone = {
          atMs,
          ...(leftToPlatform && { leftToPlatform }),
          verified,
          said,
          ...(notAsBefore ? { notAsBefore } : {}),
          ...(hadEnded ? { hadEnded } : {}),
          ...(entry.dependencyUse && { dependencyUse: entry.dependencyUse }),
        };
        break;
      }
      case "observations": {
        const streams = raw.get(entry.probe) ?? new Map<string, StreamRead>();
        raw.set(entry.probe, streams);
        const stream = streams.get(entry.stream) ?? emptyStream();
        streams.set(entry.stream, stream);
        stream.indirect ||= entry.indirect === true;
        stream.delayMs = entry.delayMs ?? 0;
        if (entry.by && entry.by.clockMs >= (stream.by?.clockMs ?? 0)) stream.by = entry.by;
        readObservations(entry.raw, zeroMs, stream);
        break;
      }
      case "load": {
        const { load, endpoint, shadow = false } = entry;
        const key = JSON.stringify([load, endpoint, shadow]);
        const one = loads.get(key) ?? { load, endpoint, shadow, windows: [] };
        loads.set(key, one);
        one.windows.push(readWindow(entry.start, entry.end, entry.requests, (ms) => ms - zeroMs));
        break;
      }
      case "shadow":
        comparisons.push(entry);
        break;
      case "events":
        addEvents(events, entry, zeroMs);
        break;
      case "writes":
      case "writes.read":
        writes.add(entry);
        break;
      case "callers.started":
        callers.hit = entry.hit;
        callers.nodes = entry.nodes;
        break;
      case "callers":
        callers.rounds.push(entry);
        break;
      case "callers.ended":
        callers.ended = entry;
        break;
      case "blind":
        (entry.observer === undefined ? blind : observer(entry.observer).blind).push({
          from: entry.from - zeroMs,
          to: entry.to - zeroMs,
        });
        break;
      case "observer":
        observer(entry.name).places.push(entry);
        break;
      case "milestone": {
        const { facet, subject, state, detail, notYet, seen, source } = entry;
        const times = { notYet: notYet === null ? null : notYet - zeroMs, seen: seen - zeroMs };
        milestones.push({ facet, subject, state, ...(detail && { detail }), ...times, source });
        break;
      }
      case "capacity":
        capacity.push({ ...entry, notYet: entry.notYet - zeroMs, seen: entry.seen - zeroMs });
        break;
      case "scaling":
        scaling.push({ ...entry, notYet: entry.notYet - zeroMs, seen: entry.seen - zeroMs });
        break;
      case "history":
        recorded.push(entry);
        break;
      case "probe.output": {
        const { probe, from, value, why, output } = entry;
        outputs.push({ probe, atMs: from - zeroMs, value, ...(why !== undefined && { why }), output });
        break;
      }
      case "silent":
        silent.push({ id: entry.id, at: barOf(entry) });
        break;
      case "silent.ended": {
        const silence = silent.findLast(({ id }) => id === entry.id);
        if (silence) silence.ended = barOf(entry);
        break;
      }
      case "asked":
        asked.set(entry.probe, entry.workloads);
        break;
      case "fault.amended":
      case "probe.leaves":
      case "probe.cleaned":
        break;
      case "abort":
        notes.push({ atMs, fact: { code: "stop-condition", reason: entry.reason, ...endingIn(entry) } });
        break;
      case "note":
        notes.push({ atMs, fact: factOfNote(entry, hasCommand) });
        break;
      case "change": {
        const { service, action, target, requestId, outcome, from, fault = null, during = null } = entry;
        changes.push({ atMs: from - zeroMs, service, action, target, requestId, outcome, fault, during });
        break;
      }
      case "notification": {
        const note = undelivered(entry, atMs);
        if (note) notes.push(note);
        break;
      }
      case "returned":
        returned = {
          missing: entry.missing,
          absent: absenceSchema.array().safeParse(entry.absent).data,
          ...(entry.unknown === undefined ? {} : { unknown: entry.unknown }),
        };
        break;
      case "calls":
        calls = { byAction: entry.byAction, mostInASecond: entry.mostInASecond };
        break;
      case "run.ended":
        ended = { outcome: entry.outcome, reason: entry.reason, ...endingIn(entry) };
        break;
      default:
        unknownTypes.add(String((entry as { type?: unknown }).type));
    }
  }
  const last = phases.at(-1);
  if (last) last.toMs = endMs;
  for (const type of unknownTypes) {
    notes.push({ atMs: endMs, fact: { code: "unknown-type", type } });
  }
  if (repeated > 0) notes.push({ atMs: endMs, fact: { code: "repeated", entries: repeated } });
  // Every stream reports the same stall.
  const stalledSpans = joined(blind);
  const rules = first.rules ?? 1;
  const probes = probesOf(first, raw, notes, [...faults.values()]);
  const history: History = {
    started: first,
    rules,
    startedAt: first.at,
    endedAt: timeOf(ending, first, wasSet),
    firstFaultAt: zero ? timeOf(zero, first, wasSet) : null,
    startMs: first.t - zeroMs,
    endMs,
    ended,
    plan,
    expects,
    phases,
    faults: [...faults.values()].filter(({ respondsTo }) => respondsTo === undefined),
    responses: [...faults.values()].filter(({ respondsTo }) => respondsTo !== undefined),
    counterparts,
    probes: rules < 2 ? probes : probes.map((probe) => withLateDeliveries(probe, events.get(probe.name))),
    // Sorted by name, as the order of their first windows is random.
    loads: [...loads.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one),
    comparisons,
    blind: stalledSpans,
    observers,
    milestones: milestones.sort((a, b) => a.seen - b.seen),
    notes,
    calls,
    returned,
    changes,
    gaps,
    events,
    writes: writes.histories(zeroMs),
    recorded,
    outputs,
    capacity,
    scaling,
    asked,
    callers,
    silent,
  };
  return rules < 5 ? history : withPartialOutages(history);
}

/** Reads a run up to its first fault. `all` streams the remaining entries, which may not fit into memory. */
function beginningOf(entries: Iterable<Entry>) {
  const rest = entries[Symbol.iterator]();
  const begun: Entry[] = [];
  for (let next = rest.next(); !next.done; next = rest.next()) {
    begun.push(next.value);
    if (next.value.type === "fault.intent") break;
  }
  const first = begun.find((entry) => entry.type === "run.started");
  if (!first) throw new ExpectedError("the journal has no run.started entry: there is nothing to judge");
  function* all(): Generator<Entry> {
    yield* begun;
    for (let next = rest.next(); !next.done; next = rest.next()) yield next.value;
  }
  return { first, zero: begun.find(({ type }) => type === "fault.intent"), all: all() };
}
