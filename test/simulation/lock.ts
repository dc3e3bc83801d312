import type { LockRecord, LockStore } from "../../runner/recovery/lock/record.ts";
import type { SimulatedProcess } from "./process.ts";

/** A process that lives as long as this machine, and a number that none can have. */
const living = 1;
const dead = 99_999_999;

/**
 * The lock of the environment, on the machine where all processes of the harness run: each can tell whether another
 * lives.
 */
export class SimulatedLock {
  #held: LockRecord | undefined;
  #holder: SimulatedProcess | undefined;

  storeFor(process: SimulatedProcess): LockStore {
    const shown = (): LockRecord | undefined => {
      if (!this.#held || this.#holder === process) return this.#held;
      const { startTime: _startTime, ...record } = this.#held;
      return { ...record, pid: this.#holder!.isDead() ? dead : living };
    };
    return {
      where: "the lock",
      lookEveryMs: 1_000,
      read: async () => shown(),
      readHold: async () => undefined,
      setHold: async () => {},
      change: async (decide) => {
        const before = shown();
        const next = decide(before);
        if (next === before) return before;
        this.#held = next;
        this.#holder = process;
        return next;
      },
    };
  }
}
