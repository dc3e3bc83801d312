import { createInterface } from "node:readline";
import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";

export function confirmBreaking(environment: Environment, what: string, stop?: AbortSignal): Promise<void> {
  return askForName(environment, "go on", `injecting faults in environment ${environment.name}`, what, stop);
}

/**
 * Asks a human to type the environment's name.
 *
 * @param to what typing it does: `go on`
 * @param doing for the error without a terminal: `injecting faults in environment staging`
 * @param what shown first; ends in a newline
 * @throws ExpectedError without a terminal, on any other answer, on Ctrl-C or Ctrl-D, or when `stop` aborts
 */
export async function askForName(
  environment: Environment,
  to: string,
  doing: string,
  what = "",
  stop?: AbortSignal,
): Promise<void> {
  if (!process.stdin.isTTY || !process.stdout.isTTY)
    throw new ExpectedError(
      `${doing} needs a confirmation, and there is no terminal to ask on; nothing was done. Add --yes`,
    );
  process.stdout.write(what);
  const answer = await answerTo(`Type the environment's name (${environment.name}) to ${to}: `, stop);
  if (answer === null) {
    process.stdout.write("\n");
    throw new ExpectedError("interrupted: nothing was touched", exitCodes.interrupted);
  }
  if (answer.trim() !== environment.name)
    throw new ExpectedError("not confirmed: nothing was touched", exitCodes.badInput);
}

/** @returns null when the terminal was left without an answer */
async function answerTo(question: string, stop?: AbortSignal): Promise<string | null> {
  const prompt = createInterface({ input: process.stdin, output: process.stdout });
  const { promise, resolve } = Promise.withResolvers<string | null>();
  const leave = (): void => resolve(null);
  stop?.addEventListener("abort", leave, { once: true });
  // Ctrl-C and Ctrl-D close it.
  prompt.on("close", leave);
  prompt.question(question, resolve);
  if (stop?.aborted) leave();
  try {
    return await promise;
  } finally {
    stop?.removeEventListener("abort", leave);
    prompt.close();
  }
}
