import { hash } from "node:crypto";
import { commandWords } from "../../reports/words/live.ts";
import { exitCodes, ExpectedError, randomSeed, realClock, workOfCommand } from "../../runner/core/index.ts";
import { hideDrillSecrets, recordedDrill, type Environment } from "../../runner/environment/index.ts";
import { runDrill } from "../../runner/execution/index.ts";
import { runId } from "../../runner/journal/index.ts";
import { loadKinds, type Fault, type Kinds } from "../../runner/kinds/index.ts";
import { patiently, noRequestsWarning } from "../../runner/planning/index.ts";
import { readGroups, visibleNamespaces } from "../../runner/platform/index.ts";
import { runsOnce } from "../../scenarios/once.ts";
import { chooseDrill } from "../drills/drill.ts";
import { liveOutput, type LiveOutput } from "../live/output.ts";
import type { OptionsOf } from "../options.ts";
import { requireEnvironment } from "../platform/environment-file.ts";
import { warnOfLocalLock } from "../platform/shared-lock.ts";
import { currentJob, recordJobRun } from "../run/job-record.ts";
import { drillOrigin, tellRun, thisHost } from "../run/record.ts";
import { whoRuns } from "../who-runs.ts";
import { givenDuration, lockTimeoutMs, optionWords, platformWords, shellWords } from "../terminal/arguments.ts";
import { mask, warn } from "../terminal/output.ts";
import { comeFirst, interruptSignal, stopSignals } from "../terminal/processes.ts";
import { hasTerminal, type CommandProcess } from "./command-process.ts";
import { commandName, followCommand } from "./followed-command.ts";
import type { during } from "./command.ts";
import { environmentFor, inPlaceOfFaults, scenarioFor, shownProbe, type Discovered, type Work } from "./scenario.ts";
import { servicesToWatch } from "./services.ts";
import { explainWaiting } from "./waiting.ts";
import { withVerifiedWorld } from "../platform/inspect.ts";
import { shownUrl } from "../../scenarios/passwords.ts";

/** @returns the SLOs' exit code; if they held and the command failed, {@link exitCodes.commandFailed} */
export async function duringCommand(words: readonly string[], options: WatchOptions): Promise<number> {
  if ((words.length === 0) === (options.for === undefined))
    throw new ExpectedError("give either a command to run, after --, or a time to watch for, such as --for 2h");
  refuseUnusedOptions(options);
  if (options.for !== undefined) return observeCommand(options.for, options);
  const { environment } = await requireEnvironment(options, "to watch");
  const say = (line: string): void => warn(`firedrill: ${line}`);
  const name = commandName(words, mask);
  const followed = followCommand(words, name, { say, isWatching: (): boolean => !signals.isCancelled() });
  const watched = await watchedRun({ command: name }, options, environment, followed.fault);
  const signals = handleSignals(followed.running);
  const judged = await runDrill({
    ...watched,
    command: `${shellWords(["firedrill", "during", ...watchWords(options, watched.kinds)])} -- ${name}`,
    interrupt: signals.interrupt,
    // Only the command breaks anything, and the user typed it.
    async confirm({ scenario, routes = [], writes = [], caveats = [], whyNoRequests }) {
      for (const line of [...routes, ...writes, ...caveats]) say(line);
      if (whyNoRequests !== undefined) say(noRequestsWarning(whyNoRequests));
      const awaited = Object.keys(scenario.probes).filter((probe) => !runsOnce(scenario.probes[probe]));
      say(`waiting for ${awaited.join(", ")} to be steady before starting`);
    },
    onEntry: explainWaiting(watched.scenario, say),
    say,
  });
  // Standard output belongs to the command.
  await tellRun(judged, environment, options, process.stderr);
  // `firedrill stop` ends the measurement, but half a deployment may be worse than a whole one.
  if (followed.running()) say(commandWords.stillRunning);
  await followed.running()?.exited;
  const exitCode = followed.exitCode();
  if (exitCode === undefined) say(commandWords.notRun(judged.run.outcomeReason));
  else if (exitCode !== 0) say(commandWords.failed(exitCode));
  return judged.verdict.exitCode;
}

function refuseUnusedOptions({ drill, set, probe, service, podStarts, objective }: WatchOptions): void {
  if (drill === undefined) {
    if (set.length > 0) throw new ExpectedError("--set only applies with --drill; name the drill, or leave --set out");
    return;
  }
  if (probe.length + service.length + podStarts.length > 0)
    throw new ExpectedError(
      "--probe, --service and --pod-starts don't apply with --drill; add those probes to the drill",
    );
  if (objective.length > 0)
    throw new ExpectedError("--objective doesn't apply with --drill; add it to the drill's slos");
}

