import type { Clock } from "../../runner/core/clock.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";

/**
 * A process of the harness that can die or stand still at any moment: its timers don't run then, and no answer reaches
 * it.
 */
export interface SimulatedProcess {
  readonly clock: Clock;
  /** Settles once it is dead. */
  readonly died: Promise<"died">;
  isDead(): boolean;
  kill(): void;
  /** It stands still for so long; `asleep`: its whole machine does, and knows it. */
  freeze(forMs: number, asleep?: boolean): void;
  /** For what comes from outside: it never comes to a dead process. */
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
