// The outage of a group of keys, such as those of one shard. A probe follows only a few of the keys that failed, so
// they are a sample: they give the outage's length, and the ordinary requests give its share.
import { mostFrequent, rounded } from "../../core/index.ts";
import { failedIn, type KeyAttempt, type RequestWindow } from "../../platform/index.ts";
import type { Outage } from "../judged-run.ts";
import type { StreamHistory } from "../run-history.ts";
import type { Window } from "../slo/finding.ts";
import { downtimesOf, type Downtime } from "./clients.ts";
import { failuresBetween, type FailureLog } from "./failures.ts";
import { isNotableTotal } from "./merge.ts";
import { longestGap, noiseShare } from "./recurring.ts";

/** If random failures would hit one key so often in a row with a higher chance than this, the key is not the cause. */
const maxChance = 1e-4;

/** A baseline that would have missed a share of failures with a lower chance than this didn't have it. */
const minChanceUnseen = 0.05;

interface KeyDowntime extends Downtime {
  /** The result of its last follow-up. */
  readonly result: KeyAttempt["result"];
}

/** A stream's ordinary requests, and what became of the keys that it followed. */
export interface FollowedKeys {
  readonly windows: readonly RequestWindow[];
  readonly spacingMs: number;
  readonly downtimes: readonly KeyDowntime[];
}

export function followedKeysOf({ requests }: StreamHistory): FollowedKeys {
  const { windows = [], spacingMs = 0 } = requests ?? {};
  return { windows, spacingMs, downtimes: downtimesOfKeys(windows) };
}

/** A period in which the failures belong to particular keys. */
export interface KeyedPeriod extends Window {
  /** How many requests failed while its keys were down, and how many were sent. */
  readonly failed: number;
  readonly of: number;
}

/** The chance with which a coincidence is accepted as evidence for or against such a period. */
const maxPeriodChance = 0.02;

/**
 * Tests whether recurring failures belong to keys: follow-ups failed far more often than other requests, and only noise
 * was left while no followed key was down. No user may then have been down for the whole period, as when a shard flaps.
 */
export function keyedPeriod(keys: FollowedKeys, period: Window): KeyedPeriod | undefined {
  const followed = keys.downtimes.filter((key) => overlaps(key, period));
  const down = followed.filter(({ failed }) => failed > 1);
  if (down.length === 0) return undefined;
  const windows = keys.windows.filter((window) => reachesInto(window, period));
  const inside = countIn(windows, (window) => down.some((key) => overlaps(key, window)));
  // A key's own outage may end at any time up to its next follow-up, and the next key is chosen after that.
  const outside = countIn(windows, ({ fromMs, toMs }) =>
    down.every((key) => toMs <= key.firstMs - key.turnMs || fromMs > key.lastMs + 2 * key.turnMs),
  );
  const failedAgain = down.reduce((sum, key) => sum + key.failed - 1, 0);
  const isKeyed =
    chanceOfAtLeast(failedAgain, failedAgain + followed.length, inside.failed / inside.of) <= maxPeriodChance &&
    chanceOfAtLeast(outside.failed, outside.of, noiseShare) > maxPeriodChance;
  return isKeyed ? { ...period, ...inside } : undefined;
}

/** Chernoff's bound on the chance that so many trials fail if each does with the probability `share`. */
function chanceOfAtLeast(failed: number, trials: number, share: number): number {
  const seen = failed / trials;
  return seen > share ? (share / seen) ** failed * ((1 - share) / (1 - seen)) ** (trials - failed) : 1;
}

function overlaps({ firstMs, lastMs }: Downtime, { fromMs, toMs }: Window): boolean {
  return firstMs <= toMs && fromMs <= lastMs;
}

/** For this long, all new keys may miss the failing ones by chance. A few failures may overstate their share. */
function unseenMsOf({ failed, of }: { failed: number; of: number }, spacingMs: number): number {
  return (longestGap(Math.max(0.5, failed - 1 - Math.sqrt(failed)) / of) + 1) * spacingMs;
}

/**
 * The outages of the followed keys. Those with no clear recovery between them are joined: the result lasted at least as
 * long as its worst key's, and at most from beginning to end, because a key that wasn't followed may have been down
 * throughout.
 */
export function keyOutages(
  { windows, spacingMs, downtimes }: FollowedKeys,
  log: FailureLog,
  keyed: readonly KeyedPeriod[],
  tolerated: (period: Window) => number,
): Outage[] {
  const periodOf = (key: Downtime): KeyedPeriod | undefined => keyed.find((period) => overlaps(key, period));
  const groups: KeyDowntime[][] = [];
  for (const down of downtimes) {
    if (down.failed === 1) continue;
    const period = periodOf(down);
    const { failed, of } = countBetween(windows, down.firstMs, down.lastMs);
    if (of === 0 || (!period && Math.max(noiseShare, failed / of) ** (down.failed - 1) > maxChance)) continue;
    const lullMs = period ? unseenMsOf(period, spacingMs) : 0;
    if (groups.at(-1)?.some(({ lastMs }) => down.firstMs <= lastMs + lullMs)) groups.at(-1)!.push(down);
    else groups.push([down]);
  }
  return groups.flatMap((keys) => {
    const highest = (of: (key: KeyDowntime) => number): number => Math.max(...keys.map(of));
    const [{ firstMs, knownMs }, lastMs] = [keys[0]!, highest((key) => key.lastMs)];
    const { failed, of } = countBetween(windows, firstMs, lastMs);
    if (failed === 0) return [];
    const isTolerated = failed / of <= tolerated({ fromMs: firstMs, toMs: lastMs });
    if (isTolerated && mayAlwaysFail(keys, failed / of, windows)) return [];
    const unseenMs = unseenMsOf(periodOf(keys[0]!) ?? { failed, of }, spacingMs);
    const start = {
      min: Math.min(firstMs - spacingMs, Math.max(firstMs < 0 ? -Infinity : 0, firstMs - unseenMs)),
      max: knownMs,
    };
    const endMs = highest((key) => latestEndMs(key, unseenMs));
    const end = endMs < Infinity ? { min: Math.max(lastMs, knownMs), max: Math.max(endMs, knownMs) } : null;
    const length = { min: highest((key) => Math.max(0, key.lastMs - key.knownMs)), max: endMs - start.min };
    const seenMs = highest((key) => key.lastMs - key.firstMs + key.turnMs / 2);
    return {
      start,
      end,
      length,
      lengthMs: Math.min(Math.max(length.min, seenMs), length.max),
      why: mostFrequent(failuresBetween(log, firstMs, lastMs).map(({ why }) => why))!,
      partial: { share: rounded(failed / of, 4), failed, of, byKey: true as const },
    };
  });
}

