// How a failed write is followed until its key is served, without ever storing it twice.
import { withDeadline, type Clock } from "../../core/index.ts";
import type { FollowUp, FollowUpResult } from "../../platform/index.ts";
import type { SettledWrite } from "../write-record.ts";
import type { WriteStore } from "./store.ts";

/** What follow-ups need of the probe's writer. */
interface Writer {
  readonly acknowledged: readonly string[];
  resend(id: string): Promise<SettledWrite>;
}

/** For how long one good read of another key shows that reads work. */
const controlMs = 1_000;

export class WriteFollowUps {
  readonly #store: WriteStore;
  readonly #writer: Writer;
  readonly #clock: Clock;
  /** How many more requests may be sent. */
  #left: number;
  #readsWorkUntilMs = -Infinity;

  constructor(store: WriteStore, writer: Writer, clock: Clock, maxRequests: number) {
    this.#store = store;
    this.#writer = writer;
    this.#clock = clock;
    this.#left = maxRequests;
  }

  /** @param settled the write, once the drill's own retries are over */
  of(settled: Promise<SettledWrite>): FollowUp {
    let latest: SettledWrite | undefined;
    return async (timeoutMs, signal) => {
      latest ??= await settled;
      if (latest.outcome === "acknowledged") return "served";
      if (signal.aborted || this.#left < 2) return "unknown";
      // It may have been applied, or still be on its way, so it is never sent again.
      if (latest.outcome === "unanswered") return this.#readInstead(latest.id, timeoutMs, signal);
      this.#left -= 1;
      latest = await this.#writer.resend(latest.id);
      return latest.outcome === "acknowledged" ? "served" : "failed";
    };
  }

  async #readInstead(id: string, timeoutMs: number, signal: AbortSignal): Promise<FollowUpResult> {
    // A list or a batch doesn't depend on the shard of one key.
    if (this.#store.reads !== "one") return "unknown";
    if (await this.#canRead(id, timeoutMs, signal)) return "readable";
    if (this.#clock.now() < this.#readsWorkUntilMs) return "failed";
    // If no key can be read, the read path is down, which says nothing about writes.
    const control = this.#writer.acknowledged.at(-1);
    if (control === undefined || !(await this.#canRead(control, timeoutMs, signal))) return "unknown";
    this.#readsWorkUntilMs = this.#clock.now() + controlMs;
    return "failed";
  }

  /** Whether the read was answered, whatever it found. */
  async #canRead(id: string, timeoutMs: number, stop: AbortSignal): Promise<boolean> {
    this.#left -= 1;
    const read = withDeadline(this.#clock, timeoutMs, "a read", (signal) => this.#store.readBack([id], signal), stop);
    const [{ status }] = await Promise.allSettled([read]);
    return status === "fulfilled";
  }
}
