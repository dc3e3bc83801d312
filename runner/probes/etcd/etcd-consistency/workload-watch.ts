import type { WatchRecord } from "../../../consistency/index.ts";
import type { Clock } from "../../../core/index.ts";
import { EtcdFailure, revisionOf, type EtcdStore, type WatchStream } from "../../../platform/index.ts";

/** When a watch gives up a stream that hasn't ended. */
export interface ReopenPolicy {
  readonly keepsConnection: boolean;
  /** Asked when the stream has lagged for a while. */
  isDead(stream: WatchStream): Promise<boolean>;
  /** Asked when a stream that was opened at this revision has delivered all acknowledged writes. */
  isOutdated(from: number): boolean;
}

interface MemberWatchInput {
  readonly name: string;
  readonly member: string;
  readonly store: EtcdStore;
  /** The first revision that the watch must deliver. */
  readonly from: number;
  readonly policy: ReopenPolicy;
  readonly timeoutMs: number;
  readonly clock: Clock;
  time(clockMs: number): number;
  record(record: WatchRecord): void;
}

const openAgainMs = 500;
/** A watch that lags this far behind an acknowledged write may be stuck: a dying machine doesn't close its connections. */
const hangsAfterMs = 5_000;

/** A watch on one member that resumes after its last revision whenever its stream ends or is given up. */
export class MemberWatch {
  readonly #input: MemberWatchInput;
  readonly #closed = new AbortController();
  readonly #over = Promise.withResolvers<void>();
  readonly #running: Promise<void>;
  #toldUpTo: number;
  #wanted = 0;
  #behindSinceMs = Infinity;
  #isOpen = false;
  #end: (() => void) | undefined;
  #onLag: (() => void) | undefined;

  constructor(input: MemberWatchInput) {
    this.#input = input;
    this.#toldUpTo = input.from - 1;
    this.#running = this.#run();
  }

  get toldUpTo(): number {
    return this.#toldUpTo;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Notes a revision that the watch must eventually deliver. */
  expect(revision: number): void {
    if (revision <= this.#wanted) return;
    this.#wanted = revision;
    const nowMs = this.#input.clock.now();
    if (this.#toldUpTo < revision) this.#behindSinceMs = Math.min(this.#behindSinceMs, nowMs);
    if (nowMs - this.#behindSinceMs <= hangsAfterMs) return;
    this.#behindSinceMs = nowMs;
    this.#onLag?.();
  }

  reopen(): void {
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
      const wasOutdated = await this.#once();
      if (!wasOutdated) await Promise.race([clock.sleep(openAgainMs), this.#over.promise]);
    }
  }

  /**
   * Watches until the stream ends for any reason; returns at once if it can't be opened.
   *
   * @returns whether it was given up as outdated
   */
  async #once(): Promise<boolean> {
    const { store, policy, timeoutMs, clock, time, record, name, member } = this.#input;
    const { promise: over, resolve } = Promise.withResolvers<void>();
    const from = this.#toldUpTo + 1;
    const named = (): { watch: string; m: string; t: number } => ({ watch: name, m: member, t: time(clock.now()) });
    const state = { isLive: true, isOutdated: false };
    const end = (): void => {
      state.isLive = false;
      resolve();
    };
    this.#end = end;
    let stream: WatchStream;
    try {
      stream = await store.watch(
        { from: [from], keepsConnection: policy.keepsConnection },
        {
          told: ({ r, events, opened, compacted }) => {
            if (!state.isLive) return;
            if (opened) record({ ...named(), from });
            if (compacted !== undefined) {
              record({ ...named(), r, compacted });
              this.#toldUpTo = Math.max(this.#toldUpTo, compacted - 1);
            }
            if (events.length === 0) return;
            record({ ...named(), r, events });
            this.#toldUpTo = Math.max(this.#toldUpTo, revisionOf(events.at(-1)!));
            const isCaughtUp = this.#toldUpTo >= this.#wanted;
            this.#behindSinceMs = isCaughtUp ? Infinity : clock.now();
            state.isOutdated = isCaughtUp && policy.isOutdated(from);
            if (state.isOutdated) end();
          },
          ended: end,
        },
        timeoutMs,
      );
    } catch (error) {
      if (error instanceof EtcdFailure) return false;
      throw error;
    }
    this.#isOpen = true;
    while (state.isLive) {
      await Promise.race([over, new Promise<void>((lags) => (this.#onLag = lags))]);
      if (state.isLive && (await Promise.race([over, policy.isDead(stream)]))) end();
    }
    this.#isOpen = false;
    stream.close();
    return state.isOutdated;
  }
}
