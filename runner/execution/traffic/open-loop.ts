import type { Clock } from "../../core/index.ts";
import { OpenWindow } from "../../judging/index.ts";
import type { FollowUp, HeardAnswer, Outcome, RequestDetails, RequestWindow, Sender } from "../../platform/index.ts";
import type { RunningStream } from "../ask-repeatedly.ts";
import type { FailedKeys } from "./failed-keys.ts";

export interface OpenLoopOptions {
  readonly sender: Sender;
  readonly arrivals: Arrivals;
  /** The value of `{{n}}` for the n-th request; by default they count from 1. */
  numberOf?(n: number): number;
  /** On {@link Clock.now}. */
  readonly startAtMs: number;
  readonly windowMs: number;
  /** Counted from when a request was sent. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** The share of the requests to send, from 0 to 1; all by default. Unless it is 0, every window gets one. */
  readonly share?: (() => number) | undefined;
  /** By how much the rate is multiplied at this clock time. */
  rateFactor?(atMs: number): number;
  /** Follows keys that failed, if the sender has keys. */
  readonly keys?: FailedKeys | undefined;
  /** Takes each window once all of its requests are settled; a later one may come first. */
  record(window: RequestWindow): void;
  /** The harness stalled, and skipped the requests that were due. */
  blind(fromMs: number, toMs: number): void;
  /** Called with how late each request was sent, in milliseconds; negative if it was early. */
  sent?(lateMs: number): void;
  /** Called with each request's outcome, by its number in due order, and its answer if that came in time. */
  settled?(n: number, outcome: Outcome, answer?: HeardAnswer): void;
}

interface Request {
  readonly n: number;
  readonly window: OpenWindow;
  readonly index: number;
  readonly deadlineMs: number;
  followUp: FollowUp | undefined;
  cancel: () => void;
  overdue: boolean;
  unheard: boolean;
}

/** A request that is later than this is dropped: its result would say more about the harness than about the service. */
export const tooLateMs = 50;
/** Requests due this close together are sent at once: a wake-up costs a third as much as a send. */
const togetherMs = 1;
/**
 * After sending for this long, it reads the answers, which frees their connections. Otherwise a loop that is behind
 * would open one for each request, which is slower, and never catch up.
 */
const longestBurstMs = 5;
/** How long it counts as behind after it had to drop a request. */
const behindForMs = 500;
const lateDeadlineMs = 5;
/** Rounding must not move a request on a window's edge into the previous window, and leave its own without data. */
const roundingMs = 1e-6;
/** The time it takes to read answers that arrived before a request was sent. */
const readMs = 1;

/**
 * An open loop: a slow answer delays no other request. Latency counts from when a request was *due*, to avoid
 * coordinated omission (Gil Tene). Memory is bounded by the requests in flight within one timeout. Requests due during
 * a stall are not sent: they count as unknown, and the period as blind.
 */
