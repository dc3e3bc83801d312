import { exitCodes, type ExitCode } from "./errors.ts";

/**
 * From worst to best. Needing a human comes first. An interrupted run says nothing about the platform, so it hides
 * earlier results. Broken is certain, and an abort may be; inconclusive, refused and bad input each say less.
 */
const worstFirst: readonly ExitCode[] = [
  exitCodes.notUndone,
  exitCodes.interrupted,
  exitCodes.broken,
  exitCodes.commandFailed,
  exitCodes.aborted,
  exitCodes.inconclusive,
  exitCodes.refused,
  exitCodes.badInput,
  exitCodes.held,
];

/**
 * The worst of these exit codes; held if there are none.
 *
 * @param unknown what a code that is not in the table counts as, such as that of a killed process
 */
export function mostSevere(codes: readonly number[], unknown: ExitCode = exitCodes.inconclusive): ExitCode {
  const known = codes.map((code) => worstFirst.find((one) => one === code) ?? unknown);
  return worstFirst.find((code) => known.includes(code)) ?? exitCodes.held;
}
