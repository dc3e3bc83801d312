import { messageOf, withDeadline, type Clock, type TimedSurge } from "../../core/index.ts";
import type { ObserverLine } from "../../platform/index.ts";
import type { LoginRelay } from "./logins.ts";
import type { Batch, Begin, Call, Handover } from "./protocol.ts";

/** NTP changes the rate of a clock by at most this much. */
const mostDrift = 0.000_5;
/** The quickest of this many calls sets an observer's clock. */
const firstCalls = 5;
/** A smaller jump of its clock only widens the error bars. */
const longestJumpMs = 250;

/**
 * How far an observer's clock is from the run's. Its times are all shifted by one offset, so that they stay in order;
 * every later call measures how wrong that offset may be.
 */
export class ClockOffset {
  #low = -Infinity;
  #high = Infinity;
  #measuredMs = -Infinity;
  #offsetMs: number | undefined;
  /** The most that the offset has been wrong so far. */
  errorMs = 0;
  /** As when its machine was paused: its times would hide the pause. */
  hasJumped = false;

  /** The observer read `theirsMs` between the other two, which are on the run's clock. */
  measured(sentMs: number, theirsMs: number, answeredMs: number): void {
    const driftMs = mostDrift * (answeredMs - this.#measuredMs);
    const [low, high] = [sentMs - theirsMs, answeredMs - theirsMs];
    const [stillLow, stillHigh] = [Math.max(low, this.#low - driftMs), Math.min(high, this.#high + driftMs)];
    this.hasJumped = stillLow - stillHigh > longestJumpMs;
    [this.#low, this.#high] = stillLow <= stillHigh ? [stillLow, stillHigh] : [low, high];
    this.#measuredMs = sentMs;
    if (this.#offsetMs === undefined) return;
    const errorMs = Math.max(this.#offsetMs - this.#low, this.#high - this.#offsetMs) + driftMs / 2;
    this.errorMs = Math.max(this.errorMs, Math.ceil(errorMs * 10) / 10);
  }

  settle(): number {
    if (this.#offsetMs === undefined) this.errorMs = (this.#high - this.#low) / 2;
    return (this.#offsetMs ??= (this.#low + this.#high) / 2);
  }
}

export interface FollowInput {
  readonly line: ObserverLine;
  readonly token: string;
  readonly begin: Omit<Begin, "offsetMs">;
  /** The pause between two calls. */
  readonly everyMs: number;
  readonly clock: Clock;
  runTime(clockMs: number): number;
  share(): number;
  surges(): readonly TimedSurge[];
  /** It now follows these surges. */
  confirm(surges: readonly TimedSurge[]): void;
  readonly logins?: LoginRelay;
  /** Gets each batch once, in order, with how far its times may be off. */
  take(batch: Batch, clockMs: number): void;
  /** It has begun to ask, or its replacement has. */
  begun(): void;
  /** @param why undefined when it answers again */
  silent(why: string | undefined): void;
  /** It is silent because it has ended, and no replacement runs yet. */
  gone?(): void;
}

export interface Followed {
  /** Resolves once it has begun. */
  readonly begun: Promise<void>;
  /** Tells it to stop asking, and collects the rest for as long as it answers. */
  end(): Promise<void>;
}

/** A single call may get lost without anything being wrong. */
const silentAfterMs = 2_000;
const beginsWithinMs = 30_000;
const endsWithinMs = 10_000;
const againAfterMs = 200;

/** Stays in contact with one observer: sets its clock, starts it and its replacements, and collects what they saw. */
export function follow(input: FollowInput): Followed {
  const { line, token, clock, runTime } = input;
  const begun = Promise.withResolvers<void>();
  const ending = new AbortController();
  const unknown = (boot: string) => ({ boot, calls: 0, after: 0, hasBegun: false, offset: new ClockOffset() });
  let known = unknown("");
  let [heardMs, hasEverBegun, isSilent, isGone] = [clock.now(), false, false, false];

  /** @returns whether it has handed over all that it has */
  const call = async (end: boolean): Promise<boolean> => {
    const isDue = known.calls >= firstCalls && !known.hasBegun;
    const begin = isDue ? { ...input.begin, offsetMs: known.offset.settle() } : undefined;
    const { boot, after } = known;
    const surges = input.surges();
    const request: Call = {
      token,
      boot,
      after,
      begin,
      end,
      mostBytes: line.mostBytes,
      share: input.share(),
      ...(surges.length > 0 && { surges }),
      grants: input.logins?.grants(),
    };
    const sentMs = runTime(clock.now());
    const answer = (await withDeadline(clock, line.deadlineMs, "the call", (late) => line.call(request, late))) as
      | Handover
      | undefined;
    if (answer?.kind !== "Handover") throw new Error("something other than an observer answered");
    known.offset.measured(sentMs, answer.nowMs, runTime(clock.now()));
    known.calls += 1;
    if (answer.boot !== boot || known.offset.hasJumped) {
      known = unknown(answer.boot);
      return end;
    }
    if (answer.failure !== undefined) throw new Error(answer.failure);
    if (!known.hasBegun) {
      if (!begin || answer.offsetMs !== begin.offsetMs) return end;
      known.hasBegun = hasEverBegun = true;
      input.begun();
      begun.resolve();
    }
    input.confirm(surges);
    input.logins?.heard(answer);
    for (const batch of answer.batches) {
      if (batch.n <= known.after) continue;
      known.after = batch.n;
      input.take(batch, known.offset.errorMs);
    }
    return !answer.hasMore;
  };

  const following = (async () => {
    for (let endingMs = Infinity; ;) {
      const end = ending.signal.aborted;
      if (end) endingMs = Math.min(endingMs, clock.now());
      let pauseMs = againAfterMs;
      try {
        const isDone = await call(end);
        if (isSilent) input.silent(undefined);
        [heardMs, isSilent, isGone] = [clock.now(), false, false];
        if (isDone && end) return;
        pauseMs = isDone ? input.everyMs : 0;
      } catch (error) {
        const silentMs = clock.now() - heardMs;
        if (!hasEverBegun && (end || silentMs > beginsWithinMs))
          return begun.reject(
            known.boot === "" && line.remedy ? new Error(`${messageOf(error)}; ${line.remedy}`) : error,
          );
        if (hasEverBegun && !isSilent && silentMs > silentAfterMs) input.silent(((isSilent = true), messageOf(error)));
        if (isSilent && !isGone && (isGone = line.isGone?.() ?? false)) input.gone?.();
        if (clock.now() - Math.max(endingMs, heardMs) > endsWithinMs) return;
        if (isSilent) pauseMs = input.everyMs;
      }
      await clock.sleep(pauseMs, end ? undefined : ending.signal).catch(() => undefined);
    }
  })();
  return {
    begun: begun.promise,
    end() {
      ending.abort();
      return following;
    },
  };
}
