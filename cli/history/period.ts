import type { Filter } from "../../runner/campaigns/index.ts";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import { partsOfRunName, runStamp } from "../../runner/journal/index.ts";
import { isOnCalendar } from "../../scenarios/calendar.ts";
import { parseDuration } from "../../scenarios/duration.ts";

/** A date, a time, or how long ago: `2026-11-23`, `2026-11-23T10:00Z`, `7d`. A time without a zone is UTC. */
export function momentOf(option: string, text: string): number {
  const agoMs = parseDuration(text);
  if (agoMs !== undefined) return realClock.wall() - agoMs;
  const zoned = /T.*(?:Z|[+-]\d\d:?\d\d)$/.test(text) || !text.includes("T");
  const wallMs =
    /^\d{4}-\d\d-\d\d(?:T[\d:.]+(?:Z|[+-]\d\d:?\d\d)?)?$/.test(text) && isOnCalendar(text)
      ? Date.parse(zoned ? text : `${text}Z`)
      : Number.NaN;
  if (Number.isNaN(wallMs))
    throw new ExpectedError(
      `${option} is ${JSON.stringify(text)}; give a date (2026-11-23), a time (2026-11-23T10:00Z) or how long ago (7d)`,
    );
  return wallMs;
}

/** Filters by a run's name, to avoid reading long journals. Runs that were named by hand are always read. */
export function mayPass({ drill, sinceMs = -Infinity, untilMs = Infinity }: Filter): (folder: string) => boolean {
  return (folder) => {
    const parts = partsOfRunName(folder);
    if (!parts) return true;
    const { stamp, drill: named } = parts;
    // A name's time is rounded to the second, and precedes the journal's first entry.
    const soonEnough = untilMs === Infinity || stamp <= runStamp(untilMs);
    const lateEnough = sinceMs === -Infinity || stamp >= runStamp(sinceMs - 60_000);
    return (drill === undefined || named === drill) && soonEnough && lateEnough;
  };
}
