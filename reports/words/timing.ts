import { roughTime, time } from "../../runner/core/durations.ts";
import type { Doubt, RunFacts } from "../../runner/judging/index.ts";

type Coded<Code> = Extract<Doubt, { readonly code: Code }>;

export function missedOverlapInWords(doubt: Coded<"not-together" | "back-too-soon">, run: RunFacts): string {
  const [first, late] = [`“${doubt.fault}”`, `“${doubt.other}”`];
  const delay = `took effect ${roughTime(doubt.lateMs)} late`;
  const follows = (one: string, other: string) =>
    run.scenario.faults.some(({ id, after }) => id === one && after === other);
  const reorder = follows(doubt.fault, doubt.other)
    ? `delay ${first} with “at”`
    : `start ${first} with “after: ${doubt.other}”${follows(doubt.other, doubt.fault) ? " instead of the other way round" : ""}`;
  if (doubt.code === "back-too-soon")
    return `what fault ${first} hit may have been back before fault ${late} ${delay}; ${reorder}, or use a fault that keeps it away`;
  const together =
    doubt.togetherMs === 0
      ? "were never in force together"
      : `were in force together for only ${roughTime(doubt.togetherMs, "down")} of ${time(doubt.plannedMs)}`;
  return `faults ${first} and ${late} ${together}, as ${late} ${delay} and ${first} could stay no longer; ${reorder}`;
}

/** @param fault what the sentence calls it */
export function tooShortInWords({ slo, reason, lastedMs, neededMs = 0 }: Coded<"too-short">, fault: string): string {
  const longer = `make it last longer than ${time(neededMs, "up")}`;
  const why = {
    "no-duration": "nothing in the drill keeps it in force; give it a “for”",
    "within-rpo": `even losing every write meanwhile would have met the limit; ${longer}`,
    "within-outage-limit": `even an outage throughout would have met the limit, and it was shorter than recovery.stableFor; ${longer}`,
    "no-check": `no check fell into that time; ${longer}, or lower the probe's “every”`,
  }[reason];
  return `${fault} was undone after ${roughTime(lastedMs)}, too soon to test “${slo}”: ${why}`;
}
