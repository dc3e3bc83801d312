import type {
  Comparison,
  Conclusion,
  Driven,
  EndedRun,
  GateResult,
  GateStop,
  Lack,
  NotCompared,
  Unhealthy,
} from "../../runner/campaigns/index.ts";
import { count, listed } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { clauses } from "./sentences.ts";

/** Adds the words to a gate's facts. */
export function gateInWords(
  driven: Driven,
  conclusion: Conclusion,
  comparison: Comparison | null,
): Pick<GateResult, "exitCode" | "headline" | "runs" | "notRun" | "notWhole" | "comparison"> {
  return {
    exitCode: conclusion.exitCode,
    headline: headlineOf(driven, conclusion, comparison),
    runs: driven.runs.map((run) => ({ ...run, lastWords: lastWordsOf(run) })),
    notRun: driven.notRun.map((planned) => ({ ...planned, why: stopInWords(driven.stopped!) })),
    notWhole: driven.notWhole.map(unhealthyInWords),
    comparison: comparison && {
      ...comparison,
      missing: comparison.missing.map(({ drill, because }) => ({ drill, why: notComparedInWords(because) })),
    },
  };
}

export const endWords: Readonly<Record<number, string>> = {
  0: "held",
  1: "broken",
  2: "bad input",
  3: "refused",
  4: "inconclusive",
  5: "aborted",
  6: "not undone",
  130: "interrupted",
};

function headlineOf(
  { runs, notRun, stopped }: Driven,
  { exitCode, sawNothing }: Conclusion,
  comparison: Comparison | null,
): string {
  const drillsOf = (some: readonly EndedRun[]): string =>
    some.length === 0 ? "" : listed([...new Set(some.map(({ drill }) => drill.id))]);
  const drills = drillsOf(runs.filter((run) => run.exitCode === exitCode));
  const why = stopped ? stopInWords(stopped) : "";
  const early = why && `ended early: ${why}`;
  switch (exitCode) {
    case 0:
      return runs.length === 0
        ? "Nothing to run"
        : runs.length === 1
          ? "The only run held"
          : `All ${runs.length} runs held`;
    case 1: {
      const slower =
        comparison?.times.flatMap(({ drill, slo, slower: isSlower }) => (isSlower ? [`“${slo}” in ${drill}`] : [])) ??
        [];
      return clauses(
        [drills && `Broken: ${drills}`, slower.length > 0 && `Slower than the baseline: ${listed(slower)}`]
          .filter(Boolean)
          .join(". "),
        early,
      );
    }
    case 2:
      return clauses(`Bad input: ${drills}`, early);
    case 3:
      return clauses(`Refused: ${drills}`, early);
    case 5:
      return clauses(`Aborted, and all faults restored: ${drills}`, early);
    case 6:
      return `A human is needed: ${why || `${drills} left something that could not be undone`}`;
    case 130:
      return clauses(
        "Interrupted, and all faults restored",
        notRun.length > 0 && `${count(notRun.length, "run")} did not start`,
      );
    default:
      return `Inconclusive: ${clauses(drillsOf(runs.filter((run) => run.exitCode === 4 || !(run.exitCode in endWords))), sawNothing && "nothing could be compared with the baseline", why)}`;
  }
}

export function lastWordsOf({ lastWords, cutShortAfterMs }: EndedRun): string {
  return cutShortAfterMs === undefined
    ? lastWords
    : `ended early and undone: ${stopInWords({ code: "out-of-time", withinMs: cutShortAfterMs })}`;
}

export function stopInWords(stop: GateStop): string {
  switch (stop.code) {
    case "unhealthy":
      return `${stop.after === null ? "the environment was not healthy before anything was broken" : `${stop.after} left the environment unhealthy`}: ${clauses(...stop.found.map(unhealthyInWords))}`;
    case "not-undone":
      return `${stop.run} left something that could not be undone`;
    case "left-broken":
      return `${stop.run} left something broken`;
    case "fail-fast":
      return `${stop.drill} ended with exit code ${stop.exitCode}, and --fail-fast was given`;
    case "out-of-time":
      return `the gate's time limit of ${time(stop.withinMs)} ran out`;
    case "interrupted":
      return "the gate was interrupted";
  }
}

export function unhealthyInWords(found: Unhealthy): string {
  if (found.code === "unchecked")
    return `${found.of === "health" ? "its health" : "whether something was left broken"} could not be checked: ${found.why}`;
  return found.code === "lack" ? lackText(found.lack) : found.text;
}

export function lackText({ what, why, isError }: Lack): string {
  return `${what} ${isError ? "is not healthy: " : ""}${why}`;
}

export function notComparedInWords(because: NotCompared): string {
  switch (because.code) {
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
