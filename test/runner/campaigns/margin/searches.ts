import { parseRange, valuesIn } from "../../../../runner/campaigns/margin/range.ts";
import { startSearch, type Result } from "../../../../runner/campaigns/margin/search.ts";
import { seeded } from "../../../../runner/core/rng.ts";

export function searched(range: string, resultAt: (value: number) => Result, proposed: number[] = []) {
  const search = startSearch(valuesIn(parseRange(`x=${range}`)), proposed);
  const tried: number[] = [];
  for (let value = search.next(); value !== undefined && tried.length < 12; value = search.next()) {
    tried.push(value);
    search.record(value, resultAt(value));
  }
  return { ...search.interval(), tried };
}

export const breaksFrom = (edge: number) => (value: number) => (value >= edge ? "broken" : "held");

/**
 * A thousand searches for an edge that moves by `noise` from run to run.
 * @returns how many intervals contain it, and the median ratio of their ends
 */
export function thousandSearches(range: string, noise: number, inconclusive = 0): { right: number; median: number } {
  const { from, to } = parseRange(`x=${range}`);
  const found = Array.from({ length: 1_000 }, (_, seed) => {
    const { next } = seeded(seed);
    const edge = from * (to / from) ** next();
    const normal = (): number => Math.sqrt(-2 * Math.log(1 - next())) * Math.cos(2 * Math.PI * next());
    const { holdsUpTo, breaksFrom: high } = searched(range, (value) =>
      next() < inconclusive ? "inconclusive" : breaksFrom(edge * Math.exp(noise * normal()))(value),
    );
    return { edge, low: holdsUpTo ?? 0, high: high ?? Infinity };
  });
  const right = found.filter(({ edge, low, high }) => low <= edge && edge <= high).length;
  const median = found.map(({ low, high }) => high / low).toSorted((a, b) => a - b)[500]!;
  return { right, median };
}
