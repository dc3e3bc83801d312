import type { WatchRecord } from "../../../consistency/index.ts";
import type { Clock } from "../../../core/index.ts";
import { EtcdFailure, type EtcdStore } from "../../../platform/index.ts";

interface MemberWatchInput {
  readonly member: string;
  readonly store: EtcdStore;
  /** The first revision that the watch must deliver. */
  readonly from: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
  time(clockMs: number): number;
  record(record: WatchRecord): void;
}

const openAgainMs = 500;
/** A watch that lags this far behind an acknowledged write is stuck: a dying machine doesn't close its connections. */
const hangsAfterMs = 5_000;

/** A watch on one member that resumes after its last revision whenever it ends or gets stuck. */
export class MemberWatch {
  readonly #input: MemberWatchInput;
  readonly #closed = new AbortController();
  readonly #over = Promise.withResolvers<void>();
  readonly #running: Promise<void>;
  #toldUpTo: number;
  #wanted = 0;
  #behindSinceMs = Infinity;
  #end: (() => void) | undefined;

  constructor(input: MemberWatchInput) {
    this.#input = input;
    this.#toldUpTo = input.from - 1;
    this.#running = this.#run();
  }

  get toldUpTo(): number {
    return this.#toldUpTo;
  }

  /** Notes a revision that the watch must eventually deliver. */
  expect(revision: number): void {
    if (revision <= this.#wanted) return;
    this.#wanted = revision;
    const nowMs = this.#input.clock.now();
    if (this.#toldUpTo < revision) this.#behindSinceMs = Math.min(this.#behindSinceMs, nowMs);
    if (nowMs - this.#behindSinceMs <= hangsAfterMs) return;
    this.#behindSinceMs = nowMs;
    this.#end?.();
  }

  async close(): Promise<void> {
    this.#closed.abort(new Error("closed"));
    this.#over.resolve();
    this.#end?.();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock } = this.#input;
    const { signal } = this.#closed;
    while (!signal.aborted) {
      await this.#once();
      await Promise.race([clock.sleep(openAgainMs), this.#over.promise]);
    }
  }

  /** Watches until the stream ends for any reason; returns at once if it can't be opened. */
  async #once(): Promise<void> {
    const { store, timeoutMs, clock, time, record, member } = this.#input;
    const { promise: over, resolve } = Promise.withResolvers<void>();
    const from = this.#toldUpTo + 1;
    const named = (): { watch: string; m: string; t: number } => ({ watch: member, m: member, t: time(clock.now()) });
    let live = true;
    this.#end = () => {
      live = false;
      resolve();
    };
    let cancel: () => void;
    try {
      cancel = await store.watch(
        from,
        {
          told: ({ r, events, opened, compacted }) => {
            if (!live) return;
            if (opened) record({ ...named(), from });
            if (compacted !== undefined) {
              record({ ...named(), r, compacted });
              this.#toldUpTo = Math.max(this.#toldUpTo, compacted - 1);
            }
            if (events.length === 0) return;
            record({ ...named(), r, events });
            const last = events.at(-1)!;
            this.#toldUpTo = Math.max(this.#toldUpTo, last[0] === "put" ? last[3] : last[2]);
            this.#behindSinceMs = this.#toldUpTo >= this.#wanted ? Infinity : clock.now();
          },
          ended: () => resolve(),
        },
        timeoutMs,
      );
    } catch (error) {
      if (error instanceof EtcdFailure) return;
      throw error;
    }
    await over;
    live = false;
    cancel();
  }
}
