import type { Clock } from "../../runner/core/clock.ts";

/** The platform's own delayed events, at most one per subject at a time. */
export class Happenings {
  readonly #clock: Clock;
  readonly #after: () => void;
  readonly #underWay = new Set<string>();

  /** @param after called after each event, so that the rest of the platform reacts */
  constructor(clock: Clock, after: () => void) {
    this.#clock = clock;
    this.#after = after;
  }

  /** @param what the subject; ignored if one is already pending */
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
