import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import { runDrill } from "../../runner/execution/index.ts";
import { workOfCommand } from "../../runner/judging/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { comeFirst } from "../run/priority.ts";
import { mask } from "../terminal/secrets.ts";
import { shellWords } from "../terminal/shell-words.ts";
import { tellRun } from "../run/tell-run.ts";
import { commandName } from "./command-name.ts";
import { followCommand } from "./followed-command.ts";
import { watchedRun, watchedEnvironment, watchWords, type WatchOptions } from "./watched-drill.ts";
import { observeCommand } from "./observe.ts";

/**
 * `firedrill during -- <command>`: what the platform went through while the command ran.
 *
 * @returns the objectives' exit code; if they held, {@link exitCodes.commandFailed} for a command that failed
 */
export async function duringCommand(words: readonly string[], options: WatchOptions): Promise<number> {
  if ((words.length === 0) === (options.for === undefined))
    throw new ExpectedError("give either a command to run, after --, or a time to watch for, such as --for 2h");
  if (options.for !== undefined) return observeCommand(options.for, options);
  const environment = await watchedEnvironment(options);
  const say = (line: string): void => void process.stderr.write(`firedrill: ${line}\n`);
  const name = commandName(words, process.env, mask);
  const followed = followCommand(words, name, {
    output: process.stdout,
    errors: process.stderr,
    input: process.stdin,
    say,
  });
  const known = await loadKinds();
  const kinds: Kinds = { ...known, faults: { ...known.faults, [workOfCommand.kind]: followed.fault } };
  const watched = await watchedRun({ command: name }, options, environment, {
    known,
    kinds,
    source: "firedrill during",
  });
  comeFirst();
  const judged = await runDrill({
    ...watched,
    command: `${shellWords(["firedrill", "during", ...watchWords(options)])} -- ${name}`,
    interrupt: interruptAfter(followed.signal),
    // Only the command breaks anything, and the user typed it.
    confirm: async () =>
      say(`waiting for ${Object.keys(watched.scenario.probes).join(", ")} to be steady before starting`),
    onEntry: () => {},
    say,
  });
  // Standard output belongs to the command.
  await tellRun(judged, environment, options.out, process.stderr);
  const exitCode = followed.exitCode();
  if (exitCode === undefined) say(`the command was not run: ${judged.run.outcomeReason}`);
  else if (exitCode !== 0) say(`the command failed, with exit code ${exitCode}`);
  return judged.verdict.exitCode;
}

/** While the command runs, signals go to it; a terminal already sends it Ctrl-C. */
function interruptAfter(signal: (name: NodeJS.Signals) => boolean): AbortSignal {
  const controller = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.on(name, () => {
      const isItsOwn = name === "SIGINT" && process.stdin.isTTY;
      if (signal(isItsOwn ? "SIGCONT" : name)) return;
      controller.abort(new ExpectedError(`interrupted by ${name}`, exitCodes.interrupted));
    });
  }
  return controller.signal;
}
