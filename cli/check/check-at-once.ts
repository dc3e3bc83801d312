import type { Option, OptionsOf } from "../options.ts";
import { runGuarded } from "../terminal/output.ts";
import { checkCommand } from "./check.ts";
import { check } from "./command.ts";

/**
 * `firedrill check` without the command-line parser, which takes longer to load than most histories take to judge.
 * Returns undefined if the whole program is needed.
 */
export async function checkAtOnce(words: readonly string[]): Promise<number | undefined> {
  const call = readCheckCall(words);
  return call && runGuarded(() => checkCommand(call.history, call.options));
}

/** Undefined for anything but one history and its options, such as a mistake or `--help`. */
export function readCheckCall(
  words: readonly string[],
): { history: string; options: OptionsOf<typeof check> } | undefined {
  const declared: [string, Option][] = Object.entries(check.options);
  const options: Record<string, unknown> = Object.fromEntries(
    declared.flatMap(([name, one]) => (one.default ? [[name, one.default]] : [])),
  );
  const histories: string[] = [];
  for (let index = 0; index < words.length; index += 1) {
    const [name = "", option] = declared.find(([one]) => words[index] === `--${one}`) ?? [];
    if (!option) histories.push(words[index]!);
    else if (option.value) {
      const value = words[(index += 1)];
      if (value === undefined || value.startsWith("-") || option.choices?.includes(value) === false) return undefined;
      options[name] = value;
    } else options[name] = true;
  }
  const [history = "-", ...more] = histories;
  return more.length > 0 || history.startsWith("-")
    ? undefined
    : { history, options: options as OptionsOf<typeof check> };
}
