import { isSecretHeader, maskHeaderList } from "../../../scenarios/headers.ts";
import { shownUrl } from "../../../scenarios/passwords.ts";
import { shownText } from "../../../scenarios/private-values.ts";
import { masked } from "../../core/index.ts";
import { eachValue } from "../../environment/index.ts";

/** The value of a survey's setting, or of a parameter of its drills, as records may have it. */
export function shownSurveySetting(key: string, value: string): string {
  return key === "headers" || key === "http-headers" ? maskHeaderList(value) : shownUrl(value);
}

/** A survey's plan or result without the private values in its settings, its requests and its drills' parameters. */
export function withoutPrivateValues<T>(survey: T): T {
  return eachValue(survey, (value, path) => {
    if (typeof value !== "string") return value;
    const [parent, key = ""] = path.slice(-2).map(String);
    if (parent === "headers") return isSecretHeader(key, value) ? masked : value;
    if (key === "body" || path.includes("expect")) return shownText(path, value);
    return /^(?:(?:http-)?headers|path|url)$/.test(key) ? shownSurveySetting(key, value) : value;
  }) as T;
}
