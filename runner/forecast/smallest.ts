import { isLost, placeAsThing, zoneOf, type Place, type Thing } from "./failure.ts";

/** Failures of more things at once are beyond a forecast. */
export const mostAtOnce = 3;

/**
 * The minimal failures that leave fewer than `needs` of these places: every set of up to three things that does, and
 * has no subset that would.
 *
 * Each place is either lost, alone or with its zone, or spared, and at most `needs - 1` can be spared. So the search
 * has few branches, however many places there are.
 *
 * @param places one per replica; several may be the same
 * @returns a single empty set if there are already too few
 */
export function smallestFailures(places: readonly Place[], needs: number): Thing[][] {
  const found: Thing[][] = [];
  search(0, [], needs - 1);
  return withoutLarger(found);

  function search(from: number, things: readonly Thing[], maySpare: number): void {
    if (maySpare < 0) return;
    let next = from;
    while (next < places.length && isLost(places[next]!, things) === true) next += 1;
    const place = places[next];
    if (!place) {
      found.push([...things]);
      return;
    }
    if (things.length < mostAtOnce)
      for (const thing of [...zoneOf(place), placeAsThing(place)]) search(next + 1, [...things, thing], maySpare);
    search(next + 1, things, maySpare - 1);
  }
}

/** The same for several sets of places that each need that many: whatever takes down one takes down the service. */
export function smallestOfAny(sets: readonly (readonly Place[])[], needs: number): Thing[][] {
  return withoutLarger(sets.flatMap((places) => smallestFailures(places, needs)));
}

/** Removes duplicates, and sets that contain another. */
function withoutLarger(sets: readonly Thing[][]): Thing[][] {
  const keyOf = ({ kind, name }: Thing): string => `${kind} ${name}`;
  const bySize = sets.toSorted((a, b) => a.length - b.length);
  const kept: { readonly set: Thing[]; readonly keys: readonly string[] }[] = [];
  for (const set of bySize) {
    const keys = set.map(keyOf);
    if (!kept.some(({ keys: smaller }) => smaller.every((key) => keys.includes(key)))) kept.push({ set, keys });
  }
  return kept.map(({ set }) => set);
}
