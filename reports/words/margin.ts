import type { MarginRun, MarginFacts, MarginState, Question, Trial, Unit } from "../../runner/campaigns/index.ts";
import type { Qualification } from "../../runner/judging/index.ts";
import { count } from "../../runner/core/counts.ts";
import { roughTime, rounded, time } from "../../runner/core/durations.ts";
import { lookOf, qualificationInWords } from "./looks.ts";
import { unhealthyInWords } from "./gate.ts";
import { aside, clauses, said, sentence, type Maybe } from "./sentences.ts";
import { inOneMessage } from "./verdict/fields.ts";

/** What a margin found, with its words: the content of `margin.json`. Null where there is nothing to say. */
export interface Margin extends MarginFacts {
  readonly schemaVersion: 1;
  readonly headline: string;
  /** Why it ended, unless the edge was known. */
  readonly ending: string | null;
  readonly certainty: string;
  readonly beyond: string | null;
  readonly gaveOut: string | null;
  readonly forecast: string;
  /** The result in a form that can be quoted alone. */
  readonly capacity: string | null;
}

export function marginInWords(facts: MarginFacts): Margin {
  const { loads, drill, title, range, environment, startedAt, confidence, holdsUpTo, breaksFrom } = facts;
  const caveats = new Set(qualificationsOf(facts).map((one) => qualificationInWords(one).says));
  const headline = sentences(findingOf(facts), caveats.size > 0 && `in runs that held, ${clauses(...caveats)}`);
  const beyond = beyondOf(facts);
  // A title may name the very figure that is varied.
  const subject = loads.length > 0 ? `“${title}”` : `the drill ${drill} with varying ${range.name}`;
  const source = `measured under ${subject} in environment ${environment} on ${startedAt.slice(0, 10)}, with ${confidence * 100}% confidence`;
  const miss = missOf(facts);
  return {
    schemaVersion: 1,
    headline,
    ending: endingOf(facts),
    certainty: certaintyOf(facts),
    beyond,
    gaveOut: firstFailureOf(facts),
    forecast: sentences(proposalText(facts), miss && `that was ${miss}`),
    capacity: holdsUpTo === null && breaksFrom === null ? null : sentences(headline, beyond, source),
    ...facts,
  };
}

const sentences = (...all: Maybe[]): string =>
  said(...all)
    .map(sentence)
    .join(" ");

/** `2,100/s`, `2 min 10 s`, `5` */
export function valueText(value: number, unit: Unit): string {
  if (unit === "duration") return time(value);
  const figure = value.toLocaleString("en-US", { maximumSignificantDigits: 6 });
  return `${figure}${{ rate: "/s", percent: "%", count: "", number: "" }[unit]}`;
}

const textsFor =
  ({ range }: Pick<Question, "range">) =>
  (value: number): string =>
    valueText(value, range.unit);

function intervalText(
  { holdsUpTo, breaksFrom }: Pick<MarginFacts, "holdsUpTo" | "breaksFrom">,
  text: (value: number) => string,
): string {
  return said(
    holdsUpTo !== null && `holds up to ${text(holdsUpTo)}`,
    breaksFrom !== null && `breaks from ${text(breaksFrom)}`,
  ).join(", ");
}

function findingOf(facts: MarginFacts): string {
  const { finding, range, allowed, peak, holdsUpTo, breaksFrom } = facts;
  const text = textsFor(facts);
  const ofPeak = (value: number): string =>
    peak === null || value !== (holdsUpTo ?? breaksFrom)
      ? ""
      : `${timesPeak(value, peak)} times today's peak of ${text(peak)}`;
  const interval = intervalText(facts, (value) => text(value) + aside(ofPeak(value)));
  if (finding === "edge") return interval;
  if (finding === "unknown") return `the edge was not found${interval && `; so far it ${interval}`}`;
  const isCapped = finding === "holds-throughout" && allowed.refusals.length > 0;
  return `no edge between ${text(range.from)} and ${text(allowed.upTo)}: it ${interval}${isCapped ? `, and ${facts.environment} allows no more` : ""}`;
}

