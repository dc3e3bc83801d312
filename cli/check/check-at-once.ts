import { readCheckCall } from "./check-options.ts";
import { checkCommand } from "./check.ts";
import { runGuarded } from "../terminal/guarded.ts";

/**
 * `firedrill check` without the other commands, which take longer to load than most histories take to judge.
 *
 * @param words what follows `check`
 * @returns the exit code; undefined where the whole program is needed
 */
export async function checkAtOnce(words: readonly string[]): Promise<number | undefined> {
  const call = readCheckCall(words);
  return call && runGuarded(() => checkCommand(call.history, call.options));
}
