// The words for each measure that the judge of an SLO can yield. Several forms of SLO may share a measure.
import { count, listed, measuredTime, percent } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { Measure, OutageCount, SloFacts } from "../../runner/judging/index.ts";
import { againstLimit, limitOf } from "../data/slos.ts";
import { lossMeasured, whyTimeLost } from "./fates.ts";
import { basisInWords } from "./findings.ts";
import { countOf, plural, stored } from "./nouns.ts";
import { latencyOf } from "./probes.ts";
import { was } from "./sentences.ts";

/** The phrases that a verdict's clause about an SLO is made of. */
interface ClauseParts {
  readonly slo: SloFacts;
  /** What it means that the probe failed, and that it still does. */
  readonly failed: string;
  readonly still: string;
  /** What each of the probe's checks is called, such as `write`. */
  readonly sent: string;
  /** The time that was measured, if the SLO limits one. */
  readonly length: string;
  /** Such as ` during the fault`. */
  readonly part: string;
  /** Such as `the fault`. */
  readonly since: string;
  /** Whether the fault raised the load of the SLO's probe. */
  readonly isSurge: boolean;
  /** Such as `a third of the requests failed`, in the given part of the run or else in all of it. */
  readonly whoFailedIn: (part?: SloFacts["part"]) => string;
  /** Puts a limit in brackets, by default the SLO's time limit. */
  readonly limit: (text?: string) => string;
}

interface MeasureWords<Of extends Measure> {
  /** The figure, such as `1.24 s ± 0.02 s`. */
  measured(measure: Of, slo: SloFacts): string;
  /** Why the figure decides. Without this, it is a time that is too close to its limit to call. */
  reason?(measure: Of, slo: SloFacts): string | undefined;
  /** How far the figure is from its limit. A time needs none. */
  margin?(measure: Of, slo: SloFacts): string;
  /** What the verdict says about it, such as `the alert fired 21 s after the fault (limit 10 s)`. */
  clause?(measure: Of, parts: ClauseParts): string;
}

type MeasureOf<Code extends Measure["code"]> = Extract<Measure, { code: Code }>;

