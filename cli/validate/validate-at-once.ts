import { runGuarded } from "../terminal/output.ts";
import { validateCommand } from "./validate.ts";

/**
 * `firedrill validate` without the other commands, which take longer to load than most drills take to check. Returns
 * undefined if the whole program is needed.
 */
export async function validateAtOnce(words: readonly string[]): Promise<number | undefined> {
  return words.some((word) => word.startsWith("-")) ? undefined : runGuarded(() => validateCommand(words, { set: [] }));
}
