import { cronOf } from "../../../scenarios/cron.ts";
import { momentOf, seeded, seedFor, utcOf, wallTimeAt, type WallTime } from "../../core/index.ts";

/** A recurring entry of a schedule. */
export interface Recurring {
  readonly name: string;
  /** Five fields; see `cronProblem`. */
  readonly cron: string;
  /** The expression's time zone, from the IANA database. */
  readonly timeZone: string;
  /** Each run begins after a random delay of up to this much. */
  readonly jitterMs: number;
  /** How long after that it may still begin; then it is missed. */
  readonly lateMs: number;
}

/** One time at which something is to run. All times UTC, in milliseconds since 1970. */
export interface Slot {
  /** The same whenever it is worked out, on every machine: `weekly@2026-10-25T01:30[Europe/London]`. */
  readonly key: string;
  /** The name of its entry. */
  readonly of: string;
  /** What the clocks of its zone show then. */
  readonly wall: WallTime;
  readonly timeZone: string;
  readonly atMs: number;
  /** With the jitter, which the key draws. */
  readonly startMs: number;
  /** From when on it counts as missed. */
  readonly lateFromMs: number;
  /** The scheduled time, if the clocks skip it that day. */
  readonly asked?: WallTime;
}

/** Clocks are put forward or back by no more than this. */
const mostShiftMs = 3 * 3_600_000;

/**
 * The slots of one recurring thing after a moment, in order, without an end unless the expression has one. What counts
 * is local time. A time that occurs twice is one slot, the first; one that the clocks skip is due at the moment at
 * which they are put forward past it; slots that fall onto one moment are one.
 */
export function* slotsAfter(recurring: Recurring, afterMs: number): Generator<Slot, void> {
  const { cron, timeZone } = recurring;
  const expression = cronOf(cron);
  let shown: Date | null = new Date(utcOf(wallTimeAt(timeZone, afterMs)) - mostShiftMs);
  let lastMs = afterMs;
  for (;;) {
    shown = expression.nextRun(shown);
    if (!shown) return;
    const wall = shown.toISOString().slice(0, 16);
    const { atMs, comes } = momentOf(timeZone, wall);
    if (atMs <= lastMs) continue;
    lastMs = atMs;
    yield slotAt(recurring, atMs, comes === "never" ? wall : undefined);
  }
}

function slotAt({ name, timeZone, jitterMs, lateMs }: Recurring, atMs: number, asked: WallTime | undefined): Slot {
  const wall = wallTimeAt(timeZone, atMs);
  const key = `${name}@${wall}[${timeZone}]`;
  const startMs = atMs + Math.floor(seeded(seedFor(0, `jitter ${key}`)).next() * jitterMs);
  return {
    key,
    of: name,
    wall,
    timeZone,
    atMs,
    startMs,
    lateFromMs: startMs + lateMs,
    ...(asked === undefined ? {} : { asked }),
  };
}
