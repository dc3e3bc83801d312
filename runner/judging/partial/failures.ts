import { firstWhere } from "../../core/index.ts";
import { failedIn, type RequestWindow } from "../../platform/index.ts";
import { outagesBetween } from "../outages.ts";
import type { StreamHistory } from "../run-history.ts";

/** One failed check, or the failed requests of one window, and the good answers that came before them. */
export interface Failure {
  /** When the first and the last of them were sent. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** When the first had certainly failed. */
  readonly knownMs: number;
  readonly failed: number;
  /** The number of good answers since the previous failure. */
  readonly goodBefore: number;
  /** The number of good answers between the first and the last. */
  readonly goodInside: number;
  readonly why: string;
}

/** A stream reduced to its failures, so that a long and healthy one takes no memory. */
export interface FailureLog {
  readonly failures: readonly Failure[];
  /** The number of good answers after the last failure. */
  readonly goodAfter: number;
  /** The number of answers that were good or bad. */
  readonly total: number;
}

export function failureLogOf({ observations, requests, outages, by }: StreamHistory): FailureLog {
  const range = observations.range();
  // A check that succeeded by waiting for the end of an outage doesn't show that anybody was served during it.
  const hasWaited = (index: number): boolean =>
    outagesBetween(by?.own.outages ?? outages, range.start[index]!, range.start[index]!).some(
      ({ end }) => end && range.start[index]! < end.min && end.max <= range.end[index]!,
    );
  const failures: Failure[] = [];
  // Each window is also an observation, unless the journal was cut off between the two.
  const windows = requests?.windows.length === range.size ? requests.windows : undefined;
  let [good, total] = [0, 0];
  for (let index = 0; index < range.size; index++) {
    const [value, window] = [range.valueAt(index), windows?.[index]];
    total += window ? window.ok + failedIn(window) : Number(value !== "unknown");
    if (value !== "bad") {
      good += window ? window.ok : Number(value === "good" && !hasWaited(index));
      continue;
    }
    const { start, end, why } = range.at(index);
    const [before, goodInside, after] = window?.bad ? goodAround(window) : [0, 0, 0];
    failures.push({
      firstMs: start,
      lastMs: window?.bad?.lastMs ?? start,
      knownMs: window?.bad?.settledMs ?? end,
      failed: window ? failedIn(window) : 1,
      goodBefore: good + before,
      goodInside,
      why,
    });
    good = after;
  }
  return { failures, goodAfter: good, total };
}

/** How many of a window's good requests were due before, between and after its failures. */
function goodAround(window: RequestWindow): [before: number, inside: number, after: number] {
  const { fromMs, toMs, ok, unknown, bad } = window;
  const spacingMs = (toMs - fromMs) / (ok + failedIn(window) + unknown);
  const before =
    bad!.beforeMs === null ? 0 : Math.min(ok, Math.max(1, Math.floor((bad!.firstMs - fromMs) / spacingMs)));
  const isOne = failedIn(window) === 1;
  const dueAfter = bad!.afterMs === null ? 0 : Math.max(1, Math.floor((toMs - bad!.lastMs) / spacingMs));
  const after = isOne ? ok - before : Math.min(ok - before, dueAfter);
  return [before, ok - before - after, after];
}

/** The counts from the first of these failures to the last. */
export function tally(failures: readonly Failure[]): { readonly failed: number; readonly good: number } {
  let [failed, good] = [0, -(failures[0]?.goodBefore ?? 0)];
  for (const one of failures) {
    failed += one.failed;
    good += one.goodBefore + one.goodInside;
  }
  return { failed, good };
}

export function failuresBetween({ failures }: FailureLog, fromMs: number, toMs: number): readonly Failure[] {
  const from = firstWhere(failures.length, (index) => failures[index]!.lastMs >= fromMs);
  const to = firstWhere(failures.length, (index) => failures[index]!.firstMs > toMs);
  return failures.slice(from, to);
}
