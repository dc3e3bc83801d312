// The one protocol of all locks and holds. A place only has to read with a version, and write if that is unchanged.
import { ExpectedError } from "../../core/index.ts";

/** An attempt only fails if another writer succeeded, so this is how many may queue up at once. */
const maxAttempts = 50;

/** A value that several processes change. */
export interface Versioned<Value, Version> {
  readonly where: string;
  read(): Promise<{ readonly value: Value; readonly version: Version }>;
  /** @returns false if it no longer has that version */
  write(value: Value, version: Version): Promise<boolean>;
}

export interface Shared<Value> {
  read(this: void): Promise<Value>;
  /**
   * Atomically replaces the value with the result of `decide`, which is called again if somebody else changed it first.
   * Nothing is written if `decide` throws, or returns what it was given.
   *
   * @returns the new value
   * @throws ExpectedError when it can't be changed; what `decide` throws
   */
  change(this: void, decide: (current: Value) => Value): Promise<Value>;
}

export function compareAndSwap<Value, Version>(place: Versioned<Value, Version>): Shared<Value> {
  return {
    read: async () => (await place.read()).value,
    async change(decide) {
      for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
        const { value, version } = await place.read();
        const next = decide(value);
        if (next === value || (await place.write(next, version))) return next;
      }
      throw new ExpectedError(`${place.where} keeps being changed by someone else`);
    },
  };
}
