// What an SLO measured, and why it has its verdict.
import { count, listed, measuredTime, percent } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { Gap, Measure, OutageCount, SloFacts } from "../../runner/judging/index.ts";
import { againstLimit } from "../data/slos.ts";
import { fatesBasis, fatesMeasured, whyTimeLost } from "./fates.ts";
import { basisInWords, violationInWords } from "./findings.ts";
import { amongInWords } from "./observers.ts";
import { aside, because, clauses, was } from "./sentences.ts";

export function measuredOf(slo: SloFacts): string {
  const { measure, form } = slo;
  switch (measure.code) {
    case "nothing":
      return "nothing";
    case "answers":
      return `${measure.of - measure.wrong} of ${count(measure.of, "answer")} ${form === "never" ? "bad" : "good"}`;
    case "check":
      return measure.passed ? "passed" : "failed";
    case "attempts":
      return `${count(measure.of, "attempt")}, ${measure.through || "none"} got through`;
    case "share": {
      const { share, counts, of } = measure;
      return share.min === share.max
        ? `${percent(share.min)} of ${counts === "requests" ? count(of, "request") : of}`
        : `between ${percent(share.min)} and ${percent(share.max)}`;
    }
    case "no-alert":
      return `not fired after ${time(measure.afterMs, "down")}`;
    case "alert":
    case "outage":
      return measuredTime(measure.length, measure.bestMs);
    case "no-outage":
      return `none longer than ${time(measure.resolutionMs, "up")}`;
    case "recovery":
      return measure.length.max === 0 ? "never went bad" : measuredTime(measure.length, measure.bestMs);
    case "no-recovery":
      return `not recovered after ${time(measure.afterMs)}`;
    case "budget":
      return measure.length.max === 0 ? "nothing spent" : measuredTime(measure.length, measure.bestMs);
    case "latency":
      return measure.percentiles.map(({ of, length }) => `${of} ${measuredTime(length)}`).join(", ");
    case "operations":
      return `no violation in ${count(measure.of, "operation")}`;
    case "violation":
      return basisInWords(measure.found);
    default:
      return fatesMeasured(measure, slo);
  }
}

/** Why an SLO has its verdict. */
export function whyOf(slo: SloFacts): string {
  const { lag, probe, verdict, basis } = slo;
  if (!lag || verdict !== "inconclusive" || ["unwatched", "undone-early"].includes(basis.code)) return withDetails(slo);
  const lags = `probe ${probe} lags by up to ${time(lag.delayMs)}`;
  if (lag.doubt === "ended-too-soon") return `the run ended too soon to tell: ${lags}`;
  return lag.doubt
    ? `${withDetails({ ...slo, verdict: "broken" })}, but that may be about another part of the run: ${lags}`
    : clauses(withDetails(slo), lags);
}

function withDetails(slo: SloFacts): string {
  const { worstOf, relapse, basis } = slo;
  if (["unwatched", "undone-early", "until-undo", "slower-target", "no-leader", "login-failed"].includes(basis.code))
    return basisOf(slo);
  const worst =
    worstOf &&
    `the worst of ${worstOf.faults} was ${worstOf.fault}${worstOf.took ? `, when it hit ${listed(worstOf.took)}` : ""}: `;
  return clauses(
    amongInWords(slo),
    `${worst ?? ""}${basisOf(slo)}`,
    relapse && `it was good from ${time(relapse.fromMs)} to ${time(relapse.toMs)}, but that didn't last`,
  );
}

const notExercised: Readonly<Record<string, string>> = {
  "never-tried": "nothing tried to reach the dependency",
  "not-waited-for": "the dependency was called, but none of firedrill's requests waited for it",
  "too-short": "the dependency recovered before a request could time out",
};

