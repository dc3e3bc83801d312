import { dirname, join } from "node:path";
import { runsOnce } from "../../scenarios/once.ts";
import { actsOf } from "../../scenarios/schema.ts";
import { loadChecks, noLimit, type HistoryCheck, type JudgedConsistency } from "../consistency/index.ts";
import { entryOf, ExpectedError, faultTraits, parseInterruption } from "../core/index.ts";
import { reportUrl, wallsOf } from "../environment/index.ts";
import { readJournal, type Entry } from "../journal/index.ts";
import { failedIn } from "../platform/index.ts";
import { judgeCallers } from "./callers/judge-callers.ts";
import { judgeCapacity } from "./capacity.ts";
import { causeOf } from "./causes.ts";
import { podsKeptAtEnd } from "./causes/kubernetes.ts";
import { clusterLives, instanceLives, withDowntime } from "./lives.ts";
import { holderTimelines, judgedProbe, observationsOf } from "./lanes.ts";
import { effectOf, healedAtMs, withNotices } from "./effect.ts";
import { adjustForLeaderElection, judgeElections } from "./elections.ts";
import { adjustForSilentAgent, judgeFailovers } from "./failovers.ts";
import { faultBar, hitAsPlanned } from "./fault-times.ts";
import { readHistory } from "./history.ts";
import type { FaultFacts, JudgedLoad, Note, RecoveryFacts, RunFacts, SloFacts } from "./judged-run.ts";
import { requestNotes } from "./traffic/notes.ts";
import { measuredIn, type FaultHistory, type History, type ProbeHistory } from "./run-history.ts";
import { judgedResponses } from "./responses.ts";
import { isOpen, verdictOf } from "./verdict.ts";
import { adjustForFailedLogin } from "./logins.ts";
import { byObservers, judgedObservers, withoutDrained } from "./observers.ts";
import { narrowed, type RunPart } from "./parts.ts";
import { judgeScaling } from "./scaling.ts";
import { scoreOf } from "./score.ts";
import { surgeOf } from "./surges.ts";
import type { Window } from "./slo/finding.ts";
import {
  adjustForProbeLag,
  adjustForUnfinishedRun,
  judgeSlo,
  partOf,
  surpriseOf,
  widenToTargetDowntime,
} from "./slo/judge-slo.ts";
import { adjustForBaselineFailures } from "./slo/baseline.ts";
import { adjustForEarlyOutage } from "./slo/early-outage.ts";
import { adjustForUnusedDependency } from "./slo/exercise.ts";
import { adjustForMissingLeases } from "./slo/node-leases.ts";
import { judgeOnce } from "./slo/once.ts";
import { adjustForEarlyUndo, undoneEarlyIn } from "./undone-early.ts";
import { adjustForOutageUntilUndo } from "./until-undo.ts";
import { judgeTargets } from "./target-records.ts";
import { judgedLoad } from "./traffic/latencies.ts";
import { waterfall } from "./waterfall.ts";
import { adjustForIncompleteRecovery, judgeWrites } from "./writes.ts";

export interface JudgeOptions {
  /** The histories that probes have recorded beside the journal, by probe. */
  readonly recorded?: ReadonlyMap<string, HistoryCheck>;
  readonly observations?: boolean;
}

/**
 * Judges a run. A pure function of its journal and recorded histories, so an old run can be judged again. Accepts a
 * journal cut off anywhere after its first entry: such a run did not end, and is never held.
 *
 * @throws ExpectedError when there is no `run.started` among the entries
 */
export const judge = (entries: Iterable<Entry>, options: JudgeOptions = {}): RunFacts =>
  judgeHistory(readHistory(entries), options);

