import { ExpectedError } from "../../runner/core/index.ts";
import { durationRemedy, parseDuration } from "../../scenarios/duration.ts";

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
