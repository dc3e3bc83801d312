import type { Measure } from "../facts/slo.ts";
import { notMeasured, undecided, unheardOf, type Finding, type SloInput } from "./finding.ts";

/**
 * `consistent`: the history that the probe has recorded holds all checks, over the whole run. One that can't be told
 * makes it inconclusive.
 */
export function judgeConsistent({ probe, window, consistency }: SloInput): Finding {
  if (!consistency) return notMeasured({ code: "no-history" });
  const { findings, cost } = consistency;
  const [first, ...others] = findings.filter(({ verdict }) => verdict === "broken");
  if (first) {
    const measure: Measure = { code: "violation", found: first.basis, others: others.map(({ check }) => check) };
    return {
      verdict: "broken",
      measure,
      basis: first.counterexample
        ? { code: "counterexample", violation: first.counterexample.violation }
        : { code: "checked", found: [first.basis] },
      used: 2 + others.length,
    };
  }
  const measure: Measure = cost ? { code: "operations", of: cost.operations } : { code: "nothing" };
  const unknown = findings.find(({ verdict }) => verdict === "unknown");
  if (unknown) return undecided(measure, { code: "unchecked", check: unknown.check, found: unknown.basis });
  const [unheard] = unheardOf(probe, window);
  if (unheard !== undefined) return undecided(measure, { code: "no-data", stream: unheard });
  return { verdict: "held", measure, basis: { code: "checked", found: findings.map(({ basis }) => basis) }, used: 0 };
}
