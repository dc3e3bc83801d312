import type { SloFacts } from "../../runner/judging/index.ts";

/** Why a run doesn't show that its requests used a dependency, as a clause. */
export function whyNotExercised(value: NonNullable<SloFacts["exercise"]>["value"] | undefined): string {
  if (value === "never-tried") return "nothing tried to reach the dependency";
  if (value === "not-waited-for") return "the dependency was called, but none of firedrill's requests waited for it";
  if (value === "too-short") return "the dependency recovered before a request could time out";
  return "it is unknown whether the requests used the dependency";
}
