/** From runs to cells, and from cells to the survey's exit code. */
import { exitCodeOfCell, exitCodes, mostSevere, type Bar } from "../../core/index.ts";
import { probesOfEntryUrl } from "../../environment/index.ts";
import type { JudgedRun } from "../../judging/index.ts";
import type { Policy, RunReport, RunResult } from "../engine/contract.ts";
import { isSameResource, mayBeIntentional, workloadResource, type Resource } from "../health.ts";
import { countsOf, entryAnswersOf, statusesOf } from "./answers.ts";
import { firstToExit } from "./causes/helper-containers.ts";
import { countKilledPods, isGraceful, timelineOf } from "./causes/timeline.ts";
import type { CellState, PlannedCell, SkipReason, SurveyCell, SurveyPlan } from "./result.ts";
import { wasRefused, whyRefused } from "../engine/run-source.ts";

export type CellRun = RunReport & Pick<RunResult, "run" | "tookMs" | "cutShortAfterMs">;

export function skippedCell(cell: PlannedCell, skipped: SkipReason): SurveyCell {
  return { ...cell, skipped, state: stateOfSkipped(skipped), causes: [] };
}

function stateOfSkipped({ code }: SkipReason): CellState {
  if (code === "forecast-down") return code;
  return code === "budget-blocks" ? "blocked" : "not-run";
}

/** Without causes. */
export function cellOfRun(cell: PlannedCell, ended: CellRun, entryUrls: SurveyPlan["entryUrls"] = []): SurveyCell {
  const entryUrlNames = entryUrls.map(({ name }) => name);
  const { judged, tookMs, error } = ended;
  const link = judged && { run: `../${ended.run}` };
  const skipped = skipReasonOf(ended);
  if (skipped) return { ...skippedCell(cell, skipped), ...link };
  // Whatever such a pod was working on is lost, though no probe may have been waiting for it.
  const killedPods = judged && isGraceful(cell.failure) ? countKilledPods(judged) : 0;
  const ofRun = stateOf(ended);
  const state = killedPods > 0 && ofRun === "held" ? "broken" : ofRun;
  const exitedEarly = state === "held" && isGraceful(cell.failure) ? earlyExitBehindErrors(judged!) : undefined;
  const untestedWays = judged?.verdict.unchecked?.filter(({ code }) => code === "ways") ?? [];
  return {
    ...cell,
    ...link,
    state: exitedEarly ? "inconclusive" : state,
    ...(judged?.verdict.qualifications && { qualifications: judged.verdict.qualifications }),
    ...(exitedEarly && { exitedEarly }),
    ...(killedPods > 0 && { killedPods }),
    ...(untestedWays.length > 0 && { untestedWays }),
    ...(judged && (judged.verdict.value === "broken" || judged.verdict.exitCode === ended.exitCode)
      ? { headline: judged.verdict.summary, fields: judged.verdict.fields }
      : { headline: error }),
    ...(judged && keptOf(judged)),
    ...(judged?.scaling?.[0] && { scaling: judged.scaling[0].outcome }),
    tookMs,
    ...(judged && figuresOf(judged, entryUrlNames)),
    causes: [],
  };
}

/**
 * On kept connections, a health check's errors count as good, as a pod may give them on purpose while it drains. One that
 * has lost a container, such as PHP-FPM, may be failing its callers too.
 */
function earlyExitBehindErrors(run: JudgedRun): string | undefined {
  const kept = run.probes.filter(({ name }) => name === "kept");
  const errors = Object.entries(statusesOf(kept) ?? {}).reduce(
    (sum, [status, count]) => sum + (Number(status) >= 500 ? count : 0),
    0,
  );
  const timeline = errors > countsOf(kept).failed ? timelineOf(run, []) : undefined;
  return timeline && firstToExit(timeline);
}

function skipReasonOf(run: CellRun): SkipReason | undefined {
  const { exitCode, cutShortAfterMs, judged } = run;
  // A limit that was missed stays missed, however the run ended.
  if (judged?.verdict.value === "broken") return undefined;
  if (cutShortAfterMs !== undefined) return { code: "out-of-time" };
  if (exitCode === exitCodes.interrupted) return { code: "interrupted" };
  return wasRefused(run) ? { code: "refused", detail: whyRefused(run) } : undefined;
}

