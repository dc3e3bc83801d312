import { exitCodes, ExpectedError } from "../../runner/core/index.ts";

/**
 * Aborts at the first SIGINT or SIGTERM. Later ones change nothing: what was broken is being undone.
 *
 * @param meanwhile printed on each further signal
 */
export function interruptSignal(meanwhile: string): AbortSignal {
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (controller.signal.aborted) process.stderr.write(`${meanwhile}\n`);
      controller.abort(new ExpectedError(`interrupted by ${signal}`, exitCodes.interrupted));
    });
  }
  return controller.signal;
}
