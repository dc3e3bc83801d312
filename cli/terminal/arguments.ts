import { existsSync, statSync } from "node:fs";
import { ExpectedError } from "../../runner/core/index.ts";
import { durationRemedy, parseDuration } from "../../scenarios/duration.ts";
import { quoted } from "../../scenarios/shell.ts";

/** Joins words into a shell command, quoting where needed. */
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

export interface NamedPlatform {
  readonly env?: string | undefined;
  readonly lab?: string | undefined;
}

export interface DrillWords {
  readonly drill: string;
  readonly set: readonly string[];
  readonly undoEarly?: boolean | undefined;
  readonly requireRequests?: boolean | undefined;
  /** Random when omitted. */
  readonly seed?: number | undefined;
}

export function platformWords({ env, lab }: NamedPlatform): string[] {
  return [...optionWords("--env", env), ...optionWords("--lab", lab)];
}

export function drillWords(
  { drill, set, seed, undoEarly, requireRequests }: DrillWords,
  platform: readonly string[],
  allowProtected: string | undefined,
): string[] {
  return [
    // A file may be called --env=other.yaml, and must not be taken for an option.
    drill.startsWith("-") ? `./${drill}` : drill,
    ...(seed === undefined ? [] : ["--seed", String(seed)]),
    ...optionWords("--set", ...set),
    ...(undoEarly === false ? ["--no-undo-early"] : []),
    ...(requireRequests ? ["--require-requests"] : []),
    ...platform,
    ...optionWords("--allow-protected", allowProtected),
  ];
}

/**
 * In milliseconds.
 * @param what for the error, such as the option's name
 */
export function givenDuration(what: string, text: string): number {
  const durationMs = parseDuration(text);
  if (durationMs === undefined) throw new ExpectedError(`${what} is ${JSON.stringify(text)}; ${durationRemedy(text)}`);
  return durationMs;
}

/** Repeats an option for each defined value. */
export function optionWords(flag: string, ...values: readonly (string | undefined)[]): string[] {
  return values.flatMap((value) => (value === undefined ? [] : [flag, value]));
}

/** Whether an argument names a folder; false if it is missing or can't be looked at, which reading it will report. */
export function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}

export function lockTimeoutMs({ lockTimeout = "0" }: { readonly lockTimeout?: string }): number {
  return lockTimeout === "0" ? 0 : givenDuration("--lock-timeout", lockTimeout);
}

/** CI templates that can't omit the option pass `none`. */
export function timeBudgetMs({ within = "none" }: { readonly within?: string }): number | undefined {
  if (within === "none") return undefined;
  const withinMs = givenDuration("--within", within);
  if (withinMs === 0) throw new ExpectedError(`--within is "${within}"; give more than zero, such as 90m`);
  return withinMs;
}