const measureWords: { readonly [Code in Measure["code"]]: MeasureWords<MeasureOf<Code>> } = {
  nothing: { measured: () => "nothing" },
  answers: {
    measured: ({ wrong, of }, { form }) =>
      `${of - wrong} of ${count(of, "answer")} ${form === "never" ? "bad" : "good"}`,
    reason: ({ of }, slo) => `none of ${count(of, "answer")} was ${wrongAnswer(slo)}`,
    margin: ({ wrong }, slo) => (wrong === 0 ? `no ${wrongAnswer(slo)} answer` : `${count(wrong, "answer")} too many`),
    clause: ({ wrong, of }, { slo, failed, part }) =>
      slo.form === "never"
        ? `${wrong} of ${count(of, "check")} succeeded${part}, although all should have failed (probe ${slo.probe})`
        : `${failed}${part}, which the SLO “${slo.name}” does not allow`,
  },
  check: {
    measured: ({ passed }) => (passed ? "passed" : "failed"),
    clause: (_measure, { slo }) => `the check after the recovery failed (probe ${slo.probe})`,
  },
  attempts: {
    measured: ({ through, of }) => `${count(of, "attempt")}, ${through || "none"} got through`,
    clause: ({ through, of, wall }) => `${through} of ${count(of, "forbidden connection")} to ${wall} got through`,
  },
  share: {
    measured: ({ share, counts, of }) =>
      share.min === share.max
        ? `${percent(share.min)} of ${counts === "requests" ? count(of, "request") : of}`
        : `between ${percent(share.min)} and ${percent(share.max)}`,
    reason(measure, slo) {
      const counted =
        measure.counts === "requests"
          ? failedRequests(measure)
          : `${measure.of - measure.failed} of ${count(measure.of, "answer")} good${andUnknown(measure)}`;
      return slo.verdict === "inconclusive"
        ? `too close to call: ${counted} (${percent(limitOf(slo))} must succeed)`
        : counted;
    },
    margin: ({ share }, slo) =>
      slo.verdict === "held"
        ? `${percent(share.min - limitOf(slo))} to spare`
        : `short by ${percent(limitOf(slo) - share.max)}`,
    clause: (measure, { slo, sent, part, limit }) =>
      `${shareOfGood(measure, limitOf(slo), sent)}${part}${limit(`${percent(limitOf(slo))} required`)}`,
  },
  outage: {
    measured: ({ length, bestMs }) => measuredTime(length, bestMs),
    clause: (_measure, { slo, whoFailedIn, length, part, limit }) =>
      `${whoFailedIn(slo.part)} for ${length}${part}${limit()}`,
  },
  "no-outage": { measured: ({ resolutionMs }) => `none longer than ${time(resolutionMs, "up")}` },
  recovery: {
    measured: ({ length, bestMs }) => (length.max === 0 ? "never went bad" : measuredTime(length, bestMs)),
    clause: (_measure, { isSurge, whoFailedIn, length, since, limit }) =>
      isSurge
        ? `the service took ${length} to carry the higher load${limit()}`
        : `${whoFailedIn()} until ${length} after ${since}${limit()}`,
  },
  "no-recovery": {
    measured: ({ afterMs }) => `not recovered after ${time(afterMs)}`,
    clause({ afterMs }, { slo: { basis }, isSurge, failed, still, since, limit }) {
      const after = roughTime(afterMs, "down");
      if (isSurge) return `the service still could not carry the higher load after ${after}${limit()}`;
      if (basis.code === "not-recovered" && basis.isLost) return `${failed}, and that is permanent${limit("")}`;
      const isFailing = basis.code === "not-recovered" && basis.last?.value === "bad";
      return `${isFailing ? still : "there was still no lasting recovery"} ${after} after ${since}${limit()}`;
    },
  },
  alert: {
    measured: ({ length, bestMs }) => measuredTime(length, bestMs),
    clause: (_measure, { length, since, limit }) => `the alert fired ${length} after ${since}${limit()}`,
  },
  "no-alert": {
    measured: ({ afterMs }) => `not fired after ${time(afterMs, "down")}`,
    clause: ({ afterMs }, { since, limit }) =>
      `the alert had not fired ${roughTime(afterMs, "down")} after ${since}${limit()}`,
  },
  budget: {
    measured: ({ length, bestMs }) => (length.max === 0 ? "nothing spent" : measuredTime(length, bestMs)),
    reason({ by, isSure, length, bestMs }, slo) {
      const stalled = "failed" in by && by.stalled ? `, and at least ${by.stalled} waited out a stall` : "";
      const from = "failed" in by ? failedRequests(by) + stalled : badAnswers(by.outages, by.singles);
      if (slo.verdict === "inconclusive") return `${tooClose(slo)} (${from})`;
      return from === noneBad
        ? `${noneBad}${length.max === 0 ? "" : `; up to ${time(length.max, "up")} may have been missed`}`
        : `bad for ${isSure || length.max === 0 ? time(bestMs) : measuredOf(slo)} (${from})`;
    },
    clause: ({ allowedMs }, { failed, length, part, limit }) =>
      `${failed} for ${length} in total${part}${limit(`error budget ${time(allowedMs)}`)}`,
  },
  latency: {
    measured: ({ percentiles }) => percentiles.map(({ of, length }) => `${of} ${measuredTime(length)}`).join(", "),
    reason(measure, slo) {
      const { length, limitMs } = againstLimit(slo)!;
      return slo.verdict === "inconclusive"
        ? `too close to call: ${latencyOf(measure.worst)} was ${measuredTime(length)} (limit ${time(limitMs)}) in ${latenciesOf(measure)}`
        : `${measure.worst} of ${latenciesOf(measure)}`;
    },
    clause: ({ worst }, { length, part, limit }) => `${latencyOf(worst)} was ${length}${part}${limit()}`,
  },
  operations: {
    measured: ({ of }) => `no violation in ${count(of, "operation")}`,
    clause: ({ of }) => `etcd stayed consistent in ${count(of, "operation")}`,
  },
  violation: {
    measured: ({ found }) => basisInWords(found),
    margin: ({ others }) => (others.length > 0 ? `also failed: ${listed(others)}` : ""),
    clause: ({ found }) => `etcd was inconsistent: ${basisInWords(found)}`,
  },
  lost: {
    measured: lossMeasured,
    clause: ({ events, of }, { slo: { noun = "event" }, part, limit }) =>
      `${events} of ${countOf(of, `acknowledged ${noun}`)} ${was(events)} lost${part}${limit()}`,
  },
  "time-lost": {
    measured: lossMeasured,
    reason: whyTimeLost,
    clause: (_measure, { slo: { noun = "event" }, length, limit }) =>
      `the acknowledged ${plural(noun)} of ${length} were lost${limit()}`,
  },
  duplicates: {
    measured: ({ events, of }, { noun = "event" }) => `${count(events, "duplicate")} among ${countOf(of, noun)}`,
    reason: ({ events }, { noun }) =>
      noun
        ? `the read-back found ${count(events, "extra copy", "extra copies")}`
        : `${count(events, "event")} arrived again`,
    clause: ({ events }, { slo, limit }) =>
      `${countOf(events, `duplicate ${slo.noun ?? "event"}`)} ${slo.noun ? `${was(events)} ${stored(slo.noun)}` : "arrived"}${limit(limitOf(slo) ? `limit ${limitOf(slo)}` : "")}`,
  },
  "out-of-order": {
    measured: ({ events, of }, { noun = "event" }) => `${events} of ${countOf(of, noun)} out of order`,
    clause: ({ events, of }, { part, limit }) =>
      `${events} of ${count(of, "event")} arrived out of order${part}${limit()}`,
  },
};

