import { messageOf, mostFrequent, slackMs, type Answer, type Clock } from "../../../core/index.ts";
import type { ProbeContext, ProbeStream } from "../../../kinds/index.ts";
import type { EtcdMemberClient } from "../../../platform/index.ts";
import type { OwnKeys } from "../keyspace/keys.ts";

/** Writes rotate over this many keys, so that no single one is a bottleneck. */
const keyCount = 16;
/**
 * The timeout for extra attempts made because another member is late. Without it, thousands of queued writes would be
 * answered at once and swamp the reader just as etcd comes back.
 */
const besideMs = 200;
/**
 * While no member answers, the shortest retry interval per member; across all members, at most one retry per {@link
 * shareMs}.
 */
const leastAgainMs = 10;
const shareMs = 2;
/** The time it takes to read answers that arrived before the members were asked. */
const readMs = 1;
/** The average number of extra attempts per check caused by late answers. */
const mostBeside = 0.4;
/** The share of answers that are slower than the "definitely late" threshold. */
const sureShare = 0.05;
const keptTimes = 20;

interface Question {
  readonly startMs: number;
  readonly first: number;
  readonly resolve: (answer: Answer) => void;
  readonly whys: string[];
  tries: number;
  isLate: boolean;
  takeBack: () => void;
}

interface Written {
  readonly atMs: number;
  /** The last earlier time when all members were asked, long enough ago that an answer would have arrived. */
  readonly askedMs: number;
}

/**
 * Writes like a client that fails over, starting with a different member each time. With `hedgeMs`, it tries the next
 * member after that long. Without it, it tries all members as soon as an answer is later than usual, and keeps retrying
 * until one answers. That answer settles all late checks, as if each had been retried.
 */
