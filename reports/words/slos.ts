import { count, percent } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedSlo, RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { causeInWords } from "./causes.ts";
import { expectationText, surpriseOf } from "./expectations.ts";
import { plural, stored } from "./nouns.ts";
import { forWhom } from "./observers.ts";
import { clauses } from "./sentences.ts";
import { measuredOf, wordsFor } from "./slo-measures.ts";
import { adviceFor, whyOf } from "./slo-results.ts";
import { againstLimit } from "../data/slos.ts";

export function sloInWords(slo: SloFacts, run: RunFacts): JudgedSlo {
  const { causedBy, expectation, unexpected } = slo;
  return {
    ...slo,
    objective: objectiveOf(slo, slo.basis.code === "ran-once" || slo.basis.code === "not-run"),
    measured: measuredOf(slo),
    margin: marginOf(slo),
    reason: clauses(whyOf(slo, run), adviceFor(slo)),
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
type Form = SloFacts["form"];

/** What each form of SLO requires, given its limit. */
const objectives: { readonly [F in Form]: (limit: NonNullable<SloFacts["slo"][F]>, about: Objective) => string } = {
  always: () => "always good",
  never: () => "never good",
  availability: (share, { counts }) =>
    `at least ${percent(share)} ${counts === "requests" ? "of requests succeed" : "good"}`,
  longestOutage: (limitMs) => `longest outage at most ${time(limitMs)}`,
  recoversWithin: (limitMs) => `recovers within ${time(limitMs)}`,
  firesWithin: (limitMs) => `fires within ${time(limitMs)}`,
  latency: (limits) =>
    (["p50", "p99", "p99.9", "max"] as const)
      .flatMap((part) => (limits[part] === undefined ? [] : [`${part} at most ${time(limits[part])}`]))
      .join(", "),
  errorBudget: ({ slo, window, spend }) =>
    `spends at most ${percent(spend)} of the error budget of ${percent(slo)} over ${time(window)}: ${time(spend * (1 - slo) * window)}`,
  consistent: () => "consistent",
  lossless: (_limit, { noun = "event" }) => `no acknowledged ${noun} is lost`,
  duplicates(max, { noun }) {
    if (max !== 0) return `at most ${count(max, "duplicate")}`;
    return noun ? `no ${noun} is ${stored(noun)} twice` : "no event arrives twice";
  },
  rpo: (limitMs, { noun = "event" }) => `at most ${time(limitMs)} of ${plural(noun)} lost`,
  ordered: () => "events with the same key stay in order",
};

/** What an SLO requires, such as `longest outage at most 5 s during the fault`. */
export function objectiveOf(slo: Objective, runsOnce: boolean): string {
  return `${runsOnce ? "passes after recovery" : limitInWords(slo.form, slo)}${partOf(slo)}${forWhom(slo)}`;
}

function limitInWords<F extends Form>(form: F, about: Objective): string {
  const { slo, counts } = about;
  if (counts === "attempts") return "nothing gets through";
  if (!(form in objectives)) return "a form of SLO that only a newer firedrill knows";
  return `${objectives[form](slo[form]!, about)}${slo.from ? ` of fault ${slo.from}` : ""}`;
}

function marginOf(slo: SloFacts): string {
  const { verdict, measure } = slo;
  if (verdict === "inconclusive") return "";
  const timed = againstLimit(slo);
  if (timed) {
    const { length, limitMs } = timed;
    if (verdict === "held") return `${time(limitMs - length.max)} to spare`;
    // It counts from the low end of the error bar, so it is less than the measured figure suggests.
    return length.min > limitMs ? `over by at least ${time(length.min - limitMs)}` : "";
  }
  return wordsFor(measure).margin?.(measure, slo) ?? "";
}
