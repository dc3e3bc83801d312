import type { Clock } from "../../core/index.ts";
import { isLook } from "./api.ts";

export interface CallCounts {
  readonly byAction: ReadonlyMap<string, number>;
  mostInASecond(): number;
}

interface CallPace extends CallCounts {
  /** Resolves when the call may be made; it counts from then on. */
  turn(action: string): Promise<void>;
}

const secondMs = 1_000;
/** One less than the most that a report may show: timers fire slightly late and push calls into the next second. */
const mostInASecond = 9;
/**
 * Actions with a lower limit: two lookups a second per account and region, shared with others. The window is a little
 * over a second, since timers fire late.
 */
const scarce: Readonly<Record<string, { readonly most: number; readonly withinMs: number } | undefined>> = {
  LookupEvents: { most: 2, withinMs: 1_100 },
};

/**
 * Paces a run's calls, including retries: never more than nine in any second, since the services throttle accounts, not
 * callers. Mutating calls go before read-only ones.
 */
export function callPace(clock: Clock): CallPace {
  const byAction = new Map<string, number>();
  /** When the last calls were made, oldest first. */
  const made: number[] = [];
  const waiting: { urgent: boolean; go: () => void; action: string }[] = [];
  const madeOf = new Map<string, number[]>();
  let most = 0;
  let armed: { readonly atMs: number; readonly takeBack: () => void } | undefined;

  const forget = (nowMs: number): void => {
    while (made.length > 0 && made[0]! <= nowMs - secondMs) made.shift();
  };
  const allowedFromMs = (action: string): number => {
    const limit = scarce[action];
    const before = limit && madeOf.get(action)?.at(-limit.most);
    return before === undefined ? -Infinity : before + limit!.withinMs;
  };
  const make = (action: string, nowMs: number): void => {
    made.push(nowMs);
    const limit = scarce[action];
    if (limit) madeOf.set(action, [...(madeOf.get(action) ?? []), nowMs].slice(-limit.most));
    most = Math.max(most, made.length);
    byAction.set(action, (byAction.get(action) ?? 0) + 1);
  };
  const serve = (): void => {
    armed = undefined;
    const nowMs = clock.now();
    forget(nowMs);
    while (made.length < mostInASecond) {
      const allowed = waiting.filter(({ action }) => allowedFromMs(action) <= nowMs);
      const next = allowed.find(({ urgent }) => urgent) ?? allowed[0];
      if (!next) break;
      waiting.splice(waiting.indexOf(next), 1);
      make(next.action, nowMs);
      next.go();
    }
    arm();
  };
  const arm = (): void => {
    if (waiting.length === 0) return;
    const roomMs = made.length < mostInASecond ? clock.now() : made[0]! + secondMs + 1;
    const atMs = Math.max(roomMs, Math.min(...waiting.map(({ action }) => allowedFromMs(action))));
    if (armed && armed.atMs <= atMs) return;
    armed?.takeBack();
    armed = { atMs, takeBack: clock.schedule(atMs, serve) };
  };

  return {
    byAction,
    mostInASecond: () => most,
    async turn(action) {
      const nowMs = clock.now();
      forget(nowMs);
      if (
        waiting.every((one) => allowedFromMs(one.action) > nowMs) &&
        made.length < mostInASecond &&
        allowedFromMs(action) <= nowMs
      ) {
        make(action, nowMs);
        return;
      }
      const { promise, resolve } = Promise.withResolvers<void>();
      waiting.push({ urgent: !isLook(action), go: resolve, action });
      arm();
      await promise;
    },
  };
}
