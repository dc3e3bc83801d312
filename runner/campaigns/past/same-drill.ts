import type { Scenario } from "../../../scenarios/schema.ts";
import type { Environment } from "../../environment/index.ts";
import { environmentNameOf, otherPlatform } from "../gate/baseline.ts";
import type { RunSummary } from "./summary.ts";

export interface DrillThere {
  readonly scenario: Scenario;
  readonly environment: Environment;
  /**
   * Distinguishes it from others of the same name; left out if nothing does, as for labs, which are created for each
   * use.
   */
  readonly platform?: RunSummary["platform"];
}

/**
 * The last runs of a drill on the same platform that have ended and are whole, of those that can be compared; newest
 * first. Pure.
 */
export function lastRunsOf(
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
