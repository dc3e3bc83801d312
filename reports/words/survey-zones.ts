/** What a survey says about taking whole zones away. */
import type { SkipReason, SurveyPlan, SurveyResult } from "../../runner/campaigns/index.ts";
import { messageParts } from "../../runner/core/command-lines.ts";
import { listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { said, sentence } from "./sentences.ts";
import { skipWords } from "./survey.ts";

/** What a plan will do to the zones, and which of them are left out. */
export function zoneNotes(survey: SurveyPlan | SurveyResult): string[] {
  const { zones = [], leftOut = [] } = survey.zoneOutage ?? {};
  const why = (skipped: SkipReason): string => messageParts(skipWords(skipped).reason)[0]!.text;
  const untried = ("exitCode" in survey ? survey.cells : [])
    .filter(({ skipped }) => !skipped)
    .flatMap(({ service, zones: own = [] }) =>
      own.flatMap(({ zone, skipped }) => (skipped ? { service, zone, reason: why(skipped) } : [])),
    );
  return [
    ...(zones.length > 0 && !("exitCode" in survey) ? [planned(survey)] : []),
    ...leftOut.map(({ zone = "", skipped }) =>
      sentence(`${zone ? `zone ${zone} is not` : "no whole zone is"} taken away: ${why(skipped)}`),
    ),
    ...[...Map.groupBy(untried, ({ zone, reason }) => `${zone} ${reason}`).values()].map((same) =>
      sentence(
        `zone ${same[0]!.zone} was not taken from ${listedInProse(same.map(({ service }) => service))}: ${same[0]!.reason}`,
      ),
    ),
  ];
}

function planned({ zoneOutage, services, cells }: SurveyPlan): string {
  const { zones, awayMs } = zoneOutage!;
  const hit = new Set(
    cells.flatMap(({ failure, skipped, service }) => (failure === "zone-outage" && !skipped ? service : [])),
  );
  const has = (kind: string): boolean => services.some((one) => one.kind === kind && hit.has(one.id));
  return said(
    `The zone outage takes ${listedInProse(zones)} away${zones.length > 1 ? " in turn" : ""}, for ${roughTime(awayMs)}, from all services of that column together.`,
    has("workload") && "The zone's nodes are cordoned for everybody, and these services' pods there are killed.",
    has("group") &&
      "These groups can't launch there, and their machines there are stopped, or terminated if they are Spot or instance-store machines.",
  ).join(" ");
}
