import type { VerifiedRun } from "../../journal/index.ts";
import type { DayFacts } from "../gameday/judge-day.ts";

/** A game day, summarised for an auditor. Plain data. */
export interface HeldDay {
  readonly day: string;
  readonly title: string;
  readonly environment: string;
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  readonly endedAt: string;
  readonly ledBy: readonly string[];
  /** All who led or answered. */
  readonly people: readonly string[];
  /** The runs of its drills. */
  readonly runs: readonly string[];
  /** Whether its journal is unmodified. */
  readonly record: VerifiedRun;
}

/** Pure. */
export function heldDay({ day, drills }: DayFacts, record: VerifiedRun): HeldDay {
  const { id, title, environment, startedAt, endedAt, ledBy, people } = day;
  return {
    day: id,
    title,
    environment,
    startedAt,
    endedAt,
    ledBy,
    people,
    runs: drills.flatMap(({ runId }) => runId ?? []),
    record,
  };
}
