import { join } from "node:path";
import { surveyJunit } from "../../reports/survey/junit.ts";
import { surveyMarkdown } from "../../reports/survey/markdown.ts";
import { surveyPlanText, surveyText } from "../../reports/survey/text.ts";
import { stopInWords, unhealthyInWords, whyOf } from "../../reports/words/gate.ts";
import { inWords } from "../../reports/words/report.ts";
import { progressWords } from "../../reports/words/survey-progress.ts";
import {
  exitCodeOfRuns,
  findCauses,
  fingerprintOf,
  isZoneRun,
  judgeDependencies,
  withoutPrivateValues,
  runGate,
  stopForEntryUrl,
  SurveyCells,
  surveyExitCode,
  toleratedProblems,
  type Campaign,
  type CellSources,
  type GateOutcome,
  type PlannedRun,
  type Reporter,
  type SurveyPlan,
  type SurveyResult,
} from "../../runner/campaigns/index.ts";
import { exitCodes, realClock } from "../../runner/core/index.ts";
import { platformKey } from "../../runner/environment/index.ts";
import { judgeParts } from "../../runner/judging/index.ts";
import type { World } from "../../runner/platform/index.ts";
import { defaultHealthyWithinMs } from "../../scenarios/suite.ts";
import type { Platforms } from "../campaign/host.ts";
import { makeGateFolder } from "../results/gate-record.ts";
import { confirmSuite } from "../gate/run-suite.ts";
import { ownLab } from "../platform/environment-file.ts";
import { judgedRun, styleFor, writeFiles } from "../results/judged-run.ts";
import { optionWords } from "../terminal/arguments.ts";
import { print, printJson, warn } from "../terminal/output.ts";
import { writeOutputFile } from "../terminal/output-file.ts";
import { appendStepSummary } from "../terminal/step-summary.ts";
import { version } from "../version.js";
import { checkpointFile, type Checkpoint } from "./checkpoint.ts";
import { surveyFormats } from "./formats.ts";
import { surveyReporter } from "./progress.ts";
import { commandAgain, scopeSchema, shownSet, type CommandOptions } from "./scope.ts";
import { loadCells } from "./suite.ts";
import { zoneRuns } from "./zone-runs.ts";

interface Survey {
  readonly id: string;
  readonly world: World;
  readonly platforms: Platforms;
  readonly plan: SurveyPlan;
  readonly options: CommandOptions;
  readonly withinMs: number | undefined;
  readonly checkpoint: Checkpoint | undefined;
}

export async function runSurvey(campaign: Campaign, planned: Survey): Promise<number> {
  const { id, world, checkpoint, options, withinMs } = planned;
  const { plan, drills } = await loadCells(planned.plan, planned.platforms);
  const survey = { ...planned, plan };
  const cells = new SurveyCells(plan, sourcesOf(survey));
  if (checkpoint) {
    const outdated = await cells.resume(checkpoint);
    (options.json ? warn : print)(progressWords.resumed(checkpoint.survey, cells.runs.size, outdated));
  }
  await cells.explainSkipped();
  const left = plan.cells.filter((cell) => !cells.runs.has(cell.id));
  const rest = { ...plan, cells: left, estimatedMs: left.reduce((sum, { estimatedMs = 0 }) => sum + estimatedMs, 0) };
  const style = await styleFor(process.stdout);
  const toRun = drills.filter(({ drill }) => !cells.runs.has(drill.id));
  const hasZoneRuns = plan.cells.some(isZoneRun);
  const confirmed = await confirmSuite(campaign, survey, toRun, () => `${surveyPlanText(rest, style)}\n`, hasZoneRuns);

  const folder = makeGateFolder(options.out, id);
  const start = { wallMs: realClock.wall(), nowMs: realClock.now() };
  const resume = ownLab() ? undefined : commandAgain(options, ...optionWords("--within", options.within), "--resume");
  const saveCheckpoint = (lastCell?: string): Promise<void> => {
    const scope = scopeSchema.parse({ ...options, set: shownSet(options.set) });
    const own = { survey: id, platform: platformKey(world.environment), scope };
    const kept: Checkpoint = { ...own, lastCell, ...cells.checkpoint() };
    return save(folder, kept, [{ file: checkpointFile, render: JSON.stringify }]);
  };
  const recorder: Reporter<PlannedRun> = {
    // A survey that never starts a cell has no checkpoint, which would hide that of the one before.
    onBegin: ({ drill }) => saveCheckpoint(drill.id),
    async onEnd({ drill }) {
      await saveCheckpoint(drill.id);
      await save(folder, resultOf(survey, cells, start), surveyFormats);
    },
  };
  await save(folder, resultOf(survey, cells, start), surveyFormats);
  const progress = await surveyReporter(options.json ? process.stderr : process.stdout, {
    plan: rest,
    intro: progressWords.started(rest, withinMs, join(folder, "survey.html"), resume),
    cellsOf: (run) => (cells.zones.isCurrent(run) ? cells.zones.latest() : [cells.get(run)]),
  });
  const outcome = await runGate(campaign, {
    ...confirmed,
    withinMs,
    healthyWithinMs: defaultHealthyWithinMs,
    ...(hasZoneRuns && {
      following: zoneRuns({
        ...survey,
        cells,
        folder,
        includeOutages: options.includeOutages,
        signal: campaign.signal,
      }),
    }),
    tolerates: toleratedProblems(plan),
    stopAfter: ({ judged }) => stopForEntryUrl(plan, judged),
    reporters: [cells, recorder, progress],
  });
  const { isComplete } = cells.checkpoint();
  if (isComplete && cells.runs.size > 0) await saveCheckpoint();
  const result = resultOf(survey, cells, start, outcome);
  await save(folder, result, surveyFormats);
  await report(result, options, [
    join(folder, "survey.html"),
    ...(resume && !isComplete && cells.runs.size > 0 ? [progressWords.toResume(result, resume)] : []),
    ...(ownLab() ? ["", progressWords.afterLab] : []),
  ]);
  return result.exitCode;
}

