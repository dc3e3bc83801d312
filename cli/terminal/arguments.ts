import { existsSync, statSync } from "node:fs";
import { ExpectedError } from "../../runner/core/index.ts";
import { durationRemedy, parseDuration } from "../../scenarios/duration.ts";
import { quoted } from "../../scenarios/shell.ts";

/** The words of a command as they are typed into a shell: in quotes where they need them. */
export function shellWords(words: readonly string[]): string {
  return words.map(quoted).join(" ");
}

/**
 * The value of an option in a command that {@link shellWords} wrote. Text inside quotes or after `--` is not an option.
 */
export function optionIn(command: string, flag: string): string | undefined {
  const words = (command.match(/(?:'[^']*'|\\'|[^\s'])+/g) ?? []).map((word) =>
    word.replaceAll(/'([^']*)'|\\(')/g, "$1$2"),
  );
  const own = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  return own.includes(flag) ? own[own.lastIndexOf(flag) + 1] : undefined;
}

/** The platform, as named on the command line. */
export interface NamedPlatform {
  readonly env?: string | undefined;
  readonly lab?: string | undefined;
}

/** A drill as the command line takes it. */
export interface DrillWords {
  readonly drill: string;
  /** `name=value`, one for each parameter that is set. */
  readonly set: readonly string[];
  /** Random when omitted. */
  readonly seed?: number | undefined;
}

export function platformWords({ env, lab }: NamedPlatform): string[] {
  return [...optionWords("--env", env), ...optionWords("--lab", lab)];
}

/** The arguments of `firedrill plan` and `firedrill run`. */
export function drillWords(
  { drill, set, seed }: DrillWords,
  platform: readonly string[],
  allowProtected: string | undefined,
): string[] {
  return [
    // A file may be called --env=other.yaml, and must not be taken for an option.
    drill.startsWith("-") ? `./${drill}` : drill,
    ...(seed === undefined ? [] : ["--seed", String(seed)]),
    ...optionWords("--set", ...set),
    ...platform,
    ...optionWords("--allow-protected", allowProtected),
  ];
}

/**
 * A duration from the command line, in milliseconds.
 *
 * @param what it is for, such as the name of its option
 * @throws ExpectedError when it is not a duration
 */
export function givenDuration(what: string, text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs === undefined) throw new ExpectedError(`${what} is ${JSON.stringify(text)}; ${durationRemedy(text)}`);
  return durationMs;
}

/** An option once for each of its values that is given. */
export function optionWords(flag: string, ...values: readonly (string | undefined)[]): string[] {
  return values.flatMap((value) => (value === undefined ? [] : [flag, value]));
}

/** Whether an argument names a folder; false if it is missing or can't be looked at, which reading it will report. */
export function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}
