import { isDeepStrictEqual } from "node:util";
import { masked, messageOf, whyNotMaskable, withDeadline, type Clock, type Mask } from "../../core/index.ts";
import type { Grant, LoginHeaders } from "./login.ts";

export interface GrantSource {
  obtain(signal: AbortSignal): Promise<Grant>;
  /** Asks at least this often, whatever the grant's lifetime. */
  readonly everyMs?: number;
}

interface HeldGrant extends Grant {
  /** On the clock's `now`. */
  readonly expiresMs: number;
}

const retryMs = 1_000;
const minPauseMs = 200;
const maxPauseMs = 30_000;
const loginTimeoutMs = 30_000;
const minTimeoutMs = 2_000;
/** Issuers round to whole seconds, and a request takes time to arrive. */
const maxMarginMs = 1_000;
/** Some issuers revoke a token as they issue the next, before that has reached us. */
const changeoverMs = 500;

/**
 * One host's current grant, renewed when a third of its lifetime is over.
 * It can't be renewed while the issuer is down, so a drill that stops the issuer needs tokens that last at least twice
 * as long as that outage.
 */
export class Session {
  /** Why there is no valid grant, if there is none. Undefined before the first attempt has ended. */
  failure: string | undefined;
  readonly #clock: Clock;
  readonly #mask: Mask;
  readonly #source: GrantSource | undefined;
  readonly #closing = new AbortController();
  readonly #grants = new WeakMap<LoginHeaders, HeldGrant>();
  #held: HeldGrant | undefined;
  /** A response may echo an earlier token. */
  #secrets: readonly string[] = [];
  #renewing: Promise<void> | undefined;
  #askedMs = -Infinity;
  #slowestMs = 0;
  #pauseMs = retryMs;
  #cancelTimer = (): void => {};

  /** @param source undefined in an observer, which is given its grants */
  constructor(source: GrantSource | undefined, clock: Clock, mask: Mask) {
    [this.#source, this.#clock, this.#mask] = [source, clock, mask];
    this.#renew();
  }

  get valid(): HeldGrant | undefined {
    const held = this.#held;
    return held && (held.expiresMs === Infinity || this.#clock.now() < held.expiresMs) ? held : undefined;
  }

  get last(): Grant | undefined {
    return this.#held;
  }

  async settled(): Promise<void> {
    if (!this.valid) await this.#renewing;
  }

  grantOf(sent: LoginHeaders): HeldGrant | undefined {
    return this.#grants.get(sent);
  }

  isSuperseded(sent: LoginHeaders): boolean {
    const isChanging = this.#renewing !== undefined && this.#clock.now() - this.#askedMs < changeoverMs;
    return isChanging || sent !== this.#held?.headers;
  }

  /** After a rejection. Ever less often while they go on, to spare the issuer. */
  renewEarly(): void {
    const sinceMs = this.#clock.now() - this.#askedMs;
    if (sinceMs < this.#pauseMs) return;
    this.#pauseMs = sinceMs > 2 * this.#pauseMs ? retryMs : Math.min(maxPauseMs, 1.5 * this.#pauseMs);
    this.#renew();
  }

  take(grant: Grant, expiresMs: number): void {
    const secrets = grant.secrets.filter((one) => whyNotMaskable(one) === undefined);
    for (const secret of secrets) this.#mask.add(secret, { of: "the token" });
    this.#secrets = [...new Set([...secrets, ...this.#secrets])].slice(0, secrets.length + 3);
    const old = this.#held;
    const isSame = old && isDeepStrictEqual([old.headers, old.aws], [grant.headers, grant.aws]);
    this.#held = { ...grant, headers: isSame ? old.headers : { ...grant.headers }, expiresMs };
    this.#grants.set(this.#held.headers, this.#held);
    this.failure = `the token expired before a new one ${this.#source ? "arrived" : "reached an observer"}`;
  }

  redact(text: string): string {
    let safe = text;
    for (const secret of this.#secrets) if (safe.includes(secret)) safe = safe.replaceAll(secret, masked);
    return safe;
  }

  close(): void {
    this.#closing.abort();
    this.#cancelTimer();
  }

  #renew(): void {
    if (!this.#source || this.#renewing || this.#closing.signal.aborted) return;
    this.#cancelTimer();
    this.#askedMs = this.#clock.now();
    this.#renewing = this.#ask(this.#source).then((pauseMs) => {
      this.#renewing = undefined;
      if (pauseMs < Infinity && !this.#closing.signal.aborted)
        this.#cancelTimer = this.#clock.schedule(this.#clock.now() + Math.max(minPauseMs, pauseMs), () =>
          this.#renew(),
        );
    });
  }

  /** @returns the time until the next attempt */
  async #ask({ obtain, everyMs = Infinity }: GrantSource): Promise<number> {
    const leftMs = (this.valid?.expiresMs ?? Infinity) - this.#askedMs;
    // An attempt that hangs must leave time for another.
    const timeoutMs = Math.min(loginTimeoutMs, Math.max(minTimeoutMs, 3 * this.#slowestMs, leftMs / 3));
    try {
      const grant = await withDeadline(this.#clock, Math.round(timeoutMs), "the login", obtain, this.#closing.signal);
      const { lastsMs = Infinity, doubtfulMs = 0 } = grant;
      const tookMs = this.#clock.now() - this.#askedMs;
      this.#slowestMs = Math.max(this.#slowestMs, tookMs);
      this.take(grant, this.#askedMs + lastsMs - Math.min(maxMarginMs, lastsMs / 10));
      return Math.min(everyMs, (lastsMs - doubtfulMs) / 3 - tookMs);
    } catch (error) {
      this.failure = this.#mask.text(messageOf(error));
      const pauseMs = leftMs === Infinity ? retryMs : Math.min(maxPauseMs, Math.max(retryMs / 2, leftMs / 20));
      return Math.min(everyMs, this.#askedMs + pauseMs - this.#clock.now());
    }
  }
}