/** What would let the next run decide an inconclusive SLO. */
export function adviceFor({ verdict, basis, measure, lag, slo }: SloFacts): string | undefined {
  if (verdict !== "inconclusive") return undefined;
  if (
    ("stalledMs" in basis && basis.stalledMs) ||
    ("gap" in basis && basis.gap?.stalledMs) ||
    basis.code === "partly-unseen"
  )
    return "run the drill again on a machine that is less busy";
  switch (basis.code) {
    case "until-undo":
      return "give the fault a longer “for”, or add “outageUntilUndo: expected” to the SLO if no failover is expected";
    case "silent-agent":
      return `let roleLookups.${basis.role} ask the server itself`;
    case "not-read-back":
      return "check by hand whether those writes are gone, or the probe only failed to read them";
    case "no-pairs":
      return "use fewer keys, or a higher rate";
    case "copies-unseen":
      return "give the probe a read that returns every copy";
    case "failing-before":
    case "down-before":
    case "outage-before":
      return "run the drill again once the service is healthy";
    case "alert-before":
      return basis.isCertain ? "run the drill again once the alert has cleared" : "probe more often";
    case "measured":
    case "too-coarse":
    case "recovered":
    case "never-bad":
    case "fired":
      if (measure.code !== "time-lost") return lag ? undefined : "probe more often";
      return measure.length.max === Infinity ? `give a baseline of more than ${time(slo.rpo!)}` : "raise the rate";
    default:
      return undefined;
  }
}

