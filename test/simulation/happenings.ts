import type { Clock } from "../../runner/core/clock.ts";

/** What happens to a platform by itself, later: each thing once at a time. */
export class Happenings {
  readonly #clock: Clock;
  readonly #after: () => void;
  readonly #underWay = new Set<string>();

  /** @param after called when something has happened: the rest of the platform answers to it */
  constructor(clock: Clock, after: () => void) {
    this.#clock = clock;
    this.#after = after;
  }

  /** @param what it is about: while that is under way already, nothing is added */
  later(what: string, afterMs: number, happen: () => void): void {
    if (this.#underWay.has(what)) return;
    this.#underWay.add(what);
    this.#clock.schedule(this.#clock.now() + afterMs, () => {
      this.#underWay.delete(what);
      happen();
      this.#after();
    });
  }
}
