import { count, listed, listedInProse } from "../../runner/core/counts.ts";
import { unevenGroups } from "./capacity.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { JudgedRun, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { baselineInWords, partialOutagesInWords } from "./affected.ts";
import { whatBroke } from "./broken-slo.ts";
import { callersInHeadline } from "./callers.ts";
import { whatWasChecked } from "./checks.ts";
import { earlyUndoInWords, returnAfterAbort } from "./cut-short.ts";
import { failedDrainInWords } from "./drains.ts";
import { noteInWords, partsOfEnding, reasonOfEnd } from "./endings.ts";
import { removedVoters } from "./etcd.ts";
import { actsOf, caveatsOf, doubtInWords, whatWasHit } from "./faults.ts";
import { causeInWords } from "./causes.ts";
import { allFailedRequests, longestImpactMs, outageBehindShare, whatBrokeWrites, whatUsersNoticed } from "./impact.ts";
import { lostProxiesInWords } from "./lost-proxies.ts";
import { amongInWords, routeHint, whoSawWhat } from "./observers.ts";
import { carriedWithin, lateSurge, scalingInHeadline } from "./scaling.ts";
import { aside, because, calledOf, clauses, interruption, sentence, was } from "./sentences.ts";
import { measuredOf, reasonFor } from "./slos.ts";
import { sparedInWords } from "./spared.ts";
import { abandonedSizes, killedPods, lastingChanges } from "./targets.ts";
import { clock } from "./times.ts";
import { untilUndoInWords } from "./until-undo.ts";
import { longestEarlyOutage } from "./verdicts.ts";
import { writesInHeadline } from "./writes.ts";
import { electionsInWords, failoversInWords, silentCandidates } from "./roles.ts";
import { qualificationInWords } from "./looks.ts";

const verdictWords = { held: "Held", broken: "Broken", inconclusive: "Inconclusive" } as const;
const nothingDone = {
  faults: "nothing was broken",
  command: "the command was not run",
  measurement: "nothing was measured",
} as const;

/**
 * What a colleague would write in the incident channel: what was hit, what users noticed, and which checks
 * passed by when.
 */
export function headlineOf(run: RunFacts): Pick<JudgedRun["verdict"], "headline" | "summary"> {
  const { value, basis, breach, doubts, qualifications = [] } = run.verdict;
  const failed = qualifications.length > 0 ? 0 : (run.measured?.exitCode ?? 0);
  const story = breach && basis.code === "held" ? [] : storyOf(run);
  const summary = [
    ...qualifications.map((one) => sentence(qualificationInWords(one))),
    ...breachOf(run),
    ...story,
    ...partialOutagesInWords(run),
    ...baselineInWords(run),
    ...scalingInHeadline(run),
    ...earlyUndoInWords(run).map(sentence),
    ...callersInHeadline(run).filter((one) => !story.includes(one)),
    // Lost data is named however the run ended.
    ...writesInHeadline(run).filter((one) => !story.includes(one)),
    ...[...failoversInWords(run), ...electionsInWords(run), ...killedPods(run), ...removedVoters(run)]
      .map(sentence)
      .filter((one) => !story.includes(one)),
    // A failed undo names the pods itself.
    ...(basis.code === "no-proxy" || basis.code === "not-undone" ? [] : lostProxies(run)),
    ...(basis.code === "doubts"
      ? []
      : doubts.filter(({ code }) => code === "login-failed").map((one) => sentence(doubtInWords(one, run)))),
    ...(basis.code === "slo" ? notRestored(run) : []),
    ...(value === "inconclusive" ? [] : sparedInWords(run, 2)),
    ...(failed === 0 ? [] : [sentence(qualificationInWords({ code: "command-failed", exitCode: failed }))]),
  ].join(" ");
  // These start with their own keyword, which matters more than the verdict.
  const leadsItself = breach !== undefined || basis.code === "not-undone" || basis.code === "ended-early";
  return { summary, headline: leadsItself ? summary : `${verdictWords[value]}: ${summary}` };
}

/** The original errors of the first probes that found no baseline; the notes have all. */
function baselineErrors({ run: { ending }, notes }: RunFacts): string[] {
  const troubles = ending?.code === "no-baseline" && !ending.denied ? ending.troubles : [];
  return notes
    .flatMap(({ fact }) => (fact.code === "request-error" && fact.of === "probe" ? [fact] : []))
    .filter(({ name, kind }) =>
      troubles.some(({ stream, why }) => stream.split("/")[0] === name && why?.startsWith(kind)),
    )
    .slice(0, 2)
    .map(({ name, error }) => `probe ${name}: ${error}`);
}

/** With the time of day, for searching other logs. */
function breachOf(run: RunFacts): string[] {
  if (!run.verdict.breach) return [];
  const { says, atMs, found, afterFault } = run.verdict.breach;
  return [
    `Breach: ${says} at ${clock(run, atMs)} UTC, ${afterFault ? `${time(atMs)} after the first fault` : "before anything was broken"}${found > 1 ? `; seen ${found} times` : ""}.`,
  ];
}

