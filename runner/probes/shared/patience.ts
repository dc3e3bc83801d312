import type { Clock } from "../../core/index.ts";

const leastMs = 3;
const mostMs = 200;
/** An answer is late when it takes this many times as long as usual. */
const late = 1.3;
/** The factor by which the usual time falls with each faster answer. */
const down = 0.99;

/**
 * Estimates when an answer counts as late. The usual time is the one that all but `share` of the answers so far stay
 * under.
 */
export class Patience {
  readonly #clock: Clock;
  readonly #up: number;
  #usualMs = leastMs / late;
  #raisedMs = -Infinity;

  constructor(clock: Clock, share: number) {
    this.#clock = clock;
    // At the target share, the steps up and down cancel out.
    this.#up = down ** (1 - 1 / share);
  }

  get ms(): number {
    return Math.min(mostMs, late * this.#usualMs);
  }

  /**
   * Learns from the answer to a request sent at `startMs`. Answers that are late together, as after an outage, count
   * once: all but the first were sent before that one was answered.
   */
  took(startMs: number): void {
    if (startMs < this.#raisedMs) return;
    const nowMs = this.#clock.now();
    const isLonger = nowMs - startMs > this.#usualMs;
    if (isLonger) this.#raisedMs = nowMs;
    this.#usualMs = Math.min(mostMs, Math.max(leastMs / late, this.#usualMs * (isLonger ? this.#up : down)));
  }
}