function sourcesOf({ world, plan, options }: Survey): CellSources {
  return {
    clock: realClock,
    version: version(),
    words: { ...progressWords, stopped: (stop) => stopInWords(stop, "survey") },
    warn,
    fingerprint: (service) => fingerprintOf(world, service, realClock),
    judge: (name) => judgedRun(join(options.out, name)),
    judgeParts: (name, parts) => judgeParts(join(options.out, name), parts).map(inWords),
    async causes(service, { id, failure, state }, judged) {
      if (service.kind !== "workload" || state === "held") return [];
      const { namespace, workload, endpoint, settings } = service;
      // A fix may put the path into a readiness probe, which sends a plain GET.
      const path = endpoint?.method || endpoint?.headers ? undefined : settings["path"];
      const asked = { service: endpoint?.service, port: endpoint?.port, protocol: endpoint?.protocol, path };
      const dependency = plan.dependencySearch?.candidates.find(
        ({ cell, start }) => id === cell || id === start?.cell,
      )?.name;
      return findCauses(world, {
        namespace,
        workload,
        ...asked,
        failure: failure === "zone-outage" ? "zone-lost" : failure,
        dependency,
        run: judged,
      });
    },
  };
}

/** @param outcome absent while the survey runs */
function resultOf(
  { id, plan, options, checkpoint }: Survey,
  surveyed: SurveyCells,
  start: { wallMs: number; nowMs: number },
  outcome?: GateOutcome,
): SurveyResult {
  const cells = surveyed.all(outcome?.stopped);
  const retried = (outcome?.retried ?? []).map((one) => ({
    cell: one.drill.id,
    run: one.run,
    retry: one.retry,
    why: whyOf(one),
  }));
  const dependencies = judgeDependencies(plan, (cell) => surveyed.runs.get(cell)?.judged);
  return withoutPrivateValues({
    schemaVersion: 1,
    survey: id,
    firedrillVersion: version(),
    startedAt: new Date(start.wallMs).toISOString(),
    tookMs: realClock.now() - start.nowMs,
    exitCode:
      outcome?.stopped?.code === "no-lock"
        ? outcome.exitCode
        : surveyExitCode({ ...plan, cells }, outcome ? exitCodeOfRuns(plan, outcome) : exitCodes.inconclusive),
    command: commandAgain({ ...options, only: [] }),
    ...(checkpoint && { resumedFrom: checkpoint.survey }),
    ...(!outcome && { unfinished: true }),
    ...(outcome?.stopped && { stopped: stopInWords(outcome.stopped, "survey") }),
    ...(retried.length > 0 && { retried }),
    unhealthy: outcome?.unhealthy.map(unhealthyInWords) ?? [],
    ...plan,
    cells,
    ...(dependencies && { dependencies }),
  });
}

/** A full disk must not skip the checks that follow a run. */
async function save<T>(folder: string, value: T, formats: { file: string; render(value: T): string }[]): Promise<void> {
  const files = formats.map(({ file, render }) => [file, () => render(value)] as const);
  for (const failure of (await writeFiles(folder, files)).failures) warn(`warning: ${failure}`);
}

async function report(result: SurveyResult, { json, junit }: CommandOptions, notes: readonly string[]): Promise<void> {
  if (json) printJson(result);
  else process.stdout.write(`\n${surveyText(result, await styleFor(process.stdout))}`);
  (json ? warn : print)(`\n${notes.join("\n")}`);
  if (junit !== undefined) await writeOutputFile(junit, surveyJunit(result), { option: "--junit" });
  appendStepSummary(process.env, () => surveyMarkdown(result));
}
