/** Puts back what was in a map, in its order. It stays the same map object. */
export function refill<Thing>(now: Map<string, Thing>, whole: ReadonlyMap<string, Thing>): void {
  now.clear();
  for (const [key, thing] of whole) now.set(key, thing);
}
