import type {
  ComparedTime,
  Comparison,
  Conclusion,
  EndedRun,
  GateOutcome,
  GateResult,
  ProblemDescription,
  Objections,
  StopReason,
  Unhealthy,
} from "../../runner/campaigns/index.ts";
import { count, listed } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { differenceInWords } from "./differences.ts";
import { howToWaive, notComparedInWords } from "./gate-selection.ts";
import { retryWords } from "./retries.ts";
import { capitalized, clauses, said, type Maybe } from "./sentences.ts";
import { exitLabel, exitMeaning, exitWords } from "./verdicts.ts";
import { lookOf, qualifiedRuns, type Look } from "./looks.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { inOneMessage } from "./verdict/fields.ts";

/** Adds the words to a gate's facts. */
export function gateInWords(
  outcome: GateOutcome,
  conclusion: Conclusion,
  comparison: Comparison | null,
): Pick<GateResult, "exitCode" | "headline" | "runs" | "retried" | "notRun" | "notWhole" | "health" | "comparison"> {
  return {
    exitCode: conclusion.exitCode,
    headline:
      conclusion.exitCode === 0 ? passInWords(outcome, comparison) : failureInWords(outcome, conclusion, comparison),
    retried: outcome.retried,
    runs: outcome.runs.map((run) => ({ ...run, error: errorOf(run) })),
    notRun: outcome.notRun.map((planned) => ({ ...planned, why: stopInWords(outcome.stopped!) })),
    notWhole: outcome.unhealthy.map(unhealthyInWords),
    health: outcome.health,
    comparison: comparison && {
      ...comparison,
      missing: comparison.missing.map((one) => ({
        drill: one.drill,
        why: clauses(notComparedInWords(one.because), one.waived && `waived: ${one.waived}`),
        ...(one.fails && { remedy: howToWaive(one) }),
      })),
    },
  };
}

/** A pass names everything that it doesn't prove. */
function passInWords({ runs }: GateOutcome, comparison: Comparison | null): string {
  if (runs.length === 0) return clauses("Nothing to run", omissionsOf(comparison));
  const verdicts = runs.map(({ drill, judged }) => ({ ...judged?.verdict, name: drill.id }));
  const unchecked = verdicts.flatMap(({ name, notChecked }) => (notChecked ? name : []));
  return clauses(
    runs.length === 1 ? "The only run held" : `All ${runs.length} runs held`,
    ...qualifiedRuns(verdicts),
    omissionsOf(comparison),
    unchecked.length > 0 && `see “Not tested” in the report of ${listed([...new Set(unchecked)])}`,
  );
}

/** Names the drills that decided it. Their own verdicts say why. */
function failureInWords(
  { runs, stopped }: GateOutcome,
  { exitCode, sawNothing }: Conclusion,
  comparison: Comparison | null,
): string {
  if (stopped?.code === "no-lock") return `Nothing was run: ${stopped.why}`;
  if (exitCode === 130) return capitalized(exitMeaning(exitCode));
  if (exitCode === 6 && stopped) return `A human is needed: ${stopInWords(stopped)}`;
  // A run that was killed has an exit code of its own, and counts as inconclusive.
  const decisive = runs.filter((run) => (run.exitCode in exitWords ? run.exitCode : 4) === exitCode);
  const slower = comparison?.times.flatMap((one) => (one.slower ? `“${one.slo}” in ${one.drill}` : [])) ?? [];
  const reasons = clauses(
    decisive.length > 0 && listed([...new Set(decisive.map(({ drill }) => drill.id))]),
    exitCode === 5 && "all faults were undone",
    exitCode === 4 && !stopped && runs.some(({ stalled }) => stalled) && retryWords.gaveUp,
    named("slower than the baseline", slower),
    sawNothing && "nothing could be compared",
    (exitCode === 1 || exitCode === 4) && omissionsOf(comparison),
    stopped && stopInWords(stopped),
  );
  return `${capitalized(exitLabel(exitCode))}: ${reasons}`;
}

