import { existsSync } from "node:fs";
import type { Mask } from "../../runner/core/index.ts";
import { shellWords } from "../terminal/shell-words.ts";

/**
 * All that is recorded of a command: its program and its subcommand, such as `helm upgrade …`. Any other word may be a
 * secret.
 *
 * @param variables what a shell may have put into it
 */
export function commandName(words: readonly string[], variables: NodeJS.ProcessEnv, mask: Pick<Mask, "text">): string {
  // For a shell's command line, use the command that it runs.
  const line = /^(\S*\/)?(ba|da|z)?sh (-\w+ )*-\w*c$/;
  const lineAt = words.findIndex((_word, index) => line.test(words.slice(0, index).join(" ")));
  const inLine = lineAt === -1 ? [] : words[lineAt]!.trim().split(/\s+/);
  const [program = "", ...args] = /^[\w./-]+$/.test(inLine[0] ?? "") ? inLine : words;
  const values = new Set(Object.values(variables));
  const at = args.findIndex((word) => /^[a-z]/i.test(word));
  const first = args[at] ?? "";
  const mayBeValue = /^-[^=]*$/.test(args[at - 1] ?? "") || values.has(first);
  const isSubcommand = !mayBeValue && (/^[a-z][a-z-]{0,23}$/.test(first) || existsSync(first));
  const name = [program, ...(isSubcommand ? [first] : [])].map((word) => mask.text(word));
  return `${shellWords(name)}${name.length < words.length ? " …" : ""}`;
}
