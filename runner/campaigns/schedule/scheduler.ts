import { hostname } from "node:os";
import { exitCodes, ignoreError, messageOf, type Clock } from "../../core/index.ts";
import { outsideHours, type Calendar } from "../../planning/index.ts";
import { slotsAfter, type Recurring, type Slot } from "./slots.ts";
import type { StateFile } from "./state-file.ts";
import { decide, lookBackMs, stateOf, type OpenSlot } from "./state.ts";

/** The wall clock is checked at least this often: timers don't notice that it was set, or that the machine slept. */
const lookEveryMs = 30_000;
/** Smaller steps are routine clock corrections. */
const toleranceMs = 2_000;

/** The outcome of a slot's run; for a skipped slot, `exit` is the refusal's code, if that should count as a failure. */
export type SlotEnd =
  | { readonly exit: number; readonly unhealthy?: string[] }
  | { readonly skipped: string; readonly exit?: number };

/** What a scheduler prints and records about its slots. */
export interface ScheduleWords {
  missed(slots: { readonly first: Slot; readonly last: Slot; readonly count: number }, why: string): string;
  readonly whyMissed: Readonly<Record<"down" | "overtaken" | "late", string>>;
  busyWith(slot: Slot): string;
  behindStopped(slot: Slot): string;
  tooLate(slot: Slot, nowMs: number): string;
  nothingDue(next: Slot | undefined): string;
  whyInterrupted(open: OpenSlot): string;
  interrupted(open: OpenSlot, why: string, todo: string): string;
  behind(lastAt: string): string;
  stepped(step: ClockStep): string;
  claimed(slot: Slot): string;
  ended(slot: Slot, exit: number): string;
  skipped(slot: Slot, why: string): string;
}

interface SchedulerInput {
  readonly recurring: readonly Recurring[];
  /** Windows and blackouts; none when left out. */
  readonly calendar?: Calendar;
  readonly state: StateFile;
  readonly clock: Clock;
  /** Stops the scheduler, once `run` has ended the current slot. */
  readonly stop: AbortSignal;
  /** Runs a claimed slot's drills, and records each start. Must end when `stop` aborts. */
  run(slot: Slot, stop: AbortSignal): Promise<SlotEnd>;
  /** For a slot whose scheduler died: its run, if it got that far, and what a human should do. */
  look(open: OpenSlot): Promise<{ readonly run?: string; readonly todo: string }>;
  note(text: string): void;
  /** Tells people of a slot that was missed, refused, or cut off. */
  notify?(slot: Pick<Slot, "key" | "of">, text: string): Promise<void>;
  readonly words: ScheduleWords;
  /** Exits once everything due has run, instead of waiting for the next slot; each entry runs at most once. */
  readonly once?: boolean | undefined;
}

/**
 * Runs each slot at most once: its claim is on disk before it starts, and a claimed slot is never run again. Slots run
 * one at a time. Those that can't start in time are recorded as missed, and only an entry's newest due slot is run.
 *
 * @returns the exit codes of the slots that were run or refused
 * @throws ExpectedError when the state can't be written
 */
export async function runSchedule(input: SchedulerInput): Promise<number[]> {
  const { recurring, state, clock, stop, note, words, once = false } = input;
  const exits: number[] = [];
  const step = watchClock(clock);
  const ran = new Set<string>();
  // With slots closer together than its drills take, something would always be due.
  const mayRun = ({ of }: Slot): boolean => !once || !ran.has(of);
  await start(input);
  let missedBecause = words.whyMissed.down;
  let stopped: { readonly slot: Slot; readonly atMs: number } | undefined;
  while (!stop.aborted) {
    const stepped = step();
    if (stepped) {
      const says = words.stepped(stepped);
      missedBecause = says;
      note(says);
      await state.append({ type: "clock", byMs: stepped.byMs, says });
    }
    const nowMs = clock.wall();
    const { missed, due, next } = decide(recurring, stateOf(state.records), nowMs);
    for (const { first, last, count, overtaken } of missed) {
      const why = overtaken ? words.whyMissed.overtaken : missedBecause;
      await state.append({ type: "missed", ...dueOf(last), count, first: timeOf(first.atMs), why });
      const says = words.missed({ first, last, count }, why);
      note(says);
      await input.notify?.(last, says);
    }
    missedBecause = words.whyMissed.late;
    const slot = due.find(mayRun);
    if (slot) {
      ran.add(slot.of);
      // Whoever stopped a slot doesn't expect the one that was queued behind it to start at once.
      if (stopped && slot.startMs <= stopped.atMs) {
        await skip(slot, words.behindStopped(stopped.slot), input);
        continue;
      }
      const end = await claimAndRun(slot, input);
      if (end !== undefined) exits.push(end);
      if (end === exitCodes.interrupted) stopped = { slot, atMs: clock.wall() };
      missedBecause = words.busyWith(slot);
      continue;
    }
    const startMs = next[0]?.startMs ?? Infinity;
    // `once` only waits out the jitter of a slot that is already due.
    if (once && !next.some((one) => one.atMs <= nowMs && mayRun(one))) {
      if (ran.size === 0) note(words.nothingDue(next[0]));
      break;
    }
    await ignoreError(() => stop.aborted, clock.sleep(Math.min(lookEveryMs, startMs - nowMs), stop));
  }
  await state.append({ type: "stopped", why: stop.aborted ? messageOf(stop.reason) : "no more slots due" });
  return exits;
}

