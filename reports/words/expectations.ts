// What an SLO was expected to do, and how a run differed.
import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Expectation } from "../../runner/core/index.ts";
import type { Learned } from "../../runner/history/index.ts";
import type { SloFacts } from "../../runner/judging/index.ts";
import { clauses } from "./sentences.ts";

/** An expectation derived from the plan quotes its probe. */
export function expectationInWords(expected: Expectation | Learned): Expectation {
  if ("says" in expected) return expected;
  const { verdict, held, runs } = expected;
  const all = runs === 1 ? "the only run" : runs === 2 ? "both runs" : `all ${runs} runs`;
  return {
    ...expected,
    says: verdict === undefined ? `held in ${held} of ${count(runs, "run")} here` : `${verdict} in ${all} here`,
  };
}

/** Such as `longest outage 0.9 s to 2.1 s; held in all 6 runs here`. */
export function expectationText({ verdict, times = [], runs, says }: Expectation): string {
  return clauses(
    ...(runs === 0 ? [] : times.map(expectedTime)),
    runs === 0 && verdict !== undefined ? `${verdict} (${says})` : says,
  );
}

export function surpriseOf(
  slo: SloFacts,
  measured: string,
  expected: Expectation,
  how: NonNullable<SloFacts["unexpected"]>,
): string {
  if (how.code === "verdict")
    return `unexpectedly ${slo.verdict}; ${expected.runs === 0 ? "expected" : "before"}: ${expectationText(expected)}`;
  if (expected.runs === 0) return `${measured}, although the plan expected no outage (${expected.says})`;
  return `${measured}, ${how.code} than expected: ${expectedTime(expected.times!.find(({ of }) => of === how.of)!)}`;
}

function expectedTime({ of, minMs, maxMs }: NonNullable<Expectation["times"]>[number]): string {
  return `${of} ${time(minMs)} to ${time(maxMs)}`;
}
