// The schedule of a surge. Senders follow it, and the judge compares it with what they sent.
import { z } from "zod";
import { number, text } from "./shapes.ts";

export const surgeSchema = z.object({
  probe: text,
  baseRate: number.describe("Requests per second before the surge"),
  peakRate: number,
  rampMs: number.describe("How long the rate takes to rise; zero for a step"),
});
export type Surge = Readonly<z.output<typeof surgeSchema>>;

/** One that has begun. */
export interface TimedSurge extends Surge {
  readonly fromMs: number;
  readonly toMs?: number;
}

/** By how much a probe's rate is multiplied at this time. Of surges that overlap, the highest counts. */
export function surgeFactor(name: string, surges: readonly TimedSurge[], atMs: number): number {
  let factor = 1;
  for (const { probe, baseRate, peakRate, rampMs, fromMs, toMs = Infinity } of surges) {
    if (probe !== name || atMs < fromMs || atMs >= toMs) continue;
    const risen = atMs >= fromMs + rampMs ? 1 : (atMs - fromMs) / rampMs;
    factor = Math.max(factor, 1 + (peakRate / baseRate - 1) * risen);
  }
  return factor;
}

/** The most that these surges multiply a probe's rate by. */
export function peakFactor(probe: string, surges: readonly (Surge | undefined)[]): number {
  return Math.max(1, ...surges.map((one) => (one?.probe === probe ? one.peakRate / one.baseRate : 1)));
}

/** How many requests are due between the start of a surge and this time. */
export function requestsDueBy({ baseRate, peakRate, rampMs, fromMs }: TimedSurge, atMs: number): number {
  const ms = atMs - fromMs;
  const asIfAtPeakMs = ms >= rampMs ? ms - rampMs / 2 : ms ** 2 / (2 * rampMs);
  return (baseRate * ms + (peakRate - baseRate) * asIfAtPeakMs) / 1_000;
}
