import type { ObservationColumns } from "./observation-columns.ts";
import type { Outages } from "./outages.ts";
import type { Stall } from "./presence.ts";

/** What is hidden for no longer, in an outage of this length, is too short to make two of it. */
export function negligibleMs(lengthMs: number, toleratedMs: number): number {
  return Math.min(toleratedMs, lengthMs / 10);
}

/**
 * Counts only downtime that was observed: where nothing is known between two refusals, the service may have been back.
 * Such an outage was at least as long as the longest part of it that was seen.
 *
 * @param observations those that the outages were found in
 * @param toleratedMs the longest stretch without anything known that is still no lack of data; an answer that is
 *   missing in a short outage may hide that it was two
 */
export function onlyWhatWasSeen<T extends Outages>(found: T, observations: ObservationColumns, toleratedMs: number): T {
  if (found.outages.length === 0) return found;
  const gaps: Stall[] = [];
  let from = Infinity;
  let isAnswerMissing = false;
  observations.each((start, _end, value) => {
    if (value === "unknown") {
      isAnswerMissing = true;
      return;
    }
    if (start > from && (isAnswerMissing || start - from > toleratedMs)) gaps.push({ from, to: start });
    from = start;
    isAnswerMissing = false;
  });
  if (gaps.length === 0) return found;
  let next = 0;
  const outages = found.outages.map((outage) => {
    const { start, end, length } = outage;
    const until = end?.min ?? start.max + length.min;
    const shortMs = negligibleMs(length.min, toleratedMs);
    while (next < gaps.length && gaps[next]!.to <= start.max) next += 1;
    let seenMs = 0;
    let since = start.max;
    for (let index = next; index < gaps.length && gaps[index]!.from < until; index += 1) {
      const gap = gaps[index]!;
      if (gap.to - gap.from <= shortMs) continue;
      seenMs = Math.max(seenMs, gap.from - since);
      since = gap.to;
    }
    seenMs = Math.max(seenMs, until - since);
    return seenMs < length.min ? { ...outage, length: { ...length, min: seenMs } } : outage;
  });
  return { ...found, outages };
}
