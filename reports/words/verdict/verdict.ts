// A verdict is one sentence and six fields. Each field has a file here, and states only what the run measured.
import type { JudgedRun, RunFacts, VerdictFields } from "../../../runner/judging/index.ts";
import { clauses, sentence } from "../sentences.ts";
import { causeField } from "./cause.ts";
import { faultField } from "./fault.ts";
import { impactField } from "./impact.ts";
import { nextField } from "./next.ts";
import { notTestedField, uncheckedInWords } from "./not-tested.ts";
import { recoveryField } from "./recovery.ts";
import { resultOf } from "./result.ts";

const verdictWords = { held: "Held", broken: "Broken", inconclusive: "Inconclusive" } as const;

export function verdictInWords(
  run: RunFacts,
): Pick<JudgedRun["verdict"], "headline" | "summary" | "fields" | "notChecked"> {
  const result = resultOf(run);
  const all: Record<keyof VerdictFields, readonly string[]> = {
    fault: faultField(run),
    impact: impactField(run, result.slo),
    recovery: recoveryField(run),
    cause: causeField(run, result),
    notTested: notTestedField(run, result),
    next: nextField(run, result),
  };
  const fields = Object.entries(all).flatMap(([key, lines]) => (lines.length > 0 ? [[key, [...new Set(lines)]]] : []));
  const summary = sentence(result.says);
  const unchecked = uncheckedInWords(run);
  return {
    headline: `${verdictWords[run.verdict.value]}: ${summary}`,
    summary,
    fields: Object.fromEntries(fields) as VerdictFields,
    ...(unchecked.length > 0 && { notChecked: `Not tested: ${clauses(...unchecked)}.` }),
  };
}