export function wordsFor({ code }: Measure): MeasureWords<Measure> {
  return measureWords[code];
}

export function measuredOf(slo: SloFacts): string {
  return wordsFor(slo.measure).measured(slo.measure, slo);
}

export function tooClose(slo: SloFacts): string {
  return `too close to call: ${measuredOf(slo)} against ${time(againstLimit(slo)!.limitMs)}`;
}

export function wrongAnswer({ form }: SloFacts): string {
  return form === "never" ? "good" : "bad";
}

function latenciesOf(measure: MeasureOf<"latency">): string {
  const { counts, of, unknown } = measure;
  if (counts === "events") return `${count(of, "event")}${unknown > 0 ? `, ${unknown} of which did not arrive` : ""}`;
  return `${count(of, counts === "requests" ? "successful request" : "good answer")}${andUnknown(measure)}`;
}

function failedRequests(counted: { readonly failed: number; readonly of: number; readonly unknown: number }): string {
  return `${counted.failed} of ${count(counted.of, "request")} failed${andUnknown(counted)}`;
}

function andUnknown({ unknown }: { readonly unknown: number }): string {
  return unknown > 0 ? `, and ${unknown} had no result` : "";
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

/** Whole percentages, unless the share is close to its limit. */
function shareOfGood({ share: { min, max } }: MeasureOf<"share">, limit: number, sent: string): string {
  const what = `of the ${plural(sent)} succeeded`;
  if (max === 0) return `none ${what}`;
  const isBound = max - min > 0.01;
  const isRough = limit - max > 0.02 && max >= 0.01;
  const shown = isRough ? Math[isBound ? "ceil" : "floor"](max * 100) / 100 : max;
  return `${isBound ? "at most" : "only"} ${percent(shown)} ${what}`;
}
