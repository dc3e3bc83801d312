import type { Scenario } from "../../../scenarios/schema.ts";
import { downtimeLimitMs } from "../../../scenarios/slo-forms.ts";
import { refusalText, Refused, type Expectation } from "../../core/index.ts";
import type { Prepared } from "../../planning/index.ts";
import type { Interval } from "./search.ts";

/** The drill at one value, planned on the platform as it is now. Nothing is touched. */
export interface Planned {
  readonly scenario: Scenario;
  readonly prepared: Prepared;
  /** What follows from the plan for its SLOs. */
  readonly expects: readonly Expectation[];
}
export type PlanAt = (value: number) => Promise<Planned>;

/** The index of the first value that passes the test, where the last is known to, and all after the first do too. */
async function firstThat(values: readonly number[], passes: (value: number) => Promise<boolean>): Promise<number> {
  let [below, first] = [-1, values.length - 1];
  while (first - below > 1) {
    const middle = Math.floor((below + first) / 2);
    if (await passes(values[middle]!)) first = middle;
    else below = middle;
  }
  return first;
}

/**
 * The values that the guard allows, and why it refuses the next one.
 *
 * @throws Refused when that leaves no range
 */
export async function allowedOf(
  values: readonly number[],
  planAt: PlanAt,
): Promise<{ values: readonly number[]; refusals: readonly string[] }> {
  const refusalsAt = async (value: number) => (await planAt(value)).prepared.refusals.map(refusalText);
  const isRefused = async (value: number): Promise<boolean> => (await refusalsAt(value)).length > 0;
  if (!(await isRefused(values.at(-1)!))) return { values, refusals: [] };
  const first = (await isRefused(values[0]!)) ? 0 : await firstThat(values, isRefused);
  const refusals = await refusalsAt(values[first]!);
  if (first < 2) throw new Refused(refusals);
  return { values: values.slice(0, first), refusals };
}

/** Where the edge is expected, before any run. */
export interface Proposal extends Interval {
  readonly basis:
    | { readonly code: "plan"; readonly slo: string; readonly says: string }
    | { readonly code: "earlier"; readonly margin: string };
}

/**
 * The first value at which the plan expects an SLO to break. It knows quorums, replicas and how long faults last, but
 * no capacities.
 */
export async function proposalOf(values: readonly number[], planAt: PlanAt): Promise<Proposal | null> {
  if (!expectedToBreak(await planAt(values.at(-1)!))) return null;
  const first = await firstThat(values, async (value) => expectedToBreak(await planAt(value)) !== undefined);
  const { slo, says } = expectedToBreak(await planAt(values[first]!))!;
  return { holdsUpTo: values[first - 1] ?? null, breaksFrom: values[first]!, basis: { code: "plan", slo, says } };
}

function expectedToBreak({ scenario, expects }: Planned): Expectation | undefined {
  const lastsMs = Math.max(0, ...scenario.faults.map((fault) => fault.for ?? fault.minDuration ?? 0));
  return expects.find(({ slo, verdict }) => {
    const limitMs = downtimeLimitMs(scenario.slos.find(({ name }) => name === slo)!) ?? Infinity;
    // Without a verdict, its probe is expected to be down while the fault lasts.
    return verdict === undefined ? lastsMs >= limitMs : verdict === "broken";
  });
}