export function startOpenLoop(options: OpenLoopOptions): RunningStream {
  const { sender, arrivals, startAtMs, windowMs, timeoutMs, clock, keys, numberOf = (n) => n + 1 } = options;
  // Insertion order is deadline order, so one timer for the first is enough.
  let inFlight = new Set<Request>();
  const open = new Set<OpenWindow>();
  /** Answers that have arrived and are still being checked. */
  const thinking = new Set<Promise<void>>();
  /** The kinds of failure whose first error has been recorded. */
  const explained = new Set<string>();
  let current = new OpenWindow(startAtMs, startAtMs + windowMs);
  open.add(current);
  let next = 0;
  /** How much sooner than by `arrivals` the next request is due, after a time at a higher rate. */
  let aheadMs = 0;
  let factor = 1;
  let owed = 0;
  let replaced = 0;
  /** When the last request was due, if a follow-up replaced it. */
  let replacedMs = Infinity;
  let sentMs = startAtMs;
  let sentBeforeMs = startAtMs;
  let behindUntilMs = -Infinity;
  let stopped = false;
  let takeBackTick = clock.schedule(startAtMs + arrivals(0), onTick);
  let takeBackDeadline: (() => void) | undefined;

  function isSkipped(dueMs: number): boolean {
    const share = options.share?.() ?? 1;
    owed += share;
    if (share === 0 || (owed < 1 && dueMs < current.toMs)) return true;
    owed = Math.max(-1, owed - 1);
    return false;
  }

  /** Moves on from the request that was due at this time, and returns when the next one is. */
  function advance(dueMs: number): number {
    next += 1;
    factor = options.rateFactor?.(dueMs) ?? 1;
    if (factor !== 1) aheadMs += (arrivals(next) - arrivals(next - 1)) * (1 - 1 / factor);
    return startAtMs + arrivals(next) - aheadMs;
  }

  function onTick(): void {
    let blindFromMs: number | undefined;
    let dueMs = startAtMs + arrivals(next) - aheadMs;
    let readAtMs = Infinity;
    for (let nowMs = clock.now(); dueMs <= nowMs + togetherMs && nowMs < readAtMs; nowMs = clock.now()) {
      if (isSkipped(dueMs)) {
        dueMs = advance(dueMs);
        continue;
      }
      const lateMs = nowMs - dueMs;
      if (lateMs <= tooLateMs && keys?.takeTurn(nowMs)) {
        replaced += 1;
        replacedMs = dueMs;
        dueMs = advance(dueMs);
        continue;
      }
      // A request that is sent early counts from then.
      const fromMs = Math.min(dueMs, nowMs);
      const window = windowAt(dueMs, fromMs);
      replacedMs = Infinity;
      if (lateMs > tooLateMs) {
        blindFromMs ??= dueMs;
        behindUntilMs = nowMs + behindForMs;
        window.settle(window.add(fromMs, 0), "unknown", nowMs);
        options.settled?.(next, "unknown");
      } else {
        if (blindFromMs !== undefined) options.blind(blindFromMs, nowMs);
        blindFromMs = undefined;
        readAtMs = Math.min(readAtMs, nowMs + longestBurstMs);
        options.sent?.(lateMs);
        send(window, fromMs, nowMs);
      }
      dueMs = advance(dueMs);
    }
    if (blindFromMs !== undefined) options.blind(blindFromMs, clock.now());
    closeSettled();
    const isAlone = arrivals(next + 1) - arrivals(next) >= togetherMs * factor;
    const wakeMs = isAlone ? dueMs : dueMs + togetherMs;
    takeBackTick = clock.schedule(wakeMs < clock.now() ? clock.now() + readMs : wakeMs, onTick);
  }

  /**
   * The window in which a request is due. If its first request is sent early, it begins that much earlier. It also
   * covers a window whose only request was replaced, which would otherwise look like missing data.
   */
  function windowAt(dueMs: number, fromMs: number): OpenWindow {
    if (dueMs + roundingMs < current.toMs) return current;
    // Once a Set is in V8's old generation, each table that it outgrows stays there and keeps its requests alive. At
    // high rates, that takes a full collection twice a second.
    inFlight = new Set(inFlight);
    const index = Math.floor((dueMs + roundingMs - startAtMs) / windowMs);
    const beginsMs = Math.min(fromMs, startAtMs + index * windowMs, replacedMs < Infinity ? current.toMs : Infinity);
    current = new OpenWindow(beginsMs, startAtMs + (index + 1) * windowMs);
    open.add(current);
    return current;
  }

  function send(window: OpenWindow, fromMs: number, nowMs: number): void {
    if (nowMs - sentMs >= readMs) [sentBeforeMs, sentMs] = [sentMs, nowMs];
    const request: Request = {
      n: next,
      window,
      index: window.add(fromMs, nowMs - fromMs),
      deadlineMs: nowMs + timeoutMs,
      followUp: undefined,
      cancel: () => {},
      overdue: false,
      unheard: false,
    };
    inFlight.add(request);
    request.cancel = sender.send(
      (outcome, answer, details) => settle(request, outcome, answer, details),
      nowMs < behindUntilMs,
      (address) => window.sentTo(request.index, address),
      numberOf(next),
      keys && ((followUp) => (request.followUp = followUp)),
    );
    takeBackDeadline ??= clock.schedule(request.deadlineMs, onDeadline);
  }

  function settle(
    request: Request,
    said: Outcome | Promise<Outcome>,
    answer?: HeardAnswer,
    details?: RequestDetails,
  ): void {
    // Drops answers that come after the deadline.
    if (!inFlight.delete(request)) return;
    const nowMs = clock.now();
    if (typeof said === "string") return conclude(request, said, nowMs, answer, details);
    const thought = said.then((outcome) => {
      thinking.delete(thought);
      conclude(request, outcome, nowMs, answer, details);
    });
    thinking.add(thought);
  }

  /** @param nowMs when the answer arrived, however long it took to check it */
  function conclude(
    request: Request,
    said: Outcome,
    nowMs: number,
    answer?: HeardAnswer,
    details?: RequestDetails,
  ): void {
    const outcome = inTime(said, nowMs - request.deadlineMs);
    if (details) addDetails(request.window, said, details);
    if (details?.status !== undefined && outcome === said) request.window.countStatus(details.status);
    request.window.settle(request.index, outcome, nowMs, nowMs - sentMs >= readMs ? sentMs : sentBeforeMs);
    keys?.settled(outcome, request.deadlineMs - timeoutMs, nowMs, request.followUp);
    options.settled?.(request.n, outcome, outcome === said ? answer : undefined);
    if (request.window !== current) closeIfSettled(request.window);
  }

  function addDetails(window: OpenWindow, outcome: Outcome, { why, explain, wasResent }: RequestDetails): void {
    const { details } = window;
    if (wasResent) details.resent = (details.resent ?? 0) + 1;
    if (outcome === "ok") return;
    if (outcome === "unknown" && why !== undefined) details.whyUnknown = why;
    const kind = outcome === "unknown" ? why : outcome;
    if (kind === undefined || !explain) return;
    const first = explained.has(kind) ? undefined : explain();
    if (outcome !== "unknown") window.countMessage(outcome, () => first ?? explain());
    if (first === undefined) return;
    explained.add(kind);
    (details.errors ??= {})[kind] = first;
  }

  /** An answer read long after its deadline may or may not have come in time: the harness was stalled. */
  function inTime(outcome: Outcome, lateMs: number): Outcome {
    if (outcome !== "ok" || lateMs <= 0) return outcome;
    return lateMs > lateDeadlineMs ? "unknown" : "timeout";
  }

  function closeSettled(): void {
    for (const window of open) closeIfSettled(window);
  }

  function closeIfSettled(window: OpenWindow): void {
    // The current one may still get requests, unless nothing more is due in it.
    const isFull = window !== current || stopped;
    if (!isFull || !window.isSettled || !open.delete(window)) return;
    const closed = window.close();
    if (!closed) return;
    const followUps = keys?.drain();
    options.record(followUps || replaced > 0 ? { ...closed, ...(followUps && { followUps }), replaced } : closed);
    replaced = 0;
  }

  function onDeadline(): void {
    takeBackDeadline = undefined;
    const nowMs = clock.now();
    for (const request of inFlight) {
      const lateMs = nowMs - request.deadlineMs;
      if (lateMs < 0) break;
      if (lateMs > lateDeadlineMs && !request.overdue) {
        request.overdue = true;
        request.unheard = lateMs >= timeoutMs / 2;
        continue;
      }
      settle(request, request.unheard ? "unknown" : "timeout");
      request.cancel();
    }
    for (const request of inFlight) {
      // After a stall, read the sockets before giving up.
      takeBackDeadline = clock.schedule(request.overdue ? nowMs + lateDeadlineMs : request.deadlineMs, onDeadline);
      break;
    }
  }

  return {
    async stop() {
      if (stopped) return;
      stopped = true;
      takeBackTick();
      takeBackDeadline?.();
      for (const request of inFlight) {
        settle(request, clock.now() >= request.deadlineMs ? "timeout" : "unknown");
        request.cancel();
      }
      await Promise.all(thinking);
      keys?.stop();
      closeSettled();
      sender.close();
    },
  };
}

/** When the n-th request (from 0) is due, in milliseconds from the start. */
type Arrivals = (n: number) => number;

/** A constant rate after a linear ramp from zero. On the ramp, n(t) = rate t² / (2 ramp), solved for t. */
export function arrivalsAt(perSecond: number, rampMs = 0): Arrivals {
  const perMs = perSecond / 1_000;
  const onRamp = (perMs * rampMs) / 2;
  return (n) => (n < onRamp ? Math.sqrt((2 * rampMs * n) / perMs) : rampMs + (n - onRamp) / perMs);
}
