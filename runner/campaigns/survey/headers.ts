import { isSecretHeader, maskHeaderList } from "../../../scenarios/headers.ts";
import { masked } from "../../core/index.ts";
import { eachValue } from "../../environment/index.ts";
import type { SurveyPlan } from "./result.ts";

/** A survey's plan or result without the header values in its settings, its endpoints and its drills' parameters. */
export function maskSurveyHeaders<T extends SurveyPlan>(survey: T): T {
  return eachValue(survey, (value, path) => {
    if (typeof value !== "string") return value;
    const [parent, key] = path.slice(-2).map(String);
    if (parent === "headers") return isSecretHeader(key!, value) ? masked : value;
    return key === "headers" || key === "http-headers" ? maskHeaderList(value) : value;
  }) as T;
}