export function judgeHistory(read: History, { recorded, observations = false }: JudgeOptions): RunFacts {
  const history = withNotices(withoutDrained(read));
  const consistency = history.recorded.map(({ probe }) => ({
    probe,
    ...(recorded?.get(probe) ?? noHistory())(history.firstFaultAt),
  }));
  const { started, ended, endMs, milestones, plan } = history;
  const { scenario } = started;
  const targets = judgeTargets(history);
  const records = targets.map(({ record }) => record);
  const recoveries = waterfall(targets, history);
  const slos = judgeSlos(history, recoveries, consistency);
  const loads = history.loads.map((load) => judgedLoad(load, history));
  const url = reportUrl(started.environment, started.run);
  const callers = judgeCallers(history, slos);
  const probes = history.probes.map((probe) => judgedProbe(probe, history));
  const verdict = verdictOf(history, { slos, records, probes, callers });
  const measured = measuredIn(history);
  const undoneEarly = undoneEarlyIn(history);
  const capacity = judgeCapacity(history.capacity);
  const scaling = judgeScaling(history);
  const failovers = judgeFailovers(history);
  const elections = judgeElections(history);
  const observers = judgedObservers({ ...history, probes: read.probes });
  const responses = judgedResponses(history, (response) => judgedFault(response, history));
  return {
    schemaVersion: 1,
    run: {
      id: started.run,
      drill: scenario.name,
      title: scenario.title,
      why: scenario.why,
      tags: scenario.tags,
      firedrillVersion: started.firedrill,
      nodeVersion: started.node,
      rules: history.rules,
      seed: started.seed,
      command: started.command,
      ...(started.unverified && { unverified: started.unverified }),
      startedAt: history.startedAt,
      endedAt: history.endedAt,
      firstFaultAt: history.firstFaultAt,
      startMs: history.startMs,
      endMs,
      outcome: ended?.outcome ?? null,
      outcomeReason: ended?.reason ?? "",
      ...(ended?.outcome === "interrupted" && parseInterruption(ended.reason)),
      ...(ended?.because && { ending: ended.because }),
      ...(undoneEarly && { undoneEarly }),
      ...(url !== null && { reportUrl: url }),
      ...(started.platform && { platform: started.platform }),
      ...(started.by && { by: started.by }),
      ...(started.campaign !== undefined && { campaign: started.campaign }),
      ...(started.revisions && { revisions: started.revisions }),
      ...(started.drill && { drillFile: started.drill }),
      ...(started.planHash !== undefined && { planHash: started.planHash }),
      ...(started.approval && { approval: started.approval }),
    },
    verdict,
    score: scoreOf(slos, verdict.value),
    environment: started.environment,
    scenario,
    plan,
    ...(started.kinds && { kinds: started.kinds }),
    slos,
    phases: history.phases,
    faults: history.faults.map((fault) => judgedFault(fault, history)),
    ...(responses ? { responses } : {}),
    ...(measured ? { measured } : {}),
    targets: records,
    probes,
    ...(observers && { observers }),
    ...(callers && { callers }),
    ...holderTimelines(milestones, endMs),
    ...(failovers.length > 0 && { failovers }),
    ...(elections.length > 0 && { elections }),
    lives: withDowntime([...instanceLives(milestones, plan, endMs), ...clusterLives(milestones, endMs)], targets),
    waterfall: [...scaling.flatMap(({ recovery }) => recovery ?? []), ...recoveries],
    ...(scaling.length > 0 && { scaling: scaling.map(({ facts }) => facts) }),
    ...(capacity.length > 0 && { capacity }),
    ...(history.writes.size > 0 && { writes: judgeWrites(history) }),
    milestones,
    notes: notesOf(history, loads),
    ...(history.calls ? { calls: history.calls } : {}),
    ...(history.outputs.length > 0 && { outputs: history.outputs }),
    ...(loads.length > 0 ? { loads } : {}),
    ...(history.changes.length > 0 ? { changes: history.changes } : {}),
    ...(observations ? { observations: observationsOf(history) } : {}),
    ...(consistency.length > 0 ? { consistency } : {}),
  };
}

/** Each corrects an SLO's result for something that its probe's answers don't show. They apply in this order. */
const adjustments = [
  adjustForSilentAgent,
  adjustForIncompleteRecovery,
  adjustForUnusedDependency,
  adjustForMissingLeases,
  adjustForEarlyOutage,
  adjustForBaselineFailures,
  widenToTargetDowntime,
  adjustForLeaderElection,
  adjustForFailedLogin,
  adjustForUnfinishedRun,
  adjustForEarlyUndo,
];

