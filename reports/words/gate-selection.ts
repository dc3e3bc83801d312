/** What a gate leaves out, and why. */
import { advice } from "../../runner/core/advice.ts";
import type { GateDrill, Uncompared } from "../../runner/campaigns/index.ts";
import { count, listed } from "../../runner/core/counts.ts";

export const selectionWords = {
  kept: (option: string, kept: number, of: number) => `${option} selects ${kept} of ${count(of, "drill")}.`,
  changed: (files: number, range: string, hasSuite: boolean) =>
    `${count(files, "file")} changed in ${range}${hasSuite ? ", including the suite" : ""}.`,
  wouldRun: (suite: string, drills: number) =>
    `gate ${suite} would run ${drills === 0 ? "no drill." : `${count(drills, "drill")}:`}`,
  drill: ({ id, title, repeat }: Pick<GateDrill, "id" | "title" | "repeat">) =>
    `  ${id}: ${title}${repeat === 1 ? "" : `, ${repeat} times`}`,
  unnamed: (drills: readonly string[]) => `No pattern of gate.paths calls for ${listed(drills)}.`,
  unusedEnvironment: (file: string) =>
    `warning: without --env, a gate uses a temporary lab, not ${file}. To test your platform, add: --env ${file}`,
  unusedBaseline: (path: string) => `Times are not compared with ${path}, because --baseline was not given.`,
};

export function notComparedInWords(because: Uncompared["because"]): string {
  switch (because.code) {
    case "gone":
      return "the baseline has it, but it is gone from the suite";
    case "times-gone":
      return `it no longer measures ${listed(because.times.map(({ slo, of }) => `“${slo}” (${of})`))}`;
    case "not-measured":
      return "it has no run that measured anything";
    case "not-in-baseline":
      return "the baseline does not have it";
    case "other-measure":
      return "it measures differently than when the baseline was made";
    case "other-platform":
      return `the baseline is from ${because.what ?? "environment"} ${because.before ?? "(none)"}, and this is ${because.now ?? "(none)"}`;
  }
}

/** How to make an intended change pass. */
export function howToWaive({ drill, because, waiverKey }: Uncompared): string {
  if (waiverKey === undefined) return `If that is intended, run: ${advice("baseline update")}`;
  const waive = `add this to the suite: waive: { ${waiverKey}: <why> }`;
  return because.code === "gone"
    ? `If it was renamed, give the new drill “formerly: ${drill}”. If it was removed on purpose, ${waive}`
    : `If that is intended, run ${advice("baseline update")}, and ${waive}`;
}
