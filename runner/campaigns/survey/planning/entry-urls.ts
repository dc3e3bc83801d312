/** What the environment's entry URLs mean for a survey's plan. */
import type { Environment } from "../../../environment/index.ts";
import type { SurveyPlan } from "../result.ts";

/** Without their bodies, and their headers but `host`. */
export function entryUrlsOf({ survey }: Environment): NonNullable<SurveyPlan["entryUrls"]> {
  return Object.entries(survey?.entryUrls ?? {}).map(([name, { method, url, headers }]) => {
    const host = Object.entries(headers).find(([header]) => header.toLowerCase() === "host")?.[1];
    return { name, method, url, ...(host && { host }) };
  });
}

/** The requests a second that the entry URLs leave for a service's own. If that is none, the guard says so. */
export function maxOwnRate({ traffic, survey }: Environment): number {
  const max = traffic?.maxRate ?? Infinity;
  const left = Object.values(survey?.entryUrls ?? {}).reduce((rest, { rate }) => rest - rate, max);
  return left > 0 ? left : max;
}
