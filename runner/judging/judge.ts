import { judgeRecorded, type JudgedConsistency, type RecordedHistory } from "../consistency/index.ts";
import { reportUrl, wallsOf } from "../environment/index.ts";
import type { Entry } from "../journal/index.ts";
import { failedIn } from "../platform/index.ts";
import { causeOf } from "./causes/index.ts";
import { clusterLives } from "./cluster-lanes.ts";
import { effectOf } from "./effect.ts";
import { readHistory } from "./history.ts";
import type { FaultFacts, JudgedLoad, Note, RecoveryFacts, RunFacts, SloFacts } from "./judged-run.ts";
import { instanceLives, judgedProbe, leaderTimeline } from "./lanes.ts";
import { measuredIn } from "./measured.ts";
import { withNotices } from "./noticed.ts";
import { observationsOf } from "./observations.ts";
import { judgedResponses } from "./responses.ts";
import type { FaultHistory, History } from "./run-history.ts";
import { scoreOf } from "./score.ts";
import { allowingForDelay } from "./slo/delayed.ts";
import { judgeSlo } from "./slo/judge-slo.ts";
import { noBetterThanTable } from "./slo/no-better-than-table.ts";
import { partOf } from "./slo/part-of-run.ts";
import { unwatched } from "./slo/unwatched.ts";
import { surpriseOf } from "./surprises.ts";
import { judgedLoad } from "./traffic/judged-loads.ts";
import { isOpen, verdictOf } from "./verdict.ts";
import { waterfall } from "./waterfall.ts";

export interface JudgeOptions {
  /** The histories that probes have recorded beside the journal, by probe. */
  readonly recorded?: ReadonlyMap<string, RecordedHistory>;
  /** Whether the run has each answer on its own. */
  readonly observations?: boolean;
}

/**
 * Judges a run: a pure function of its journal, and of the histories that its probes have recorded beside it, so that
 * an old run can be judged again. Takes a journal that was cut off anywhere behind its first entry: then the run did
 * not end, and is never held.
 *
 * @throws ExpectedError when there is no `run.started` among the entries
 */
export const judge = (entries: Iterable<Entry>, options: JudgeOptions = {}): RunFacts =>
  judgeHistory(readHistory(entries), options);

/** The same, of a journal that has been read. */
export function judgeHistory(read: History, { recorded, observations = false }: JudgeOptions): RunFacts {
  const history = withNotices(read);
  const consistency = history.recorded.map(({ probe }) =>
    judgeRecorded(probe, recorded?.get(probe) ?? { why: undefined }, history.firstFaultAt),
  );
  const { started, ended, endMs, milestones, plan } = history;
  const { scenario } = started;
  const recoveries = waterfall(history);
  const slos = judgeSlos(history, recoveries, consistency);
  const loads = history.loads.map((load) => judgedLoad(load, history));
  const url = reportUrl(started.environment, started.run);
  const verdict = verdictOf(history, slos, recoveries);
  const measured = measuredIn(history);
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
      ...(ended?.because && { ending: ended.because }),
      ...(url !== null && { reportUrl: url }),
      ...(started.platform && { platform: started.platform }),
      ...(started.by && { by: started.by }),
      ...(started.drill && { drillFile: started.drill }),
      ...(started.planHash !== undefined && { planHash: started.planHash }),
      ...(started.approval && { approval: started.approval }),
    },
    verdict,
    score: scoreOf(slos, verdict.value),
    environment: started.environment,
    scenario,
    plan,
    slos,
    phases: history.phases,
    faults: history.faults.map((fault) => judgedFault(fault, history)),
    ...(responses ? { responses } : {}),
    ...(measured ? { measured } : {}),
    probes: history.probes.map(judgedProbe),
    leader: leaderTimeline(milestones, endMs),
    lives: [...instanceLives(milestones, plan, endMs), ...clusterLives(milestones, endMs)],
    waterfall: recoveries,
    milestones,
    notes: notesOf(history, loads),
    ...(history.calls ? { calls: history.calls } : {}),
    ...(loads.length > 0 ? { loads } : {}),
    ...(history.changes.length > 0 ? { changes: history.changes } : {}),
    ...(observations ? { observations: observationsOf(history) } : {}),
    ...(consistency.length > 0 ? { consistency } : {}),
  };
}

function judgeSlos(
  history: History,
  recoveries: readonly RecoveryFacts[],
  consistency: readonly JudgedConsistency[],
): SloFacts[] {
  const { scenario, environment } = history.started;
  return [...scenario.slos, ...wallsOf(environment).slos].map((slo) => {
    const probe = history.probes.find(({ name }) => name === slo.probe);
    const nothing = { name: slo.probe, kind: "unknown", everyMs: 1_000, timeoutMs: 1_000, streams: [] };
    const found = allowingForDelay(probe, partOf(history, recoveries, slo.during), history, (window) =>
      judgeSlo({
        slo,
        probe: probe ?? nothing,
        window,
        faults: history.faults,
        apart: new Set(
          scenario.slos.flatMap((other) => (other.probe === slo.probe && other.from !== undefined ? [other.from] : [])),
        ),
        stableForMs: scenario.recovery.stableFor,
        blind: history.blind,
        consistency: consistency.find((one) => one.probe === slo.probe),
        events: history.events.get(slo.probe),
      }),
    );
    const judged = unwatched(noBetterThanTable(found, probe, history, recoveries), history);
    const causedBy = causeOf(judged, { history, recoveries, consistency });
    const expectation = history.expects.find((one) => one.slo === slo.name);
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
  const { id, kind, says, sum, targets, spared, lastsMs, intentMs, injectedMs, error, undone } = fault;
  const [effect, among] = [effectOf(fault), podsAmong(fault, history)];
  return {
    id,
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
    ...(among !== undefined && { among }),
    ...(effect && { effect }),
  };
}

/** How many pods a workload had, if a fault hit pods of that one alone, and a probe counted them all. */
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

function notesOf({ notes, blind, ended, endMs, calls }: History, loads: readonly JudgedLoad[]): Note[] {
  const all = [...notes];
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
