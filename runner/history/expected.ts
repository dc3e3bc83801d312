import { asTracked } from "../../scenarios/former-names.ts";
import type { Scenario, Slo } from "../../scenarios/schema.ts";
import type { Counterpart, Expectation, ExpectedTime, Plan } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { environmentNameOf, measureOf, otherPlatform } from "./baseline.ts";
import type { RunSummary, SummedSlo } from "./summary.ts";

/** An expectation without its text; `held` counts the earlier runs that held. */
export type Learned = Omit<Expectation, "says"> & { readonly held: number };

/**
 * Predicts a drill's results from earlier runs on the same platform that measured the same way and had the same outcome
 * for etcd's quorum in their plan. Pure.
 *
 * @param runs in any order, of any drill
 * @param fromPlan the fallback for SLOs without such runs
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

/** Runs from before and after a fix differ so much that their interval can span days, which predicts nothing. */
const widestFactor = 100;

function timesOf(told: readonly SummedSlo[]): ExpectedTime[] {
  const names = new Set(told.flatMap(({ times }) => times.map(({ of }) => of)));
  return [...names].flatMap((of) => {
    const lengths = told.flatMap(({ times }) => times.filter((time) => time.of === of).map(({ ms }) => ms));
    // A recovery that once never ended may do so again: no duration is expected then.
    const next = lengths.every(Number.isFinite) ? nextValue(lengths) : undefined;
    return next && next.maxMs <= widestFactor * Math.max(alikeMs, ...lengths) ? [{ of, ...next }] : [];
  });
}

/** Older runs say less and less about today's platform. */
const mostRuns = 5;

/**
 * Earlier runs on the same platform that differ from this drill only in having, or not having, its responses. Newest
 * first. Pure.
 */
export function counterpartsOf(drill: DrillThere, runs: readonly RunSummary[]): Counterpart[] {
  const { scenario } = drill;
  const { respond } = scenario;
  if (respond === undefined) return [];
  const measure = measureOf({ ...scenario, respond: [] });
  return lastRunsOf(
    drill,
    runs,
    ({ responses }) => responses?.measure === measure && responses.leftOut === respond.length > 0,
    mostRuns,
  ).map(({ run, responses }) => ({ run, well: responses!.well }));
}

interface DrillThere {
  readonly scenario: Scenario;
  readonly environment: Environment;
  /**
   * Distinguishes it from others of the same name; left out if nothing does, as for labs, which are created for each
   * use.
   */
  readonly platform?: RunSummary["platform"];
}

/** A drill's latest complete, intact and comparable runs on the same platform, newest first. */
function lastRunsOf(
  { scenario, environment, platform }: DrillThere,
  runs: readonly RunSummary[],
  isAlike: (run: RunSummary) => boolean,
  most: number,
): RunSummary[] {
  const here = { environment: environmentNameOf({ environment }), platform };
  return runs
    .filter(
      (run) =>
        run.drill === scenario.name &&
        otherPlatform(run, here) === undefined &&
        run.complete &&
        !run.running &&
        isAlike(run),
    )
    .sort((a, b) => (a.startedAt < b.startedAt ? 1 : -1))
    .slice(0, most);
}

/** Student's t at 97.5%, by degrees of freedom, starting at 2. */
const studentsT = [4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262];

/** Fewer values don't allow a prediction. */
export const fewestValues = 3;
/** {@link nextValue} ignores any further values. */
export const mostValues = studentsT.length + 2;

/** Durations below this count as equal: measuring zero may be luck. */
const alikeMs = 100;
/** Values that happen to be equal would understate the spread. */
const leastSpread = 0.1;

/**
 * The 95% prediction interval for the next of a series of durations, if nothing changes. Durations vary by factors
 * rather than by sums, so this is Student's interval on their logarithms.
 *
 * @param lengthsMs finite; the newest first
 * @returns undefined with too few of them
 */
export function nextValue(
  lengthsMs: readonly number[],
): { readonly minMs: number; readonly maxMs: number } | undefined {
  const logs = lengthsMs.slice(0, mostValues).map((ms) => Math.log(ms + alikeMs));
  const t = studentsT[logs.length - fewestValues];
  if (t === undefined) return undefined;
  const mean = logs.reduce((sum, one) => sum + one, 0) / logs.length;
  const spread = Math.sqrt(logs.reduce((sum, one) => sum + (one - mean) ** 2, 0) / (logs.length - 1));
  const reach = t * Math.max(spread, leastSpread) * Math.sqrt(1 + 1 / logs.length);
  return { minMs: Math.max(0, Math.exp(mean - reach) - alikeMs), maxMs: Math.exp(mean + reach) - alikeMs };
}
