import {
  messageOf,
  timedOut,
  truncated,
  type Answer,
  type Clock,
  type ProbeWording,
  type Value,
} from "../core/index.ts";
import type { Trouble } from "../journal/index.ts";
import { longestLateMs, RecentFailures, toleratedMs } from "../judging/index.ts";
import type { ProbeStream } from "../kinds/index.ts";

export interface StreamOptions {
  readonly stream: ProbeStream;
  readonly everyMs: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** How many questions may be in flight; by default as many as fall due within the timeout. */
  readonly mostInFlight?: number | undefined;
  /** When the first question is due, on {@link Clock.now}; the n-th is due n × `everyMs` later. */
  readonly startAtMs: number;
  record(startMs: number, endMs: number, answer: Answer): void;
  /** The harness stalled, and skipped the questions that were due. */
  blind(fromMs: number, toMs: number): void;
}

export interface RunningStream {
  /** Stops asking, and records the questions in flight as unknown. */
  stop(): Promise<void>;
}

interface Question {
  readonly startMs: number;
  readonly controller: AbortController;
  /** Details known before the answer arrives. */
  told: Answer["detail"];
  /** The harness was late for the deadline, so the answer gets one more chance to be read. */
  overdue: boolean;
  /** The harness noticed the deadline too late to know whether the answer came in time. */
  unheard: boolean;
}

/** If the harness notices a deadline later than this, an answer may be waiting unread. */
const lateDeadlineMs = 5;
const stalled = { value: "unknown", why: "firedrill stalled while it waited" } as const satisfies Answer;
const maxReasonLength = 120;

/**
 * Asks on a fixed schedule, so a slow answer never delays the next question. A question that misses its deadline is
 * bad, or unknown if the stream is indirect. Those beyond `mostInFlight` are unknown; those due during a stall are
 * skipped and reported as blind.
 */
