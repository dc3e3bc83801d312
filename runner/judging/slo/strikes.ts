import type { FaultHistory } from "../run-history.ts";

/**
 * Faults that take their targets one by one, as a drain does, strike several times: after each there is as much time.
 * Strikes between which nothing could have come back for `stableForMs` are one.
 *
 * @returns faults by time; the first strike of each is the fault as it was given
 */
export function strikesOf(faults: readonly FaultHistory[], stableForMs: number): FaultHistory[] {
  return faults.flatMap((fault) => {
    const hits = [...fault.hits].sort(([, a], [, b]) => a.min - b.min);
    const strikes: (typeof hits)[] = [];
    let reachedMs = -Infinity;
    for (const hit of hits) {
      if (strikes.length === 0 || hit[1].min - reachedMs >= stableForMs) strikes.push([hit]);
      else strikes.at(-1)!.push(hit);
      reachedMs = Math.max(reachedMs, hit[1].max);
    }
    const later = strikes.slice(1).map((strike): FaultHistory => {
      const own = new Map(strike);
      return {
        ...fault,
        targets: fault.targets.filter(({ id }) => own.has(id)),
        hits: own,
        intentMs: strike[0]![1].min,
      };
    });
    return [fault, ...later];
  });
}
