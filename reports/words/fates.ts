// The words of the SLOs on events and writes. Only those on writes have a noun.
import { count, listedInProse, measuredTime } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { Measure, SloFacts } from "../../runner/judging/index.ts";
import { limitOf } from "../data/slos.ts";
import { countOf } from "./nouns.ts";
import { because, clauses, was } from "./sentences.ts";
import { offset } from "./times.ts";

export function lossMeasured(
  measure: Extract<Measure, { code: "lost" | "time-lost" }>,
  { noun, basis }: SloFacts,
): string {
  const all = countOf(measure.of, noun ?? "event");
  if (noun && basis.code === "still-due") return `${measure.events + basis.events} of ${all} not found`;
  if (measure.events === 0) return `none of ${all} was lost`;
  return measure.code === "lost" ? `${measure.events} of ${all} lost` : measuredTime(measure.length, measure.bestMs);
}

/** Why an SLO on the time lost is broken or inconclusive; undefined if it is just too close to call. */
export function whyTimeLost(
  { length, events, of }: Extract<Measure, { code: "time-lost" }>,
  slo: SloFacts,
): string | undefined {
  const { verdict, noun = "event" } = slo;
  if (verdict === "broken") return `${events} of ${countOf(of, `acknowledged ${noun}`)} ${was(events)} lost`;
  if (length.max === Infinity) return `the loss may reach back to before the first ${noun}`;
  if (events > 0) return undefined;
  return `no ${noun} was sent for ${time(length.max, "up")}, so a loss of ${time(limitOf(slo))} may not show`;
}

type OfEvents = "no-events" | "event" | "arrived" | "still-due" | "no-pairs" | "reading-cut";
type OfWrites = "write" | "not-read-back" | "copies-unseen" | "no-writes-at-fault";

/** @param origin what times are counted from, such as `the fault` */
export function fatesBasis(
  basis: Extract<SloFacts["basis"], { code: OfEvents | OfWrites }>,
  { form, noun, probe }: SloFacts,
  origin: string,
): string {
  const one = noun ?? "event";
  switch (basis.code) {
    case "no-events":
      return {
        published: noun ? `no ${noun} was recorded` : "no event was published",
        acknowledged: `no ${one} was acknowledged`,
        read: noun
          ? `no acknowledged ${noun} was found: all were lost, or probe ${probe} reads from the wrong place`
          : "no event was read back",
      }[basis.stage];
    case "event": {
      const { n, sentMs, hit } = basis;
      const fate =
        form === "ordered"
          ? "arrived after a later one with the same key"
          : "was acknowledged and never arrived, though later ones did";
      return clauses(
        `event ${n}, sent ${offset(sentMs)} ${origin}, ${fate}`,
        hit && `${listedInProse(hit.targets)} ${was(hit.targets.length)} hit ${offset(hit.atMs - sentMs)} it was sent`,
      );
    }
    case "arrived":
      return `${basis.events} of ${countOf(basis.of, `acknowledged ${one}`)} ${noun ? `${was(basis.events)} found` : "arrived"}`;
    case "still-due":
      if (noun)
        return `${countOf(basis.events, `acknowledged ${noun}`)} ${was(basis.events)} not found, but no later one was either, so the reads may lag`;
      return `${count(basis.events, "acknowledged event")} had not arrived when the run ended, and may still have come`;
    case "no-pairs":
      return "no two events with the same key were published one after the other";
    case "reading-cut":
      return "reading was cut short";
    case "write":
      return `${one} ${basis.id}, sent ${offset(basis.sentMs)} ${origin}, was acknowledged and is gone, though later ones are there`;
    case "not-read-back":
      return `${basis.unread > 0 ? `${countOf(basis.unread, one)} ${was(basis.unread)} not read back` : "the read-back is incomplete"}${because(basis.why)}`;
    case "copies-unseen":
      return `probe ${probe} can't tell one copy from two`;
    case "no-writes-at-fault":
      return `no ${one} was acknowledged ${basis.side === "before" ? "just before" : "after"} ${origin}`;
  }
}
