/** How a verdict is shown. Every report takes its sign, label and colour from here. */
import { listed } from "../../runner/core/counts.ts";
import type { Qualification, VerdictValue } from "../../runner/judging/index.ts";

/** Of a run, or of several together. */
interface Verdict {
  readonly value: VerdictValue;
  readonly qualifications?: readonly Qualification[] | undefined;
}

export interface Look {
  readonly value: VerdictValue;
  /** Its class on a page. */
  readonly tone: VerdictValue | "qualified";
  /** Not everyone can tell the colours apart. */
  readonly sign: string;
  /** `held`, or `held (no requests)`. */
  readonly label: string;
  /** `no requests`; empty unless it is a qualified pass. */
  readonly caveat: string;
  /** Its member of a terminal's `Style`. */
  readonly colour: VerdictValue | "strong";
}

export const signs = { held: "✓", qualified: "○", broken: "✗", inconclusive: "?" } as const;

/** Only a pass without qualifications is green and has a tick. */
export function lookOf({ value, qualifications = [] }: Verdict): Look {
  if (value !== "held" || qualifications.length === 0)
    return { value, tone: value, sign: signs[value], label: value, caveat: "", colour: value };
  const caveat = [...new Set(qualifications.map((one) => qualificationInWords(one).label))].join(", ");
  return { value, tone: "qualified", sign: signs.qualified, label: `held (${caveat})`, caveat, colour: "strong" };
}

/** For a row of a list, such as the summary of a run. */
export function lookOfRow({ verdict, qualifications }: Omit<Verdict, "value"> & { verdict: VerdictValue }): Look {
  return lookOf({ value: verdict, qualifications });
}

/** For the headline of many runs: `no requests: pod-kill, node-drain`, and so on for each qualification. */
export function qualifiedRuns(runs: readonly (Omit<Verdict, "value"> & { readonly name: string })[]): string[] {
  const all = runs.flatMap(({ name, qualifications = [] }) =>
    qualifications.map((one) => ({ name, ...qualificationInWords(one) })),
  );
  return [...Map.groupBy(all, ({ label }) => label)].map(
    ([label, some]) => `${label} in ${listed([...new Set(some.map(({ name }) => name))], 4)}`,
  );
}

interface QualificationWords {
  /** Beside the word “held”. */
  readonly label: string;
  /** The verdict's sentence. */
  readonly says: string;
  readonly why?: string;
  /** For the field Not tested. */
  readonly notTested?: string;
}

export function qualificationInWords(one: Qualification): QualificationWords {
  switch (one.code) {
    case "command-failed":
      return {
        label: "command failed",
        says: `your command failed with exit code ${one.exitCode}, although the SLOs held`,
      };
    case "no-objective":
      return {
        label: "no SLO",
        says: "no --objective was given, so any outage of up to 10 minutes passes",
        notTested: "the length of outages; set a limit with --objective",
      };
    case "reduced":
      return {
        label: "reduced fault",
        says: "the fault was smaller than the drill says",
        notTested: `the whole of fault “${one.fault}”: the workload had grown since the plan, and only the planned number of replicas was removed`,
      };
    case "missed-moment":
      return {
        label: "timing missed",
        says: `fault “${one.fault}” was not seen to last ${one.moment}`,
        notTested: `fault “${one.fault}” ${one.moment}${one.why === undefined ? "" : `: ${one.why}`}`,
      };
    case "not-reached":
      return {
        label: "not affected",
        says: "the fault hit nothing that an SLO watches",
        notTested: `${listed(one.targets, 3)}, as no SLO watches that or noticed the fault`,
      };
    case "no-requests": {
      const why = one.why ?? "the drill has no SLO on them";
      return {
        label: "no requests",
        says: "no requests were measured, so the effect on users is unknown",
        why,
        notTested: `requests, because ${why}`,
      };
    }
    default:
      // From the store, where a newer version may have written it.
      return { label: "qualified", says: "it proves less than a plain pass" };
  }
}
