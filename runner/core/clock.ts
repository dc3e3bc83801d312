import { uptime } from "node:os";
import { firstWhere } from "./answer.ts";

interface TimeSources {
  /** Can't be set. On Linux it pauses while the machine sleeps. */
  monotonicMs(): number;
  /** UTC. It jumps after a sleep, and also when someone sets it. */
  wallMs(): number;
  /** The time since boot, including sleep. Can't be set, and is slower to read. */
  upMs(): number;
}

/** If wall-clock and monotonic time diverge by this much, check why. */
const noticedMs = 250;
/** Smaller differences are noise, as some sources count whole seconds. Short sleeps add up until they exceed this. */
const shortestSleepMs = 1_500;

/**
 * Monotonic time that keeps running while the machine sleeps, so that deadlines survive a closed laptop. Setting the
 * wall clock changes nothing: a jump is only the cue to read the uptime, which can't be set.
 */
export function countSleep({ monotonicMs, wallMs, upMs }: TimeSources): { now(): number; slept(): number } {
  // The order of the readings, here and below, keeps a stall between two of them from counting as sleep.
  const startMs = monotonicMs();
  const upAheadMs = upMs() - startMs;
  let wallAheadMs = wallMs() - monotonicMs();
  let sleptMs = 0;
  const now = (): number => {
    const awakeMs = monotonicMs();
    const aheadMs = wallMs() - awakeMs;
    if (Math.abs(aheadMs - wallAheadMs) > noticedMs) {
      wallAheadMs = aheadMs;
      const soFarMs = upMs() - monotonicMs() - upAheadMs;
      if (soFarMs - sleptMs > shortestSleepMs) sleptMs = soFarMs;
    }
    return awakeMs + sleptMs;
  };
  return {
    now,
    slept() {
      now();
      return sleptMs;
    },
  };
}

/** Injected time: the engine never reads the system clock directly. All times are in milliseconds. */
export interface Clock {
  /**
   * Monotonic and fractional, from an arbitrary origin. It keeps running while the machine sleeps, and can't be set.
   */
  now(): number;
  /** UTC, milliseconds since 1970. */
  wall(): number;
  slept(): number;
  /**
   * Resolves after `durationMs` (at once when it isn't positive).
   *
   * @throws the signal's reason when `signal` aborts first
   */
  sleep(durationMs: number, signal?: AbortSignal): Promise<void>;
  /** Calls `task` once at `atMs` on {@link now}, or as soon as possible after. Returns a function that cancels it. */
  schedule(atMs: number, task: () => void): () => void;
}

const machine = countSleep({
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  upMs: () => uptime() * 1_000,
});
/**
 * Node's timers pause while the machine sleeps, so a longer timer checks the time this often, and is at most this late.
 */
const lookEveryMs = 1_000;

function schedule(atMs: number, task: () => void): () => void {
  let timer: NodeJS.Timeout;
  const wait = (): void => {
    const leftMs = atMs - machine.now();
    timer = leftMs > lookEveryMs ? setTimeout(wait, lookEveryMs) : setTimeout(task, Math.max(0, leftMs));
  };
  wait();
  return () => clearTimeout(timer);
}

export const realClock: Clock = {
  now: machine.now,
  wall: () => Date.now(),
  slept: machine.slept,
  async sleep(durationMs, signal) {
    signal?.throwIfAborted();
    if (durationMs <= 0) return;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onAbort = (): void => reject(signal?.reason);
    const takeBack = schedule(machine.now() + durationMs, resolve);
    signal?.addEventListener("abort", onAbort, { once: true });
    try {
      await promise;
    } finally {
      takeBack();
      signal?.removeEventListener("abort", onAbort);
    }
  },
  schedule,
};

/**
 * Runs `work` with a signal that aborts after `deadlineMs` or when `stop` does, and abandons it then even if it ignores
 * the signal.
 *
 * @throws DeadlineExceeded on timeout; the reason of `stop`; whatever `work` throws before that
 */
export async function withDeadline<T>(
  clock: Clock,
  deadlineMs: number,
  what: string,
  work: (signal: AbortSignal) => Promise<T>,
  stop?: AbortSignal,
): Promise<T> {
  stop?.throwIfAborted();
  const controller = new AbortController();
  const { promise: givenUp, reject } = Promise.withResolvers<never>();
  const giveUp = (reason: unknown): void => {
    reject(reason);
    controller.abort(reason);
  };
  const onStop = (): void => giveUp(stop?.reason);
  const takeBack = clock.schedule(clock.now() + deadlineMs, () => giveUp(new DeadlineExceeded(what, deadlineMs)));
  stop?.addEventListener("abort", onStop, { once: true });
  try {
    return await Promise.race([work(controller.signal), givenUp]);
  } finally {
    takeBack();
    stop?.removeEventListener("abort", onStop);
  }
}

export class DeadlineExceeded extends Error {
  override readonly name = "DeadlineExceeded";
  constructor(what: string, deadlineMs: number) {
    super(`${what}: no answer within ${Math.round(deadlineMs)} ms`);
  }
}

/** A timer later than this was delayed by its own process, so incoming data is still unread. */
const lateMs = 5;

