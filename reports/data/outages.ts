import type { Outage, RunFacts } from "../../runner/judging/index.ts";

/** The outage that may have been the longest, as an SLO on the longest outage picks it. */
export function longestOutage(outages: readonly Outage[]): Outage | null {
  return outages.reduce<Outage | null>(
    (longest, outage) => (longest === null || outage.length.max > longest.length.max ? outage : longest),
    null,
  );
}

/** Leaves out the possible ones: late answers on a busy machine look like an outage too. */
export function certainOutages(outages: readonly Outage[]): Outage[] {
  return outages.filter(({ length }) => length.min > 0);
}

export function areOnlyStalls(outages: readonly Outage[]): boolean {
  return outages.length > 0 && outages.every(({ late }) => late);
}

/** The longest failure that was over when the measurement of other people's work began. */
export function longestEarlyOutage({
  measured,
  probes,
}: Pick<RunFacts, "measured" | "probes">): (Outage & { stream: string }) | undefined {
  if (measured?.of !== "others") return undefined;
  return probes
    .flatMap(({ streams }) => streams)
    .flatMap(({ name, outages }) => certainOutages(outages).map((outage) => ({ ...outage, stream: name })))
    .filter(({ end, late }) => !late && end !== null && end.min <= 0)
    .toSorted((a, b) => b.lengthMs - a.lengthMs)[0];
}
