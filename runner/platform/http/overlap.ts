import type { Clock } from "../../core/index.ts";
import { headerOf, roundTripMs, type HttpResponse } from "./transport.ts";

/** A server counts as stalled while a request has waited this much longer than its fastest one. */
const stallMs = 2 * roundTripMs;

/**
 * Tells when one pod's slow request may end: once the server can have read the next one. An exit only resets an unread
 * request, which proves nothing.
 */
export class OverlapMonitor {
  readonly #clock: Clock;
  /** The pod's other requests, oldest first. */
  readonly #pending = new Set<{ readonly sentMs: number }>();
  #fastestMs = Infinity;
  #stalledUntilMs = -Infinity;
  #hasServerHeader = false;
  #lastBegun = 0;
  #lastArrived = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @returns what to call when that request has ended */
  beginDirect(): (answer?: HttpResponse) => void {
    const request = { sentMs: this.#clock.now() };
    this.#pending.add(request);
    return (answer) => {
      this.#pending.delete(request);
      if (!answer) return;
      const nowMs = this.#clock.now();
      this.#fastestMs = Math.min(this.#fastestMs, nowMs - request.sentMs);
      // It has yet to catch up with its new connections.
      if (this.#isLate(request)) this.#stalledUntilMs = nowMs + roundTripMs;
      this.#hasServerHeader ||= headerOf(answer, "server") !== undefined;
    };
  }

  /** @param delaysBody over HTTP/1.1 */
  beginSlow(delaysBody: boolean) {
    const number = ++this.#lastBegun;
    // A server with a few threads, such as gunicorn, is stalled by the late bodies themselves. Those servers give their
    // name, and Go's doesn't.
    const mayCauseStall = delaysBody && this.#hasServerHeader;
    return {
      /** It has arrived, or never will. */
      takeOver: (): void => void (this.#lastArrived = Math.max(this.#lastArrived, number)),
      isRelieved: (): boolean => this.#lastArrived > number && (mayCauseStall || !this.#isStalled()),
    };
  }

  #isStalled(): boolean {
    const [oldest] = this.#pending;
    return this.#clock.now() < this.#stalledUntilMs || (oldest !== undefined && this.#isLate(oldest));
  }

  #isLate({ sentMs }: { readonly sentMs: number }): boolean {
    return this.#clock.now() - sentMs > this.#fastestMs + stallMs;
  }
}
