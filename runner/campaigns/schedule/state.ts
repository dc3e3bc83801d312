import { z } from "zod";
import { slotsAfter, type Recurring, type Slot } from "./slots.ts";

const at = z.string();
const slot = z.string();
const exit = z.int();
/** A slot's entry, and when it is due; UTC. */
const due = { at, slot, of: z.string(), due: z.string() };

/** For `betweenKills`: the groups that a drill is about to hit or, once it has finished, did hit, and when. */
const hits = z.array(z.strictObject({ group: z.string(), at })).optional();

/** A line of a schedule's state. `at` is when it was written; all times UTC. */
export const recordSchema = z.discriminatedUnion("type", [
  /** A scheduler has started; `since`: from when the slots of a new entry count. */
  z.strictObject({
    type: z.literal("started"),
    at,
    pid: z.int(),
    host: z.string(),
    entries: z.array(
      z.strictObject({
        name: z.string(),
        cron: z.string(),
        timeZone: z.string(),
        jitterMs: z.number(),
        lateMs: z.number(),
        since: z.string(),
      }),
    ),
  }),
  z.strictObject({ type: z.literal("stopped"), at, why: z.string() }),
  z.strictObject({ type: z.literal("clock"), at, byMs: z.number(), says: z.string() }),
  /**
   * From this line on the slot is never run again, whatever happens. `asked`: the scheduled time, if the clocks skip it
   * that day.
   */
  z.strictObject({ type: z.literal("claimed"), ...due, asked: z.string().optional() }),
  /** One of its drills starts. `run`: its id; older records lack it. */
  z.strictObject({
    type: z.literal("begun"),
    at,
    slot,
    drill: z.string(),
    seed: z.int(),
    run: z.string().optional(),
    hits,
  }),
  /** `run`: its folder, if it got that far. */
  z.strictObject({
    type: z.literal("finished"),
    at,
    slot,
    drill: z.string(),
    exit,
    run: z.string().optional(),
    says: z.string().optional(),
    hits,
  }),
  /** `unhealthy`: what its last drill left so. No later slot starts until that has recovered. */
  z.strictObject({ type: z.literal("ended"), at, slot, exit, unhealthy: z.array(z.string()).optional() }),
  /** It was due, but nothing was run. */
  z.strictObject({ type: z.literal("skipped"), ...due, why: z.string() }),
  /** It was not run in time; with `count`, the last of that many, starting at `first`. */
  z.strictObject({ type: z.literal("missed"), ...due, count: z.int(), first: z.string(), why: z.string() }),
  /** It was claimed, but its scheduler died before it ended. */
  z.strictObject({
    type: z.literal("interrupted"),
    at,
    slot,
    why: z.string(),
    run: z.string().optional(),
    todo: z.string(),
  }),
]);

export type ScheduleRecord = z.output<typeof recordSchema>;
export type RecordOf<T extends ScheduleRecord["type"]> = Extract<ScheduleRecord, { type: T }>;

/** The state that a schedule's records add up to. Times are UTC, in milliseconds since 1970. */
interface ScheduleState {
  /** For each entry: its recurrence, and up to when its slots have been handled. */
  readonly seen: ReadonlyMap<string, { readonly recurs: string; readonly untilMs: number }>;
  /** Slots that were claimed: none of them is ever run again. */
  readonly claimed: ReadonlySet<string>;
  /** Claimed but not ended: its scheduler is running it, or has died. */
  readonly open: readonly OpenSlot[];
  /** The last drills that ended, by drill. */
  readonly last: ReadonlyMap<string, RecordOf<"finished">>;
  readonly started: RecordOf<"started"> | undefined;
  /** When the last line was written; undefined when there is none. */
  readonly lastMs: number | undefined;
}

export interface OpenSlot {
  readonly claimed: RecordOf<"claimed">;
  /** Its drill that started but didn't finish. */
  readonly begun: RecordOf<"begun"> | undefined;
}

