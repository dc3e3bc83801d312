// Whom an outage affected.
import { listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { Outage } from "../../runner/judging/index.ts";

/** `33%`. A share is a sample, so decimals would claim too much. */
function shareInWords(share: number): string {
  return `${Math.min(99, Math.max(1, Math.round(100 * share)))}%`;
}

const fractions: readonly (readonly [number, string])[] = [
  [3 / 4, "three quarters"],
  [2 / 3, "two thirds"],
  [1 / 2, "half"],
  [1 / 3, "a third"],
  [1 / 4, "a quarter"],
  [1 / 5, "a fifth"],
  [1 / 10, "a tenth"],
];

/** `about a third`: the nearest simple fraction, if the sample fits one. */
export function fractionInWords(share: number): string {
  const distance = ([value]: (typeof fractions)[number]): number => Math.abs(value - share);
  const nearest = fractions.toSorted((a, b) => distance(a) - distance(b))[0]!;
  const fits = distance(nearest) <= 0.25 * Math.min(nearest[0], 1 - nearest[0]);
  return `about ${fits ? nearest[1] : shareInWords(share)}`;
}

/** For charts and tables: `33% (partition 7)`, or `all`. */
export function affectedBy({ partial }: Outage): string {
  if (!partial) return "all";
  const { share, totalMs, byKey, clients } = partial;
  if (totalMs !== undefined) return `all for ${roughTime(totalMs)}, ${shareInWords(share)} overall`;
  if (byKey) return `${fractionInWords(share)} of the keys`;
  return `${shareInWords(share)}${clients ? ` (${listedInProse(clients, 5)})` : ""}`;
}