/** The comparison itself says why each is missing. */
function omissionsOf(comparison: Comparison | null): string {
  const missing = comparison?.missing.map(({ drill }) => drill) ?? [];
  const tooFew = comparison?.times.flatMap(({ drill, finding }) => (finding === "too few runs" ? drill : [])) ?? [];
  return clauses(
    named("not compared with the baseline", missing),
    named("too few runs to rule out a slowdown", tooFew),
  );
}

function named(label: string, names: readonly string[]): Maybe {
  return names.length > 0 && `${label}: ${listed([...new Set(names)])}`;
}

function errorOf({ error, cutShortAfterMs }: EndedRun): string {
  return cutShortAfterMs === undefined
    ? error
    : `ended early and undone: ${stopInWords({ code: "out-of-time", withinMs: cutShortAfterMs })}`;
}

/** @param of the kind of campaign */
export function stopInWords(stop: StopReason, of = "gate"): string {
  switch (stop.code) {
    case "unhealthy":
      return `${stop.after === null ? `the environment was not healthy before ${stop.before ?? "the first fault"}` : `${stop.after} left the environment unhealthy`}: ${clauses(...stop.found.map(unhealthyInWords))}`;
    case "unapproved":
      return stop.why;
    case "not-undone":
      return `${stop.run} left something that could not be undone`;
    case "left-broken":
      return `${stop.run} left a fault in force`;
    case "fail-fast":
      return `${stop.drill} ended with exit code ${stop.exitCode}, and --fail-fast was given`;
    case "entry-url":
      return `entry URL ${stop.name} fails before any fault (${stop.why}); fix it, or correct survey.entryUrls.${stop.name} in the environment file`;
    case "out-of-time":
      return `the ${of}'s time limit of ${time(stop.withinMs)} ran out`;
    case "no-lock":
      return `the ${of} could not start (${stop.why})`;
    case "interrupted":
      return stop.why === undefined ? `the ${of} was interrupted` : `the ${of} was stopped (${stop.why})`;
  }
}

export function unhealthyInWords(found: Unhealthy): string {
  if (found.code === "unchecked")
    return `${found.of === "health" ? "its health" : "whether a fault was left in force"} could not be checked: ${found.why}`;
  return found.code === "lack" ? problemText(found.lack) : found.text;
}

export function problemText({ what, why, isError }: ProblemDescription): string {
  return `${what} ${isError ? "is not healthy: " : ""}${why}`;
}

/** Of a run or a whole gate. It goes by the exit code, since the gate may override a run's verdict. */
export function gateLook(ended: EndedRun | GateResult): Look {
  const { exitCode } = ended;
  const runs = "runs" in ended ? ended.runs : [ended];
  if (exitCode === 0)
    return lookOf({
      value: "held",
      qualifications: runs.flatMap(({ judged }) => judged?.verdict.qualifications ?? []),
    });
  return {
    ...lookOf({ value: exitCode === 4 || exitCode === 3 ? "inconclusive" : "broken" }),
    label: exitLabel(exitCode),
  };
}

/** The runs by how they ended, in the order of the first of each. */
export function byEnding(runs: readonly EndedRun[]): (Look & { readonly runs: number })[] {
  const groups = Map.groupBy(runs.map(gateLook), ({ label }) => label);
  return [...groups.values()].map((some) => ({ ...some[0]!, runs: some.length }));
}

/** A run's verdict, unless the gate has overridden it or there is none: then only why it ended. */
export function verdictOf(ended: EndedRun): Pick<JudgedRun["verdict"], "summary" | "fields"> {
  const { exitCode, judged } = ended;
  return judged?.verdict.exitCode === exitCode ? judged.verdict : { summary: errorOf(ended) || exitMeaning(exitCode) };
}

/** Why a run ended as it did, in one message; empty for a plain pass. */
export function whyOf(ended: EndedRun): string {
  const { summary, fields } = verdictOf(ended);
  return gateLook(ended).tone === "held" ? "" : inOneMessage(summary, { cause: fields?.cause });
}

/** `4.20 s, was 3.10 s: slower by 1.1 s (900 ms to 1.3 s)`. */
export function comparedInWords(compared: ComparedTime): string {
  return `${time(compared.nowMs)}, was ${time(compared.beforeMs)}: ${differenceInWords(compared, compared.nowRuns)}`;
}

