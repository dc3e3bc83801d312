import { count, listed, percent } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedSlo, SloFacts } from "../../runner/judging/index.ts";
import { causeInWords } from "./causes.ts";
import { expectationText, surpriseOf } from "./expectations.ts";
import { plural, stored } from "./nouns.ts";
import { forWhom } from "./observers.ts";
import { clauses } from "./sentences.ts";
import { adviceFor, measuredOf, whyOf } from "./slo-results.ts";
import { againstLimit } from "../data/slos.ts";

export function sloInWords(slo: SloFacts): JudgedSlo {
  const { causedBy, expectation, unexpected } = slo;
  return {
    ...slo,
    objective: objectiveOf(slo, slo.basis.code === "ran-once" || slo.basis.code === "not-run"),
    measured: measuredOf(slo),
    margin: marginOf(slo),
    reason: clauses(whyOf(slo), adviceFor(slo)),
    ...(causedBy && { cause: causeInWords(causedBy) }),
    ...(expectation && { expected: expectationText(expectation) }),
    ...(expectation && unexpected && { surprise: surpriseOf(slo, measuredOf(slo), expectation, unexpected) }),
  };
}

/** The SLO's window, to end a clause with; empty for the whole run. */
export function partOf({ slo }: Pick<SloFacts, "slo">): string {
  return { fault: " during the fault", recovery: " during recovery", all: "" }[slo.during ?? "all"];
}

type Objective = Pick<SloFacts, "form" | "slo" | "counts" | "noun">;

/** What an SLO requires, such as `longest outage at most 5 s during the fault`. */
export function objectiveOf(slo: Objective, runsOnce: boolean): string {
  return `${runsOnce ? "passes after recovery" : limitOf(slo)}${partOf(slo)}${forWhom(slo)}`;
}

function limitOf({ form, slo, counts, noun }: Objective): string {
  if (counts === "attempts") return "nothing gets through";
  switch (form) {
    case "always":
      return "always good";
    case "never":
      return "never good";
    case "availability":
      return `at least ${percent(slo.availability!)} ${counts === "requests" ? "of requests succeed" : "good"}`;
    case "longestOutage":
      return `longest outage at most ${time(slo.longestOutage!)}`;
    case "recoversWithin":
      return `recovers within ${time(slo.recoversWithin!)}${slo.from ? ` of fault ${slo.from}` : ""}`;
    case "firesWithin":
      return `fires within ${time(slo.firesWithin!)}${slo.from ? ` of fault ${slo.from}` : ""}`;
    case "latency":
      return (["p50", "p99", "p99.9", "max"] as const)
        .flatMap((part) => (slo.latency![part] === undefined ? [] : [`${part} at most ${time(slo.latency![part])}`]))
        .join(", ");
    case "errorBudget": {
      const { slo: target, window, spend } = slo.errorBudget!;
      return `spends at most ${percent(spend)} of the error budget of ${percent(target)} over ${time(window)}: ${time(spend * (1 - target) * window)}`;
    }
    case "consistent":
      return "consistent";
    case "lossless":
      return `no acknowledged ${noun ?? "event"} is lost`;
    case "rpo":
      return `at most ${time(slo.rpo!)} of ${plural(noun ?? "event")} lost`;
    case "duplicates":
      if (slo.duplicates !== 0) return `at most ${count(slo.duplicates!, "duplicate")}`;
      return noun ? `no ${noun} is ${stored(noun)} twice` : "no event arrives twice";
    case "ordered":
      return "events with the same key stay in order";
  }
}

function marginOf(slo: SloFacts): string {
  const { verdict, measure, form } = slo;
  if (verdict === "inconclusive") return "";
  const timed = againstLimit(slo);
  if (timed) {
    const { length, limitMs } = timed;
    if (verdict === "held") return `${time(limitMs - length.max)} to spare`;
    return length.min > limitMs
      ? `over by ${length.max === Infinity ? "at least " : ""}${time(length.min - limitMs)}`
      : "";
  }
  switch (measure.code) {
    case "answers":
      return measure.wrong === 0
        ? `no ${form === "never" ? "good" : "bad"} answer`
        : `${count(measure.wrong, "answer")} too many`;
    case "share":
      return verdict === "held"
        ? `${percent(measure.share.min - slo.slo.availability!)} to spare`
        : `short by ${percent(slo.slo.availability! - measure.share.max)}`;
    case "violation":
      return measure.others.length > 0 ? `also failed: ${listed(measure.others)}` : "";
    default:
      return "";
  }
}
