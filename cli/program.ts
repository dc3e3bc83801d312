import { Command as Parser, CommanderError, Option as ParsedOption } from "commander";
import { nearest, suggestOne } from "../scenarios/nearest.ts";
import { commands, declarationOf, firstScreen, renamed } from "./commands.ts";
import { flagOf, type AnyCommand, type Group, type Option } from "./options.ts";
import { uploadQueued } from "./store/upload-queued.ts";
import { findPage, manualPage, manualTopics } from "./terminal/manual.ts";
import { version } from "./version.js";

interface Work {
  readonly run: () => Promise<number>;
  readonly onExit?: (code: number) => Promise<void>;
}

class UsageError extends Error {
  readonly exitCode = 2;
}

/** Loads only the named command's declaration before parsing. The exit codes are in docs/reference/exit-codes.md. */
export async function runProgram(args: readonly string[]): Promise<number> {
  const [first, ...words] = args.filter((word) => !word.startsWith("-"));
  // `help --namespace` asks about that option.
  const others =
    first === "help" && words.length === 0 ? args.filter((word) => /^--(?!(?:all|help|version)$)./.test(word)) : words;
  const named = first === "help" ? others[0] : first;
  let work: Work;
  try {
    if (named !== undefined && named !== "help" && !commands.some(({ name }) => name === named)) {
      if (first !== "help") throw unknown(named);
      const page = await pageOrSearch(others.join(" "));
      await new Promise((written) => void process.stdout.on("error", written).write(page, written));
      return 0;
    }
    const program = makeProgram((chosen) => void (work = chosen), named === undefined ? [] : [named]);
    program.helpInformation = () => firstScreen({ all: args.includes("--all") });
    program.parse(args, { from: "user" });
  } catch (error) {
    // Help or the version was printed.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2;
    work = { run: () => Promise.reject(error) };
  }
  const { runGuarded } = await import("./terminal/output.ts");
  return runGuarded(work!.run, work!.onExit);
}

/**
 * @param choose receives the work that the command line asks for
 * @param only the commands to load; all by default
 */
export function makeProgram(choose: (work: Work) => void, only?: readonly string[]): Parser {
  const program = new Parser("firedrill")
    .version(version())
    .helpCommand(true)
    .configureHelp({ showGlobalOptions: true })
    .showSuggestionAfterError(false)
    .configureOutput({ writeOut: printer(process.stdout), writeErr: printer(process.stderr), outputError() {} });
  // Without any command of its own, the parser would not show the help.
  if (only?.length === 0) program.command("run");
  for (const listed of commands.filter(({ name }) => only?.includes(name) ?? true))
    declare(
      program.command(listed.name).addHelpText("after", () => manualLine(listed.name)),
      declarationOf(listed),
      choose,
    );
  return throwing(program);
}

/** The page of the manual with this name, or else the pages that have these words. */
async function pageOrSearch(words: string): Promise<string> {
  const page = manualPage(words);
  if (page !== undefined) return page;
  const { searchManual, searchResultsText } = await import("./terminal/manual-search.ts");
  const results = searchManual(words, { toleratesTypos: nearestTopic(words) === undefined });
  if (results.length === 0) throw unknownTopic(words);
  return searchResultsText(results, process.stdout.isTTY ? process.stdout.columns : undefined);
}

function manualLine(command: string): string {
  const path = findPage(command);
  return path === undefined ? "" : `\nManual: ${path}`;
}

/** Help is printed before the guards are loaded, and its reader may be gone. */
function printer(stream: NodeJS.WriteStream): (text: string) => void {
  return (text) => void stream.on("error", () => {}).write(text);
}

