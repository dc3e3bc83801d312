import { existsSync } from "node:fs";
import { z } from "zod";
import { findProgram } from "../../lab/programs.ts";
import { commandWords } from "../../reports/words/live.ts";
import { ExpectedError, messageOf, type Mask } from "../../runner/core/index.ts";
import { defineFault, type Fault } from "../../runner/kinds/index.ts";
import { shellWords } from "../terminal/arguments.ts";
import { startCommand, type CommandProcess } from "./command-process.ts";
import { commandVariables } from "./lab-variables.ts";
import { shownCommand } from "../../scenarios/private-values.ts";

/** A command that never ends would keep the environment's lock for ever. */
export const longestMs = 6 * 60 * 60_000;

interface FollowedCommand {
  readonly fault: Fault;
  /** As a shell reports it; undefined until the command has exited. */
  exitCode(): number | undefined;
  /** Undefined before the command starts, and after it has exited. */
  running(): CommandProcess | undefined;
}

/**
 * A command as a drill's only fault. It uses the terminal as usual, and its output is not recorded.
 *
 * @param text its name in all output
 */
export function followCommand(
  words: readonly string[],
  text: string,
  { say, isWatching }: { say(text: string): void; isWatching(): boolean },
): FollowedCommand {
  let running: CommandProcess | undefined;
  let exitCode: number | undefined;
  let said = "";
  const program = words[0]!;
  if (program.includes("/") ? !existsSync(program) : findProgram(program) === undefined) {
    // Not about a run: a hint for a mistyped command line.
    const hint = existsSync(program) ? `did you mean ./${program}?` : "give one, with its arguments, after --";
    throw new ExpectedError(`there is no program ${program}; ${hint}`);
  }

  const run = async (abandoned: AbortSignal): Promise<void> => {
    const startMs = performance.now();
    say(`steady; now running: ${text}`);
    try {
      running = startCommand(words, env);
      exitCode = await running.exited;
    } catch (error) {
      throw new ExpectedError(`${program} can't be started: ${messageOf(error)}`);
    } finally {
      running = undefined;
    }
    said = commandWords.ended(exitCode, performance.now() - startMs);
    say(isWatching() && !abandoned.aborted ? commandWords.stillWatching(said) : said);
  };

  const fault = defineFault({
    name: "during",
    summary: "runs a command",
    schema: z.strictObject({}),
    selects: [],
    isSelfVerifying: true,
    timeouts: { injectMs: longestMs },
    describe: () => text,
    inject: (_settings, { signal }) => run(signal),
    isActive: () => [
      { id: "command", active: exitCode !== undefined, says: said, ...(exitCode === undefined ? {} : { exitCode }) },
    ],
  });
  return {
    fault,
    exitCode: () => exitCode,
    running: () => running,
  };
}

/** Without the variables that firedrill set for itself. */
const env = commandVariables(process.env);

/** Only the program and its subcommand or script are recorded, such as `helm upgrade …`, so that its runs share a name. */
export function commandName(words: readonly string[], mask: Pick<Mask, "text">): string {
  // For a shell's command line, use the command that it runs.
  const line = /^(\S*\/)?(ba|da|z)?sh (-\w+ )*-\w*c$/;
  const lineAt = words.findIndex((_word, index) => line.test(words.slice(0, index).join(" ")));
  const inLine = lineAt === -1 ? [] : words[lineAt]!.trim().split(/\s+/);
  const [program = "", ...args] = /^[\w./-]+$/.test(inLine[0] ?? "") ? inLine : words;
  const at = args.findIndex((word) => /^[a-z]/i.test(word));
  const first = args[at] ?? "";
  const mayBeValue = /^-[^=]*$/.test(args[at - 1] ?? "");
  const isSubcommand = !mayBeValue && at !== -1 && (shownCommand([program, first])[1] === first || existsSync(first));
  const name = [program, ...(isSubcommand ? [first] : [])].map((word) => mask.text(word));
  return `${shellWords(name)}${name.length < words.length ? " …" : ""}`;
}
