// If every request has a new key, the outage of one shard looks like scattered failures. A real user whose request
// fails keeps needing the same thing, so a few of the keys that failed are asked for again until they are served.
import type { Clock } from "../../core/index.ts";
import type { FollowUp, FollowUpResult, KeyAttempt, KeyPolicy, Outcome } from "../../platform/index.ts";

const maxKeys = 3;
const minIntervalMs = 250;
/** The interval grows with a key's age, so that a long outage costs few requests and is still measured to 2%. */
const intervalShare = 0.02;
const goldenRatio = 1.618_034;

interface FailedKey {
  readonly id: number;
  readonly followUp: FollowUp;
  readonly firstMs: number;
  /** The stream's counts before it failed. */
  readonly before: { readonly good: number; readonly failed: number };
  /** Its original request, until a follow-up has had a result. */
  original: KeyAttempt | undefined;
  lastMs: number;
  inFlight: AbortController | undefined;
}

interface FailedKeysOptions extends KeyPolicy {
  readonly perSecond: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/** Follows a bounded number of one stream's failed keys. */
export class FailedKeys {
  readonly #options: FailedKeysOptions;
  readonly #capacity: number;
  readonly #keys = new Set<FailedKey>();
  readonly #counts = { good: 0, failed: 0 };
  readonly #attempts: KeyAttempt[] = [];
  #nextId = 0;
  /** The requests that have not been used up by a follow-up. */
  #credit: number;
  /** How many turns the next follow-up lets pass. */
  #delay = 0;
  #sent = 0;
  /** When the latest request that succeeded was sent. */
  #goodMs = -Infinity;

  constructor(options: FailedKeysOptions) {
    this.#options = options;
    this.#credit = options.everyNth * (options.burst - 1);
    // Each key should get about two follow-ups a second.
    this.#capacity = Math.max(1, Math.min(maxKeys, Math.floor(options.perSecond / options.everyNth / 2)));
  }

  /** The share of the requests that failed since the oldest followed key did; 0 if all keys have been served. */
  get failingShare(): number {
    const [oldest] = this.#keys;
    if (!oldest) return 0;
    const failed = this.#counts.failed - oldest.before.failed;
    return failed / (failed + this.#counts.good - oldest.before.good);
  }

  /** Takes the outcome of an ordinary request. */
  settled(outcome: Outcome, sentMs: number, answeredMs: number, followUp: FollowUp | undefined): void {
    if (outcome === "unknown") return;
    if (outcome === "ok") {
      this.#counts.good += 1;
      this.#goodMs = Math.max(this.#goodMs, sentMs);
      return;
    }
    if (followUp && this.#keys.size < this.#capacity) {
      const id = this.#nextId++;
      const original: KeyAttempt = { key: id, sentMs, answeredMs, result: "failed" };
      const before = { ...this.#counts };
      this.#keys.add({ id, followUp, firstMs: sentMs, before, original, lastMs: sentMs, inFlight: undefined });
    }
    this.#counts.failed += 1;
  }

  /**
   * Called whenever an ordinary request is due.
   *
   * @returns whether a follow-up was sent instead of it
   */
  takeTurn(nowMs: number): boolean {
    const { everyNth, burst } = this.#options;
    this.#credit = Math.min(this.#credit + 1, everyNth * burst);
    if (this.#credit < everyNth || this.#keys.size === 0) return false;
    const [key] = [...this.#keys].filter((one) => this.#isDue(one, nowMs)).sort((a, b) => a.lastMs - b.lastMs);
    if (!key || this.#delay-- > 0) return false;
    // At a fixed pace, a round-robin balancer could send all follow-ups to the same backend.
    const jitter = Math.round((++this.#sent * goldenRatio) % 1);
    this.#credit -= everyNth + jitter;
    this.#delay = this.#credit > 0 ? jitter : 0;
    key.lastMs = nowMs;
    key.inFlight = new AbortController();
    key.followUp(this.#options.timeoutMs, key.inFlight.signal).then(
      (result) => this.#record(key, result),
      () => this.#record(key, "unknown"),
    );
    return this.#options.replacesRequest;
  }

  /** The attempts that have ended since the last call. */
  drain(): KeyAttempt[] | undefined {
    return this.#attempts.length === 0 ? undefined : this.#attempts.splice(0);
  }

  stop(): void {
    for (const { inFlight } of this.#keys) inFlight?.abort();
    this.#keys.clear();
  }

  /** While nobody is served, the ordinary requests measure the outage, and follow-ups would only add load. */
  #isDue({ inFlight, firstMs, lastMs }: FailedKey, nowMs: number): boolean {
    const intervalMs = Math.max(minIntervalMs, intervalShare * (nowMs - firstMs));
    return !inFlight && this.#goodMs > lastMs && nowMs - lastMs >= intervalMs;
  }

  #record(key: FailedKey, result: FollowUpResult): void {
    key.inFlight = undefined;
    if (!this.#keys.has(key)) return;
    if (result !== "failed") this.#keys.delete(key);
    if (result === "unknown" && key.original) return;
    if (key.original) this.#attempts.push(key.original);
    key.original = undefined;
    this.#attempts.push({ key: key.id, sentMs: key.lastMs, answeredMs: this.#options.clock.now(), result });
  }
}
