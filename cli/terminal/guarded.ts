import { exitCodes, ExpectedError, messageOf } from "../../runner/core/index.ts";
import { guardLog } from "./ci-log.ts";
import { surviveLostOutput } from "./lost-output.ts";
import { hideVariables, mask, maskStream } from "./secrets.ts";
import { visibleLines } from "./visible-lines.ts";

/**
 * Runs a command with the guards that all commands share: secrets are masked in its output, a CI system finds no
 * commands in it, it keeps going when nobody reads its output any more, and errors are reported.
 *
 * @returns its exit code, or that of the error
 */
export async function runGuarded(command: () => Promise<number>): Promise<number> {
  hideVariables(process.env);
  for (const stream of [process.stdout, process.stderr]) {
    maskStream(stream, mask);
    guardLog(stream);
  }
  surviveLostOutput({ output: process.stdout, errors: process.stderr });
  // Without this Node itself would print the error unmasked, and exit with a code that means a broken SLO.
  process.on("uncaughtException", (error) => process.exit(reportDefect(error)));
  try {
    return await command();
  } catch (error) {
    return report(error);
  }
}

/** Reports an error. Only unexpected ones get a stack trace. */
function report(error: unknown): number {
  const foreseen = error instanceof ExpectedError || (error instanceof Error && "exitCode" in error);
  if (!foreseen) return reportDefect(error);
  process.stderr.write(`${visibleLines(messageOf(error))}\n`);
  return (error as { exitCode: number }).exitCode;
}

function reportDefect(error: unknown): number {
  process.stderr.write(`firedrill: this is a bug in firedrill; please report it with the lines below\n`);
  process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
  return exitCodes.inconclusive;
}