export function startStream(options: StreamOptions): RunningStream {
  const { stream, everyMs, timeoutMs, clock, record } = options;
  const why = timedOut(timeoutMs);
  const noAnswer: Answer = stream.indirect ? { value: "unknown", why } : { value: "bad", why, failure: "silent" };
  const { mostInFlight = Math.ceil(timeoutMs / everyMs) + 8 } = options;
  // Insertion order is deadline order, so one timer for the first is enough.
  const inFlight = new Set<Question>();
  /** Stretches in which the harness stalled, as far back as the oldest possible question. */
  let stalledSpans: { readonly fromMs: number; readonly toMs: number }[] = [];
  /** When this stream last ran, and the last period in which it should have but didn't. */
  let lookedMs = options.startAtMs;
  let unseen = { fromMs: -Infinity, toMs: -Infinity };
  let tick = 0;
  let stopped = false;
  let takeBackTick = clock.schedule(options.startAtMs, onTick);
  let takeBackDeadline: (() => void) | undefined;

  function look(nowMs: number): void {
    if (nowMs - lookedMs > everyMs + lateDeadlineMs) unseen = { fromMs: lookedMs, toMs: nowMs };
    lookedMs = nowMs;
  }

  function onTick(): void {
    const nowMs = clock.now();
    look(nowMs);
    const dueMs = options.startAtMs + tick * everyMs;
    // A timer may fire a little early, which must not count as a negative number of missed ticks.
    const missed = Math.max(0, Math.floor((nowMs - dueMs) / everyMs));
    if (missed > 0) {
      options.blind(dueMs, nowMs);
      stalledSpans = [
        ...stalledSpans.filter(({ toMs }) => toMs > nowMs - 2 * timeoutMs),
        { fromMs: dueMs, toMs: nowMs },
      ];
    }
    tick += missed + 1;
    takeBackTick = clock.schedule(options.startAtMs + tick * everyMs, onTick);
    ask();
  }

  function ask(): void {
    if (inFlight.size >= mostInFlight) {
      const nowMs = clock.now();
      record(nowMs, nowMs, { value: "unknown", why: "too many questions in flight", skipped: true });
      return;
    }
    const controller = new AbortController();
    const question: Question = { startMs: clock.now(), controller, told: undefined, overdue: false, unheard: false };
    inFlight.add(question);
    takeBackDeadline ??= clock.schedule(question.startMs + timeoutMs, onDeadline);
    const onThrow = (thrown: unknown) => settle(question, { value: "bad", why: reasonOf(thrown) });
    try {
      stream
        .check(controller.signal, (detail) => (question.told = detail))
        .then((answer) => settle(question, answer), onThrow);
    } catch (thrown) {
      onThrow(thrown);
    }
  }

  function settle(question: Question, answer: Answer): void {
    const endMs = clock.now();
    // Drops answers that come after the deadline.
    if (!inFlight.delete(question)) return;
    look(endMs);
    const { startMs, told } = question;
    // An answer read right after a stall may have arrived at any time during it; longer stalls leave more to read.
    const readByMs = unseen.toMs + Math.max(lateDeadlineMs, (unseen.toMs - unseen.fromMs) / 4);
    const isUnread = startMs < unseen.toMs && endMs <= readByMs;
    if (!told && !isUnread) return record(startMs, endMs, answer);
    const detail = { ...told, ...answer.detail };
    record(startMs, endMs, {
      ...answer,
      detail: isUnread ? { ...detail, unreadMs: Math.ceil(endMs - unseen.fromMs) } : detail,
    });
  }

  function onDeadline(): void {
    takeBackDeadline = undefined;
    const nowMs = clock.now();
    for (const question of inFlight) {
      const deadlineMs = question.startMs + timeoutMs;
      if (deadlineMs > nowMs) break;
      if (nowMs - deadlineMs > lateDeadlineMs && !question.overdue) {
        question.overdue = true;
        question.unheard = nowMs - deadlineMs >= timeoutMs / 2;
        continue;
      }
      const answer = unanswered(question);
      settle(question, answer);
      question.controller.abort(new Error(answer.why));
    }
    armDeadline(nowMs);
  }

  /** A question doesn't count if the harness stalled for most of it. */
  function unanswered({ unheard, startMs }: Question): Answer {
    return unheard || stalledMs(startMs, startMs + timeoutMs) >= timeoutMs / 2 ? stalled : noAnswer;
  }

  function stalledMs(startMs: number, deadlineMs: number): number {
    return stalledSpans.reduce(
      (sum, { fromMs, toMs }) => sum + Math.max(0, Math.min(toMs, deadlineMs) - Math.max(fromMs, startMs)),
      0,
    );
  }

  function armDeadline(nowMs: number): void {
    const [first] = inFlight;
    // After a stall, read the sockets before giving up.
    if (first)
      takeBackDeadline = clock.schedule(first.overdue ? nowMs + lateDeadlineMs : first.startMs + timeoutMs, onDeadline);
  }

  return {
    async stop() {
      if (stopped) return;
      stopped = true;
      takeBackTick();
      takeBackDeadline?.();
      for (const question of inFlight) {
        const overdue = clock.now() >= question.startMs + timeoutMs;
        settle(question, overdue ? unanswered(question) : { value: "unknown", why: "cut off by the end of the run" });
        question.controller.abort(new Error("the run ended"));
      }
    },
  };
}

function reasonOf(thrown: unknown): string {
  const line = messageOf(thrown).replace(/\s+/g, " ").trim();
  return truncated(line, maxReasonLength);
}

/**
 * A streak ends once an answer is late by this share of the judge's limit, so the judge never sees a shorter streak.
 */
const lateShare = 0.8;

interface Pace {
  readonly kind?: string;
  readonly wording?: ProbeWording | undefined;
  readonly everyMs: number;
  readonly timeoutMs: number;
  readonly isWall?: boolean;
  readonly isAlert?: boolean;
  readonly delayMs?: number | undefined;
  readonly handoverMs?: number;
  readonly hasLongChecks?: boolean | undefined;
  readonly indirect?: boolean | undefined;
}