/**
 * A service may reject some keys with or without a fault, and a drill may tolerate their share. That can't be the case
 * for keys that were served again, or if such a share would have shown before the fault.
 */
function mayAlwaysFail(keys: readonly KeyDowntime[], share: number, windows: readonly RequestWindow[]): boolean {
  if (keys.some(({ result }) => result === "served" || result === "readable")) return false;
  const before = countBetween(windows, -Infinity, 0);
  return before.failed >= (share * before.of) / 2 || (1 - share) ** before.of > minChanceUnseen;
}

/** Reads may be back before writes, and a key that was given up may have gone on failing. */
function latestEndMs({ result, lastMs, afterMs }: KeyDowntime, unseenMs: number): number {
  if (result === "failed" || result === "served") return afterMs;
  return Math.max(lastMs + unseenMs, result === "readable" ? afterMs : lastMs);
}

function downtimesOfKeys(windows: readonly RequestWindow[]): KeyDowntime[] {
  const all = windows.flatMap(({ followUps = [] }) => followUps).sort((a, b) => a.sentMs - b.sentMs);
  const results = new Map(all.map(({ key, result }) => [String(key), result]));
  const attempts = all
    .filter(({ result }) => result !== "unknown")
    .map(({ key, sentMs, answeredMs, result }) => ({
      client: String(key),
      sentMs,
      answeredMs,
      isGood: result !== "failed",
    }));
  // A key never leaves: its follow-ups merely pause while nobody is served.
  return downtimesOf(attempts, Infinity, Infinity).map((down) => ({ ...down, result: results.get(down.client)! }));
}

function countBetween(windows: readonly RequestWindow[], fromMs: number, toMs: number) {
  return countIn(windows, (window) => reachesInto(window, { fromMs, toMs }));
}

function reachesInto(window: RequestWindow, { fromMs, toMs }: Window): boolean {
  return window.toMs > fromMs && window.fromMs <= toMs;
}

function countIn(windows: readonly RequestWindow[], counts: (window: RequestWindow) => boolean) {
  let [failed, of] = [0, 0];
  for (const window of windows) {
    if (!counts(window)) continue;
    failed += failedIn(window);
    of += failedIn(window) + window.ok;
  }
  return { failed, of };
}

/** Adds the outages of keys to a stream's others. Those that describe the same event become one. */
export function withKeyOutages(outages: readonly Outage[], ofKeys: readonly Outage[], log: FailureLog): Outage[] {
  let all = [...outages];
  for (const own of ofKeys) {
    // What fails before the keys are seen to be served is part of it. Error bars that merely touch are not.
    const same = all.filter(
      ({ start, end }) => start.max <= (own.end?.max ?? Infinity) && own.start.max <= (end?.min ?? Infinity),
    );
    all = [...all.filter((one) => !same.includes(one)), joined(own, same, log)];
  }
  return all.sort((a, b) => a.start.max - b.start.max);
}

function joined(own: Outage, others: readonly Outage[], log: FailureLog): Outage {
  const all = [own, ...others];
  const highest = (of: (one: Outage) => number): number => Math.max(...all.map(of));
  const start = { min: -highest((one) => -one.start.min), max: -highest((one) => -one.start.max) };
  const lastMs = highest(({ end }) => end?.min ?? -Infinity);
  const latestMs = highest(({ end }) => end?.max ?? Infinity);
  // If nothing failed after the followed keys were served, their end is more exact than an inferred one.
  const isLast = own.end !== null && failuresBetween(log, own.end.max, latestMs).length === 0;
  const endMs = isLast ? Math.max(own.end!.max, lastMs) : latestMs;
  const end = endMs < Infinity ? { min: lastMs, max: endMs } : null;
  const length = { min: highest((one) => one.length.min), max: endMs - start.min };
  const lengthMs = Math.min(
    highest((one) => one.lengthMs),
    length.max,
  );
  const named = others.find(({ partial }) => partial?.clients);
  const totalMs = highest((one) => (one.partial ? (one.partial.totalMs ?? 0) : one.lengthMs));
  const partial = { ...(named?.partial ?? own.partial!), ...(isNotableTotal(totalMs, lengthMs) && { totalMs }) };
  return { ...own, start, end, length, lengthMs, partial };
}