export function throughAnyMember(
  members: readonly EtcdMemberClient[],
  keys: OwnKeys,
  hedgeMs: number | undefined,
  { run, timeoutMs, clock }: ProbeContext,
): ProbeStream["check"] {
  const patience = new Patience(clock, mostBeside / Math.max(1, members.length - 1));
  const sure = new Patience(clock, sureShare);
  /** Since when each member has had an unanswered request. */
  const owesSinceMs = new Map<EtcdMemberClient, number>();
  const isSilent = (member: EtcdMemberClient): boolean =>
    clock.now() - (owesSinceMs.get(member) ?? Infinity) > patience.ms;
  /** Unanswered checks, oldest first. */
  const open = new Set<Question>();
  let turn = 0;
  /** The times when all members were asked, oldest first; and when any last answered. */
  const askedMs: number[] = [];
  let heardMs = -Infinity;
  const lastAsked = (byMs = Infinity): number => askedMs.findLast((ms) => ms <= byMs) ?? -Infinity;
  const againMs = (): number => Math.max(leastAgainMs, shareMs * members.length, patience.ms);

  const put = (member: EtcdMemberClient, question: Question, forMs: number): Promise<void> => {
    const atMs = clock.now();
    const written: Written = { atMs, askedMs: lastAsked(atMs - sure.ms) };
    if (!owesSinceMs.has(member)) owesSinceMs.set(member, atMs);
    return keys
      .put(member, String(question.first % keyCount), run.id, forMs)
      .then(() => acknowledged(member, question, written));
  };
  const finish = (question: Question, answer: Answer): void => {
    open.delete(question);
    question.takeBack();
    question.resolve(answer);
  };
  const acknowledged = (member: EtcdMemberClient, asker: Question, written: Written): void => {
    owesSinceMs.delete(member);
    heardMs = clock.now();
    if (open.has(asker)) for (const one of [patience, sure]) one.took(asker.startMs);
    const lookedMs = lastAsked(heardMs - readMs);
    for (const question of open) {
      const { startMs, isLate, tries } = question;
      if (startMs > written.atMs) break;
      if (question !== asker && !isLate) continue;
      const detail: Record<string, string | number> = { by: member.name, tries };
      const tell = (name: string, ms: number): void => void (detail[name] = Math.floor(ms - startMs));
      if (written.atMs - startMs >= 1) tell("writtenMs", written.atMs);
      if (isLate && written.askedMs > -Infinity) tell("silentMs", written.askedMs);
      if (isLate && lookedMs > written.atMs) tell("lookedMs", lookedMs);
      finish(question, { value: "good", detail });
    }
  };

  return (signal, tell) => {
    const startMs = clock.now();
    const { promise, resolve } = Promise.withResolvers<Answer>();
    const question: Question = { startMs, first: turn, resolve, whys: [], tries: 0, isLate: false, takeBack: () => {} };
    turn += 1;

    const failed = (attempt: number, error: unknown): void => {
      if (!open.has(question)) return;
      question.whys.push(messageOf(error));
      if (question.whys.length === members.length)
        finish(question, { value: "bad", why: mostFrequent(question.whys) ?? "", detail: { tries: question.tries } });
      // If the next member has already been asked, its own timer keeps running.
      else if (attempt === question.tries) askOn();
    };
    const write = (member: EtcdMemberClient, leftMs: number): void => {
      const attempt = (question.tries += 1);
      const forMs = hedgeMs === undefined && attempt > 1 ? Math.min(besideMs, leftMs) : leftMs + slackMs;
      const untilMs = clock.now() + forMs;
      put(member, question, forMs).catch((error: unknown) => {
        // A timeout is not a rejection.
        if (clock.now() < untilMs) failed(attempt, error);
      });
    };
    /** Asks the next member, and one more for each that is already known to be silent. */
    const askOn = (): void => {
      const leftMs = startMs + timeoutMs - clock.now();
      // Once all have been asked, the retry timer takes over.
      if (!open.has(question) || signal.aborted || leftMs <= 0 || question.tries === members.length) return;
      question.takeBack();
      for (let isEnough = false; !isEnough && question.tries < members.length;) {
        const member = members[(question.first + question.tries) % members.length]!;
        isEnough = hedgeMs !== undefined || !(question.isLate || isSilent(member));
        write(member, leftMs);
      }
      if (question.tries < members.length) {
        question.takeBack = clock.schedule(clock.now() + (hedgeMs ?? patience.ms), () => {
          question.isLate = hedgeMs === undefined;
          askOn();
        });
      } else if (members.length > 1) {
        tell?.({ reachedMs: Math.ceil(clock.now() - startMs) });
        if (hedgeMs === undefined) askedAll();
      }
    };
    const askedAll = (): void => {
      question.isLate = true;
      askedMs.push(clock.now());
      if (askedMs.length > keptTimes) askedMs.shift();
      question.takeBack = clock.schedule(clock.now() + againMs(), askAgain);
    };
    const askAgain = (): void => {
      // Only the newest check retries.
      if (question.first !== turn - 1 || signal.aborted || clock.now() - startMs > timeoutMs) return;
      for (const member of members) put(member, question, besideMs).catch(ignore);
      askedAll();
    };

    for (const old of open) {
      if (startMs - old.startMs < timeoutMs + slackMs) break;
      open.delete(old);
    }
    open.add(question);
    const justMs = lastAsked();
    if (justMs > heardMs && startMs - justMs < againMs() / 2) {
      // All members have just been asked, and none has answered yet.
      write(members[question.first % members.length]!, timeoutMs);
      question.isLate = true;
      question.takeBack = clock.schedule(justMs + againMs(), askAgain);
    } else askOn();
    return promise;
  };
}

/** A failed retry adds nothing: the member has already failed or timed out. */
function ignore(): void {}

const leastMs = 3;
const mostMs = 200;
/** An answer is late when it takes this many times as long as usual. */
const lateFactor = 1.3;
/** The factor by which the usual time falls with each faster answer. */
const down = 0.99;

/**
 * Estimates when an answer counts as late. The usual time is the one that all but `share` of the answers so far stay
 * under.
 */
class Patience {
  readonly #clock: Clock;
  readonly #up: number;
  #usualMs = leastMs / lateFactor;
  #raisedMs = -Infinity;

  constructor(clock: Clock, share: number) {
    this.#clock = clock;
    // At the target share, the steps up and down cancel out.
    this.#up = down ** (1 - 1 / share);
  }

  get ms(): number {
    return Math.min(mostMs, lateFactor * this.#usualMs);
  }

  /**
   * Learns from the answer to a request sent at `startMs`. Answers that are late together, as after an outage, count
   * once: all but the first were sent before that one was answered.
   */
  took(startMs: number): void {
    if (startMs < this.#raisedMs) return;
    const nowMs = this.#clock.now();
    const isLonger = nowMs - startMs > this.#usualMs;
    if (isLonger) this.#raisedMs = nowMs;
    this.#usualMs = Math.min(mostMs, Math.max(leastMs / lateFactor, this.#usualMs * (isLonger ? this.#up : down)));
  }
}
