// What the cells of a survey amount to.
import type { PlannedCell, SurveyCell } from "../../runner/campaigns/index.ts";

export const isWeakness = ({ state }: SurveyCell): boolean =>
  state === "broken" || state === "forecast-down" || state === "blocked";

export const isUndecided = ({ state }: SurveyCell): boolean => state === "inconclusive" || state === "aborted";

export const isSelected = ({ skipped }: PlannedCell): boolean => skipped?.code !== "not-selected";
