import type { Expectation } from "../core/index.ts";
import type { Surprise } from "./facts/slo.ts";
import type { SloFacts } from "./judged-run.ts";

/** How an SLO differs from what was expected of it, if it does. */
export function surpriseOf(slo: SloFacts, expected: Expectation): Surprise | undefined {
  // An unknown result is no surprise.
  if (slo.verdict === "inconclusive") return undefined;
  if (expected.verdict !== undefined && expected.verdict !== slo.verdict) return { code: "verdict" };
  for (const { of, minMs, maxMs } of expected.times ?? []) {
    const measured = slo.times?.find((time) => time.of === of)?.length;
    if (measured && measured.min > maxMs) return { code: "longer", of };
    if (measured && measured.max < minMs) return { code: "shorter", of };
  }
  return undefined;
}
