import { withDeadline, type Clock } from "./clock.ts";

/** A backstop: the calls within a release have shorter deadlines of their own. */
export const defaultReleaseTimeoutMs = 60_000;
/** For a release that removes things from the platform, which may still be recovering. */
export const cleanupTimeoutMs = 5 * 60_000;

export interface ReleaseFailure {
  readonly what: string;
  readonly error: unknown;
  /** It was abandoned at its deadline, and may still be going on. */
  readonly timedOut: boolean;
}

export interface TeardownStep {
  /** Releases it ahead of its turn. Never throws. */
  release(): Promise<void>;
  /** Does this instead, in the same place of the order: for a resource that passes to somebody else. */
  replace(release: () => unknown): void;
}

interface Step {
  readonly what: string;
  readonly timeoutMs: number;
  release: () => unknown;
}

/**
 * What has to be released, in the reverse of the order in which it was acquired. Each release happens once, and one
 * that fails or hangs doesn't hold back the others.
 */
export class Teardown {
  readonly #clock: Clock;
  readonly #onFailure: (failure: ReleaseFailure) => void;
  readonly #steps: Step[] = [];

  constructor(clock: Clock, onFailure: (failure: ReleaseFailure) => void) {
    this.#clock = clock;
    this.#onFailure = onFailure;
  }

  /**
   * Call it before a set-up that can fail halfway, and otherwise before anything else is awaited.
   * @param what for messages: `the lock`
   */
  defer(what: string, release: () => unknown, timeoutMs = defaultReleaseTimeoutMs): TeardownStep {
    const step = { what, release, timeoutMs };
    this.#steps.push(step);
    return {
      release: async () => void (await this.#release(step)),
      replace: (other) => void (step.release = other),
    };
  }

  /** @returns a function that releases only what is deferred from now on, and never throws */
  mark(): () => Promise<ReleaseFailure[]> {
    const height = this.#steps.length;
    return () => this.#unwindTo(height);
  }

  /** Never throws. */
  unwind(): Promise<ReleaseFailure[]> {
    return this.#unwindTo(0);
  }

  async #unwindTo(height: number): Promise<ReleaseFailure[]> {
    const failures: ReleaseFailure[] = [];
    while (this.#steps.length > height) {
      const failure = await this.#release(this.#steps.pop()!);
      if (failure) failures.push(failure);
    }
    return failures;
  }

  async #release(step: Step): Promise<ReleaseFailure | undefined> {
    const { what, release, timeoutMs } = step;
    step.release = () => {};
    let deadline: AbortSignal | undefined;
    try {
      await withDeadline(this.#clock, timeoutMs, what, async (signal) => {
        deadline = signal;
        await release();
      });
      return undefined;
    } catch (error) {
      const failure = { what, error, timedOut: deadline?.aborted === true };
      this.#onFailure(failure);
      return failure;
    }
  }
}
