import type { Bar } from "../../runner/core/index.ts";
import type { JudgedSlo, SloFacts } from "../../runner/judging/index.ts";

/** The name that other systems track an SLO by, which survives a rename. */
export function trackedName({ name, slo }: JudgedSlo): string {
  return slo.formerly ?? name;
}

/** The limit of an SLO whose form takes a single number: milliseconds, a share or a count. */
export function limitOf({ form, slo }: SloFacts): number {
  return Number(slo[form]);
}

/** Undefined unless the SLO limits a length of time. */
export function againstLimit(slo: SloFacts): { readonly length: Bar; readonly limitMs: number } | undefined {
  const { measure } = slo;
  switch (measure.code) {
    case "no-outage":
      return { length: { min: 0, max: measure.resolutionMs }, limitMs: limitOf(slo) };
    case "no-recovery":
      return { length: { min: measure.leastMs, max: Infinity }, limitMs: limitOf(slo) };
    case "no-alert":
      return { length: { min: measure.afterMs, max: Infinity }, limitMs: limitOf(slo) };
    case "budget":
      return { length: measure.length, limitMs: measure.allowedMs };
    case "latency":
      return measure.percentiles.find(({ of }) => of === measure.worst);
    default:
      return "length" in measure ? { length: measure.length, limitMs: limitOf(slo) } : undefined;
  }
}