/** What the runs that held don't prove. */
export function qualificationsOf({ trials }: Pick<MarginFacts, "trials">): Qualification[] {
  return trials.flatMap(({ result, qualifications = [] }) => (result === "held" ? qualifications : []));
}

function endingOf(facts: MarginFacts): string | null {
  const { stopped, trials } = facts;
  const text = textsFor(facts);
  switch (stopped.code) {
    case "settled":
      return null;
    case "out-of-runs":
      return `All ${count(trials.length, "run")} are used up; more --runs may narrow down the edge.`;
    case "out-of-time":
      return "Time is up; a longer --within may narrow down the edge.";
    case "interrupted":
      return "Interrupted, and all faults undone. The same command continues from here.";
    case "inconclusive":
      return `Further runs are unlikely to help. The last one: ${withCause(trials.at(-1)!)}`;
    case "stuck":
      return `A human is needed: after the run at ${text(trials.at(-1)!.value)}, the platform stays down even without any load. All faults are undone; see ${stopped.run}.`;
    case "not-undone":
      return `A human is needed: ${stopped.run} left something that could not be undone. ${trials.slice(-1).map(withCause).join("")}`;
    case "unhealthy":
      return sentence(
        `${stopped.isOurs ? "a human is needed: the platform is not healthy after the last run" : "the platform was not healthy before any fault"}: ${clauses(...stopped.found.map(unhealthyInWords))}`,
      );
    case "no-run":
      return `The run at ${text(stopped.value)} could not start: ${stopped.why}. The same command continues from here.`;
  }
}

const withCause = ({ says, fields }: Trial): string => inOneMessage(says, { cause: fields?.cause, next: fields?.next });

function certaintyOf({ trials, tookMs, finding, confidence, mostNoise }: MarginFacts): string {
  const open = trials.filter(({ result }) => result === "inconclusive").length;
  const runs = `${count(trials.length, "run")} in ${roughTime(tookMs)}${open > 0 ? `, ${open} of them inconclusive and not counted` : ""}.`;
  return finding === "unknown"
    ? runs
    : `${runs} The edge is where half of all runs break. Confidence: ${confidence * 100}%, if it moves by no more than ${mostNoise * 100}% from run to run.`;
}

/** The load at which a run recovered; undefined if it didn't, or has no load. */
export function backAtText({ backAt, value, answered }: Trial, question: Question): string | undefined {
  if (backAt === null || !answered.some(({ areRequests }) => areRequests)) return undefined;
  if (backAt === 0) return "no load";
  return question.loads.length > 0
    ? valueText(rounded(value * backAt, value < 100 ? 1 : 0, "down"), "rate")
    : `${backAt * 100}% of the load`;
}

function comebackOf(trial: Trial, question: Question): string {
  const load = backAtText(trial, question);
  if (load !== undefined) return `recovers ${trial.backAt === 0 ? "only without any load" : `at ${load}`}`;
  if (trial.backAt !== null) return "recovers only after the recovery timeout";
  return trial.isStuck ? "does not recover, even without any load" : "was not seen to recover";
}

/** How a run went, without its value. */
export function outcomeOf(trial: Trial, question: Question): string {
  if (trial.result === "held") return `holds${aside(lookOf({ ...trial, value: "held" }).caveat)}`;
  if (trial.result === "inconclusive") return "inconclusive";
  if (trial.isOverloaded) return `breaks under its load alone, before any fault, and ${comebackOf(trial, question)}`;
  if (trial.after === "stays-down") return `stays down after the fault is over, and ${comebackOf(trial, question)}`;
  return trial.after === "recovers"
    ? "breaks, and recovers once the fault is over"
    : "breaks; whether it recovers under that load was not seen";
}

/** The lowest run for each way of breaking. The table of runs has the others. */
function beyondOf(facts: MarginFacts): string | null {
  const text = textsFor(facts);
  const { breaksFrom } = facts;
  const broken = brokenRuns(facts);
  const lowest = [...Map.groupBy(broken, ({ isOverloaded, after }) => isOverloaded || after).values()].map(
    ([first]) => `At ${text(first!.value)}, it ${outcomeOf(first!, facts)}.`,
  );
  const isEarly = breaksFrom !== null && broken.some(({ value }) => value < breaksFrom);
  return said(isEarly && `Only some runs break below ${text(breaksFrom)}.`, ...lowest).join(" ") || null;
}

