import type { Breach } from "./facts/run.ts";
import type { History } from "./run-history.ts";

/** All that a probe `separated` calls bad is a breach. Those after the first fault come first. */
export function breachesIn({ probes, faults }: Pick<History, "probes" | "faults">): Breach | undefined {
  const all = probes
    .filter(({ kind }) => kind === "separated")
    .flatMap(({ streams }) => streams)
    .flatMap(({ observations }) =>
      observations.toArray().flatMap(({ end, value, why }) => (value === "bad" ? [{ says: why, atMs: end }] : [])),
    )
    .sort((a, b) => a.atMs - b.atMs);
  const later = faults.length === 0 ? [] : all.filter(({ atMs }) => atMs >= 0);
  const counted = later.length > 0 ? later : all;
  return counted[0] && { ...counted[0], found: counted.length, afterFault: later.length > 0 };
}
