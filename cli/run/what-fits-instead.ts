import { ExpectedError, NothingSelected, Refused } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { canRun } from "../drills/drills-for.ts";
import { fittingDrills, type FittingDrill } from "../drills/fitting-drills.ts";
import { shellWords } from "../terminal/shell-words.ts";

/** How many drills are named in place of one that doesn't fit. */
const mostNamed = 3;

/**
 * Does something with a drill, and if the platform has nothing for it to hit, adds the drills that can run there to the
 * error.
 *
 * @param platform as the command line names it
 */
export async function orSayWhatFits<T>(
  work: () => Promise<T>,
  {
    scenario,
    environment,
    kinds,
    platform,
  }: {
    readonly scenario: Scenario;
    readonly environment: Environment;
    readonly kinds: Kinds;
    readonly platform: readonly string[];
  },
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof NothingSelected) && !(error instanceof Refused && !canRun(scenario, environment, kinds)))
      throw error;
    const instead = await whatFitsInstead(scenario, environment, kinds, platform);
    throw instead === undefined
      ? error
      : new ExpectedError(`${error.message}\n${instead}`, error.exitCode, { cause: error });
  }
}

/** One line, with the most similar drills first; undefined if that can't be determined. */
export async function whatFitsInstead(
  { tags }: Scenario,
  environment: Environment,
  kinds: Kinds,
  platform: readonly string[],
): Promise<string | undefined> {
  const all = await fittingDrills(environment, kinds).catch((error: unknown) => {
    if (error instanceof ExpectedError) return undefined;
    throw error;
  });
  if (!all) return undefined;
  const inCommon = (one: FittingDrill): number => one.tags.filter((tag) => tags.includes(tag)).length;
  const fitting = all
    .filter(({ fits }) => fits)
    .toSorted((a, b) => inCommon(b) - inCommon(a))
    .slice(0, mostNamed);
  const list = shellWords(["firedrill", "list", "drills", "--fits", ...platform]);
  return fitting.length === 0
    ? `no drill in the catalogue fits this platform; to see why: ${list}`
    : `what this platform can run: ${fitting.map(({ name }) => name).join(", ")}; full list: ${list}`;
}
