// A drill can't take all of a zone away: some things have not opted in, and schedulers don't know of the outage.
import { countText } from "./counts.ts";

export interface Count {
  readonly good: number;
  readonly unknown: number;
  /** They serve in a lost zone, and did so before, because no fault has hit them. */
  readonly spared?: number;
}

/** Nothing would replace what was spared, so it counts, but a service must not depend on it alone. */
export function withSpared({ good, unknown, spared = 0 }: Count): Count {
  return good > 0 ? { good: good + spared, unknown } : { good, unknown: unknown > 0 ? unknown + spared : 0 };
}

/**
 * Such as `0 of 2 ready outside the lost zone (1 needed)`.
 * @param all how many there should be, if `wanted` is only a threshold
 */
export function shortfallOf(count: Count, wanted: number, what: string, all = wanted): string {
  return mostServing(count, (most) => countText(most, wanted, whereServing(count, what), all));
}

/** States how many serve. Those whose state is unknown may serve too, so the number is then an upper limit. */
export function mostServing(count: Count, inWords: (most: number) => string): string {
  const { good, unknown } = withSpared(count);
  return `${unknown > 0 ? "at most " : ""}${inWords(good + unknown)}`;
}

/** Adds `outside the lost zone` to `what`, if all that is left is in that zone. */
export function whereServing({ good, spared }: Count, what: string): string {
  return good === 0 && spared ? `${what} outside the lost zone` : what;
}

/** @param what `tasks` */
export function servesInLostZone(what: string, zones: readonly string[]): string {
  return `it depends on ${what} in ${zones.join(" and ")}, which a real outage would take too`;
}
