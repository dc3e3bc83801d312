import type { Problem } from "./problem.ts";
import { emptyStore } from "./settle.ts";

/**
 * Consecutive revisions that no operation is known to have made: those after `lo`, up to `hi`. They belong to open
 * operations, or to others' writes on other keys.
 */
export interface Gap {
  readonly lo: number;
  readonly hi: number;
  /** The index in the problem's order of the first item after it. */
  readonly position: number;
}

/** The gaps in ascending order. They are split so that an open operation may have all revisions of a gap, or none. */
export function findGaps({ order, about, sees, open }: Problem): Gap[] {
  const bases = Float64Array.from(open, ({ base }) => base).sort();
  const gaps: Gap[] = [];
  if (bases.length === 0) return gaps;
  let lo = Math.max(emptyStore, bases[0]!);
  let next = 0;
  for (let position = 0; position < order.length; position += 1) {
    const item = order[position]!;
    const last = sees[item] === 1 ? about[item]! : about[item]! - 1;
    while (lo < last) {
      while (next < bases.length && bases[next]! <= lo) next += 1;
      const hi = Math.min(last, bases[next] ?? Infinity);
      gaps.push({ lo, hi, position });
      lo = hi;
    }
    lo = Math.max(lo, about[item]!);
  }
  return gaps;
}

/**
 * Whether each operation can get a revision of its own in the gap, keeping the order of each list. This is unit-length
 * scheduling with release times and deadlines: once the bounds agree with the order, earliest deadline first finds a
 * schedule if there is one.
 *
 * @param lists for each operation the revision that it must have, or 0 if any will do
 */
export function hasRoom(gap: Gap, lists: readonly (readonly number[])[]): boolean {
  const all = lists.flatMap((list) => {
    const own = list.map((revision) => ({ lo: revision || gap.lo + 1, hi: revision || gap.hi }));
    for (let index = 1; index < own.length; index += 1)
      own[index]!.lo = Math.max(own[index]!.lo, own[index - 1]!.lo + 1);
    for (let index = own.length - 2; index >= 0; index -= 1)
      own[index]!.hi = Math.min(own[index]!.hi, own[index + 1]!.hi - 1);
    return own;
  });
  all.sort((a, b) => a.hi - b.hi);
  for (let revision = 0; all.length > 0; revision += 1) {
    revision = Math.max(revision, Math.min(...all.map(({ lo }) => lo)));
    const urgent = all.findIndex(({ lo }) => lo <= revision);
    if (all[urgent]!.hi < revision) return false;
    all.splice(urgent, 1);
  }
  return true;
}
