import type { Failure } from "./failures.ts";
import { exceeds, findRecurring } from "./recurring.ts";

/** Enough to tell the pace of a partial outage. Older failures are forgotten, so memory doesn't grow with a run. */
const maxKept = 500;

/** Applies the judge's test for partial outages to a stream that is still running. */
export class RecentFailures {
  readonly #failures: Failure[] = [];
  #good = 0;
  /** How many good answers in a row end the current partial outage; undefined until that is needed. */
  #quiet: number | undefined = 0;

  add(isGood: boolean): void {
    if (isGood) return void (this.#good += 1);
    // Only the order of the answers matters here.
    this.#failures.push({
      firstMs: 0,
      lastMs: 0,
      knownMs: 0,
      failed: 1,
      goodBefore: this.#good,
      goodInside: 0,
      why: "",
    });
    if (this.#failures.length > maxKept) this.#failures.shift();
    [this.#good, this.#quiet] = [0, undefined];
  }

  /** Whether answers have been good for long enough that no partial outage can still be going on. */
  haveStopped(everyMs: number, toleratedShare: number): boolean {
    return this.#good >= (this.#quiet ??= this.#quietNeeded(everyMs, toleratedShare));
  }

  #quietNeeded(spacingMs: number, toleratedShare: number): number {
    const failures = this.#failures;
    // With a total of zero the test is at its most sensitive, so the run never waits less than the judge expects.
    const last = findRecurring(failures, { total: 0, spacingMs }).at(-1);
    if (!last || !exceeds(failures.slice(last.first, last.last + 1), toleratedShare)) return 0;
    return failures.slice(last.last + 1).every(({ goodBefore }) => goodBefore < last.quiet) ? last.quiet : 0;
  }
}