function basisOf(slo: SloFacts): string {
  const { basis, verdict, form } = slo;
  const whose = "stream" in basis && basis.stream !== undefined ? `probe ${basis.stream}: ` : "";
  switch (basis.code) {
    case "measured":
      return slo.measure.code === "outage"
        ? tooClose(slo, basis.stalledMs)
        : byMeasure(slo) + asStalled(basis.stalledMs);
    case "no-fault":
      return basis.fault === undefined ? "no fault was injected" : `fault ${basis.fault} was not injected`;
    case "no-time-after-fault":
      return "the run ended before the fault was seen to be over";
    case "down-before":
      return `checks were already failing when the measurement began (probe ${basis.stream}${because(basis.why)})`;
    case "outage-before":
      return `an outage came before the measurement began, and wasn't measured (probe ${basis.stream}${because(basis.why)})`;
    case "failing-before":
      return `it was missed, but the service was failing as badly without the fault: ${basis.failed} of ${count(basis.of, slo.counts === "requests" ? "request" : "check")} failed before it (probe ${slo.probe})`;
    case "login-failed":
      return `firedrill's login to ${basis.origin} failed`;
    case "unwatched":
      return `nobody watched it to the end: ${basis.hasEnded ? "the run was cut short" : "the run did not end"}`;
    case "undone-early":
      return "not tested in full: the drill was cut short";
    case "until-undo":
      return `${slo.untilUndo?.isPartial ? "some checks kept failing" : "the outage lasted"} until firedrill undid ${slo.untilUndo ? `fault “${slo.untilUndo.fault}”` : "the fault"}, so no failover was seen`;
    case "not-exercised":
      return notExercised[slo.exercise?.value ?? "unknown"] ?? "it is unknown whether the requests used the dependency";
    case "no-data":
      return `no data from probe ${basis.stream}${because(basis.why)}`;
    case "no-good-answer":
      return `no good answer from probe ${basis.stream}`;
    case "gap": {
      if (form !== "longestOutage") return gapInWords(basis.gap, `, starting at ${time(basis.gap.fromMs)}`);
      const seen = basis.beside ? basis.beside.certain + basis.beside.possible : 0;
      return clauses(
        verdict === "held" ? mayHideOutage(basis.gap) : gapInWords(basis.gap),
        seen > 0 && `${countOutages(basis.beside!)} ${was(seen)} seen elsewhere`,
      );
    }
    case "wrong-answer":
      return `first ${form === "never" ? "good" : "bad"} answer from probe ${basis.stream} at ${time(basis.atMs)}${basis.outage ? `, in an outage of ${measuredTime(basis.outage.length, basis.outage.bestMs)}` : ""}${because(basis.why)}`;
    case "ran-once":
      return `probe ${slo.probe} ${verdict === "inconclusive" ? "gave no result" : measuredOf(slo)} after recovery${aside(basis.why)}`;
    case "not-run":
      return basis.recoveryTimedOut
        ? `probe ${slo.probe} never ran, as the platform did not recover`
        : `the run ended before probe ${slo.probe} had a result`;
    case "got-through":
      return `${basis.why}, seen at ${time(basis.atMs)}`;
    case "wall-closed":
      return clauses(
        "nothing got through",
        basis.unknown > 0 && `${count(basis.unknown, "more attempt")} had no result${because(basis.why)}`,
      );
    case "wall-untested":
      return `${slo.probe} couldn't be tested ${basis.atEnd ? "at the end" : "after the fault"}${because(basis.why)}`;
    case "longest-outage": {
      const { length } = againstLimit(slo)!;
      const noun = basis.possible ? "certain outage" : "outage";
      const which = `${!basis.isCertain ? "a possible outage" : basis.certain === 1 ? `the only ${noun}` : `the longest of ${count(basis.certain, noun)}`}${basis.stream === undefined ? "" : ` (${basis.stream})`}`;
      if (verdict === "held") return `${which} lasted ${time(length.max, "up")} at most`;
      return clauses(
        `${which} lasted at least ${time(length.min, "down")}${basis.isOpen ? ", and hadn't ended when the run did" : ""}${because(basis.why)}`,
        basis.gap && mayHideOutage(basis.gap),
      );
    }
    case "steady":
      return `checked every ${time(basis.everyMs)}, with no outage seen`;
    case "too-coarse":
      return `outages shorter than ${time(basis.resolutionMs)} ${slo.lag ? "may not show" : `can't be seen with a check every ${time(basis.everyMs)}`}`;
    case "partly-unseen":
      return `firedrill stalled for ${time(basis.unseenMs)} of an outage of ${measuredOf(slo)} (${basis.stream}), so it may have been two shorter ones${because(basis.why)}`;
    case "not-over":
      return `an outage had lasted ${time(basis.afterMs)} and wasn't over when the run ended${because(basis.why)}`;
    case "recovered":
      if (verdict === "inconclusive") return tooClose(slo, basis.stalledMs);
      return `${whose}recovered${verdict === "broken" ? " too late" : `, and stayed good for ${time(basis.stableForMs)}`}`;
    case "never-bad":
      if (verdict === "inconclusive") return tooClose(slo, basis.gap?.stalledMs);
      return basis.gap ? `no outage was seen, but there is ${gapInWords(basis.gap)}` : "no outage was seen";
    case "not-recovered": {
      const { last, stableForMs, isLost } = basis;
      const state = !last
        ? `not yet good for ${time(stableForMs)} in a row`
        : `${last.value === "bad" ? "still bad" : "no data"}${aside(last.why)}`;
      return clauses(
        `${whose}${state} when the ${basis.untilSurgeEnd ? "surge" : "run"} ended`,
        isLost && "it can't recover, so the run didn't wait",
      );
    }
    case "fired":
      return verdict === "inconclusive" ? tooClose(slo) : `quiet at the fault, then “${basis.why}”`;
    case "not-fired":
      return clauses(
        verdict === "broken" ? "the alert did not fire in time" : "the run ended before the alert was due",
        basis.why && `the probe reported “${basis.why}”`,
        basis.faultLastedMs !== undefined && `the fault lasted only ${roughTime(basis.faultLastedMs)}`,
      );
    case "alert-before":
      return basis.isCertain
        ? `the alert was already active before the fault, so it proves nothing${because(basis.why)}`
        : "the alert was firing at the first answer after the fault, and may have begun before it";
    case "alert-unknown":
      return `the alert may have fired unseen, as there was ${gapInWords(basis.gap)}${aside(basis.why)}`;
    case "slower-target":
      return `probe ${slo.probe} measured ${basis.reported.max === 0 ? "no outage" : measuredTime(basis.reported)}, but ${basis.target} took ${measuredTime(basis.took)} to recover`;
    case "no-leader":
      return `${basis.workload} has only recovered once a pod renews Lease ${basis.lease}`;
    case "not-at-rest":
      return "not everything that was hit recovered, so the data may still change";
    case "silent-agent":
      return `only the agent that answers the lookup was hit, so ${basis.name} may have gone on as a second ${basis.role}`;
    case "no-leases":
      return `Kubernetes takes ${time(basis.gracePeriodMs)} to notice a dead node, and these credentials may not watch the leases in ${basis.namespace} that would show it sooner`;
    case "clock":
      return `too close to call: an observer's clock may have been off by ${time(basis.clockMs, "up")}`;
    case "no-history":
      return `probe ${slo.probe} recorded no history, or it was cut short`;
    case "checked":
      return clauses(
        ...basis.found.flatMap((found) => (found.code === "nothing-to-check" ? [] : [basisInWords(found)])),
      );
    case "counterexample":
      return violationInWords(basis.violation);
    case "unchecked":
      return `the ${basis.check} check couldn't decide: ${basisInWords(basis.found)}`;
    default:
      return fatesBasis(basis, slo);
  }
}