function judgeSlos(
  history: History,
  recoveries: readonly RecoveryFacts[],
  consistency: readonly JudgedConsistency[],
): SloFacts[] {
  const { scenario, environment } = history.started;
  return [...scenario.slos, ...wallsOf(environment).slos].map((slo) => {
    const probe = history.probes.find(({ name }) => name === slo.probe);
    const nothing = { name: slo.probe, kind: "unknown", traits: {}, everyMs: 1_000, timeoutMs: 1_000, streams: [] };
    const part = partOf(history, recoveries, slo);
    const measureIn = (window: Window | null, asked: ProbeHistory, blind: History["blind"]): SloFacts =>
      judgeSlo({
        slo,
        probe: asked,
        window,
        faults: history.faults,
        rules: history.rules,
        apart: new Set(
          scenario.slos.flatMap((other) => (other.probe === slo.probe && other.from !== undefined ? [other.from] : [])),
        ),
        stableForMs: scenario.recovery.stableFor,
        blind,
        consistency: consistency.find((one) => one.probe === slo.probe),
        events: history.events.get(slo.probe),
        writes: history.writes.get(slo.probe),
      });
    const judgeIn = (window: Window | null, asked: ProbeHistory = probe ?? nothing, blind = history.blind): SloFacts =>
      adjustForOutageUntilUndo(measureIn(window, asked, blind), asked, history, (other) =>
        measureIn(other, asked, blind),
      );
    const isOnce = runsOnce(scenario.probes[slo.probe]);
    const found = isOnce
      ? judgeOnce(slo, history)
      : probe?.streams[0]?.by
        ? byObservers(slo, probe, part, history, judgeIn)
        : adjustForProbeLag(probe, part, history, judgeIn);
    const judged = adjustments.reduce((facts, adjust) => adjust(facts, history, probe, recoveries), found);
    const causedBy =
      isOnce ||
      ["until-undo", "undone-early", "login-failed", "failing-before", "no-leader"].includes(judged.basis.code)
        ? undefined
        : causeOf(judged, { history, recoveries, consistency });
    const expectation = history.expects.find((one) => one.slo === slo.name && (one.runs > 0 || hitAsPlanned(history)));
    const unexpected = expectation && surpriseOf(judged, expectation);
    return {
      ...judged,
      ...(causedBy && { causedBy }),
      ...(expectation && { expectation }),
      ...(unexpected && { unexpected }),
    };
  });
}

function judgedFault(fault: FaultHistory, history: History): FaultFacts {
  const { id, step, kind, says, sum, targets, spared, intentMs, injectedMs, error, undone } = fault;
  const lastsMs = entryOf(fault, actsOf(history.started.scenario))?.for;
  const [effect, among] = [effectOf(fault), podsAmong(fault, history)];
  const surge = surgeOf(fault, history);
  const healedMs = healedAtMs(fault, history);
  return {
    id,
    ...(step && { step }),
    kind,
    says,
    sum,
    targets,
    spared,
    intentMs,
    injectedMs,
    error,
    undone,
    open: isOpen(fault),
    ...(lastsMs !== undefined && { lastsMs }),
    ...(injectedMs !== null && { began: faultBar(fault) }),
    ...(fault.undoingMs !== undefined &&
      injectedMs !== null && { lastedMs: Math.max(0, fault.undoingMs - injectedMs) }),
    ...(faultTraits(kind, history.started).isChore &&
      injectedMs !== null &&
      effect?.value === "seen" && { tookMs: Math.max(injectedMs, effect.at?.max ?? 0) - faultBar(fault).min }),
    ...(healedMs !== undefined && { healedWithinMs: healedMs - faultBar(fault).min }),
    ...(among !== undefined && { among }),
    ...(effect && { effect }),
    ...(surge && { surge }),
  };
}

/** The workload's size, if a fault only hit pods of one workload and a probe counted them all. */
function podsAmong({ targets }: FaultHistory, { asked, started }: History): number | undefined {
  const pods = targets.filter(({ kind }) => kind === "pod");
  const countsAll = (probe: string): boolean =>
    Object.keys(started.scenario.probes[probe]?.select ?? {}).every((key) => key === "namespace" || key === "owner");
  const counted = [...asked].flatMap(([probe, workloads]) => (countsAll(probe) ? workloads : []));
  return pods.length === 0
    ? undefined
    : counted.find(({ namespace, workload }) =>
        pods.every((pod) => pod.namespace === namespace && pod.workload === workload),
      )?.pods;
}