/** A stream's current state. Times are clock times, in milliseconds. */
export class StreamState {
  readonly probe: string;
  readonly name: string;
  value: Value | undefined;
  why = "";
  /** How its latest answer failed. */
  failed: Pick<Answer, "failure" | "failureKind"> = {};
  /** The arrival of the first good answer since the last that wasn't. */
  goodSince: number | undefined;
  /** The arrival of the latest good answer of that streak. */
  #goodUntil = -Infinity;
  /** It is bad and can't become good again. */
  isLost = false;
  /** What is lost is its observer, and not what it asks. */
  hasLeft = false;
  /** Since when its observer can't be reached. */
  unreachableSince: number | undefined;
  /** The start of the first bad question since the last good answer. */
  badSince: number | undefined;
  /** The latest bad stretch that has ended: from `badSince` to the arrival of the good answer. */
  endedBad: { readonly fromMs: number; readonly toMs: number; readonly why: string } | undefined;
  /** The arrival of the latest bad answer. */
  lastBadMs = -Infinity;
  /** The latest start of a question whose answer is known. */
  #knownMs = -Infinity;
  /** Its latest answer took longer than the interval, so some check is always in flight. */
  #isSlow = false;
  /** It watches one of the environment's walls: one good answer counts as a steady state. */
  readonly isWall: boolean;
  /** How far its answers may lag behind the platform. */
  readonly delayMs: number;
  /** How long it may take until a change shows in its answers. */
  readonly resolutionMs: number;
  /**
   * The longest gaps without a definite answer, and without a good one, that the judge tolerates in a streak.
   */
  readonly #toleratedMs: number;
  readonly #lateMs: number;
  readonly #pace: Pace;
  #inProgress = false;
  /** How long an observer's answers take to get here; zero for our own. */
  readonly #handoverMs: number;
  #restartedMs = -Infinity;
  /** While a key that failed has not been served yet: the share of the requests that have failed since. */
  failingKeysShare = 0;
  #recent = new RecentFailures();
  /** When the latest skipped check was due, and for how much longer than usual the answer after it may take. */
  #skip = { dueMs: -Infinity, extraMs: 0 };

  constructor(probe: string, name: string, pace: Pace) {
    this.delayMs = pace.delayMs ?? 0;
    this.resolutionMs = toleratedMs(pace) + this.delayMs;
    this.isWall = pace.isWall ?? false;
    this.#handoverMs = pace.handoverMs ?? 0;
    this.#pace = pace;
    this.probe = probe;
    this.name = name;
    this.#toleratedMs = toleratedMs(pace);
    this.#lateMs = lateShare * longestLateMs(pace);
  }