/** Held takes both the process and its report: either alone may be that of a run that crashed. */
function stateOf({ exitCode, judged }: CellRun): CellState {
  const verdict = judged?.verdict.value;
  if (verdict === "broken") return "broken";
  if (exitCode === exitCodes.aborted) return "aborted";
  return verdict === "held" && exitCode === exitCodes.held ? "held" : "inconclusive";
}

/** What the survey's drills call the probes with a service's own traffic. */
const ownProbes = ["requests", "kept", "writes"];

function figuresOf(
  run: JudgedRun,
  entryUrlNames: readonly string[],
): Pick<SurveyCell, "requests" | "statuses" | "entryUrls" | "outage" | "untilUndo" | "recovery"> {
  const { probes, slos, targets } = run;
  const own = probes.filter(({ name }) => ownProbes.includes(name));
  const [requests, statuses, entryUrls] = [countsOf(own), statusesOf(own), entryAnswersOf(entryUrlNames, run)];
  const names = [...ownProbes, ...entryUrlNames.flatMap(probesOfEntryUrl)];
  const streams = probes.flatMap((probe) => (names.includes(probe.name) ? probe.streams : []));
  const outage = longest(streams.flatMap(({ outages }) => outages.map(({ length }) => length)));
  const recovery =
    targets.every(({ state }) => state !== "not-proven") && longest(targets.flatMap(({ back }) => back ?? []));
  const untilUndo = slos.some((slo) => slo.untilUndo && names.includes(slo.probe));
  return {
    ...(requests.sent > 0 && { requests }),
    ...(requests.sent > 0 && statuses && { statuses }),
    ...(entryUrls.length > 0 && { entryUrls }),
    ...(outage && { outage }),
    ...(untilUndo && { untilUndo }),
    ...(recovery && { recovery }),
  };
}

function keptOf({ probes }: JudgedRun): Pick<SurveyCell, "kept"> {
  const kept = probes.find(({ name }) => name === "kept");
  if (!kept?.streams[0]) return {};
  const pods = kept.streams[0].pods?.map(({ name, good, bad }) => ({ name, sent: good + bad, failed: bad }));
  return { kept: { ...countsOf([kept]), ...(pods && { pods }) } };
}

function longest(bars: readonly Bar[]): Bar | undefined {
  if (bars.length === 0) return undefined;
  return { min: Math.max(...bars.map(({ min }) => min)), max: Math.max(...bars.map(({ max }) => max)) };
}

/** @param ofRuns the exit code of its runs as a gate */
export function surveyExitCode({ services, cells, unread }: SurveyPlan<SurveyCell>, ofRuns: number): number {
  const unmeasured = new Set(services.flatMap(({ id, noRequests }) => (noRequests === "not-allowed" ? id : [])));
  const lacksRequests = cells.some(({ service, entry }) => entry && unmeasured.has(service));
  const code = mostSevere([
    ofRuns,
    ...cells.map(exitCodeOfCell),
    ...(unread.length > 0 ? [exitCodes.inconclusive] : []),
    ...(lacksRequests ? [exitCodes.refused] : []),
  ]);
  const testedNothing = code === exitCodes.held && !cells.some(({ state }) => state === "held");
  return testedNothing ? exitCodes.inconclusive : code;
}

/**
 * A workload or group that was unhealthy before the survey may stay so, or flap, as long as no cell hits it. Nodes and
 * etcd carry the others, and have to be healthy.
 */
export function toleratedProblems({ services, cells }: SurveyPlan): NonNullable<Policy["tolerates"]> {
  const resourcesOf = (has: (cell: PlannedCell) => boolean): Resource[] => {
    const ids = new Set(cells.filter(has).map(({ service }) => service));
    return services.flatMap((one) => {
      if (!ids.has(one.id) || one.kind === "etcd") return [];
      return one.kind === "group" ? { kind: "group", name: one.name } : workloadResource({ ...one, ref: one.workload });
    });
  };
  const hit = resourcesOf(({ entry }) => entry !== undefined);
  const unhealthy = resourcesOf(({ skipped }) => skipped?.code === "unhealthy");
  return (problem, atStart) => {
    const isSame = (other: Resource): boolean => isSameResource(problem.resource, other);
    const mayStay = mayBeIntentional(problem) || problem.resource.kind === "group";
    return !hit.some(isSame) && (unhealthy.some(isSame) || (mayStay && atStart.some((one) => isSame(one.resource))));
  };
}