/** While the command runs, signals go to it, and the run ends when it does. After Ctrl-C, its recovery is still watched. */
function handleSignals(running: () => CommandProcess | undefined): { interrupt: AbortSignal; isCancelled(): boolean } {
  const controller = new AbortController();
  let isCancelled = false;
  const handle = async (name: NodeJS.Signals): Promise<void> => {
    const command = running();
    if (command) {
      // One cancel arrives several times: from a CI runner and the cleanup step, or from a terminal and its shell.
      if (isCancelled && (name === "SIGHUP" || currentJob() !== undefined)) return;
      isCancelled ||= name !== "SIGINT" || !hasTerminal();
      await command.forward(name === "SIGHUP" ? "SIGTERM" : name);
      if (!isCancelled) return;
      await command.exited;
    }
    controller.abort(new ExpectedError(`interrupted by ${name}`, exitCodes.interrupted));
  };
  for (const name of stopSignals)
    process.on(name, () => void handle(name).catch((error: unknown) => controller.abort(error)));
  return { interrupt: controller.signal, isCancelled: () => isCancelled };
}

/** `firedrill during --for 2h`. Gives a verdict on what it saw even if it is interrupted. */
async function observeCommand(time: string, options: WatchOptions): Promise<number> {
  const forMs = givenDuration("--for", time);
  if (forMs === 0) throw new ExpectedError(`--for is "${time}"; give more than zero, such as 2h`);
  const { environment } = await requireEnvironment(options, "to watch");
  const watched = await watchedRun({ forMs }, options, environment);
  let live: LiveOutput | undefined;
  const judged = await runDrill({
    ...watched,
    command: shellWords(["firedrill", "during", "--for", time, ...watchWords(options, watched.kinds)]),
    interrupt: interruptSignal("the reports are being written; firedrill will then exit"),
    async confirm() {
      live = await liveOutput(process.stdout, { verbose: options.verbose });
    },
    onEntry(entry) {
      live?.onEntry(entry);
      if (entry.type === "run.ended") live?.end();
    },
    say: warn,
  });
  await tellRun(judged, environment, options, process.stdout);
  return judged.verdict.exitCode;
}

type WatchOptions = OptionsOf<typeof during>;

/** For the command that repeats the measurement. */
function watchWords(options: WatchOptions, kinds: Kinds): string[] {
  return [
    ...platformWords(options),
    ...optionWords("--name", options.name),
    ...optionWords("--drill", options.drill),
    ...optionWords("--set", ...options.set),
    ...optionWords("--probe", ...options.probe.map((text) => shownProbe(text, kinds))),
    ...optionWords("--service", ...options.service.map((text) => text.replace(/\/[^?]*\?.*/s, shownUrl))),
    ...optionWords("--pod-starts", ...options.podStarts),
    ...optionWords("--objective", ...options.objective),
  ];
}

/** @param command the fault that runs the command, if there is one */
async function watchedRun(work: Work, options: WatchOptions, environment: Environment, command?: Fault) {
  const { name, drill, probe: probes, objective: objectives, service: services, podStarts, out } = options;
  const source = "firedrill during";
  const known = await loadKinds(environment);
  const kinds = command ? { ...known, faults: { ...known.faults, [workOfCommand.kind]: command } } : known;
  const chosen = drill === undefined ? undefined : await chooseDrill(drill, known, options, environment);
  const found = !chosen && probes.length === 0 ? await discoverDefaults(environment, services.length === 0) : {};
  const scenario = chosen
    ? inPlaceOfFaults(chosen.scenario, work, name)
    : scenarioFor({ work, name, probes, objectives, services, podStarts, ...found }, environment, kinds);
  hideDrillSecrets(scenario, kinds, mask);
  const drillFile = chosen
    ? await drillOrigin(chosen.read)
    : { path: source, sha256: hash("sha256", JSON.stringify(recordedDrill(scenario, kinds))) };
  comeFirst();
  warnOfLocalLock(environment);
  const [seed, id, by] = [randomSeed(), runId(scenario.name, realClock.wall()), whoRuns(environment, process.env)];
  recordJobRun(out, id);
  return {
    scenario,
    hasNoObjective: !chosen && objectives.length === 0,
    drillFile,
    source,
    kinds,
    environment: environmentFor(scenario, environment, kinds),
    seed,
    id,
    out,
    by,
    host: thisHost(),
    allowProtected: options.allowProtected,
    lockTimeoutMs: lockTimeoutMs(options),
  };
}

async function discoverDefaults(environment: Environment, withServices: boolean): Promise<Discovered> {
  const { aws, kubernetes } = environment;
  if (!aws && !kubernetes) return {};
  return withVerifiedWorld(environment, (world) =>
    patiently(world, realClock, async (signal) => ({
      groups: aws ? await readGroups(world, signal) : [],
      isNamespaced: kubernetes !== undefined && (await visibleNamespaces(world)) !== undefined,
      defaultServices: kubernetes && withServices ? await servicesToWatch(world, warn) : [],
    })),
  );
}