function byMeasure(slo: SloFacts): string {
  const { measure, verdict, form } = slo;
  const isClose = verdict === "inconclusive";
  switch (measure.code) {
    case "answers":
      return `none of ${count(measure.of, "answer")} was ${form === "never" ? "good" : "bad"}`;
    case "share": {
      const counted =
        measure.counts === "requests"
          ? failedRequests(measure)
          : `${measure.of - measure.failed} of ${count(measure.of, "answer")} good${andUnknown(measure)}`;
      return isClose ? `too close to call: ${counted}, against ${percent(slo.slo.availability!)}` : counted;
    }
    case "budget": {
      const { by, isSure, length, bestMs } = measure;
      const stalled = "failed" in by && by.stalled ? `, and at least ${by.stalled} waited out a stall` : "";
      const from = "failed" in by ? failedRequests(by) + stalled : badAnswers(by.outages, by.singles);
      return isClose
        ? `${tooClose(slo)} (${from})`
        : from === noneBad
          ? `${noneBad}${length.max === 0 ? "" : `; up to ${time(length.max, "up")} may have been missed`}`
          : `bad for ${isSure || length.max === 0 ? time(bestMs) : measuredOf(slo)} (${from})`;
    }
    case "latency": {
      const { length, limitMs } = againstLimit(slo)!;
      return isClose
        ? `too close to call: ${measure.worst} ${measuredTime(length)} against ${time(limitMs)}, ${latenciesOf(measure)}`
        : `${measure.worst} ${latenciesOf(measure)}`;
    }
    case "duplicates":
      return slo.noun
        ? `the read-back found ${count(measure.events, "extra copy", "extra copies")}`
        : `${count(measure.events, "event")} arrived again`;
    case "time-lost":
      return whyTimeLost(measure, slo) ?? tooClose(slo);
    default:
      return tooClose(slo);
  }
}

function tooClose(slo: SloFacts, stalledMs?: number): string {
  return `too close to call: ${measuredOf(slo)} against ${time(againstLimit(slo)!.limitMs)}${asStalled(stalledMs)}`;
}

function latenciesOf(measure: Extract<Measure, { code: "latency" }>): string {
  const { counts, of, unknown } = measure;
  if (counts === "events")
    return `of ${count(of, "event")}${unknown > 0 ? `, ${unknown} of which did not arrive` : ""}`;
  return `of ${count(of, counts === "requests" ? "successful request" : "good answer")}${andUnknown(measure)}`;
}

function failedRequests(counted: { readonly failed: number; readonly of: number; readonly unknown: number }): string {
  return `${counted.failed} of ${count(counted.of, "request")} failed${andUnknown(counted)}`;
}

function andUnknown({ unknown }: { readonly unknown: number }): string {
  return unknown > 0 ? `, ${unknown} unknown` : "";
}

function gapInWords({ stream, fromMs, toMs, isLate, stalledMs, why }: Gap, starting = ""): string {
  if (why) return `probe ${stream} had no result for ${time(toMs - fromMs)}${starting}${aside(why)}`;
  return `no ${isLate ? "answer" : "data"} from probe ${stream} for ${time(toMs - fromMs)}${starting}${asStalled(stalledMs)}`;
}

function mayHideOutage(gap: Gap): string {
  return `${gapInWords(gap)}: an outage may have been as long`;
}

function asStalled(stalledMs: number | undefined): string {
  return stalledMs === undefined ? "" : `, as firedrill itself stalled for ${time(stalledMs)}`;
}

const noneBad = "no bad answer was seen";

function badAnswers(outages: OutageCount, singles: number): string {
  const some = outages.certain + outages.possible > 0 && countOutages(outages);
  return [some, singles > 0 && count(singles, "single bad answer")].filter(Boolean).join(" and ") || noneBad;
}

/** Such as `2 outages and 11 possible ones`: late answers on a busy machine look like an outage, too. */
export function countOutages({ certain, possible }: OutageCount): string {
  if (possible === 0) return count(certain, "outage");
  return certain === 0
    ? count(possible, "possible outage")
    : `${count(certain, "outage")} and ${count(possible, "possible one")}`;
}