function declare(parser: Parser, declared: AnyCommand | Group, choose: (work: Work) => void): void {
  throwing(parser, "commands" in declared ? undefined : declared.hint).description(declared.help);
  if ("commands" in declared) {
    for (const [name, one] of Object.entries(declared.commands)) declare(parser.command(name), one, choose);
    return;
  }
  const { takes, usage, choices, hint, options } = declared;
  if (usage) parser.usage(usage);
  if (takes) parser.arguments(takes);
  if (choices) parser.registeredArguments[0]!.argParser(oneOf("the argument", choices, () => hint?.(parser.args)));
  for (const [name, option] of Object.entries(options)) {
    parser.addOption(optionOf(name, option));
    if (option.repeats && option.default) parser.setOptionValueWithSource(name, [], "default");
  }
  parser.action(() => {
    const given = parser.opts();
    for (const [name, { mayBeEmpty }] of Object.entries(options))
      if (mayBeEmpty && given[name] === "") delete given[name];
    for (const [name, { needs }] of Object.entries(options))
      if (needs && name in given && !(needs in given))
        throw new UsageError(`${flagOf(name)} only applies together with ${flagOf(needs)}`);
    const act = async (): Promise<number> => {
      const use = declared.platform?.(given as never);
      if (use || "envFrom" in given) await (await import("./settle-platform.ts")).settlePlatform(given, use, declared);
      (await import("./terminal/advice.ts")).adviseFor(given, declared, parser.processedArgs);
      const action = async () => (await declared.action(given as never, ...(parser.processedArgs as never[]))) ?? 0;
      return (await import("./terminal/owner.ts")).underOwner(declared.runsDrills === true, action);
    };
    const run = async (): Promise<number> => {
      try {
        if (declared.runsDrills) (await import("./run/job-record.ts")).recordJobProcess(given["out"] as string);
        const configFrom = given["configFrom"] as string | undefined;
        if (!declared.runsDrills && configFrom === undefined) return await act();
        const { ConfigSnapshot, withSnapshot } = await import("../scenarios/config-snapshot.ts");
        return await withSnapshot(new ConfigSnapshot(configFrom), act);
      } catch (error) {
        const shown = await (
          await import("./terminal/mistyped.ts")
        ).withNearestName(error, given, parser.processedArgs);
        if ("errorFile" in given)
          (await import("./terminal/error-file.ts")).writeErrorFile(given["errorFile"] as string, shown);
        throw shown;
      } finally {
        await uploadQueued();
      }
    };
    const onExit = async (code: number): Promise<void> => {
      if (code !== 0 && declared.troubleshoots && !given["json"])
        (await import("./run/troubleshooting.ts")).pointToTroubleshooting(code);
    };
    choose({ run, onExit });
  });
}

function optionOf(name: string, option: Option): ParsedOption {
  const { help, value, short, choices, range, repeats, conflicts = [] } = option;
  const flag = flagOf(name, option);
  const flags = `${short ? `${short}, ` : ""}${flag}${value ? ` ${value}` : ""}`;
  const parsed = new ParsedOption(flags, repeats ? `${help} (may be repeated)` : help).conflicts([...conflicts]);
  if (typeof option.default === "string") parsed.default(option.default);
  if (choices) parsed.choices(choices).argParser(oneOf(flag, choices));
  if (range) parsed.argParser(wholeNumber(flag, range));
  if (repeats) parsed.argParser((text, before?: readonly string[]) => [...(before ?? []), text]);
  return parsed;
}

function oneOf(what: string, choices: readonly string[], hint?: () => string | undefined): (text: string) => string {
  return (text) => {
    if (choices.includes(text)) return text;
    const more = nearest(text, choices) === undefined ? hint?.() : undefined;
    throw new UsageError(`${what} is "${text}"; ${suggestOne(text, choices)}${more ? `; ${more}` : ""}`);
  };
}

function wholeNumber(flag: string, [least, most]: readonly [number, number]): (text: string) => number {
  return (text) => {
    if (/^\d{1,10}$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw new UsageError(`${flag} is "${text}"; give a whole number from ${least} to ${most}`);
  };
}

/** Makes a parser throw instead of exiting, and suggest only the closest word. */
function throwing(parser: Parser, ifMissing?: AnyCommand["hint"]): Parser {
  return parser.exitOverride((error) => {
    if (!error.message.startsWith("error: ")) throw error;
    const [, what, word = ""] = /^error: unknown (command|option) '(?:--)?([^=']*)/.exec(error.message) ?? [];
    const known =
      what === "command"
        ? parser.commands.map((one) => one.name())
        : [...parser.options.map(({ long }) => long!.slice(2)), "help"];
    const near = what && nearestOrLonger(word, known);
    const isMissing = error.code === "commander.missingArgument";
    const otherwise = isMissing && ifMissing ? ifMissing([]) : `see ${pathOf(parser)} --help`;
    const hint = near ? `did you mean ${what === "option" ? "--" : ""}${near}?` : otherwise;
    const usage = isMissing ? `\n\nUsage: ${pathOf(parser)} ${parser.usage()}\n${parser.description()}` : "";
    throw new UsageError(`${error.message.replace(/^error: |\.$/g, "")}; ${hint}${usage}`);
  });
}

function pathOf(parser: Parser): string {
  return parser.parent ? `${pathOf(parser.parent)} ${parser.name()}` : parser.name();
}

function nearestOrLonger(word: string, known: readonly string[]): string | undefined {
  return nearest(word, known) ?? known.find((name) => word.length > 2 && name.startsWith(word));
}

function nearestTopic(word: string): string | undefined {
  return nearestOrLonger(word, [...commands.map(({ name }) => name), ...manualTopics()]);
}

function unknownTopic(word: string): UsageError {
  const near = nearestTopic(word);
  const hint =
    near === undefined
      ? "see firedrill help --all, or firedrill help manual"
      : `did you mean ${renamed[near] ?? near}?`;
  return new UsageError(`no command or page of the manual has '${word}'; ${hint}`);
}

function unknown(word: string): UsageError {
  const near = nearest(
    word,
    commands.map(({ name }) => name),
  );
  const hint = near === undefined ? "see firedrill help --all" : `did you mean ${renamed[near] ?? near}?`;
  return new UsageError(`unknown command '${word}'; ${hint}`);
}
