import { sum } from "../../runner/core/counts.ts";
import type { Outage, RunFacts, JudgedProbe } from "../../runner/judging/index.ts";
import { total } from "./probes.ts";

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

export interface ProbeFailures {
  /** The number of bad answers since the first fault. */
  readonly bad: number;
  /** The most that one of its streams had. */
  readonly outages: number;
  readonly longest: Outage | undefined;
  /** Some of its failures were too short to be part of an outage. */
  readonly isScattered: boolean;
  /** From its first bad answer to its last. */
  readonly spanMs: number;
}

/** What failed in a part of the run; by default, from the first fault on. */
export function failuresOf(probe: JudgedProbe, part = { fromMs: 0, toMs: Infinity }): ProbeFailures {
  // A failure shows an outage, however short. A late answer only does if it was certainly too late.
  const byStream = probe.streams.map(({ outages }) =>
    outages.filter(
      ({ start, end, length, late }) =>
        (end?.max ?? Infinity) > part.fromMs && start.min < part.toMs && (!late || length.min > 0),
    ),
  );
  const [longest] = byStream.flat().toSorted((a, b) => b.lengthMs - a.lengthMs);
  const outages = Math.max(0, ...byStream.map(({ length }) => length));
  const isScattered = probe.streams.some((stream) =>
    stream.segments.some(
      ({ value, fromMs, toMs }) =>
        value === "bad" &&
        toMs > 0 &&
        !stream.outages.some(({ start, end }) => start.min <= toMs && fromMs <= (end?.max ?? Infinity)),
    ),
  );
  const failing = probe.streams
    .flatMap(({ segments }) => segments)
    .filter(({ value, fromMs, toMs }) => value === "bad" && toMs > part.fromMs && fromMs < part.toMs);
  const firstMs = failing.reduce((first, { fromMs }) => Math.min(first, fromMs), Infinity);
  const spanMs = failing.reduce((span, { toMs }) => Math.max(span, toMs - Math.max(firstMs, part.fromMs)), 0);
  return { bad: total(probe, "bad"), outages, longest, isScattered, spanMs };
}

export function isHarmed({ bad, longest }: ProbeFailures): boolean {
  return bad > 0 || longest !== undefined;
}

/** A failure that was still going on at the probe's last check. An answer that is only overdue may yet be good. */
export function openOutage({ streams }: JudgedProbe): Outage | undefined {
  return streams.flatMap(({ outages }) => outages).find(({ end, late }) => !end && !late);
}

/** The streams that stand out by their failures since the first fault; empty unless they had most of them. */
export function mostHarmedStreams(probe: JudgedProbe): string[] {
  const all = probe.streams.map(({ name, bad, badBefore = 0 }) => ({ name, bad: bad - badBefore }));
  const most = Math.max(...all.map(({ bad }) => bad));
  const worst = all.filter(({ bad }) => bad > most / 4);
  return 2 * sum(worst.map(({ bad }) => bad)) > total(probe, "bad") ? worst.map(({ name }) => name) : [];
}
