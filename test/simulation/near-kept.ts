import { seeded, seedFor } from "../../runner/core/rng.ts";
import type { Chance } from "./chance.ts";
import { foundLives } from "./found.ts";
import type { Accident, DrawnLife } from "./life.ts";

const kept = foundLives().map(({ life }) => life);

/**
 * A kept life that belongs to a seed. One that is kept later takes its own share of the seeds, and leaves the others as
 * they are.
 */
function keptFor(seed: number): DrawnLife {
  const weigh = (life: DrawnLife): number => seeded(seedFor(seed, `near ${life.seed}`)).next();
  return kept.reduce((best, life) => (weigh(life) > weigh(best) ? life : best));
}

/** Where a mistake has been, others are near: a kept life in which all takes a little more or less time. */
export function drawNearKept(seed: number, chance: Chance): DrawnLife {
  const { platform, accidents, ...life } = keptFor(seed);
  const { cluster } = platform;
  return {
    ...life,
    seed,
    platform: { ...withOtherTimes(platform, chance), cluster: cluster && withOtherTimes(cluster, chance) },
    accidents: accidents.map((accident): Accident => withOtherTimes(accident, chance)),
  };
}

function withOtherTimes<T extends object>(part: T, chance: Chance): T {
  const other = ([key, value]: [string, unknown]): [string, unknown] => [
    key,
    typeof value === "number" && key.endsWith("Ms") ? Math.round((value * chance.between(80, 125)) / 100) : value,
  ];
  return Object.fromEntries(Object.entries(part).map(other)) as T;
}
