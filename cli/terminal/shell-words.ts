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
