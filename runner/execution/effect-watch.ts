import { messageOf, withDeadline, type Clock, type FaultPlan } from "../core/index.ts";
import type { Journal, JournalWords } from "../journal/index.ts";
import { checkFault, type Fault, type ObserveContext, type EffectCheck } from "../kinds/index.ts";
import type { World } from "../platform/index.ts";

/** The default time for a fault's effect to show, the timeout of one check, and the pause between checks. */
const usualMs = 60_000;
const lookDeadlineMs = 10_000;
/** How long the platform may take to report what it did, once the fault is undone. */
const traceMs = 30_000;
/** APIs throttle, so checks become less frequent over time. */
const lookAgainMs = { first: 250, last: 2_000, growth: 1.3 };
/** Checks go on after the effect was seen, as others may still end the fault. */
const stillThereMs = { first: 1_000, last: 5_000, growth: 1.3 };
/** A report that the effect has ended may be stale: it has to be confirmed after this time. */
const confirmMs = 1_000;
/** The last check comes this long before the undo is due, which leaves time to confirm it. */
const lastLookMs = 1_500;

export interface EffectWatchInput {
  readonly id: string;
  readonly fault: Fault;
  /** Without the targets that were spared. */
  readonly plan: FaultPlan;
  /** When it is to be undone; left out where the drill doesn't say. */
  readonly untilMs?: number | undefined;
  /** How long an effect that is under way is waited for. */
  readonly maxWaitMs?: number;
  readonly onHealed?: (id: string, says: string) => void;
  readonly world: World;
  readonly clock: Clock;
  readonly run: ObserveContext["run"];
  readonly journal: Pick<Journal, "append" | "runTime">;
  readonly words: JournalWords;
}

export interface EffectWatch {
  /** False once the effect was seen on all targets, or can no longer be seen. Nobody waits for one that may never show. */
  isLooking(): boolean;
  isSeen(): boolean;
  /** The clock time at which it had been seen on all targets. */
  seenMs(): number | undefined;
  /** The undo begins: effects that leave no trace can't be seen after this. */
  undo(): Promise<void>;
  /**
   * Before the undo. If a check has failed since the effect was last seen, checks once more.
   *
   * @returns how that check failed, unless this one sees the effect
   */
  confirm(withinMs: number, stop: AbortSignal): Promise<string | undefined>;
  /** Stops checking: any effect not seen by now counts as not seen. */
  stop(): Promise<void>;
}

