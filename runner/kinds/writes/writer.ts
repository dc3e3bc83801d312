import { randomUUID } from "node:crypto";
import { DeadlineExceeded, messageOf, timedOut, truncated, withDeadline } from "../../core/index.ts";
import type { Sender } from "../../platform/index.ts";
import type { ProbeContext } from "../probe.ts";
import type { SettledWrite, WriteRecord } from "../write-record.ts";
import { WriteFollowUps } from "./follow-ups.ts";
import type { Attempt, WriteStore } from "./store.ts";

/** "firedrill" in hexadecimal digits. Ids are UUIDs, which many APIs demand, and end with the write's number. */
export const idPrefix = "f12ed211-";
const numberLength = 12;
export const idPattern = new RegExp(`${idPrefix}(?:[\\da-f]{4}-){3}\\d{${numberLength}}`, "gi");
export const numberOfWrite = (id: string): number => Number(id.slice(-numberLength));

const retryDelayMs = 500;
/** The run's own deadline for a request allows for stalls, so it has to expire first. */
const graceMs = 100;

export const maxWriteMs = (timeoutMs: number, retries: number): number =>
  (retries + 1) * (timeoutMs + graceMs) + retries * retryDelayMs;

/** An error on one line, without secrets. */
export const reasonOf = (error: unknown, { world }: Pick<ProbeContext, "world">): string =>
  truncated(world.mask.text(messageOf(error)).replaceAll(/\s+/g, " ").trim(), 400);

interface Limits {
  readonly retries: number;
  /** How many requests may follow failed writes in the whole run. */
  readonly maxFollowUps: number;
}

/** Sends writes with unique ids, and remembers what became of each. */
export class Writer {
  /** Never from the run's seed: a repeated run must not find the writes of an earlier one. */
  readonly prefix = idPrefix + randomUUID().slice(idPrefix.length, -numberLength);
  /** In the order of their answers. */
  readonly acknowledged: string[] = [];
  readonly unacknowledged: string[] = [];
  attempts = 0;
  readonly #store: WriteStore;
  readonly #record: WriteRecord;
  readonly #retries: number;
  readonly #context: ProbeContext;
  readonly #inFlight = new Map<AbortController, Promise<unknown>>();
  readonly #followUps: WriteFollowUps;
  #count = 0;

  constructor(store: WriteStore, record: WriteRecord, { retries, maxFollowUps }: Limits, context: ProbeContext) {
    this.#followUps = new WriteFollowUps(store, this, context.clock, maxFollowUps);
    this.#store = store;
    this.#record = record;
    this.#retries = retries;
    this.#context = context;
  }

  /** Reports first attempts only, as retries would hide an outage. A write goes on after it is cancelled here. */
  readonly sender: Sender = {
    // A follow-up is up to two requests. They use the rate that is planned for reading back, which is idle until then.
    keys: { everyNth: 2, burst: 1, replacesRequest: false },
    send: (done, _isBehind, _sentTo, _n, onKey) => {
      let isReported = false;
      const report = (attempt: Attempt): void => {
        if (isReported) return;
        isReported = true;
        if (attempt.outcome === "acknowledged") return done("ok");
        const { outcome, failure = outcome === "refused" ? "refused" : "error" } = attempt;
        const why = reasonOf(attempt.why, this.#context);
        done(failure, undefined, failure === "unknown" ? { why } : { explain: () => why });
      };
      const settled = this.#track(async (signal) => {
        const write = await this.write(signal, this.#retries, report);
        this.add(write);
        return write;
      });
      onKey?.(this.#followUps.of(settled));
      return () => void (isReported = true);
    },
    close: () => {},
  };

  /** Writes count from 1, so this one is never written. */
  get unusedId(): string {
    return this.#idOf(0);
  }

  /** Sends the next write, which the caller has to {@link add}. Never throws. */
  async write(signal: AbortSignal, retries = 0, onAttempt?: (attempt: Attempt) => void): Promise<SettledWrite> {
    const { clock } = this.#context;
    const [id, sentMs] = [this.#idOf(++this.#count), clock.now()];
    let outcome: SettledWrite["outcome"] = "refused";
    for (let attempts = 1; ; attempts += 1) {
      const attempt = await this.#attempt(id, signal);
      onAttempt?.(attempt);
      // A refused retry says nothing about an earlier attempt.
      if (attempt.outcome !== "refused") outcome = attempt.outcome;
      const write = { id, sentMs, endMs: clock.now(), outcome, attempts };
      if (outcome === "acknowledged" || attempts > retries) return write;
      await Promise.allSettled([clock.sleep(retryDelayMs, signal)]);
      if (signal.aborted) return write;
    }
  }

  /** Sends a write again that was certainly refused so far. If it may now be stored, it is recorded as one more write. */
  resend(id: string): Promise<SettledWrite> {
    return this.#track(async (signal) => {
      const { clock } = this.#context;
      const sentMs = clock.now();
      const { outcome } = await this.#attempt(id, signal);
      const write = { id, sentMs, endMs: clock.now(), outcome, attempts: 1 };
      if (outcome !== "refused") this.add(write);
      return write;
    });
  }

  add(write: SettledWrite): void {
    (write.outcome === "acknowledged" ? this.acknowledged : this.unacknowledged).push(write.id);
    this.#record.add(write);
  }

  /** Waits for the writes in flight, including their retries. */
  async settle(): Promise<void> {
    await Promise.all(this.#inFlight.values());
  }

  /** Records the writes in flight without waiting for their answers. */
  async abandon(): Promise<void> {
    for (const controller of this.#inFlight.keys()) controller.abort();
    await this.settle();
  }

  #track(send: (signal: AbortSignal) => Promise<SettledWrite>): Promise<SettledWrite> {
    const controller = new AbortController();
    const settled = send(controller.signal).finally(() => this.#inFlight.delete(controller));
    this.#inFlight.set(controller, settled);
    return settled;
  }

  async #attempt(id: string, stop: AbortSignal): Promise<Attempt> {
    const { clock, timeoutMs } = this.#context;
    this.attempts += 1;
    try {
      return await withDeadline(clock, timeoutMs + graceMs, id, (signal) => this.#store.write(id, signal), stop);
    } catch (error) {
      // If the run hasn't counted a timeout by now, it was stalled.
      return error instanceof DeadlineExceeded
        ? { outcome: "unanswered", failure: "unknown", why: timedOut(timeoutMs) }
        : { outcome: "unanswered", why: messageOf(error) };
    }
  }

  #idOf(n: number): string {
    return this.prefix + String(n).padStart(numberLength, "0");
  }
}
