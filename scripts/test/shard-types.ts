import type { Release } from "../../lab/host/fetch-kube-assets.ts";

/**
 * Part of the title of a test or a suite.
 * - `@nightly`: too slow for every change. Sampled shards leave it out.
 * - `@linux`: a unit test that needs Linux, root, or a program that POSIX doesn't have. `unit` leaves it out.
 */
export type Tag = "@nightly" | "@linux";

/** One run of mocha. */
export interface TestStep {
  readonly title: string;
  readonly files: readonly string[];
  /** How many files run at once. Default: 1. */
  readonly jobs?: number;
  /** Parts of the titles of the tests to run, each of which must pass. Default: all tests. */
  readonly only?: readonly string[];
  readonly without?: readonly Tag[];
  /** For tests that only need CPU time, and may take what the others leave. */
  readonly lowPriority?: boolean;
  readonly kubernetes?: Release;
  readonly env?: Readonly<Record<string, string>>;
}

/** An npm script with its arguments, which counts as one test. */
export interface ScriptStep {
  readonly title: string;
  readonly script: readonly [string, ...string[]];
}

export type Step = TestStep | ScriptStep;

export interface ShardTests {
  readonly description: string;
  /** Runs only a sample of each long table (`test/e2e/sample.ts`), and no `@nightly` tests. */
  readonly sampled?: boolean;
  /** Runs commands from `dist/`, which is built first. That is what users install, and it starts in half the time. */
  readonly built?: boolean;
  /** These run in turn. The steps of an inner list run at the same time. */
  readonly stages: readonly (Step | readonly Step[])[];
  readonly untested?: readonly string[];
}

export interface Shard extends ShardTests {
  /** Only these are set up. A shard that has any runs under the machine's lock. */
  readonly programs: readonly string[];
}
