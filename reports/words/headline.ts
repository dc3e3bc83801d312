import { count } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import { listed, listedInProse } from "../../runner/core/lists.ts";
import type { JudgedRun, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { causeInWords } from "./causes.ts";
import { partsOfEnding, reasonOfEnd } from "./endings.ts";
import { actsOf, caveatsOf, doubtInWords } from "./faults.ts";
import { whatWasHit } from "./hits.ts";
import { whatBroke, whatUsersNoticed } from "./impact.ts";
import { aside, because, clauses, sentence, was } from "./sentences.ts";
import { measuredOf, reasonFor } from "./slos.ts";
import { calledOf } from "./targets.ts";
import { clock } from "./times.ts";

const verdictWords = { held: "Held", broken: "Broken", inconclusive: "Inconclusive" } as const;

/**
 * What a colleague would write in the incident channel: what was hit, what users noticed, how long until all was well
 * again.
 */
export function headlineOf(run: RunFacts): Pick<JudgedRun["verdict"], "headline" | "summary"> {
  const { value, basis, breach } = run.verdict;
  const failed = run.measured?.exitCode ?? 0;
  const summary = [
    ...breachOf(run),
    ...(breach && basis.code === "held" ? [] : storyOf(run)),
    ...(failed === 0 ? [] : [`The command failed with exit code ${failed}.`]),
  ].join(" ");
  // These begin with a word of their own, which matters more than the verdict.
  const leadsItself = breach !== undefined || basis.code === "not-undone" || basis.code === "ended-early";
  return { summary, headline: leadsItself ? summary : `${verdictWords[value]}: ${summary}` };
}

/** With the time of day, for searching other logs. */
function breachOf(run: RunFacts): string[] {
  if (!run.verdict.breach) return [];
  const { says, atMs, found, afterFault } = run.verdict.breach;
  return [
    `Breach: ${says} at ${clock(run, atMs)} UTC, ${afterFault ? `${time(atMs)} after the first fault` : "before anything was broken"}${found > 1 ? `; seen ${found} times` : ""}.`,
  ];
}

function storyOf(run: RunFacts): string[] {
  const { basis, doubts } = run.verdict;
  const { ending, outcome } = run.run;
  const reason = reasonOfEnd(run.run);
  const { gist, details } = ending ? partsOfEnding(ending) : { gist: reason, details: "" };
  const doubt = clauses(...doubts.map((one) => doubtInWords(one, run)));
  const open = actsOf(run)
    .filter((fault) => fault.open)
    .map(({ called, undone }) => `${called}${undone ? ` (${undone.said})` : ""}`)
    .join(", ");
  switch (basis.code) {
    case "held":
      return held(run, basis.withinMs);
    case "slo":
      return decidedBy(
        run.slos.find(({ name, verdict }) => name === basis.slo && verdict !== "held")!,
        basis.others,
        doubt,
        run,
      );
    case "doubts":
      return [sentence(doubt), ...brokenBesides(run, "Broken all the same")];
    case "unfinished":
      return [
        "The run did not end: it was killed, or is still going on.",
        ...(open ? [`Not undone: ${open}; use firedrill recover.`] : []),
        ...brokenBesides(run, "Broken so far"),
      ];
    case "not-undone":
      return [
        sentence(`Not undone, a human is needed: ${(outcome === "not-undone" && reason) || clauses(open, reason)}`),
        ...brokenBesides(run, "Broken until then"),
      ];
    case "undone-later":
      return [
        sentence(`everything has been restored since, but not by the run itself${aside(reason)}`),
        ...brokenBesides(run, "Broken until then"),
      ];
    case "no-baseline": {
      const so = `so ${{ faults: "nothing was broken", command: "the command was not run", measurement: "nothing was measured" }[basis.of]}`;
      return [
        sentence(
          ending?.code === "no-baseline"
            ? `there was no steady baseline within ${time(ending.withinMs)}, ${so}: ${details}`
            : `there was no steady baseline, ${so}${aside(reason)}`,
        ),
      ];
    }
    case "ended-early": {
      const lead =
        outcome === "aborted"
          ? "Aborted"
          : outcome === "interrupted"
            ? "Interrupted"
            : ending?.code === "halted"
              ? "Stopped early"
              : "The run failed";
      const how = [
        `${lead}${because(gist)}`,
        ...(details ? [`at that point ${details}`] : []),
        ...(outcome === "failed" ? [] : [leftBehind(run, basis)]),
      ];
      return [...how.map(sentence), ...brokenBesides(run, "Broken until then")];
    }
    case "journal-gaps":
      return [`The journal has ${count(basis.gaps, "gap")}, which may hide a failure.`];
    case "not-as-before":
      return [sentence(`not everything could be restored to how it was: ${clauses(...basis.what)}`)];
    case "no-slo":
      return ["There is no SLO that could be judged."];
  }
}

function held(run: RunFacts, withinMs = 0): string[] {
  const { clause, replacedMs = 0 } = run.measured
    ? { clause: workOf(run.measured, run), replacedMs: 0 }
    : whatWasHit(run);
  const noticed = whatUsersNoticed(run);
  // Not worth a sentence of its own if it is about as long as the replacement took.
  const recovered =
    !run.measured && withinMs > 1.25 * replacedMs
      ? [`Everything was back to normal within ${roughTime(withinMs, "up")} of the fault.`]
      : [];
  const outcome =
    noticed.length + recovered.length + replacedMs > 0
      ? [...noticed, ...recovered]
      : [run.slos.length === 1 ? "The SLO held." : `All ${run.slos.length} SLOs held.`];
  const causes = new Set(run.slos.flatMap(({ causedBy }) => (causedBy ? [causeInWords(causedBy)] : [])));
  const { pods, targets } = run.verdict.notAsked;
  return [
    sentence(clause),
    ...outcome,
    ...[
      ...causes,
      ...caveatsOf(run),
      ...onlyReported(pods, "Kubernetes", "pods"),
      ...onlyReported(targets, "AWS", "targets"),
    ].map(sentence),
  ];
}

function workOf({ of, fromMs, toMs }: NonNullable<RunFacts["measured"]>, { faults }: RunFacts): string {
  const taken = faults.flatMap(({ targets }) => targets.map(calledOf));
  const meanwhile = taken.length === 0 ? "" : `, and ${listedInProse(taken)} ${was(taken.length)} removed meanwhile`;
  return `${of === "command" ? "the command ran" : "the platform was watched"}${toMs === null ? "" : ` for ${roughTime(toMs - fromMs)}`}${meanwhile}`;
}

function onlyReported(names: readonly string[], who: string, what: string): string[] {
  return names.length === 0
    ? []
    : [`for ${listedInProse(names)} this goes by what ${who} reports, as not all ${what} could be asked directly`];
}

function decidedBy(slo: SloFacts, others: number, doubt: string, run: RunFacts): string[] {
  const { name, verdict, causedBy, measure } = slo;
  const isSaid =
    measure.code === "violation" ||
    (causedBy?.code === "too-late" && !causedBy.slowest) ||
    (causedBy?.code === "stuck" && causedBy.after === "fault");
  const cause = causedBy && !isSaid ? [causeInWords(causedBy)] : [];
  const more = others > 0 ? [`${count(others, "more SLO")} ${was(others)} ${verdict} too`] : [];
  if (verdict === "broken")
    return [whatBroke(slo, run), ...cause, ...more, ...(doubt ? [`note that ${doubt}`] : [])].map(sentence);
  return [
    `can't tell whether “${name}” held`,
    clauses(measure.code === "no-recovery" && measuredOf(slo), reasonFor(slo)),
    ...cause,
    ...more,
  ].map(sentence);
}

function brokenBesides({ slos }: RunFacts, lead: string): string[] {
  const broken = slos.filter(({ verdict }) => verdict === "broken");
  if (broken.length === 0) return [];
  const cause = broken.find(({ causedBy }) => causedBy)?.causedBy;
  return [
    sentence(clauses(`${lead}: ${listedInProse(broken.map(({ name }) => `“${name}”`))}`, cause && causeInWords(cause))),
  ];
}

/**
 * Three things that a reader must not mix up: what firedrill restored, what the platform brought back, and what is
 * still missing.
 */
function leftBehind(
  run: RunFacts,
  {
    wasUndone,
    notBack,
    stillBad = [],
  }: {
    readonly wasUndone: boolean;
    readonly notBack: readonly string[];
    readonly stillBad?: readonly string[] | undefined;
  },
): string {
  if (actsOf(run).length === 0) return "nothing was broken";
  const restored = wasUndone ? "all faults were undone" : "there was nothing to undo";
  if (notBack.length === 0 && run.waterfall.length === 0) return restored;
  if (notBack.length === 0)
    return stillBad.length > 0
      ? `${restored}, but checks were still failing (probe ${listed(stillBad, 3)})`
      : `${restored}, and everything that was hit is back`;
  return `${restored}, but ${listedInProse(notBack)} ${notBack.length === 1 ? "is" : "are"} not back yet`;
}