/** With more than this missing, it is no longer the same load. */
const unsentShare = 0.01;

function notesOf(history: History, loads: readonly JudgedLoad[]): Note[] {
  const { notes, blind, ended, endMs, calls } = history;
  const all = [...notes, ...requestNotes(history)];
  const first = blind[0];
  if (first) {
    const lengths = blind.map(({ from, to }) => to - from);
    all.push({
      atMs: first.from,
      fact: {
        code: "stalls",
        times: blind.length,
        longestMs: Math.max(...lengths),
        totalMs: lengths.reduce((sum, ms) => sum + ms, 0),
      },
    });
  }
  const kept = podsKeptAtEnd(history);
  if (kept) all.push({ atMs: endMs, fact: kept });
  if (calls) all.push({ atMs: endMs, fact: { code: "calls" } });
  for (const one of loads) {
    const { load, endpoint, copiedTo, unknown } = one;
    const due = one.ok + unknown + failedIn(one);
    if (unknown > unsentShare * due)
      all.push({
        atMs: endMs,
        fact: { code: "unsent", load, endpoint, ...(copiedTo !== undefined && { copiedTo }), unsent: unknown, of: due },
      });
  }
  if (!ended) all.push({ atMs: endMs, fact: { code: "unfinished" } });
  return all.sort((a, b) => a.atMs - b.atMs);
}

interface JudgeRunOptions extends Pick<JudgeOptions, "observations"> {
  /** Entries that could not be written to the journal. */
  readonly unwritten?: readonly Entry[];
}

/**
 * Judges a run from its journal and the histories beside it, even if it never ended, is damaged, or is from a newer
 * firedrill.
 *
 * @param folder a run's folder, or the path of its journal
 * @throws ExpectedError when there is nothing to judge
 */
export async function judgeRun(
  folder: string,
  { unwritten = [], ...keep }: JudgeRunOptions = {},
): Promise<{ run: RunFacts; problems: readonly string[] }> {
  const { entries, problems } = readJournal(folder);
  const history = readHistory(
    (function* () {
      yield* entries;
      yield* unwritten;
    })(),
  );
  const recorded = await recordedHistories(folder.endsWith(".ndjson") ? dirname(folder) : folder, history);
  return { run: judgeHistory(history, { ...keep, recorded }), problems };
}

/**
 * Judges each part of a run by itself.
 *
 * @throws ExpectedError when there is nothing to judge
 */
export function judgeParts(folder: string, parts: readonly RunPart[]): RunFacts[] {
  const history = readHistory(readJournal(folder).entries);
  return parts.map((part) => judgeHistory(narrowed(history, part), {}));
}

/**
 * The histories that a run's journal lists as complete, by probe. One that is missing or doesn't match comes with the
 * reason.
 */
export async function recordedHistories(
  folder: string,
  { recorded }: Pick<History, "recorded">,
): Promise<ReadonlyMap<string, HistoryCheck>> {
  const found = new Map<string, HistoryCheck>();
  for (const { probe, file, lines } of recorded) found.set(probe, await readRecorded(join(folder, file), lines));
  return found;
}

async function readRecorded(path: string, lines: number): Promise<HistoryCheck> {
  const { checkOf, readHistory } = await loadChecks();
  try {
    const read = await readHistory(path, "firedrill", noLimit);
    // Not about a run: what is wrong with a file.
    if (read.kind !== "etcd") return noHistory(`${path} is not a history of etcd`);
    const { history } = read;
    const there = 1 + history.length - history.parts.size + history.watches.length + history.hashes.length;
    // Not about a run: what is wrong with a file.
    return there === lines ? checkOf(history) : noHistory(`${path} has ${there} lines and was written with ${lines}`);
  } catch (error) {
    if (error instanceof ExpectedError) return noHistory(error.message);
    throw error;
  }
}

function noHistory(why?: string): HistoryCheck {
  return () => ({
    findings: [{ check: "linearizability", verdict: "unknown", basis: { code: "no-history", why } }],
    cost: null,
  });
}