  /** Takes an observation, in the order in which answers arrive. */
  observe(
    startMs: number,
    endMs: number,
    value: Value,
    why: string,
    how: Pick<Answer, "forGood" | "failure" | "failureKind"> = {},
  ): void {
    const { forGood = false } = how;
    if (value !== "unknown") [this.isLost, this.hasLeft] = [forGood, false];
    if (value !== "unknown" && !this.#pace.indirect) this.#recent.add(value === "good");
    if (value === "good" && this.badSince !== undefined)
      this.endedBad = { fromMs: this.badSince, toMs: endMs, why: this.why };
    this.value = value;
    this.why = why;
    this.failed = how;
    this.#inProgress = false;
    // The requests of one interval take all of it, and a moment more even if each is answered at once.
    this.#isSlow = endMs - startMs > 1.1 * this.#pace.everyMs && !this.#pace.indirect && !this.#pace.hasLongChecks;
    const knewNothing = startMs - this.#knownMs > this.#toleratedMs;
    const followsSkip = this.#knownMs < this.#skip.dueMs && startMs > this.#skip.dueMs;
    if (value !== "unknown") this.#knownMs = Math.max(this.#knownMs, startMs);
    if (value === "good") {
      // To the judge, a direct check that took a whole interval may show an outage.
      const isExcused = followsSkip && (this.#pace.indirect || endMs - startMs < this.#pace.everyMs);
      const waitedOut = endMs - this.#goodUntil > this.#lateMs + (isExcused ? this.#skip.extraMs : 0);
      if (knewNothing || waitedOut || (this.goodSince ?? Infinity) < this.#restartedMs) this.goodSince = undefined;
      // The judge doesn't count a check that was sent before the fault, however late it was answered.
      if (startMs >= this.#restartedMs || this.#pace.hasLongChecks) this.goodSince ??= endMs;
      this.#goodUntil = Math.max(this.#goodUntil, endMs);
      this.badSince = undefined;
      return;
    }
    this.goodSince = undefined;
    if (value !== "bad") return;
    this.badSince ??= startMs;
    this.lastBadMs = endMs;
  }

  /**
   * Takes a period in which firedrill sent none of the checks that were due.
   *
   * @returns whether that was a lone check, with two others since the last skip. Only that leaves a streak intact: an
   * outage has to span two checks to be found anyway.
   */
  skip(dueMs: number, untilMs = dueMs + this.#pace.everyMs): boolean {
    const lostMs = untilMs - dueMs;
    const isLone =
      !this.isWall && lostMs < 2 * this.#pace.everyMs && dueMs - this.#skip.dueMs > 2.5 * this.#pace.everyMs;
    this.#skip = { dueMs, extraMs: isLone ? lostMs : 0 };
    return isLone;
  }

  /** Its latest answer was good, but a change is in progress: that starts no streak, and trips no stop condition. */
  markInProgress(): void {
    this.goodSince = undefined;
    this.value = "bad";
    this.#inProgress = true;
  }

  /** As in the judge, a streak lasts from the arrival of its first answer to the arrival of its last. */
  isSteady(forMs: number, nowMs: number): boolean {
    if (nowMs - this.#knownMs > this.#toleratedMs + this.#handoverMs) return false;
    if ((this.#pace.hasLongChecks ? this.#knownMs : this.#goodUntil) < this.#restartedMs) return false;
    return this.goodSince !== undefined && (this.isWall || this.#goodUntil - this.goodSince >= forMs);
  }

  /**
   * Whether it is steady, and a partial outage is over too: while only some requests fail, a streak may be luck.
   * @param toleratedShare the share of failures that is no outage
   */
  hasRecovered(forMs: number, nowMs: number, toleratedShare: number): boolean {
    if (this.failingKeysShare > toleratedShare) return false;
    return this.isSteady(forMs, nowMs) && this.#recent.haveStopped(this.#pace.everyMs, toleratedShare);
  }

  /** Failures that each step of a fault causes anew would otherwise look like one partial outage. */
  forgetFailures(): void {
    this.#recent = new RecentFailures();
  }

  isKnownSince(ms: number): boolean {
    return this.#knownMs >= ms;
  }

  /** Whether checks that were sent before `sentMs` are probably still in flight, and may yet be answered. */
  awaitsAnswers(sentMs: number, nowMs: number): boolean {
    return this.#isSlow && !this.isKnownSince(sentMs) && nowMs - sentMs < this.#toleratedMs + this.#handoverMs;
  }

  /** @param nowMs earlier checks don't count either, though their answers are yet to arrive */
  restart(nowMs = -Infinity): void {
    this.goodSince = undefined;
    this.#restartedMs = nowMs;
  }

  trouble(): Trouble | undefined {
    if (this.value === "good") return undefined;
    const { failure, failureKind } = this.failed;
    const isUnreachable = failure === "silent" || ["dns", "timeout", "unreachable"].includes(failureKind ?? "");
    return {
      ...this.troubleWith(this.value ?? "unanswered", this.why),
      ...(this.#inProgress && { inProgress: true }),
      ...(failureKind !== undefined && { failureKind }),
      ...(isUnreachable && { isUnreachable }),
    };
  }

  troubleWith(value: Trouble["value"], why: string): Trouble {
    return {
      stream: this.name,
      kind: this.#pace.kind ?? "",
      ...(this.#pace.wording && { wording: this.#pace.wording }),
      ...(this.isWall && { isWall: true }),
      ...(this.#pace.isAlert && { isAlert: true }),
      value,
      why,
    };
  }
}
