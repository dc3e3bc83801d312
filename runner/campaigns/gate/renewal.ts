import { differences, fewestRuns, tolerance, type Difference } from "../statistics/differences.ts";
import { otherPlatform, type DrillBaseline } from "./baseline.ts";

/** The recommended number of repeats for a gate: a baseline that is too small for it is useless. */
const usualRepeats = 10;

/** Why these runs shouldn't become the baseline. */
export interface Objections {
  /** How many runs were broken or inconclusive, and out of how many. */
  readonly notHeld: { readonly count: number; readonly of: number } | null;
  /** The times that are slower than in the baseline before. */
  readonly slower: readonly {
    readonly slo: string;
    readonly of: string;
    readonly runs: number;
    readonly difference: Difference;
  }[];
  /** With so few runs a gate of the usual size could not detect a slowdown. */
  readonly tooFew: boolean;
}

/**
 * Objections to a new baseline. A baseline defines what is good: accepted silently, a slowdown becomes the new normal.
 *
 * @param next made of the runs that held
 * @param ran how many there were, with those that did not
 * @param before what the baseline says now
 */
export function objectionsTo(next: DrillBaseline, ran: number, before: DrillBaseline | undefined): Objections {
  const comparable = before?.measure === next.measure && otherPlatform(before, next) === undefined;
  const named = Object.entries(next.times).flatMap(([slo, parts]) =>
    Object.entries(parts).flatMap(([of, now]) => {
      const was = comparable ? before.times[slo]?.[of] : undefined;
      return was
        ? [
            {
              slo,
              of,
              runs: now.ms.length,
              pair: {
                now: { values: now.ms, plusMinus: now.plusMinusMs },
                before: { values: was.ms, plusMinus: was.plusMinusMs },
                tolerated: tolerance,
              },
            },
          ]
        : [];
    }),
  );
  const found = differences(named.map(({ pair }) => pair));
  const times = Object.values(next.times).reduce((sum, parts) => sum + Object.keys(parts).length, 0);
  return {
    notHeld: next.runs < ran ? { count: ran - next.runs, of: ran } : null,
    slower: named.flatMap(({ slo, of, runs }, index) =>
      found[index]!.finding === "slower" ? [{ slo, of, runs, difference: found[index]! }] : [],
    ),
    tooFew: times > 0 && (fewestRuns(next.runs, times) ?? Infinity) > usualRepeats,
  };
}
