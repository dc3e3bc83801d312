import { expectsAlert } from "../../scenarios/alerts.ts";
import type { LastSeen, Outlook, Step } from "../../reports/words/live.ts";
import { breaksNothing, hasSteps, isRepeat, parseFaultId, type Target } from "../../runner/core/index.ts";
import {
  runNoteSchema,
  type Entry,
  type Milestone,
  type PhaseName,
  type RawObservation,
} from "../../runner/journal/index.ts";
import { actsOf, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";

/** A run's current state, folded from its journal entry by entry. Times are on the run's clock, in milliseconds. */
export interface Progress {
  run: string;
  environment: string;
  drill: string;
  title: string;
  seed: number;
  scenario: Scenario | undefined;
  phase: PhaseName | undefined;
  phaseSinceMs: number;
  /** The longest lag of any probe, which the wait for recovery adds. */
  lagMs: number;
  /** The run breaks nothing, but measures what others do. */
  measures: boolean;
  firstFaultMs: number | undefined;
  lastMs: number;
  readonly streams: Map<string, StreamProgress>;
  /** `stays`: it has to be undone; a kill is over when what it hit is back. */
  readonly faults: Map<
    string,
    {
      says: string;
      stays: boolean;
      atMs: number;
      state: "under way" | "injected" | "failed" | "undone";
      targets: readonly string[];
    }
  >;
  /** When each fault was in place, by its id: its `for`, and the faults after it, count from then. */
  readonly injectedMs: Map<string, number>;
  readonly missing: Map<string, LastSeen>;
  readonly hit: Map<string, Target>;
  ended: string | undefined;
}

export interface StreamProgress {
  /** Its bad answers are an expected alert that fires. */
  isAlert?: true;
  value: RawObservation[2];
  why: string;
  recent: { atMs: number; value: RawObservation[2] }[];
}

export const recentMs = 60_000;

export function newProgress(): Progress {
  return {
    run: "",
    environment: "",
    drill: "",
    title: "",
    seed: 0,
    scenario: undefined,
    phase: undefined,
    phaseSinceMs: 0,
    lagMs: 0,
    measures: false,
    firstFaultMs: undefined,
    lastMs: 0,
    streams: new Map(),
    faults: new Map(),
    injectedMs: new Map(),
    missing: new Map(),
    hit: new Map(),
    ended: undefined,
  };
}

export function follow(progress: Progress, entry: Entry): void {
  progress.lastMs = entry.t;
  switch (entry.type) {
    case "run.started":
      progress.run = entry.run;
      progress.environment = entry.environment.name;
      progress.drill = entry.scenario.name;
      progress.title = entry.scenario.title;
      progress.seed = entry.seed;
      progress.scenario = entry.scenario;
      progress.measures = breaksNothing(entry.scenario);
      return;
    case "note": {
      const fact = runNoteSchema.safeParse(entry.fact).data;
      if (fact?.code === "lagging") progress.lagMs = Math.max(progress.lagMs, fact.waitMs ?? fact.delayMs);
      return;
    }
    case "phase":
      progress.phase = entry.phase;
      progress.phaseSinceMs = entry.t;
      return;
    case "fault.intent":
      progress.firstFaultMs ??= entry.t;
      // A rolling fault has an intent for each target.
      progress.injectedMs.delete(entry.fault);
      forgetEarlierRepeat(progress, entry.fault);
      progress.faults.set(entry.fault, {
        says: entry.says,
        stays: entry.undo !== null,
        atMs: entry.t,
        state: "under way",
        targets: entry.targets.map(({ name }) => name),
      });
      // A response removes nothing that has to come back.
      for (const target of entry.respondsTo === undefined ? entry.targets : []) {
        progress.missing.set(target.name, null);
        progress.hit.set(target.name, target);
      }
      return;
    case "fault.injected":
      setState(progress, entry.fault, "injected");
      progress.injectedMs.set(entry.fault, entry.t);
      return;
    case "fault.failed":
      setState(progress, entry.fault, "failed");
      return;
    case "fault.undone":
      setState(progress, entry.fault, entry.verified ? "undone" : "failed");
      if (entry.verified && !entry.leftToPlatform) isRestored(progress, entry.fault, (last) => last === null);
      return;
    case "observations":
      // Checks cut off by the end of the run say nothing about the service.
      observe(
        progress,
        entry.stream,
        progress.phase === "done" ? entry.raw.filter(([, , value]) => value !== "u") : entry.raw,
      );
      return;
    case "milestone": {
      if (entry.seen < (progress.firstFaultMs ?? Infinity)) return;
      for (const [name, target] of progress.hit)
        if (progress.missing.has(name) && replaces(entry, target)) return void progress.missing.delete(name);
      const name = [...progress.missing.keys()].find(
        (one) =>
          one === entry.subject || (entry.facet === "member" && entry.subject === progress.hit.get(one)!.etcdName),
      );
      if (name === undefined) return;
      if (isBack(entry, progress.missing.get(name)!)) progress.missing.delete(name);
      else progress.missing.set(name, { facet: entry.facet, state: entry.state });
      return;
    }
    case "targets.checked": {
      const absent = new Map(entry.checks.map(({ id, absent: { length } }) => [id, length > 0]));
      for (const [name, { id }] of progress.hit) {
        if (absent.get(id) === false) progress.missing.delete(name);
        if (absent.get(id) && !progress.missing.has(name)) progress.missing.set(name, null);
      }
      return;
    }
    case "returned":
      if (entry.missing.length === 0 && entry.unknown === undefined) progress.missing.clear();
      return;
    case "run.ended":
      // What an interrupted run has restored is not checked again.
      if (entry.outcome !== "finished")
        for (const [id, { state }] of progress.faults) if (state === "undone") isRestored(progress, id);
      progress.ended = entry.reason;
      return;
    default:
  }
}

export function outlookOf(progress: Progress, nowMs: number): Outlook {
  const { scenario, phase, phaseSinceMs } = progress;
  if (!scenario || phase === undefined || phase === "undo" || phase === "done") return {};
  const { baseline, recovery, observe, faults } = scenario;
  const spentMs = nowMs - phaseSinceMs;
  if (phase === "recover")
    return {
      atMostMs: recovery.timeout + progress.lagMs - spentMs,
      next: { does: "judge", goodForMs: recovery.stableFor + progress.lagMs },
    };
  if (phase === "baseline") {
    const first = faults
      .filter(({ after }) => after === undefined)
      .toSorted((one, other) => (one.at ?? 0) - (other.at ?? 0))[0];
    return { atMostMs: baseline.within - spentMs, next: { does: "begin", fault: first?.id, goodForMs: baseline.for } };
  }
  if (observe !== undefined) return { leftMs: observe - spentMs, next: { does: "recover" } };
  const steps = stepsAhead(
    actsOf(scenario).filter(({ repeat }) => repeat === undefined),
    progress,
    nowMs,
  );
  const endsMs = faults.flatMap(({ repeat, at = 0 }) => (typeof repeat === "object" ? at + repeat.for - spentMs : []));
  const leftMs = Math.max(...endsMs, ...steps.map(({ inMs }) => inMs));
  // Each step waits for the platform, so nobody knows how long a number of them takes.
  const isTimed = leftMs > -Infinity && faults.every((fault) => !hasSteps(fault) || typeof fault.repeat === "object");
  return { ...(isTimed && { leftMs }), next: steps[0] ?? { does: "recover" } };
}

/** Only the latest repeat of each fault is shown. The platform has recovered from the others. */
function forgetEarlierRepeat({ scenario, faults }: Progress, id: string): void {
  const ref = parseFaultId(id);
  if (!scenario || !isRepeat(ref, scenario)) return;
  for (const other of faults.keys()) if (parseFaultId(other).step?.fault === ref.step!.fault) faults.delete(other);
}

/** The injections and undos to come, in order. An injection that isn't finished is assumed to finish now. */
function stepsAhead(acts: readonly FaultSpec[], { faults, injectedMs, phaseSinceMs }: Progress, nowMs: number): Step[] {
  const inPlaceMs = ({ id, after, at = 0 }: FaultSpec): number => {
    const before = acts.find((other) => other.id === after);
    return injectedMs.get(id) ?? Math.max(nowMs, (before ? inPlaceMs(before) : phaseSinceMs) + at);
  };
  const steps = acts.flatMap((act): Step[] => {
    const state = faults.get(act.id)?.state;
    const inMs = inPlaceMs(act) - nowMs;
    const lasts = act.for !== undefined && state !== "undone" && state !== "failed" && inMs + act.for > 0;
    return [
      ...(state === undefined ? [{ does: "inject" as const, fault: act.id, inMs }] : []),
      ...(lasts ? [{ does: "undo" as const, fault: act.id, inMs: inMs + act.for! }] : []),
    ];
  });
  return steps.sort((one, other) => one.inMs - other.inMs);
}

function isRestored({ faults, missing }: Progress, id: string, isSo: (last: LastSeen) => boolean = () => true): void {
  for (const name of faults.get(id)?.targets ?? []) if (isSo(missing.get(name) ?? null)) missing.delete(name);
}

function setState(progress: Progress, id: string, state: "injected" | "failed" | "undone"): void {
  const fault = progress.faults.get(id);
  if (fault) fault.state = state;
}

function observe(progress: Progress, name: string, raw: readonly RawObservation[]): void {
  const last = raw.at(-1);
  if (!last) return;
  const stream: StreamProgress = progress.streams.get(name) ?? { value: last[2], why: "", recent: [] };
  if (progress.scenario && expectsAlert(progress.scenario, name)) stream.isAlert = true;
  stream.value = last[2];
  stream.why = last[3] ?? "";
  for (const [, endMs, value] of raw) stream.recent.push({ atMs: endMs, value });
  const fromMs = last[1] - recentMs;
  const firstKept = stream.recent.findIndex(({ atMs }) => atMs >= fromMs);
  if (firstKept > 0) stream.recent.splice(0, firstKept);
  progress.streams.set(name, stream);
}

/** A replacement has a different name or id. */
function replaces(
  { facet, state, subject, detail }: Milestone,
  { kind, name, id, workload, etcdMember }: Target,
): boolean {
  if (kind === "pod")
    return (
      facet === "pod" &&
      state === "ready" &&
      workload !== undefined &&
      detail?.["workload"] === workload &&
      subject !== name
    );
  return (
    etcdMember === undefined && facet === "instance" && state === "running" && subject === name && detail?.["id"] !== id
  );
}

/** A member that is up; or access that is restored, if nothing worse than losing it was seen. */
function isBack({ facet, state }: Pick<Milestone, "facet" | "state">, wasSeen: LastSeen): boolean {
  return facet === "door"
    ? state === "open" && wasSeen?.facet === "door" && wasSeen.state === "closed"
    : facet === "member" && state === "up";
}
