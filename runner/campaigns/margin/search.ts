/**
 * The search for the edge: the value at which half of all runs break.
 *
 * It keeps a probability for every position of the edge and every amount of noise, updates them with each run (Bayes),
 * and runs next where the edge is as likely to be above as below (probabilistic bisection). Without noise that is a
 * binary search. With noise no single run rules anything out, so runs are repeated near the edge.
 */

export type Result = "held" | "broken" | "inconclusive";

/** How often the interval contains the edge, at least. test/runner/campaigns/margin/search.test.ts measures it. */
export const confidence = 0.95;
/** That holds while the edge moves from run to run by up to this share of its value (one standard deviation). */
export const mostNoise = 0.1;

const noises = [
  { deviation: 0.005, prior: 0.3 },
  { deviation: 0.04, prior: 0.3 },
  { deviation: mostNoise, prior: 0.4 },
];
/** The chance that a run comes out either way for a reason that has nothing to do with the value. */
const fluke = 0.003;
/**
 * The probability left outside each end of the interval. It is less than half of 5%, because the confidence has to hold
 * for the worst noise, not only on average.
 */
const tail = 0.012;
/** An interval whose ends are this close is not worth another run. */
const closeEnough = 1.1;
/** Positions of the edge are this far apart at most, on a logarithmic scale, and reach this far beyond the range. */
const grid = { step: 0.02, beyond: 0.6 };

/** Null where the runs so far don't support that end. */
export interface Interval {
  /** The edge is above this value, a run at least as high has held, and none this low has broken. */
  readonly holdsUpTo: number | null;
  /** The edge is below this value, a run at least as low has broken, and none this high has held. */
  readonly breaksFrom: number | null;
}

export interface Search {
  record(value: number, result: Result): void;
  interval(): Interval;
  /** The value that tells the most; undefined once the edge is known, or known to lie outside the range. */
  next(): number | undefined;
}

/**
 * @param values those that may be run, in ascending order
 * @param proposed where the edge is expected. It is tried early, and has no weight in the result
 */
export function startSearch(values: readonly number[], proposed: readonly number[] = []): Search {
  const [lowest, highest] = [values[0]!, values.at(-1)!];
  const scale = (value: number): number => Math.log(lowest > 0 ? value : value + values[1]!);
  const cells = cellsAround(values.map(scale));
  const weights = noises.map(({ prior }) => Float64Array.from(cells, ({ width }) => prior * width));
  const runs: { value: number; result: Result }[] = [];
  const valuesOf = (wanted: Result): number[] => runs.flatMap(({ value, result }) => (result === wanted ? value : []));

  /** For each value, the probability that the edge is below it. */
  function chancesBelow(): number[] {
    const sums = Array.from({ length: values.length + 1 }, () => 0);
    let sum = 0;
    cells.forEach(({ gap }, index) => {
      for (const ofNoise of weights) sum += ofNoise[index]!;
      sums[gap] = sum;
    });
    return sums.slice(0, -1).map((below) => below / sum);
  }

  function intervalBy(below: readonly number[]): Interval {
    const [mostHeld, leastBroken] = [Math.max(...valuesOf("held")), Math.min(...valuesOf("broken"))];
    return {
      holdsUpTo: values.findLast((value, at) => below[at]! <= tail && value <= mostHeld && value < leastBroken) ?? null,
      breaksFrom:
        values.find((value, at) => below[at]! >= 1 - tail && value >= leastBroken && value > mostHeld) ?? null,
    };
  }

  return {
    record(value, result) {
      runs.push({ value, result });
      if (result === "inconclusive") return;
      const at = scale(value);
      noises.forEach(({ deviation }, noise) =>
        cells.forEach(({ edge }, index) => {
          // A logistic curve with this slope is within 1% of the normal distribution.
          const breaks = fluke + (1 - 2 * fluke) / (1 + Math.exp((1.702 * (edge - at)) / deviation));
          weights[noise]![index]! *= result === "broken" ? breaks : 1 - breaks;
        }),
      );
    },
    interval: () => intervalBy(chancesBelow()),
    next() {
      // The gentlest run comes first: it shows that the drill holds at all.
      if (runs.length === 0) return lowest;
      const below = chancesBelow();
      const { holdsUpTo, breaksFrom } = intervalBy(below);
      if (holdsUpTo === highest || breaksFrom === lowest) return undefined;
      if (holdsUpTo !== null && breaksFrom !== null)
        if (breaksFrom <= Math.max(holdsUpTo * closeEnough, values[values.indexOf(holdsUpTo) + 1]!)) return undefined;
      const untried = proposed.find((value) => runs.every((run) => run.value !== value));
      if (untried !== undefined && runs.every(({ result }) => result === "held")) return untried;
      // An inconclusive run may well be so again: step aside, first down and then up.
      const aside = valuesOf("inconclusive").length % 2 === 1 ? 0.2 : 0.8;
      const aim = runs.at(-1)!.result === "inconclusive" ? aside : 0.5;
      const distances = below.map((chance) => Math.abs(chance - aim));
      return values[distances.indexOf(Math.min(...distances))];
    },
  };
}

/** The possible positions of the edge. Gap n lies just below value n; the last is above all values. */
function cellsAround(points: readonly number[]): { edge: number; width: number; gap: number }[] {
  const ends = [points[0]! - grid.beyond, ...points, points.at(-1)! + grid.beyond];
  return ends.slice(1).flatMap((to, gap) => {
    const from = ends[gap]!;
    const length = Math.ceil((to - from) / grid.step);
    const width = (to - from) / length;
    return Array.from({ length }, (_, index) => ({ edge: from + (index + 0.5) * width, width, gap }));
  });
}
