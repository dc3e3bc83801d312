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
  const caveat = [...new Set(qualifications.map((one) => wordsOf(one).label))].join(", ");
  return { value, tone: "qualified", sign: signs.qualified, label: `held (${caveat})`, caveat, colour: "strong" };
}

/** For a row of a list, such as the summary of a run. */
export function lookOfRow({ verdict, qualifications }: Omit<Verdict, "value"> & { verdict: VerdictValue }): Look {
  return lookOf({ value: verdict, qualifications });
}

export function qualificationInWords(one: Qualification): string {
  return wordsOf(one).clause;
}

/** For the headline of many runs: `no requests: pod-kill, node-drain`, and so on for each qualification. */
export function qualifiedRuns(runs: readonly (Omit<Verdict, "value"> & { readonly name: string })[]): string[] {
  const all = runs.flatMap(({ name, qualifications = [] }) => qualifications.map((one) => ({ name, ...wordsOf(one) })));
  return [...Map.groupBy(all, ({ label }) => label)].map(
    ([label, some]) => `${label} in ${listed([...new Set(some.map(({ name }) => name))], 4)}`,
  );
}

function wordsOf(one: Qualification): { readonly label: string; readonly clause: string } {
  switch (one.code) {
    case "command-failed":
      return { label: "command failed", clause: `the command failed with exit code ${one.exitCode}` };
    case "no-objective":
      return { label: "no SLO", clause: "no --objective was given, so any outage of up to 10 minutes passes" };
    case "reduced":
      return {
        label: "reduced fault",
        clause: `the workload had grown since the plan, so fault “${one.fault}” only removed as many replicas as were planned`,
      };
    case "not-reached":
      return {
        label: "not affected",
        clause: `no SLO watches ${listed(one.targets, 3)} or noticed the fault, so this only shows that the rest is unaffected`,
      };
    case "no-requests":
      return {
        label: "no requests",
        clause: `no requests were measured, because ${one.why ?? "the drill has no SLO on them"}`,
      };
    default:
      // From the store, where a newer version may have written it.
      return { label: "qualified", clause: "it proves less than a plain pass" };
  }
}
