import { surveyPlanText } from "../../reports/survey/text.ts";
import { pinnedWords } from "../../reports/words/survey-dependencies.ts";
import { progressWords } from "../../reports/words/survey-progress.ts";
import {
  cellCheck,
  withoutPrivateValues,
  planSurvey,
  settledPlan,
  type RunChecks,
  type SurveyPlan,
} from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, hideQuery, realClock, Refused } from "../../runner/core/index.ts";
import { eachValue } from "../../runner/environment/index.ts";
import { runId } from "../../runner/journal/index.ts";
import { protectionRefusals, requireVerifiedTls } from "../../runner/planning/index.ts";
import type { World } from "../../runner/platform/index.ts";
import { onePlatform } from "../campaign/host.ts";
import { parameters } from "../drills/drill.ts";
import { clearJunit, withSuite } from "../gate/run-suite.ts";
import { usualEnvironmentFile } from "../options.ts";
import { withHowToGrant } from "../platform/granting.ts";
import { withWorld } from "../platform/connect.ts";
import { chooseEnvironment, ownLab } from "../platform/environment-file.ts";
import { inOwnLab } from "../platform/own-lab.ts";
import { styleFor } from "../results/judged-run.ts";
import { optionWords, shellWords, timeBudgetMs } from "../terminal/arguments.ts";
import { mask, print, printJson, warn } from "../terminal/output.ts";
import { findCheckpoint } from "./checkpoint.ts";
import { platformObstacles, runChecks } from "./obstacles.ts";
import { withPins } from "./pins.ts";
import { runSurvey } from "./run.ts";
import { commandAgain, type CommandOptions } from "./scope.ts";
import { saveSuite } from "./suite.ts";

export async function surveyCommand(given: CommandOptions): Promise<number> {
  const withinMs = timeBudgetMs(given);
  const chosen = await chooseEnvironment(given);
  if (!chosen) return withoutPlatform(given);
  const { environment } = chosen;
  await clearJunit(given.junit);
  const checkpoint = given.resume ? await findCheckpoint(given.out, environment, given) : undefined;
  const options = { ...given, ...checkpoint?.scope };
  const id = runId("survey", realClock.wall());
  const survey = async (world: World): Promise<number> => {
    const unverified = await requireVerifiedTls(world, process.env);
    // A suite is run later, and maybe with other rights.
    if (options.save !== undefined) return showPlan(await withPins(await planFor(world, options), options), options);
    const checks = { ...(await runChecks(environment)), allowProtected: options.allowProtected, unverified };
    if (options.plan) {
      const forAll = await platformObstacles(world, options.out);
      return showPlan(await planFor(world, options, { ...checks, forAll }), options);
    }
    // The guard would refuse each cell in turn.
    const refusals = protectionRefusals(environment, options.allowProtected);
    if (refusals.length > 0) throw new Refused(refusals);
    const platforms = onePlatform(environment, options);
    return withSuite({ kind: "survey", id, platforms, options }, async (campaign) => {
      const { signal } = campaign;
      const wait = { clock: realClock, signal, onWait: (service: string) => warn(progressWords.settling(service)) };
      // Without the lock, another run's faults would pass for obstacles.
      const replan = () => planFor(world, options, campaign.hasLock ? checks : undefined, signal);
      const plan = await settledPlan(replan, checkpoint?.lastCell, wait);
      return runSurvey(campaign, { id, world, platforms, plan, options, withinMs, checkpoint });
    });
  };
  return withWorld(environment, survey, id);
}

function withoutPlatform(options: CommandOptions): Promise<number> {
  const { namespace, save, resume, json = false } = options;
  const flag = namespace.length > 0 ? "--namespace" : resume ? "--resume" : save !== undefined && "--save";
  if (flag) {
    const where = namespace.length > 0 ? optionWords("--namespace", ...namespace) : ["--kubeconfig"];
    throw new ExpectedError(
      `${flag} is for a platform of your own, but there is no ${usualEnvironmentFile} here to say what may be hit.
Name another file with --env, or write one for the cluster that kubectl uses; this only reads the cluster:
  ${shellWords(["firedrill", "init", ...where])}
  ${commandAgain(options, "--plan")}`,
    );
  }
  warn(progressWords.inLab(usualEnvironmentFile));
  return inOwnLab({ quiet: json, kubernetes: true, specimen: false, events: false, demo: true });
}

async function planFor(
  world: World,
  options: CommandOptions,
  checks?: RunChecks,
  signal?: AbortSignal,
): Promise<SurveyPlan> {
  const { namespace, only, includeOutages, dependencies } = options;
  const plan = await planSurvey(world, {
    clock: realClock,
    signal,
    namespaces: ownLab() ? [(await import("../../lab/index.ts")).demoNamespace] : namespace,
    only,
    set: parameters(options.set, "checkout.path=/cart"),
    includeOutages,
    dependencies,
    check: checks && cellCheck(world, checks),
    isForSuite: options.save !== undefined,
  }).catch((error: unknown) => withHowToGrant(error, world.environment));
  // Many lines of a survey name its requests.
  eachValue(plan, (value, path) => /^(?:path|url)$/.test(String(path.at(-1))) && hideQuery(String(value), mask));
  return plan;
}

async function showPlan(plan: SurveyPlan, options: CommandOptions): Promise<number> {
  const say = options.json ? warn : print;
  if (options.json) printJson({ schemaVersion: 1, ...withoutPrivateValues(plan) });
  else process.stdout.write(surveyPlanText(plan, await styleFor(process.stdout)));
  if (options.save !== undefined && options.dependencies) say(pinnedWords(plan));
  if (!plan.cells.some(({ entry }) => entry))
    throw new ExpectedError(
      `no cell can run${options.save === undefined ? "" : `, so ${options.save} was not written`}`,
      exitCodes.refused,
    );
  const command = commandAgain(options, ...optionWords("--within", options.within));
  say(`\n${options.save === undefined ? progressWords.toRun(command) : await saveSuite(options.save, plan, options)}`);
  return exitCodes.held;
}
