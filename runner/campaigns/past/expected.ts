import { asTracked, type Slo } from "../../../scenarios/schema.ts";
import type { Expectation, ExpectedTime, Plan } from "../../core/index.ts";
import { measureOf } from "../gate/measure.ts";
import { mostValues, nextValue } from "../statistics/next-value.ts";
import { lastRunsOf, type DrillThere } from "./same-drill.ts";
import type { RunSummary, SummedSlo } from "./summary.ts";

/** What is expected from earlier runs, of which `held` did; it has no words yet. */
export type Learned = Omit<Expectation, "says"> & { readonly held: number };

/**
 * What a drill should come to by its earlier runs on the same platform, where there are some that measured alike, and
 * whose plans left etcd its quorum, or not, as this one does. Pure.
 *
 * @param runs in any order, of any drill
 * @param fromPlan what follows from the plan, for SLOs of which no run tells
 */
export function expectedOf(
  {
    plan,
    fromPlan,
    ...drill
  }: DrillThere & { readonly plan: Pick<Plan, "quorum">; readonly fromPlan: readonly Expectation[] },
  runs: readonly RunSummary[],
): (Expectation | Learned)[] {
  const { scenario } = drill;
  const measure = measureOf(scenario);
  const alike = lastRunsOf(
    drill,
    runs,
    (run) => run.measure === measure && run.keepsQuorum === plan.quorum?.holds,
    mostValues,
  );
  return scenario.slos.flatMap<Expectation | Learned>(
    (slo) => fromRuns(slo, alike) ?? fromPlan.filter((one) => one.slo === slo.name),
  );
}

function fromRuns(slo: Slo, runs: readonly RunSummary[]): Learned | undefined {
  const told = runs.flatMap(({ slos }) =>
    slos.filter((one) => one.name === asTracked(slo).name && one.verdict !== "inconclusive"),
  );
  if (told.length === 0) return undefined;
  const held = told.filter(({ verdict }) => verdict === "held").length;
  const verdict = held === told.length ? "held" : held === 0 ? "broken" : undefined;
  const times = timesOf(told);
  return {
    slo: slo.name,
    ...(verdict === undefined ? {} : { verdict }),
    ...(times.length > 0 ? { times } : {}),
    runs: told.length,
    held,
  };
}

function timesOf(told: readonly SummedSlo[]): ExpectedTime[] {
  const names = new Set(told.flatMap(({ times }) => times.map(({ of }) => of)));
  return [...names].flatMap((of) => {
    const lengths = told.flatMap(({ times }) => times.filter((time) => time.of === of).map(({ ms }) => ms));
    // A recovery that once never ended may do so again: no duration is expected then.
    const next = lengths.every(Number.isFinite) ? nextValue(lengths) : undefined;
    return next ? [{ of, ...next }] : [];
  });
}