/** Checks from outside that a fault takes effect on all its targets and stays in force until it is undone. */
export function watchEffect({
  id: fault,
  fault: kind,
  plan,
  untilMs: endMs = Infinity,
  maxWaitMs = 0,
  onHealed,
  world,
  clock,
  run,
  journal,
  words,
}: EffectWatchInput): EffectWatch {
  const { leavesTrace, finalCheck, timeouts: { checkMs = lookDeadlineMs } = {} } = kind;
  const stopping = new AbortController();
  const beganMs = clock.now();
  /** Targets without a visible effect yet, by id: what was seen instead, and when. */
  const waiting = new Map<string, { target?: string; saw?: string; lastMs: number }>(
    plan.targets.map((target) => [target.id, { target: target.name, lastMs: beganMs }]),
  );
  const seen = new Set<string>();
  let seenMs: number | undefined;
  /** Targets on which the effect is still in force: when that was last seen, and what the checks said since. */
  const inForce = new Map<string, { lastMs: number; goneMs?: number; failure?: string }>();

  const take = ({ id, took, says, partly, mayMiss, exitCode }: EffectCheck, askedMs: number): void => {
    if (!took) return void waiting.set(id, { saw: says, lastMs: askedMs });
    journal.append("fault.effect", {
      fault,
      id,
      took,
      says,
      ...(partly ? { partly } : {}),
      ...(mayMiss ? { mayMiss } : {}),
      ...(exitCode === undefined ? {} : { exitCode }),
      notYet: journal.runTime(waiting.get(id)?.lastMs ?? beganMs),
      seen: journal.runTime(clock.now()),
    });
    seen.add(id);
    waiting.delete(id);
    inForce.set(id, { lastMs: askedMs });
  };

  /** @returns whether a second check has to confirm this one */
  const check = ({ id, took, says, isHealed, inForce: isInForce = took }: EffectCheck, askedMs: number): boolean => {
    const one = inForce.get(id);
    if (!one) return false;
    if (isHealed) {
      inForce.delete(id);
      onHealed?.(id, says);
    } else if (isInForce) inForce.set(id, { lastMs: askedMs });
    else if (one.goneMs === undefined) one.goneMs = clock.now();
    else {
      inForce.delete(id);
      journal.append("fault.over", {
        fault,
        id,
        says,
        notYet: journal.runTime(one.lastMs),
        seen: journal.runTime(one.goneMs),
      });
    }
    return one.goneMs !== undefined && !isInForce;
  };

  const lookOnce = async (
    longestMs: number,
    undone: Pick<ObserveContext, "undoneMs"> = {},
    stop = stopping.signal,
  ): Promise<readonly EffectCheck[]> =>
    withDeadline(
      clock,
      longestMs,
      "checking its effect",
      (signal) => checkFault(kind, plan, { world, clock, run, signal, ...undone }),
      stop,
    );
  const pause = (ms: number): Promise<void> => clock.sleep(ms, stopping.signal).catch(() => undefined);

  let untilMs = beganMs + (plan.effectWithinMs ?? usualMs);
  let undone: Pick<ObserveContext, "undoneMs"> = {};
  const look = async (): Promise<void> => {
    let failure = "";
    let pauseMs = lookAgainMs.first;
    while (clock.now() < untilMs && !stopping.signal.aborted) {
      const askedMs = clock.now();
      try {
        const sightings = await lookOnce(Math.min(checkMs, untilMs - askedMs), undone);
        failure = "";
        for (const sighting of sightings) if (!seen.has(sighting.id)) take(sighting, askedMs);
        if (waiting.size === 0 && seen.size > 0) return void (seenMs = clock.now());
        if (sightings.some(({ isUnderway }) => isUnderway))
          untilMs = Math.max(untilMs, Math.min(clock.now() + usualMs, beganMs + maxWaitMs));
      } catch (error) {
        if (stopping.signal.aborted) break;
        failure = messageOf(error);
      }
      await pause(pauseMs);
      pauseMs = Math.min(lookAgainMs.last, pauseMs * lookAgainMs.growth);
    }
    // The plan expected that this check might miss the effect.
    if (plan.unobservable !== undefined) return;
    if (waiting.size === 0 && seen.size === 0) waiting.set("", { lastMs: beganMs });
    for (const [id, { lastMs, ...instead }] of waiting) {
      journal.append("fault.effect", {
        fault,
        id,
        took: false,
        says: words.noEffect({ ...instead, failure }),
        notYet: journal.runTime(lastMs),
        seen: journal.runTime(clock.now()),
      });
    }
  };

  const lookOn = async (): Promise<void> => {
    let pauseMs = stillThereMs.first;
    let isUnsure = false;
    while (inForce.size > 0 && !stopping.signal.aborted) {
      const leftMs = endMs - lastLookMs - clock.now();
      await pause(isUnsure ? confirmMs : Math.min(pauseMs, leftMs > 0 ? leftMs : Infinity));
      pauseMs = Math.min(stillThereMs.last, pauseMs * stillThereMs.growth);
      if (stopping.signal.aborted) return;
      const askedMs = clock.now();
      try {
        const sightings = await lookOnce(checkMs);
        isUnsure = sightings.map((sighting) => check(sighting, askedMs)).includes(true);
      } catch (error) {
        // A check that the undo interrupts has not failed, unless it was hanging.
        if (stopping.signal.aborted && clock.now() - askedMs < lastLookMs) return;
        for (const one of inForce.values()) one.failure ??= messageOf(error);
        isUnsure = false;
      }
    }
  };

  const staysVisible = (): boolean => !leavesTrace || (finalCheck !== undefined && undone.undoneMs === undefined);
  let looking = true;
  const ended = look()
    .finally(() => (looking = false))
    .then(() => (plan.undo && staysVisible() && waiting.size === 0 ? lookOn() : undefined));
  const stop = async (): Promise<void> => {
    stopping.abort(new Error("the fault is undone"));
    await ended;
  };
  return {
    isLooking: () => looking && plan.unobservable === undefined,
    isSeen: () => waiting.size === 0 && seen.size > 0,
    seenMs: () => seenMs,
    async undo() {
      if (!leavesTrace || !looking) return stop();
      undone = { undoneMs: clock.wall() };
      untilMs = Math.min(untilMs, clock.now() + traceMs);
    },
    async confirm(withinMs, stopped) {
      const failure = () => [...inForce.values()].find((one) => one.failure !== undefined)?.failure;
      if (failure() === undefined) return undefined;
      const askedMs = clock.now();
      try {
        for (const sighting of await lookOnce(withinMs, {}, stopped)) check(sighting, askedMs);
      } catch (error) {
        return failure() ?? messageOf(error);
      }
      return failure();
    },
    stop,
  };
}
