import { stalledMs } from "../presence.ts";
import type { EventHistory } from "../run-history.ts";
import type { SloInput } from "../slo/finding.ts";
import { quantileOf, type Told } from "../slo/quantiles.ts";
import { firstArrivals, isOnItsWay } from "./fates.ts";

/**
 * From when each acknowledged event was sent until it was read back. While the harness stalled, one may have lain there
 * unread. What has not arrived took at least until reading ended.
 */
export function deliveries(
  events: EventHistory,
  { window, blind }: Pick<SloInput, "window" | "blind">,
): Told | undefined {
  const { sentMs, ackedMs, ended } = events;
  const first = firstArrivals(events);
  const fastest: number[] = [];
  const slowest: number[] = [];
  let missing = 0;
  for (const [n, acked] of ackedMs.entries()) {
    const sent = sentMs[n];
    if (acked === undefined || acked === Infinity || sent === undefined || !isOnItsWay(events, first, n, window))
      continue;
    const came = first[n];
    if (came === undefined) missing += 1;
    slowest.push(came === undefined ? Infinity : came - sent);
    fastest.push(
      came === undefined
        ? Math.max(0, (ended?.readUntilMs ?? sent) - sent)
        : Math.max(0, came - sent - stalledMs(blind, sent, came)),
    );
  }
  if (slowest.length === missing) return undefined;
  const [fast, slow] = [Float64Array.from(fastest).sort(), Float64Array.from(slowest).sort()];
  return {
    quantile: (q) => ({ min: quantileOf(fast, 0, 0, q), max: quantileOf(slow, 0, 0, q) }),
    among: () => ({ counts: "events", of: slowest.length, unknown: missing }),
  };
}