/** It may be why an SLO failed, and somebody has to look at it. A doubt about the same fault already says it. */
function notRestored(run: RunFacts): string[] {
  const what = actsOf(run).flatMap(({ effect, undone }) => (effect?.over ? [] : (undone?.notAsBefore ?? [])));
  return what.length === 0 ? [] : [sentence(`not everything could be restored to how it was: ${clauses(...what)}`)];
}

function lostProxies({ notes }: RunFacts): string[] {
  return [
    ...new Set(notes.flatMap(({ fact }) => (fact.code === "no-proxy" ? sentence(lostProxiesInWords(fact)) : []))),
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
      return [
        ...(run.faults.some(({ tookMs }) => tookMs !== undefined)
          ? [whatWasHit(run).clause, ...caveatsOf(run)].map(sentence)
          : []),
        ...(run.verdict.value === "inconclusive" ? failoversInWords(run).map(sentence) : []),
        ...decidedBy(
          run.slos.find(({ name, verdict }) => name === basis.slo && verdict !== "held")!,
          doubt,
          run,
        ),
        ...(run.verdict.value === "inconclusive" ? silentCandidates(run).map(sentence) : []),
      ];
    case "doubts":
      return [sentence(doubt), ...brokenBesides(run, "all the same")];
    case "callers":
      return [
        ...callersInHeadline(run),
        ...(run.slos.every(({ verdict }) => verdict === "held") ? ["For firedrill's own probes, every SLO held."] : []),
        ...(doubt ? [sentence(`note that ${doubt}`)] : []),
      ];
    case "no-proxy":
      return [...lostProxies(run), ...brokenBesides(run, "as well")];
    case "not-drained":
      return [...failedDrainInWords(basis).map(sentence), ...brokenBesides(run, "as well")];
    case "unfinished":
      return [
        "The run did not end: it was killed, or is still going on.",
        ...(open ? [`Not undone: ${open}; use firedrill recover.`] : []),
        ...brokenBesides(run, "so far"),
      ];
    case "not-undone":
      return [
        sentence(`Not undone, a human is needed: ${(outcome === "not-undone" && reason) || clauses(open, reason)}`),
        ...brokenBesides(run, "by then"),
      ];
    case "undone-later":
      return [
        sentence(`everything has been restored since, but not by the run itself${aside(reason)}`),
        ...brokenBesides(run, "by then"),
      ];
    case "no-baseline": {
      const so = `so ${nothingDone[basis.of]}`;
      return [
        sentence(
          ending?.code === "no-baseline"
            ? `there was no steady baseline within ${time(ending.withinMs)}, ${so}: ${details}`
            : `there was no steady baseline, ${so}${aside(reason)}`,
        ),
        ...(doubts.some(({ code }) => code === "login-failed") ? [] : baselineErrors(run).map(sentence)),
        ...routeHint(run),
      ];
    }
    case "ended-early": {
      if (
        ending?.code === "refused" ||
        ending?.code === "no-observers" ||
        (ending?.code === "no-single-holder" && run.faults.length === 0)
      )
        return [sentence(`Refused: ${gist}`), "Nothing was broken."];
      const lead =
        outcome === "aborted"
          ? "Aborted"
          : ending?.code === "halted" || ending?.code === "no-single-holder"
            ? "Stopped early"
            : "The run failed";
      const how = [
        outcome === "interrupted" ? interruption(gist) : `${lead}${because(gist)}`,
        ...(details ? [`at that point ${details}`] : []),
        ...(outcome === "failed" ? hitSoFar(run, basis) : [leftBehind(run, basis)]),
        ...returnAfterAbort(run),
      ];
      return [...how.map(sentence), ...brokenBesides(run, "by then")];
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
  // An outage's error bar may begin before the fault, and "within" must not be less than the figure next to it.
  const outageMs = longestImpactMs(run);
  const uneven = unevenGroups(run);
  // Not worth a sentence of its own if it is about as long as the replacement took.
  const recovered =
    carriedWithin(run) ??
    (!run.measured && withinMs > 1.25 * replacedMs
      ? [`Within ${roughTime(Math.max(withinMs, outageMs), "up")} of the fault, ${whatWasChecked(run)}.`]
      : run.targets.some(({ before }) => before.some(({ code }) => code === "role" || code === "health-check"))
        ? [`At the end, ${whatWasChecked(run)}.`]
        : []);
  const outcome =
    noticed.length + recovered.length + replacedMs > 0
      ? [...noticed, ...recovered, ...uneven]
      : [run.slos.length === 1 ? "The SLO held." : `All ${run.slos.length} SLOs held.`];
  const causes = new Set(run.slos.flatMap(({ causedBy }) => (causedBy ? [causeInWords(causedBy)] : [])));
  return [
    ...[clause, ...failoversInWords(run), ...electionsInWords(run)].map(sentence),
    ...outcome,
    ...[
      ...earlyOutageInWords(run),
      ...untilUndoInWords(run.slos, run),
      ...lastingChanges(run),
      ...causes,
      ...caveatsOf(run),
      ...silentCandidates(run),
      ...run.notes.flatMap(({ fact }) =>
        "isCaveat" in fact && fact.isCaveat ? [fact.code === "warning" ? fact.text : noteInWords(fact)] : [],
      ),
    ].map(sentence),
  ];
}

function earlyOutageInWords(run: RunFacts): string[] {
  const outage = longestEarlyOutage(run);
  return outage
    ? [`an outage of ${roughTime(outage.lengthMs)} before the measurement began isn't counted (probe ${outage.stream})`]
    : [];
}

function workOf({ of, fromMs, toMs }: NonNullable<RunFacts["measured"]>, { faults }: RunFacts): string {
  const taken = faults.flatMap(({ targets }) => targets.map(calledOf));
  const meanwhile = taken.length === 0 ? "" : `, and ${listedInProse(taken)} ${was(taken.length)} removed meanwhile`;
  return `${of === "command" ? "the command ran" : "the platform was watched"}${toMs === null ? "" : ` for ${roughTime(toMs - fromMs)}`}${meanwhile}`;
}

function decidedBy(slo: SloFacts, doubt: string, run: RunFacts): string[] {
  const { name, verdict, causedBy, measure } = slo;
  const isSaid =
    measure.code === "violation" ||
    (causedBy?.code === "too-late" && !causedBy.slowest) ||
    (causedBy?.code === "stuck" && causedBy.after === "fault");
  const cause = causedBy && !isSaid ? [causeInWords(causedBy)] : [];
  const surge = verdict === "broken" ? lateSurge(slo, run) : undefined;
  const others = run.slos
    .filter((one) => one !== (surge?.slo ?? slo) && one.verdict === verdict)
    .map((one) => `“${one.name}”`);
  const more = others.length > 0 ? [`also ${verdict}: ${listedInProse(others)}`] : [];
  if (surge) return [surge.text, ...[...more, ...(doubt ? [`note that ${doubt}`] : [])].map(sentence)];
  const seen = whoSawWhat([slo.probe], run);
  const isGapSaid =
    slo.basis.code === "gap" &&
    measure.code !== "no-recovery" &&
    run.observers?.all.some(({ saw }) => saw.some(({ probe, unknownMs }) => probe === slo.probe && unknownMs > 0));
  const told =
    verdict === "broken"
      ? [
          ...(slo.noun === undefined ? [whatBroke(slo, run)] : whatBrokeWrites(slo, run)),
          amongInWords(slo),
          outageBehindShare(slo, run),
          ...untilUndoInWords([slo], run),
          ...cause,
          ...abandonedSizes(run),
          allFailedRequests(slo, run),
          ...more,
          doubt && `note that ${doubt}`,
        ]
      : [
          `can't tell whether “${name}” held`,
          !isGapSaid && clauses(measure.code === "no-recovery" && measuredOf(slo), reasonFor(slo)),
          ...untilUndoInWords([slo], run),
          ...cause,
          ...more,
        ];
  return [...seen, ...told.flatMap((clause) => (clause ? sentence(clause) : []))];
}

function brokenBesides({ slos }: RunFacts, when: string): string[] {
  const broken = slos.filter(({ verdict }) => verdict === "broken");
  if (broken.length === 0) return [];
  const cause = broken.find(({ causedBy }) => causedBy)?.causedBy;
  const lead = `${broken.length === 1 ? "SLO" : "SLOs"} broken ${when}`;
  return [
    sentence(clauses(`${lead}: ${listedInProse(broken.map(({ name }) => `“${name}”`))}`, cause && causeInWords(cause))),
  ];
}

/** For a run that could not go on. A rolling fault that was halted has said what it was waiting for. */
function hitSoFar(run: RunFacts, basis: Parameters<typeof leftBehind>[1]): string[] {
  if (run.run.ending?.code === "halted" || run.faults.every(({ injectedMs }) => injectedMs === null)) return [];
  return [`before that, ${whatWasHit(run).clause}`, leftBehind(run, basis)];
}

/**
 * Three things that a reader must not mix up: what firedrill restored, what the platform brought back, and what is
 * still missing.
 */
function leftBehind(
  run: RunFacts,
  { of, wasUndone, notBack, stillBad = [], watched }: Extract<RunFacts["verdict"]["basis"], { code: "ended-early" }>,
): string {
  if (actsOf(run).length === 0) return nothingDone[of ?? "faults"];
  const restored = wasUndone ? "all faults were undone" : "there was nothing to undo";
  if (notBack.length === 0 && run.waterfall.every(({ until }) => until)) return restored;
  if (notBack.length > 0)
    return `${restored}, but ${listedInProse(notBack)} ${notBack.length === 1 ? "is" : "are"} not back yet`;
  if (watched?.back === null) return restored;
  if (stillBad.length > 0) return `${restored}, but checks were still failing (probe ${listed(stillBad, 3)})`;
  return run.targets.every(({ state }) => state === "back")
    ? `${restored}, and everything that was hit is back`
    : clauses(restored, ...lastingChanges(run));
}
