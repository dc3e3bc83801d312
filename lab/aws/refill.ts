/** Restores a map's entries in order, in place. */
export function refill<Thing>(now: Map<string, Thing>, whole: ReadonlyMap<string, Thing>): void {
  now.clear();
  for (const [key, thing] of whole) now.set(key, thing);
}