async function start({ recurring, state, clock, look, note, notify, words, once }: SchedulerInput): Promise<void> {
  const before = stateOf(state.records);
  for (const open of before.open) {
    const { run, todo } = await look(open);
    const why = words.whyInterrupted(open);
    await state.append({ type: "interrupted", slot: open.claimed.slot, why, todo, run });
    const says = words.interrupted(open, why, todo);
    note(says);
    await notify?.({ key: open.claimed.slot, of: open.claimed.of }, says);
  }
  const nowMs = clock.wall();
  if (before.lastMs !== undefined && before.lastMs - nowMs > toleranceMs) {
    const says = words.behind(timeOf(before.lastMs));
    note(says);
    await state.append({ type: "clock", byMs: nowMs - before.lastMs, says });
  }
  const entries = recurring.map((one) => {
    const { name, cron, timeZone, jitterMs, lateMs } = one;
    // A scheduler started by a timer for the same slot comes up a little after it.
    const sinceMs = once ? nowMs - jitterMs - lateMs : nowMs;
    // With a new state, nobody knows whether earlier slots were meant to run, so they don't count as missed.
    const last = once && !before.seen.has(name) ? lastBefore(one, nowMs) : undefined;
    if (last && last.atMs <= sinceMs) note(words.tooLate(last, nowMs));
    return { name, cron, timeZone, jitterMs, lateMs, since: timeOf(Math.max(sinceMs, (last?.atMs ?? 0) - 1_000)) };
  });
  await state.append({ type: "started", pid: process.pid, host: hostname(), entries });
}

async function claimAndRun(slot: Slot, input: SchedulerInput): Promise<number | undefined> {
  const { calendar = {}, state, clock, stop, note, notify, words, run } = input;
  const outside = outsideHours(calendar, { wallMs: clock.wall(), takesMs: 0 });
  if (outside.length > 0) {
    await skip(slot, outside.join("; "), input);
    return undefined;
  }
  await state.append({ type: "claimed", ...dueOf(slot), asked: slot.asked });
  note(words.claimed(slot));
  const end = await run(slot, stop);
  if ("skipped" in end) {
    await skip(slot, end.skipped, input);
    if (end.exit !== undefined) await notify?.(slot, words.skipped(slot, end.skipped));
    return end.exit;
  }
  await state.append({ type: "ended", slot: slot.key, ...end });
  note(words.ended(slot, end.exit));
  return end.exit;
}

async function skip(slot: Slot, why: string, { state, note, words }: SchedulerInput): Promise<void> {
  await state.append({ type: "skipped", ...dueOf(slot), why });
  note(words.skipped(slot, why));
}

function lastBefore(recurring: Recurring, nowMs: number): Slot | undefined {
  // Short spans first: a week can have ten thousand slots.
  for (const spanMs of [3_600_000, 24 * 3_600_000, lookBackMs]) {
    let last: Slot | undefined;
    for (const slot of slotsAfter(recurring, nowMs - spanMs)) {
      if (slot.atMs > nowMs) break;
      last = slot;
    }
    if (last) return last;
  }
  return undefined;
}

function dueOf({ key, of, atMs }: Slot): { slot: string; of: string; due: string } {
  return { slot: key, of, due: timeOf(atMs) };
}

function timeOf(atMs: number): string {
  return new Date(atMs).toISOString();
}

interface ClockStep {
  /** By how much the clock was set, or for how long the machine slept. */
  readonly byMs: number;
  readonly slept: boolean;
}

/**
 * Returns a function that reports any clock step or sleep since its last call. A paused virtual machine can't detect
 * the pause: its clock is put forward afterwards, and that is what gets reported.
 */
function watchClock(clock: Pick<Clock, "now" | "wall" | "slept">): () => ClockStep | undefined {
  let aheadMs = clock.wall() - clock.now();
  let sleptMs = clock.slept();
  return () => {
    const nowAheadMs = clock.wall() - clock.now();
    const byMs = Math.round(nowAheadMs - aheadMs);
    const asleepMs = Math.round(clock.slept() - sleptMs);
    // Gradual slewing must not add up to a step.
    aheadMs = nowAheadMs;
    sleptMs += asleepMs;
    if (asleepMs >= toleranceMs) return { byMs: asleepMs, slept: true };
    if (Math.abs(byMs) < toleranceMs) return undefined;
    return { byMs, slept: false };
  };
}
