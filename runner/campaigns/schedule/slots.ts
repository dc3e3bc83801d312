import { cronOf } from "../../../scenarios/cron.ts";
import type { Draw, GamedaySlot } from "../../../scenarios/gameday.ts";
import { settingTexts } from "../../../scenarios/values.ts";
import { momentOf, seeded, seedFor, utcOf, wallTimeAt, type WallTime } from "../../core/index.ts";
import { drawDrills, type Candidate } from "../gameday/draw.ts";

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

/** One scheduled run. Times are Unix time in milliseconds. */
export interface Slot {
  /** The same on every machine: `weekly@2026-10-25T01:30[Europe/London]`. */
  readonly key: string;
  readonly of: string;
  /** The local time in its zone. */
  readonly wall: WallTime;
  readonly timeZone: string;
  readonly atMs: number;
  /** Including the jitter, which is seeded by the key. */
  readonly startMs: number;
  /** When it counts as missed. */
  readonly lateFromMs: number;
  /** The scheduled time, if the clocks skip it that day. */
  readonly asked?: WallTime;
}

/** Clocks are put forward or back by no more than this. */
const mostShiftMs = 3 * 3_600_000;

/**
 * An entry's slots after a given time, in order, possibly without end. They follow local time: a time that occurs twice
 * runs at its first occurrence, a skipped one when the clocks go forward, and slots at the same moment are merged.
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
  return { key, of: name, wall, timeZone, atMs, startMs, lateFromMs: startMs + lateMs, ...(asked && { asked }) };
}

export interface SlotDrill {
  readonly drill: string;
  /** `name=value`, one for each parameter that is set. */
  readonly set: readonly string[];
  readonly undoEarly?: false | undefined;
  readonly seed: number;
}

/**
 * A slot's drills, in order. Its key seeds the draw, so a restart gives the same ones.
 *
 * @param named resolves a name in the file to one for the command line
 * @throws ExpectedError when a draw finds too few
 */
export function drillsOf(
  slot: Pick<Slot, "key">,
  spec: Pick<GamedaySlot, "drills" | "draw" | "undoEarly">,
  catalogue: readonly Candidate[],
  named: (drill: string) => string,
): SlotDrill[] {
  const chosen: NonNullable<GamedaySlot["drills"]> = spec.draw
    ? drawn(slot, spec.draw, catalogue).map((drill) => ({ drill }))
    : (spec.drills ?? []);
  return chosen.map(({ drill, set }, index) => ({
    drill: named(drill),
    set: settingTexts(set),
    ...(spec.undoEarly === false && { undoEarly: false }),
    seed: seedFor(index, `drill ${slot.key}`),
  }));
}

function drawn({ key }: Pick<Slot, "key">, draw: Draw, catalogue: readonly Candidate[]): string[] {
  const candidates = "tag" in draw.of ? catalogue : draw.of.drills.map((drill) => ({ drill, title: "", tags: [] }));
  return drawDrills(draw, candidates, seeded(seedFor(0, `draw ${key}`))).map(({ drill }) => drill);
}
