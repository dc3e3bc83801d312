import type { Clock } from "../../runner/core/clock.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";

/** A harness process that can die or freeze at any moment; its timers then stop, and no answer reaches it. */
export interface SimulatedProcess {
  readonly clock: Clock;
  readonly died: Promise<"died">;
  isDead(): boolean;
  kill(): void;
  /** @param asleep its whole machine sleeps, and knows it */
  freeze(forMs: number, asleep?: boolean): void;
  /** Wraps an outside event, which never reaches a dead process. */
  hears<T>(answer: Promise<T>): Promise<T>;
}

export function startProcess(machine: SimulatedClock): SimulatedProcess {
  const { promise: died, resolve } = Promise.withResolvers<"died">();
  const never = new Promise<never>(() => {});
  let isDead = false;
  let frozenUntilMs = -Infinity;
  let sleptMs = 0;
  const hears = async <T>(answer: Promise<T>): Promise<T> => {
    try {
      const heard = await answer;
      if (frozenUntilMs > machine.now()) await machine.sleep(frozenUntilMs - machine.now());
      return isDead ? await never : heard;
    } catch (error) {
      if (isDead) return never;
      throw error;
    }
  };
  return {
    clock: {
      now: machine.now,
      wall: machine.wall,
      slept: () => sleptMs,
      schedule(atMs, task) {
        let takeBack = (): void => {};
        const fall = (): void => {
          if (isDead) return;
          if (frozenUntilMs > machine.now()) takeBack = machine.schedule(frozenUntilMs, fall);
          else task();
        };
        takeBack = machine.schedule(atMs, fall);
        return () => takeBack();
      },
      sleep: (durationMs, signal) => hears(machine.sleep(durationMs, signal)),
    },
    died,
    isDead: () => isDead,
    kill() {
      isDead = true;
      resolve("died");
    },
    freeze(forMs, asleep = false) {
      frozenUntilMs = Math.max(frozenUntilMs, machine.now() + forMs);
      if (asleep) sleptMs += forMs;
    },
    hears,
  };
}