/** Lowest value first, which is the closest to the edge. */
export function brokenRuns({ trials }: Pick<MarginFacts, "trials">): Trial[] {
  return trials.filter(({ result }) => result === "broken").toSorted((a, b) => a.value - b.value);
}

/** Introduces the verdict of the lowest run that broke. */
function firstFailureOf(facts: MarginFacts): string | null {
  const [trial] = brokenRuns(facts);
  if (!trial) return null;
  const at = `At ${textsFor(facts)(trial.value)}`;
  // What fails in runs that hold too is the fault itself.
  const expected = facts.trials.flatMap(({ result, gaveOut }) => (result === "held" ? gaveOut : []));
  const failed = trial.gaveOut.map(({ probe }) => probe);
  const first = failed.find((probe) => !expected.some((one) => one.probe === probe)) ?? failed[0];
  if (first === undefined) return `${at}, no probe failed.`;
  return `${at}, probe ${first} failed first${first === failed[0] ? "" : ", apart from what also fails in runs that hold"}.`;
}

export const marginWords = {
  noneBroke: "No run broke.",
  onlyProbes: "This is only what the drill's probes saw.",
  waiting: "waiting for the watchdog to undo the run that was killed",
};

function proposalText(question: Question): string {
  const { proposal } = question;
  if (!proposal) return "no edge could be predicted from the plan";
  const { basis } = proposal;
  const source = basis.code === "plan" ? `“${basis.slo}”: ${basis.says}` : `as in ${basis.margin}`;
  return `predicted: it ${intervalText(proposal, textsFor(question))} (${source})`;
}

/** How the forecast compares with the result; undefined if either is missing. */
export function missOf({ proposal, holdsUpTo, breaksFrom, finding }: MarginFacts): string | undefined {
  if (!proposal || finding === "unknown") return undefined;
  const [low, high] = [proposal.holdsUpTo ?? 0, proposal.breaksFrom!];
  if (breaksFrom !== null && low >= breaksFrom) return "too high";
  if (holdsUpTo !== null && high <= holdsUpTo) return "too low";
  return low === holdsUpTo && high === breaksFrom ? "exactly right" : "right, within the interval";
}

/** Rounded down: 1.99 times is not twice. */
function timesPeak(value: number, peak: number): number {
  return rounded(value / peak, value < peak ? 2 : 1, "down");
}

/** Why the range is shorter than was asked for; empty if it isn't. */
export function refusedText(question: Question): string[] {
  const { range, allowed } = question;
  const text = textsFor(question);
  return allowed.refusals.length === 0
    ? []
    : [
        `The range ends at ${text(allowed.upTo)} instead of at ${text(range.to)}, because more is refused: ${clauses(...allowed.refusals)}`,
      ];
}

export function chartNote(subject: string, isLoad: boolean): string {
  return `Each point is a run, as measured by “${subject}”, and leads to its report. “After” is the end of the wait for recovery${isLoad ? ", still at full load" : ""}.`;
}

/** What is shown before the first run. @param plan that of the highest value, as `firedrill plan` prints it */
export function introOf(question: Question, mostRuns: number, plan: string): string {
  const { range, allowed, drill, environment } = question;
  const text = textsFor(question);
  return [
    `${drill} will run up to ${count(mostRuns, "time")} in ${environment}, with ${range.name} between ${text(range.from)} and ${text(allowed.upTo)}. Some runs are meant to break it.`,
    ...refusedText(question),
    sentence(proposalText(question)),
    "",
    `The plan at ${text(allowed.upTo)}:`,
    plan,
  ].join("\n");
}

export function resumedText({ margin, trials }: MarginState): string {
  return `Continuing ${margin} after ${count(trials.length, "run")}; --fresh starts over.`;
}

export function runLine({ number, value }: MarginRun, question: Question): string {
  return `run ${number} at ${textsFor(question)(value)}`;
}

export function trialLine(trial: Trial, question: Question): string {
  return `  ${outcomeOf(trial, question)}${trial.result === "inconclusive" ? `: ${withCause(trial)}` : ""}`;
}