/** Works out where a schedule stands. Pure. */
export function stateOf(records: readonly ScheduleRecord[]): ScheduleState {
  const seen = new Map<string, { recurs: string; untilMs: number }>();
  const claimed = new Set<string>();
  const open = new Map<string, OpenSlot>();
  const last = new Map<string, RecordOf<"finished">>();
  let started: RecordOf<"started"> | undefined;
  const look = (of: string, due: string): void => {
    const before = seen.get(of);
    if (before) seen.set(of, { ...before, untilMs: Math.max(before.untilMs, Date.parse(due)) });
  };
  for (const record of records) {
    switch (record.type) {
      case "started":
        for (const name of seen.keys()) if (!record.entries.some((entry) => entry.name === name)) seen.delete(name);
        for (const { name, cron, timeZone, since } of record.entries) {
          const recurs = `${cron} ${timeZone}`;
          if (seen.get(name)?.recurs !== recurs) seen.set(name, { recurs, untilMs: Date.parse(since) });
        }
        started = record;
        break;
      case "clock":
        // A period that repeats is examined again; what was claimed stays claimed.
        for (const [name, { recurs, untilMs }] of seen)
          seen.set(name, { recurs, untilMs: Math.min(untilMs, Date.parse(record.at)) });
        break;
      case "claimed":
        claimed.add(record.slot);
        open.set(record.slot, { claimed: record, begun: undefined });
        look(record.of, record.due);
        break;
      case "begun":
      case "finished": {
        const one = open.get(record.slot);
        if (one) open.set(record.slot, { ...one, begun: record.type === "begun" ? record : undefined });
        if (record.type === "finished") last.set(record.drill, record);
        break;
      }
      case "ended":
      case "interrupted":
        open.delete(record.slot);
        break;
      case "skipped":
      case "missed":
        open.delete(record.slot);
        look(record.of, record.due);
        break;
      case "stopped":
        break;
    }
  }
  const lastAt = records.at(-1)?.at;
  return {
    seen,
    claimed,
    open: [...open.values()],
    last,
    started,
    lastMs: lastAt === undefined ? undefined : Date.parse(lastAt),
  };
}

interface Missed {
  readonly first: Slot;
  readonly last: Slot;
  readonly count: number;
  /** A later slot of the same entry was already due: only that one is run. */
  readonly overtaken: boolean;
}

interface Decision {
  readonly missed: readonly Missed[];
  /** Slots that may start now, at most one per entry, earliest first. */
  readonly due: readonly Slot[];
  /** Each entry's next slot that isn't due yet, earliest first. */
  readonly next: readonly Slot[];
}

/** Older slots aren't counted one by one: a scheduler that was down for longer has missed them all. */
export const lookBackMs = 7 * 24 * 3_600_000;

/** What to do at a wall-clock time. Pure, so nothing depends on when the scheduler started, or how long it slept. */
export function decide(
  recurring: readonly Recurring[],
  { seen, claimed }: Pick<ScheduleState, "seen" | "claimed">,
  nowMs: number,
): Decision {
  const missed: Missed[] = [];
  const due: Slot[] = [];
  const next: Slot[] = [];
  for (const one of recurring) {
    const late: Slot[] = [];
    const ready: Slot[] = [];
    const untilMs = seen.get(one.name)?.untilMs ?? nowMs;
    for (const slot of slotsAfter(one, Math.max(untilMs, nowMs - lookBackMs))) {
      if (claimed.has(slot.key)) continue;
      if (slot.startMs > nowMs) {
        next.push(slot);
        break;
      }
      (slot.lateFromMs < nowMs ? late : ready).push(slot);
    }
    const newest = ready.pop();
    if (late.length > 0) missed.push({ first: late[0]!, last: late.at(-1)!, count: late.length, overtaken: false });
    if (ready.length > 0) missed.push({ first: ready[0]!, last: ready.at(-1)!, count: ready.length, overtaken: true });
    if (newest) due.push(newest);
  }
  const byStart = (a: Slot, b: Slot): number => a.startMs - b.startMs;
  return { missed, due: due.sort(byStart), next: next.sort(byStart) };
}
