import { exitCodes, mostSevere } from "../../core/index.ts";
import type { Driven } from "./drive.ts";
import type { Comparison } from "./result.ts";

export interface Conclusion {
  readonly exitCode: number;
  /** It was to compare with a baseline, and could compare nothing. */
  readonly sawNothing: boolean;
}

/** A gate's result: the worst of its drills, the comparison with the baseline, and how it ended. */
export function conclude(driven: Driven, comparison: Comparison | null): Conclusion {
  const slower = comparison?.times.filter((time) => time.slower) ?? [];
  // A gate that should have compared, but couldn't compare anything, has checked nothing.
  const sawNothing =
    comparison !== null &&
    driven.exitCode === exitCodes.held &&
    driven.runs.length > 0 &&
    comparison.times.every(({ finding }) => finding === "too few runs");
  const exitCode = mostSevere([
    driven.exitCode,
    ...(slower.length > 0 ? [exitCodes.broken] : []),
    ...(sawNothing ? [exitCodes.inconclusive] : []),
  ]);
  return { exitCode, sawNothing };
}
