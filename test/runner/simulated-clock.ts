import { setImmediate } from "node:timers";
import { setImmediate as turn, setTimeout as realPause } from "node:timers/promises";
import type { Clock } from "../../runner/core/clock.ts";

/** In real time, for files and sockets on a busy machine. */
const patienceMs = 20_000;
const manyTurns = 1_000;

interface Timer {
  readonly atMs: number;
  readonly order: number;
  task: (() => void) | undefined;
}

/** A clock that only moves when the test moves it, so that an hour of drill takes only as long as its code. */
export interface SimulatedClock extends Clock {
  /** Lets `durationMs` pass. Each due timer runs at its own time, and what it triggers runs to completion. */
  advance(durationMs: number): Promise<void>;
  /** Runs timers until `promise` settles. Throws when nothing is left that could settle it. */
  until<T>(promise: Promise<T>): Promise<T>;
  /** Stalls the process: time passes, but timers only run afterwards, late. */
  standStill(durationMs: number): void;
  /** Sets the wall clock forward, or back if negative; monotonic time is unaffected. */
  setWall(byMs: number): void;
  /** Suspends the machine: time passes, but timers only run afterwards, late. */
  suspend(durationMs: number): void;
}

/**
 * A deterministic clock: timers run in order of time, then of creation, with all promise callbacks in between.
 *
 * @param startMs the initial {@link Clock.now}
 * @param wallMs the initial {@link Clock.wall}: 2026-01-02T03:04:05.000Z
 * @param atOnce timers per turn of the event loop. More is much faster, for tests without files or sockets
 */
export function simulatedClock(startMs = 1_000, wallMs = Date.UTC(2026, 0, 2, 3, 4, 5), atOnce = 1): SimulatedClock {
  const timers: Timer[] = [];
  let nowMs = startMs;
  let order = 0;
  let wallAheadMs = wallMs - startMs;
  let sleptMs = 0;

  function schedule(atMs: number, task: () => void): () => void {
    const timer: Timer = { atMs, order: order++, task };
    push(timers, timer);
    return () => {
      timer.task = undefined;
    };
  }

  /** Runs the first timer that is due by `limitMs`, at its time. */
  function runNext(limitMs: number): boolean {
    while (timers[0] && !timers[0].task) pop(timers);
    const first = timers[0];
    if (!first || first.atMs > limitMs) return false;
    pop(timers);
    nowMs = Math.max(nowMs, first.atMs);
    first.task?.();
    return true;
  }

  /** Runs the next timers, each after the promise callbacks of the previous one; returns whether there were any. */
  function runSome(limitMs: number, isOver: () => boolean): Promise<boolean> {
    return new Promise((resolve, reject) => {
      let ranAny = false;
      const next = (): void => {
        try {
          if (!isOver() && runNext(limitMs)) ranAny = true;
        } catch (error) {
          reject(error);
        }
      };
      for (let one = 0; one < atOnce; one += 1) setImmediate(next);
      setImmediate(() => resolve(ranAny));
    });
  }

  return {
    now: () => nowMs,
    wall: () => nowMs + wallAheadMs,
    slept: () => sleptMs,
    schedule,
    async sleep(durationMs, signal) {
      signal?.throwIfAborted();
      if (durationMs <= 0) return;
      await new Promise<void>((resolve, reject) => {
        const onAbort = () => {
          takeBack();
          reject(signal?.reason);
        };
        const takeBack = schedule(nowMs + durationMs, () => {
          signal?.removeEventListener("abort", onAbort);
          resolve();
        });
        signal?.addEventListener("abort", onAbort, { once: true });
      });
    },
    async advance(durationMs) {
      const untilMs = nowMs + durationMs;
      await turn();
      while (await runSome(untilMs, () => false));
      nowMs = Math.max(nowMs, untilMs);
    },
    async until(promise) {
      let settled = false;
      const settle = () => {
        settled = true;
      };
      promise.then(settle, settle);
      await turn();
      let idleTurns = 0;
      let stuckAtMs = performance.now() + patienceMs;
      while (!settled) {
        if (await runSome(Number.POSITIVE_INFINITY, () => settled)) {
          idleTurns = 0;
          stuckAtMs = performance.now() + patienceMs;
          continue;
        }
        // Files and sockets take real time, so wait a while before calling this stuck.
        if (performance.now() > stuckAtMs)
          throw new Error("no timer is left, and what the test waits for has not come");
        idleTurns += 1;
        await (idleTurns < manyTurns ? turn() : realPause(1));
      }
      return await promise;
    },
    standStill(durationMs) {
      nowMs += durationMs;
    },
    setWall(byMs) {
      wallAheadMs += byMs;
    },
    suspend(durationMs) {
      nowMs += durationMs;
      sleptMs += durationMs;
    },
  };
}

function before(a: Timer, b: Timer): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** A binary heap: the earliest timer first. */
function push(heap: Timer[], timer: Timer): void {
  let index = heap.push(timer) - 1;
  while (index > 0) {
    const parent = (index - 1) >> 1;
    if (!before(timer, heap[parent]!)) break;
    heap[index] = heap[parent]!;
    index = parent;
  }
  heap[index] = timer;
}

function pop(heap: Timer[]): void {
  const last = heap.pop();
  if (!last || heap.length === 0) return;
  let index = 0;
  for (;;) {
    let child = 2 * index + 1;
    if (child >= heap.length) break;
    if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child++;
    if (!before(heap[child]!, last)) break;
    heap[index] = heap[child]!;
    index = child;
  }
  heap[index] = last;
}