/**
 * Calls `task` at `atMs`, like {@link Clock.schedule}, but after a stall only once the sockets have been read: Node
 * runs timers first, and would mistake a waiting answer for silence.
 *
 * @returns a function that cancels it
 */
export function scheduleOnceRead(clock: Clock, atMs: number, task: () => void): () => void {
  let takeBack = clock.schedule(atMs, () => {
    if (clock.now() - atMs <= lateMs) task();
    else takeBack = clock.schedule(clock.now() + lateMs, task);
  });
  return () => takeBack();
}

/** Runs a task at once, and again `everyMs` after each time, until the returned function is called. */
export function repeatEvery(clock: Clock, everyMs: number, task: () => void): () => void {
  let cancel: () => void;
  const tick = (): void => {
    task();
    cancel = clock.schedule(clock.now() + everyMs, tick);
  };
  tick();
  return () => cancel();
}

/**
 * How much longer than a check its underlying calls may take. Their own deadlines don't allow for stalls, so they must
 * not expire first.
 */
export const slackMs = 1000;

/**
 * Runs `act` on each item, a few at a time. Nothing new is started after a failure.
 *
 * @returns the failures: there may be several if others were in progress
 */
export async function forEachConcurrently<T extends object>(
  all: readonly T[],
  most: number,
  act: (one: T) => Promise<void>,
): Promise<unknown[]> {
  const waiting = [...all];
  const failures: unknown[] = [];
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next && failures.length === 0; next = waiting.shift())
      await act(next).catch((error: unknown) => failures.push(error));
  };
  await Promise.all(Array.from({ length: most }, work));
  return failures;
}

/**
 * The pause before the next poll grows with the time waited: a delay of seconds is noticed at once, and one of minutes
 * costs few calls.
 */
export function pauseMs(sinceMs: number, clock: Clock): number {
  return Math.min(5_000, Math.max(300, (clock.now() - sinceMs) / 20));
}

/** Local time in a time zone: `2026-10-25T01:30`. Sorts chronologically as text. */
export type WallTime = string;

const minuteMs = 60_000;
const dayMs = 24 * 60 * minuteMs;
const formats = new Map<string, Intl.DateTimeFormat>();

/** The local time in an IANA time zone at a Unix time. */
export function wallTimeAt(timeZone: string, atMs: number): WallTime {
  const parts = Object.fromEntries(
    formatOf(timeZone)
      .formatToParts(atMs)
      .map(({ type, value }) => [type, value]),
  );
  return `${parts["year"]}-${parts["month"]}-${parts["day"]}T${parts["hour"]}:${parts["minute"]}`;
}

export interface Moment {
  /**
   * Its first occurrence; if it is skipped, the moment when the clocks go forward past it. UTC, milliseconds since
   * 1970.
   */
  readonly atMs: number;
  readonly comes: "once" | "twice" | "never";
}

/** When this local time occurs in a time zone. */
export function momentOf(timeZone: string, wall: WallTime): Moment {
  const asUtcMs = utcOf(wall);
  // The UTC offset is that of the day before or the day after: no zone changes twice within that time.
  const offsets = [-dayMs, dayMs].map((aside) => offsetAt(timeZone, asUtcMs + aside));
  const candidates = [...new Set(offsets.map((offsetMs) => asUtcMs - offsetMs))].sort((a, b) => a - b);
  const shown = candidates.filter((atMs) => wallTimeAt(timeZone, atMs) === wall);
  if (shown[0] !== undefined) return { atMs: shown[0], comes: shown.length > 1 ? "twice" : "once" };
  return { atMs: firstPast(timeZone, wall, candidates[0]! - minuteMs, candidates.at(-1)! + minuteMs), comes: "never" };
}

/** How far a time zone is ahead of UTC at a given moment, in milliseconds. */
export function offsetAt(timeZone: string, atMs: number): number {
  return utcOf(wallTimeAt(timeZone, atMs)) - Math.floor(atMs / minuteMs) * minuteMs;
}

/** A local time read as if it were UTC, in milliseconds since 1970. */
export function utcOf(wall: WallTime): number {
  return Date.parse(`${wall}:00Z`);
}

/** The first full minute at which the local time is past this one; it is known to be by `afterMs`. */
function firstPast(timeZone: string, wall: WallTime, beforeMs: number, afterMs: number): number {
  const [first, last] = [Math.floor(beforeMs / minuteMs) + 1, Math.ceil(afterMs / minuteMs)];
  return (
    (first + firstWhere(last - first, (later) => wallTimeAt(timeZone, (first + later) * minuteMs) > wall)) * minuteMs
  );
}

function formatOf(timeZone: string): Intl.DateTimeFormat {
  const known = formats.get(timeZone);
  if (known) return known;
  const format = new Intl.DateTimeFormat("en-US-u-ca-gregory-nu-latn", {
    timeZone,
    year: "numeric",
    month: "2-digit",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
  });
  formats.set(timeZone, format);
  return format;
}

/** Fails only once every call has ended, so that none overtakes the undo. */
export async function allFinished<T>(calls: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(calls);
  return Promise.all(calls);
}
