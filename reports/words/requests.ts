import { time } from "../../runner/core/durations.ts";
import type { JudgedLoad } from "../../runner/judging/index.ts";

/** A load's endpoint in one name: `shop/read`, `shop/read, copied to http://shop-next`. */
export function loadName({ load, endpoint, copiedTo }: Pick<JudgedLoad, "load" | "endpoint" | "copiedTo">): string {
  return `${load}/${endpoint}${copiedTo === undefined ? "" : `, copied to ${copiedTo}`}`;
}

export const notSent = "skipped or unobserved";

/** What the charts of requests show, for those who can't see them. */
export const chartWords = {
  slowdown: (factor: string, p50: number, usualMs: number) =>
    `the median answer took up to ${factor} as long as before the fault, ${time(p50)} instead of ${time(usualMs)}`,
  rate: ({ due, perSecond, answered, failed }: { due: number; perSecond: string; answered: number; failed: number }) =>
    `${due} due, ${perSecond} a second at most; ${answered} answered, ${failed} failed`,
  latencies: (usualMs: number, slowestMs: number) =>
    `p50 usually ${time(usualMs)}, the slowest that succeeded ${time(slowestMs)}`,
  streams: (shown: number, all: number) =>
    `requests of ${shown < all ? `the ${shown} that were down longest` : `each of the ${shown}`}`,
};
