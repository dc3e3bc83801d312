import { cronOf } from "../../../scenarios/cron.ts";
import type { Draw, GamedaySlot } from "../../../scenarios/gameday.ts";
import { settingTexts } from "../../../scenarios/values.ts";
import { momentOf, seeded, seedFor, utcOf, wallTimeAt, type WallTime } from "../../core/index.ts";
import { drawDrills, type Candidate } from "../gameday/draw.ts";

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

/** A drill of a slot, as `firedrill run` is told. */
export interface SlotDrill {
  readonly drill: string;
  /** `name=value`, one for each parameter that is set. */
  readonly set: readonly string[];
  readonly seed: number;
}

/**
 * The drills of a slot, in order. Its key draws them and their seeds: the same after a restart.
 *
 * @param catalogue for a draw by tag
 * @param named a drill as the command line takes it, for one as the file names it
 * @throws ExpectedError when a draw finds too few
 */
export function drillsOf(
  slot: Pick<Slot, "key">,
  spec: Pick<GamedaySlot, "drills" | "draw">,
  catalogue: readonly Candidate[],
  named: (drill: string) => string,
): SlotDrill[] {
  const chosen: NonNullable<GamedaySlot["drills"]> = spec.draw
    ? drawn(slot, spec.draw, catalogue).map((drill) => ({ drill }))
    : (spec.drills ?? []);
  return chosen.map(({ drill, set }, index) => ({
    drill: named(drill),
    set: settingTexts(set),
    seed: seedFor(index, `drill ${slot.key}`),
  }));
}

function drawn({ key }: Pick<Slot, "key">, draw: Draw, catalogue: readonly Candidate[]): string[] {
  const candidates = "tag" in draw.of ? catalogue : draw.of.drills.map((drill) => ({ drill, title: "", tags: [] }));
  return drawDrills(draw, candidates, seeded(seedFor(0, `draw ${key}`))).map(({ drill }) => drill);
}