/** Worst first: `1 broken, 3 held, 2 not run`. */
export function tallyOf({ runs, retried, notRun }: GateResult): string {
  const parts = said(
    ...byEnding(runs.toSorted((a, b) => b.exitCode - a.exitCode)).map((one) => `${one.runs} ${one.label}`),
    retried.length > 0 && `${retried.length} retried`,
    notRun.length > 0 && `${notRun.length} not run`,
  );
  return parts.join(", ") || "nothing to run";
}

export function objectionsInWords({ notHeld, slower, tooFew }: Objections, runs: number): string[] {
  return said(
    notHeld && `${notHeld.count} of ${count(notHeld.of, "run")} did not hold`,
    ...slower.map((one) => `${one.slo} (${one.of}) is ${differenceInWords(one.difference, one.runs)}`),
    tooFew &&
      `too few runs held (${runs}) for a gate of 10 repeats to detect a slowdown; run the gate with --repeat 20`,
  );
}

export const baselineWords = {
  noneHeld: (drill: string) => `${drill}: no run held, so there is nothing to save`,
  unchecked: (drill: string) =>
    `${drill}: not checked for a slowdown, as the drill or its platform has changed; compare the times in the diff`,
  unchanged: (gate: string) => `no run of gate ${gate} held: the baseline is unchanged`,
  saved: (file: string, drills: readonly string[], gate: string) =>
    `${file}: ${drills.join(", ")} as measured by gate ${gate}; commit it`,
  refused: (drills: readonly string[]) =>
    `not accepted: ${drills.join(", ")}; ${drills.length === 1 ? "its" : "their"} baseline is unchanged. To accept this as the new normal, repeat the command with --accept-regression "<why>"`,
  accepted: (drill: string, { on, what, why }: Readonly<Record<"on" | "what" | "why", string>>) =>
    `${drill}: accepted on ${on} (${what}), because: ${why}`,
  notCompared: (drill: string, why: string, remedy?: string) =>
    `${drill} is not compared: ${why}${remedy ? `. ${remedy}` : ""}`,
  /** The names of JUnit tests, by which CI systems follow them: they must not change. */
  noSlowerTest: ({ drill, slo, of }: ComparedTime) => `${drill}: ${slo} (${of}) is not slower than the baseline`,
  passesTest: "the gate reaches a verdict",
  comparedTest: (drill: string) => `${drill} is compared with the baseline`,
};

export const campaignWords = {
  killedBy: (signal: string) => `killed by ${signal}`,
  seeLog: (log: string) => `its output is in ${log}`,
  /** A reason may have several lines, such as one with a command to paste. */
  inOneLine: (reason: string, log: string) => reason.replace(/\n.*/s, () => ` … (in full in ${log})`),
  commandFailed: (command: string, exitCode: number) => `firedrill ${command} ended with exit code ${exitCode}`,
  humanNeeded: (kind: string, id: string, stop: StopReason) =>
    `${kind} ${id} has stopped, and a human is needed: ${stopInWords(stop, kind)}`,
};

export const waitingFor = (found: readonly Unhealthy[]): string =>
  `waiting until the environment is healthy: ${found.map(unhealthyInWords).join("; ")}`;

/** @param code marks up a name */
export function gateLine(result: GateResult, code: (name: string) => string): string {
  return `Suite ${code(result.suite)}, gate ${code(result.gate)}, ${time(result.tookMs)}: ${tallyOf(result)}. Exit code ${result.exitCode}.`;
}

const took = (ms: number): string => (Number.isFinite(ms) ? time(ms) : "not recovered");

export const gatePageWords = {
  runs: "Each number is a repeat, and opens its run. ↻ marks a run that was retried because firedrill itself stalled.",
  slower: (drill: string) => `${drill} is slower than the baseline`,
  took,
  uncompared: (ms: readonly number[]) =>
    `${[...new Set([Math.min(...ms), Math.max(...ms)].map(took))].join(" to ")} in ${count(ms.length, "run")}`,
  chart: (hasBaseline: boolean) =>
    `Each dot is a run of this gate.${hasBaseline ? " The rings below are the baseline's runs, the bars are medians, and the dashed line is the tolerated slowdown." : ""}`,
};
