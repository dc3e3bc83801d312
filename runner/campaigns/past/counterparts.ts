import type { Counterpart } from "../../core/index.ts";
import { measureOf } from "../gate/measure.ts";
import { lastRunsOf, type DrillThere } from "./same-drill.ts";
import type { RunSummary } from "./summary.ts";

/** Older runs say less and less about today's platform. */
const mostRuns = 5;

/**
 * Earlier runs on the same platform that differ from this drill in nothing but its responses: without them where it has
 * some, with them where they are left out. Newest first. Pure.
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
