import { exitCodes, ExpectedError, type ExitCode } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { nearest } from "../../scenarios/problem.ts";
import { explanationsOf } from "./explanation.ts";

/** Wider lines are hard to read, however wide the terminal is. */
const widestColumns = 100;

/**
 * `firedrill explain`: all there is to know about a kind of fault or probe. If a fault and a probe share the name, both
 * are explained.
 *
 * @throws ExpectedError when there is no such kind
 */
export async function explainCommand(name: string): Promise<ExitCode> {
  const kinds = await loadKinds();
  const pages = explanationsOf(kinds, name, Math.min(process.stdout.columns ?? 80, widestColumns));
  if (pages.length === 0) {
    const near = nearest(name, [...Object.keys(kinds.faults), ...Object.keys(kinds.probes)]);
    const hint = near === undefined ? "" : `did you mean ${near}? `;
    throw new ExpectedError(
      `there is no fault or probe "${name}"; ${hint}see them all with: firedrill list faults, firedrill list probes`,
    );
  }
  process.stdout.write(pages.join("\n"));
  return exitCodes.held;
}
