import type { Rng } from "../../runner/core/rng.ts";

export class Chance {
  readonly #rng: Rng;
  constructor(rng: Rng) {
    this.#rng = rng;
  }

  happens(share: number): boolean {
    return this.#rng.next() < share;
  }

  of<T>(choices: readonly T[]): T {
    return choices[Math.floor(this.#rng.next() * choices.length)]!;
  }

  /** A whole number, both ends included. */
  between(least: number, most: number): number {
    return least + Math.floor(this.#rng.next() * (most - least + 1));
  }
}
