import type { Bar } from "../../runner/core/index.ts";
import type { JudgedSlo, SloFacts } from "../../runner/judging/index.ts";

/** The name that other systems track an SLO by, which survives a rename. */
export function trackedName({ name, slo }: JudgedSlo): string {
  return slo.formerly ?? name;
}

/** Undefined unless the SLO limits a length of time. */
export function againstLimit({
  measure,
  slo,
}: SloFacts): { readonly length: Bar; readonly limitMs: number } | undefined {
  switch (measure.code) {
    case "outage":
      return { length: measure.length, limitMs: slo.longestOutage! };
    case "no-outage":
      return { length: { min: 0, max: measure.resolutionMs }, limitMs: slo.longestOutage! };
    case "recovery":
      return { length: measure.length, limitMs: slo.recoversWithin! };
    case "no-recovery":
      return { length: { min: measure.leastMs, max: Infinity }, limitMs: slo.recoversWithin ?? slo.longestOutage! };
    case "alert":
      return { length: measure.length, limitMs: slo.firesWithin! };
    case "no-alert":
      return { length: { min: measure.afterMs, max: Infinity }, limitMs: slo.firesWithin! };
    case "time-lost":
      return { length: measure.length, limitMs: slo.rpo! };
    case "budget":
      return { length: measure.length, limitMs: measure.allowedMs };
    case "latency":
      return measure.percentiles.find(({ of }) => of === measure.worst);
    default:
      return undefined;
  }
}
