import { exitCodes, ExpectedError, messageOf, type Clock } from "../../core/index.ts";
import type { RunNote } from "../../journal/index.ts";
import { holdText } from "./hold.ts";
import { lastsMs, type LockRecord, type LockStore } from "./record.ts";

export const defaultRenewalMs = 10_000;

/** Why a run or a campaign has to end: a stop request, a hold, or the loss of its lock. */
export class Stopped extends ExpectedError {
  /** Who asked for it, if anybody did. */
  readonly by: string | undefined;
  constructor(message: string, by?: string) {
    super(message, exitCodes.interrupted);
    this.by = by;
  }
}

export const stoppedBy = ({ by }: { readonly by: string }): Stopped => new Stopped(`firedrill stop, by ${by}`, by);

interface HeartbeatInput {
  readonly store: LockStore;
  readonly clock: Clock;
  /** Ignores holds. */
  readonly restoring?: boolean;
  note?(fact: RunNote): void;
}

interface Heartbeat {
  /** Stops beating, and changes the record a last time. Never throws: a lock that can't be released expires. */
  end(change: (held: LockRecord) => LockRecord | undefined): Promise<void>;
}

/** Calls `beat` as often as the store allows, and aborts `ended` when the environment is put on hold. */
export function startHeartbeat(
  { store, clock, restoring = false, note = () => {} }: HeartbeatInput,
  ended: AbortController,
  beat: () => Promise<void>,
): Heartbeat {
  const done = new AbortController();
  const poll = async (): Promise<void> => {
    try {
      await beat();
    } finally {
      // A hold may well be readable while the lock is damaged, or its store refuses writes.
      const hold = restoring || ended.signal.aborted ? undefined : await store.hold.read();
      if (hold) ended.abort(new Stopped(`the environment was put on hold: ${holdText(hold)}`, hold.by));
    }
  };
  const polling = (async () => {
    let isFailing = false;
    while (!done.signal.aborted) {
      await clock.sleep(store.lookEveryMs, done.signal);
      try {
        await poll();
        if (isFailing) note({ code: "lock-readable", where: store.where });
        isFailing = false;
      } catch (error) {
        // The fault may be hitting whatever stores the lock: the run continues, and nobody else can take the lock
        // either.
        if (!isFailing) note({ code: "lock-unreadable", where: store.where, why: messageOf(error) });
        isFailing = true;
      }
    }
  })().catch((error: unknown) => {
    // The loop ends by being aborted.
    if (!done.signal.aborted) throw error;
  });
  return {
    async end(change) {
      done.abort(new Error("the lock is released"));
      await polling;
      try {
        await store.change((held) => held && change(held));
      } catch (error) {
        note({ code: "lock-stays", where: store.where, why: messageOf(error), withinMs: lastsMs });
      }
    },
  };
}
