import type { Forecast } from "../../runner/forecast/report.ts";
import type { Figure } from "../figures.ts";

type Service = Forecast["services"][number];

const claims = ["down", "cut off", "weaker", "fine"] as const;
type Claim = (typeof claims)[number];

export type Tally = Record<Claim, { right: number; all: number }> & { unknown: number };

export interface Claimed {
  readonly service: Pick<Service, "id">;
  readonly cell: { readonly state: Service["zones"][number]["state"]; readonly cutOff?: true };
}

export function newTally(): Tally {
  return {
    down: { right: 0, all: 0 },
    "cut off": { right: 0, all: 0 },
    weaker: { right: 0, all: 0 },
    fine: { right: 0, all: 0 },
    unknown: 0,
  };
}

/**
 * Counts a cell.
 * @param least working replicas after the failure
 * @returns what was wrong, if anything
 */
export function count(
  tally: Tally,
  { service: { id }, cell: { state, cutOff } }: Claimed,
  before: number,
  least: number,
): string | undefined {
  if (state === "unknown" && !cutOff) {
    tally.unknown += 1;
    return undefined;
  }
  const claim = cutOff ? "cut off" : (state as Claim);
  const was = least === 0 ? "down" : least < before ? "weaker" : "fine";
  const isRight = was === (cutOff ? "down" : state);
  tally[claim].all += 1;
  if (isRight) tally[claim].right += 1;
  return isRight ? undefined : `${id}: ${claim} was forecast, and ${least} of ${before} kept working`;
}

/** The minimum share that must be right, in percent: a false "fine" is the worst. */
const limits: Readonly<Record<Claim, number>> = { down: 95, "cut off": 95, weaker: 95, fine: 99 };

export function figuresOf(tally: Tally, where: string): Figure[] {
  return claims
    .filter((claim) => tally[claim].all > 0)
    .map((claim) => {
      const { right, all } = tally[claim];
      return {
        what: `cells that say ${claim} and were right, of ${all} ${where}`,
        measured: (100 * right) / all,
        limit: limits[claim],
        unit: "% of cells",
        atLeast: true,
      };
    });
}

export function tallyText(tally: Tally): string {
  return `${claims.map((claim) => `${claim} ${tally[claim].right} of ${tally[claim].all}`).join(", ")}; unknown: ${tally.unknown}`;
}
