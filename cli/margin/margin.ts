import { join, resolve } from "node:path";
import { marginPage } from "../../reports/margin/page.ts";
import { marginText } from "../../reports/margin/text.ts";
import { recoveryWords } from "../../reports/words/left-runs.ts";
import { waitingFor } from "../../reports/words/gate.ts";
import { introOf, marginInWords, marginWords, resumedText, runLine, trialLine } from "../../reports/words/margin.ts";
import {
  concludeMargin,
  extraMsOf,
  marginsWith,
  parseRange,
  parseValue,
  planRange,
  proposalOf,
  requireUnprotected,
  resumeMargin,
  runMargin,
  withCampaign,
  writeState,
  type MarginState,
  type PlanAt,
  type Question,
} from "../../runner/campaigns/index.ts";
import { ExpectedError, hashOf, randomSeed, realClock, Refused, slowHashOf } from "../../runner/core/index.ts";
import { platformKey, type Environment } from "../../runner/environment/index.ts";
import { runId } from "../../runner/journal/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { predict } from "../../runner/planning/index.ts";
import { lockStore } from "../../runner/recovery/index.ts";
import type { Limits } from "../../scenarios/schema.ts";
import type { OptionsOf } from "../options.ts";
import { lookOnly } from "../plan/plan.ts";
import { planText } from "../plan/plan-text.ts";
import { withWorld } from "../platform/connect.ts";
import { chooseEnvironment, needsConfirming, ownLab } from "../platform/environment-file.ts";
import { isUnderWay } from "../platform/locks.ts";
import { inOwnLab, labFor } from "../platform/own-lab.ts";
import { judgedRun } from "../results/judged-run.ts";
import { drillWords, givenDuration, optionWords, platformWords, shellWords } from "../terminal/arguments.ts";
import { confirmBreaking } from "../terminal/confirm.ts";
import { mask, print, printJson, terminalColumns, warn, writing } from "../terminal/output.ts";
import { comeFirst, interruptSignal } from "../terminal/processes.ts";
import type { margin as declared } from "./command.ts";
import { marginLauncher } from "./launcher.ts";
import { variedDrill, type VariedDrill } from "./varied-drill.ts";
import { campaignHost, onePlatform } from "../campaign/host.ts";
import { saveRecord } from "../terminal/output-file.ts";

type MarginOptions = OptionsOf<typeof declared>;

const usualRuns = 12;

/**
 * `firedrill margin`: runs a drill at different values until its edge is known.
 *
 * @throws ExpectedError, ScenarioError for bad input and refusals: nothing was touched then
 */
