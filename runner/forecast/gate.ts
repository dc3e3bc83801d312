import { exitCodes, type ExitCode } from "../core/index.ts";
import type { Comparison } from "./compare.ts";
import type { Forecast } from "./report.ts";
import type { Part } from "./snapshot.ts";

/** What `--fail-on` takes. */
export type FailOn = "down" | "risk" | "worse";

/** Parts that can reveal risks, but never a service that is down. */
const risksAlone: readonly Part[] = ["subnets", "certificates"];

/**
 * The exit code of a forecast in CI: 1 if it finds what `--fail-on` forbids, 4 if it can't be sure because something
 * could not be read.
 *
 * @param compared needed for `worse`
 */
export function exitCodeOf(
  { risks, services, unread }: Forecast,
  failOn: FailOn | undefined,
  compared?: Comparison,
): ExitCode {
  if (failOn === undefined) return exitCodes.held;
  const isWrong = {
    down: () => risks.some((risk) => risk.takesDown && risk.open),
    risk: () => risks.some(({ open }) => open),
    worse: () => (compared?.worse.length ?? 0) > 0 || compared?.newRisks.some(({ open }) => open) === true,
  }[failOn]();
  if (isWrong) return exitCodes.broken;
  const missed = (Object.keys(unread) as Part[]).filter((part) => failOn !== "down" || !risksAlone.includes(part));
  const isBlind =
    missed.length > 0 || services.some(({ unknown, incomplete }) => unknown !== undefined || incomplete !== undefined);
  return isBlind ? exitCodes.inconclusive : exitCodes.held;
}
