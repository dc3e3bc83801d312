// Why an SLO has its verdict.
import { count, listed, measuredTime } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { Gap, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { againstLimit, limitOf } from "../data/slos.ts";
import { fatesBasis } from "./fates.ts";
import { faultName } from "./faults.ts";
import { basisInWords, violationInWords } from "./findings.ts";
import { amongInWords } from "./observers.ts";
import { watchedBy } from "./probes.ts";
import { aside, because, clauses, was } from "./sentences.ts";
import { countOutages, measuredOf, tooClose, wordsFor, wrongAnswer } from "./slo-measures.ts";
import { originOf } from "./times.ts";

export function whyOf(slo: SloFacts, run: RunFacts): string {
  const { lag, probe, verdict, basis } = slo;
  if (!lag || verdict !== "inconclusive" || ["unwatched", "undone-early"].includes(basis.code))
    return withDetails(slo, run);
  const lags = `probe ${probe} lags by up to ${time(lag.delayMs)}`;
  if (lag.doubt === "ended-too-soon") return `the run ended too soon to tell: ${lags}`;
  return lag.doubt
    ? `${withDetails({ ...slo, verdict: "broken" }, run)}, but that may be about another part of the run: ${lags}`
    : clauses(withDetails(slo, run), lags);
}

function withDetails(slo: SloFacts, run: RunFacts): string {
  const { worstOf, relapse, basis } = slo;
  if (["unwatched", "undone-early", "until-undo", "slower-target", "no-leader", "login-failed"].includes(basis.code))
    return basisOf(slo, run);
  const worst =
    worstOf &&
    `the worst of ${worstOf.faults} was ${worstOf.fault}${worstOf.took ? `, when it hit ${listed(worstOf.took)}` : ""}: `;
  return clauses(
    amongInWords(slo),
    `${worst ?? ""}${basisOf(slo, run)}`,
    relapse && `it was good from ${time(relapse.fromMs)} to ${time(relapse.toMs)}, but that didn't last`,
  );
}

const notExercised: Readonly<Record<string, string>> = {
  "never-tried": "nothing tried to reach the dependency",
  "not-waited-for": "the dependency was called, but none of firedrill's requests waited for it",
  "too-short": "the dependency recovered before a request could time out",
};

/** What would let the next run decide an inconclusive SLO. */
export function adviceFor(slo: SloFacts): string | undefined {
  const { verdict, basis, measure, lag } = slo;
  if (verdict !== "inconclusive") return undefined;
  if (
    ("stalledMs" in basis && basis.stalledMs) ||
    ("gap" in basis && basis.gap?.stalledMs) ||
    basis.code === "partly-unseen"
  )
    return "run the drill again on a machine that is less busy";
  switch (basis.code) {
    case "until-undo":
      return "give the fault a longer “for”, to see whether anything takes over within the SLO's limit; if no failover is expected, add “outageUntilUndo: expected” to the SLO";
    case "not-recovered":
      return basis.untilSurgeEnd ? "make the surge last longer with “for”" : undefined;
    case "silent-agent":
      return `let roleLookups.${basis.role} ask the server itself`;
    case "no-data":
      return "find out why the probe gave no result, and run the drill again";
    case "not-exercised":
      return slo.exercise?.value === "too-short"
        ? "make the fault last longer than a request's timeout"
        : "make sure that the probe's requests wait for the dependency, and run the drill again";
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
      if (measure.code !== "time-lost")
        return lag ? "measure it with a probe that has no lag, such as an http probe" : "probe more often";
      return measure.length.max === Infinity ? `give a baseline of more than ${time(limitOf(slo))}` : "raise the rate";
    default:
      return undefined;
  }
}

function basisOf(slo: SloFacts, run: RunFacts): string {
  const { basis, verdict, measure, form } = slo;
  const origin = originOf(run);
  const whose = "stream" in basis && basis.stream !== undefined ? `probe ${basis.stream}: ` : "";
  switch (basis.code) {
    case "measured":
      return (wordsFor(measure).reason?.(measure, slo) ?? tooClose(slo)) + asStalled(basis.stalledMs);
    case "no-fault":
      return basis.fault === undefined ? "no fault was injected" : `fault ${basis.fault} was not injected`;
    case "no-time-after-fault":
      return "the run ended before the fault was seen to be over";
    case "down-before":
      return `checks were already failing when the measurement began (probe ${basis.stream}${because(basis.why)})`;
    case "outage-before":
      return `an outage came before the measurement began, and wasn't measured (probe ${basis.stream}${because(basis.why)})`;
    case "failing-before":
      return `the limit was exceeded, but the service was failing as badly before ${origin}, when ${basis.failed} of ${count(basis.of, slo.counts === "requests" ? "request" : "check")} failed (probe ${slo.probe})`;
    case "login-failed":
      return `firedrill's login to ${basis.origin} failed`;
    case "unwatched":
      return `nobody watched it to the end: ${basis.hasEnded ? "the run was cut short" : "the run did not end"}`;
    case "undone-early":
      return "not tested in full: the drill was cut short";
    case "until-undo":
      return `no failover was seen: ${stillFailingAtUndo(slo, run)}`;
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
      return `first ${wrongAnswer(slo)} answer from probe ${basis.stream} at ${time(basis.atMs)}${basis.outage ? `, in an outage of ${measuredTime(basis.outage.length, basis.outage.bestMs)}` : ""}${because(basis.why)}`;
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
      return `${slo.probe} couldn't be tested ${basis.atEnd ? "at the end" : `after ${origin}`}${because(basis.why)}`;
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
      if (verdict === "inconclusive") return tooClose(slo) + asStalled(basis.stalledMs);
      return `${whose}recovered${verdict === "broken" ? " too late" : `, and stayed good for ${time(basis.stableForMs)}`}`;
    case "never-bad":
      if (verdict === "inconclusive") return tooClose(slo) + asStalled(basis.gap?.stalledMs);
      return basis.gap ? `no outage was seen, but there is ${gapInWords(basis.gap)}` : "no outage was seen";
    case "not-recovered": {
      const { last, stableForMs, isLost } = basis;
      const state = !last
        ? `the checks had not yet passed for ${time(stableForMs)} in a row`
        : `${last.value === "bad" ? "still bad" : "no data"}${aside(last.why)}`;
      return clauses(
        `${whose}${state} when the ${basis.untilSurgeEnd ? "surge" : "run"} ended`,
        isLost && "it can't recover, so the run didn't wait",
      );
    }
    case "fired":
      return verdict === "inconclusive" ? tooClose(slo) : `quiet before ${origin}, then “${basis.why}”`;
    case "not-fired":
      return clauses(
        verdict === "broken" ? "the alert did not fire in time" : "the run ended before the alert was due",
        basis.why && `the probe reported “${basis.why}”`,
        basis.faultLastedMs !== undefined && `the fault lasted only ${roughTime(basis.faultLastedMs)}`,
      );
    case "alert-before":
      return basis.isCertain
        ? `the alert was already active before ${origin}, so it proves nothing${because(basis.why)}`
        : `the alert was firing at the first answer after ${origin}, and may have begun before that`;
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
      return fatesBasis(basis, slo, origin);
  }
}

/** Only that moment was measured: the failures may have gone on well after it. */
export function stillFailingAtUndo({ probe, untilUndo }: SloFacts, run: RunFacts): string {
  const fault = run.faults.find(({ id }) => id === untilUndo?.fault);
  const end = fault?.surge ? "the surge ended" : `firedrill undid ${fault ? faultName(fault, run) : "the fault"}`;
  return `${watchedBy(probe, run).still} when ${end}`;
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