export async function marginCommand(source: string, options: MarginOptions): Promise<number> {
  const { out, vary, runs: mostRuns = usualRuns } = options;
  if (vary === undefined)
    throw new ExpectedError("say what to vary, such as --vary probes.requests.rate=100/s..5000/s");
  const range = parseRange(vary);
  const peak = options.peak === undefined ? null : parseValue("--peak", options.peak, range);
  const withinMs = options.within === undefined ? undefined : givenDuration("--within", options.within);
  const chosen = await chooseEnvironment(options);
  const kinds = await loadKinds(chosen?.environment);
  const drill = await variedDrill(source, range, kinds, options.set, chosen?.environment);
  const { scenario } = drill.at(range.from);
  if (!chosen) return inOwnLab({ quiet: options.json === true, ...labFor(scenario, kinds) });
  const { environment } = chosen;
  requireUnprotected(environment);
  comeFirst();

  // Its state has the key, from which nobody may guess a private parameter.
  const key = (drill.at(range.from).set.length > 0 ? slowHashOf : hashOf)([
    drill.read.text,
    options.set,
    range,
    ownLab() ? "lab" : platformKey(environment),
  ]);
  const before = await marginsWith(out, key);
  const last = options.fresh ? undefined : before[0];
  let state = (last && (await resumed(last, environment, out))) ?? newState(key, options);
  const say = options.json ? warn : print;
  const interrupt = interruptSignal("still undoing; firedrill will then exit");
  const folder = resolve(out, state.margin);
  const host = campaignHost({
    kind: "margin",
    id: state.margin,
    folder,
    out,
    platforms: onePlatform(environment, options),
  });
  return withCampaign(host, { interrupt }, async (campaign) => {
    if (state.trials.length > 0) say(resumedText(state));
    const planner = plannerFor(drill, { kinds, environment, seed: state.seed });
    const { values, refusals, limits, planAt } = await planRange({ ...drill, range, environment, planner });
    const earlier = before.find(({ found }) => found && found.holdsUpTo !== null && found.breaksFrom !== null);
    const question: Question = {
      margin: state.margin,
      drill: scenario.name,
      title: scenario.title,
      environment: environment.name,
      command: commandAgain(source, options),
      startedAt: state.startedAt,
      range,
      loads: drill.loads,
      allowed: { upTo: values.at(-1)!, refusals },
      peak,
      proposal:
        (await proposalOf(values, planAt)) ??
        (earlier ? { ...earlier.found!, basis: { code: "earlier", margin: earlier.margin } } : null),
    };
    const highest = await planAt(question.allowed.upTo);
    if (highest.prepared.refusals.length > 0) throw new Refused(highest.prepared.refusals);
    const plan = planText(highest.scenario, environment, highest.prepared, {
      columns: terminalColumns(process.stdout),
    });
    const intro = introOf(question, mostRuns, plan);
    if (needsConfirming(environment, options)) await confirmBreaking(environment, `${intro}\n`, campaign.signal);
    else say(intro);

    const [startMs, spentMs] = [realClock.now(), state.tookMs];
    const save = (change: Partial<MarginState>): void => {
      state = { ...state, ...change, tookMs: spentMs + realClock.now() - startMs };
      writeState(out, state, mask);
    };
    await writing(out, () => save({}), "; specify where to keep runs with --out");
    const outcome = await runMargin(campaign, {
      call: { drill: source, set: options.set, name: scenario.name },
      seed: state.seed,
      values,
      isLoad: drill.loads.length > 0,
      proposal: question.proposal,
      earlier: state.trials,
      mostRuns,
      withinMs: withinMs === undefined ? undefined : withinMs - spentMs,
      healthyWithinMs: scenario.recovery.timeout,
      launch: marginLauncher((value) => drill.at(value, limits), { kinds, environment, folder }, options),
      save,
      reporter: {
        onBegin: (run) => say(runLine(run, question)),
        onEnd({ judged }) {
          if (judged) say(trialLine(state.trials.at(-1)!, question));
        },
        onWait: (lacks) => say(waitingFor(lacks)),
      },
    });

    const result = marginInWords(concludeMargin(question, outcome, state.tookMs));
    const [page, record] = [join(folder, "report.html"), join(folder, "margin.json")];
    if (options.json) printJson(result);
    else print(`\n${marginText(result, terminalColumns(process.stdout))}\n\n${page}\n${record}`);
    saveRecord(record, `${JSON.stringify(result, null, 2)}\n`);
    saveRecord(page, marginPage(result));
    return result.exitCode;
  });
}

function newState(key: string, { seed = randomSeed() }: MarginOptions): MarginState {
  const wallMs = realClock.wall();
  const startedAt = new Date(wallMs).toISOString();
  return { margin: runId("margin", wallMs), key, seed, startedAt, tookMs: 0, trials: [], running: null, found: null };
}

function resumed(last: MarginState, environment: Environment, out: string): Promise<MarginState | undefined> {
  return withWorld(environment, (world) =>
    resumeMargin(last, {
      store: lockStore(environment, world, realClock),
      clock: realClock,
      words: recoveryWords,
      isUnderWay,
      judge: (run) => judgedRun(join(out, run)),
      onWait: () => warn(marginWords.waiting),
    }),
  );
}

function plannerFor(drill: VariedDrill, where: { kinds: Kinds; environment: Environment; seed: number }) {
  return (limits: Limits | undefined): PlanAt => {
    const plans = new Map<number, ReturnType<PlanAt>>();
    return (value) => {
      const { scenario } = drill.at(value, limits);
      const input = { ...where, scenario, allowProtected: undefined, extraMs: extraMsOf(scenario) };
      const planned =
        plans.get(value) ??
        lookOnly(input, async (prepared) => ({
          scenario,
          prepared,
          expects: predict(scenario, where.kinds, prepared),
        }));
      plans.set(value, planned);
      return planned;
    };
  };
}

function commandAgain(source: string, options: MarginOptions): string {
  return shellWords([
    "firedrill",
    "margin",
    ...drillWords({ drill: source, set: options.set }, ownLab() ? [] : platformWords(options), undefined),
    ...optionWords("--vary", options.vary),
    ...optionWords("--peak", options.peak),
    ...optionWords("--runs", options.runs?.toString()),
    ...optionWords("--within", options.within),
  ]);
}
