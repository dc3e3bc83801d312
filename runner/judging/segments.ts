import type { Value } from "../core/index.ts";
import type { JudgedStream, Outage } from "./judged-run.ts";
import type { StreamHistory } from "./run-history.ts";
import type { Window } from "./slo/finding.ts";

/** A chart can't show more than this, and the report would only grow. */
const maxSegments = 600;

export const badness = { good: 0, late: 1, partial: 1, unknown: 2, bad: 3 } as const;

interface Segment {
  fromMs: number;
  toMs: number;
  value: Value | "late" | "partial";
  why: string;
}

/** A stream's lane: its answers over time, with equal neighbours joined. It is never plain good during an outage. */
export function segmentsOf(stream: StreamHistory, everyMs: number): JudgedStream["segments"] {
  const joiner = joinerOf(everyMs, true);
  const range = stream.observations.range();
  for (let index = 0; index < range.size; index++)
    joiner.add(range.start[index]!, range.end[index]!, range.valueAt(index), range.whyAt(index));
  return downsampled(withOutages(joiner.segments, stream, everyMs), everyMs).map(({ value, ...rest }) => {
    if (value === "late") return { ...rest, value: "good", late: true };
    if (value === "partial") return { ...rest, value: "good", partial: true };
    const failure = value === "bad" && stream.failures?.get(rest.why);
    return { ...rest, value, ...(failure && { failure }) };
  });
}

/**
 * A check is drawn from its start, so one that waited out an outage and then succeeded would paint the outage as good.
 * An indirect probe doesn't wait: its good answers during an outage were out of date.
 */
function withOutages(segments: Segment[], stream: StreamHistory, everyMs: number): Segment[] {
  const spans = (stream.by?.own ?? stream).outages
    .map((outage) => ({ ...spanOf(outage, stream, everyMs), why: outage.why, isPartial: outage.partial }))
    .filter(({ fromMs, toMs }) => fromMs < toMs)
    .sort((a, b) => a.fromMs - b.fromMs);
  let next = 0;
  return segments.flatMap((segment) => {
    if (segment.value !== "good") return segment;
    const parts: Segment[] = [];
    let { fromMs } = segment;
    const addUntil = (toMs: number, change?: Partial<Segment>): void => {
      if (toMs <= fromMs) return;
      parts.push({ ...segment, ...change, fromMs, toMs });
      fromMs = toMs;
    };
    for (; next < spans.length && spans[next]!.fromMs < segment.toMs; next += 1) {
      const span = spans[next]!;
      addUntil(span.fromMs);
      addUntil(
        Math.min(span.toMs, segment.toMs),
        stream.indirect ? { value: "bad", why: span.why } : { value: span.isPartial ? "partial" : "late" },
      );
      if (span.toMs > segment.toMs) break;
    }
    addUntil(segment.toMs);
    return parts.length > 0 ? parts : segment;
  });
}

/** The certain part of an outage, widened to the checks that waited more than an interval for its end. */
function spanOf({ start, end, length }: Outage, { observations, indirect }: StreamHistory, everyMs: number): Window {
  let [fromMs, toMs] = [start.max, end?.min ?? start.max + length.min];
  if (end && !indirect)
    observations.each(
      (sentMs, answeredMs, value) => {
        if (value === "good" && answeredMs >= end.max) [fromMs, toMs] = [Math.min(fromMs, sentMs), end.max];
      },
      start.min,
      end.max - everyMs,
    );
  return { fromMs, toMs };
}

/** Segments too short to see are merged, and the worse value wins. */
function downsampled(joined: Segment[], everyMs: number): Segment[] {
  if (joined.length <= maxSegments) return joined;
  const values = join(joined, everyMs, false);
  if (values.length <= maxSegments) return values;
  const sliceMs = (values.at(-1)!.toMs - values[0]!.fromMs) / maxSegments;
  const coarse: Segment[] = [];
  for (const one of values) {
    const before = coarse.at(-1);
    if (before && one.toMs - before.fromMs < sliceMs) {
      const worse = badness[one.value] > badness[before.value] ? one : before;
      coarse[coarse.length - 1] = { ...worse, fromMs: before.fromMs, toMs: one.toMs };
    } else coarse.push(one);
  }
  return join(coarse, everyMs, false);
}

function join(segments: readonly Segment[], everyMs: number, byReason: boolean): Segment[] {
  const joiner = joinerOf(everyMs, byReason);
  for (const { fromMs, toMs, value, why } of segments) joiner.add(fromMs, toMs, value, why);
  return joiner.segments;
}

/** Takes segments sorted by start, and extends each to the start of the next unless there is a gap. */
function joinerOf(
  everyMs: number,
  byReason: boolean,
): { segments: Segment[]; add(fromMs: number, toMs: number, value: Segment["value"], why: string): void } {
  const segments: Segment[] = [];
  let last: Segment | undefined;
  return {
    segments,
    add(fromMs, toMs, value, why) {
      const before = last;
      // A slow check overlaps later ones, so only start times count.
      const follows = before !== undefined && fromMs - before.toMs <= 2.5 * everyMs;
      if (follows && before.value === value && (!byReason || before.why === why)) before.toMs = Math.max(fromMs, toMs);
      else {
        if (follows) before.toMs = fromMs;
        last = { fromMs, toMs, value, why };
        segments.push(last);
      }
    },
  };
}
