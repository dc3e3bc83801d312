import type { Clock } from "../../core/index.ts";
import type { Login, LoginHeaders } from "./login.ts";
import type { Session } from "./session.ts";

export interface RejectionWatch extends Pick<Login, "headers" | "answered"> {
  isRejected(): boolean;
  problem(): { readonly why: string; readonly atMs: number } | undefined;
}

interface Streak {
  readonly first: LoginHeaders;
  readonly status: number;
  readonly fromMs: number;
  toMs: number;
  /** A new token was rejected too. */
  isGeneral: boolean;
  acceptedMs: number;
}

/** Many gateways, and AWS, answer 403 to an expired token. */
const rejections = [401, 403];
/** A service that has given no response for this long is down, whatever its last one was. */
const silentMs = 5_000;
/** Responses overtake each other, so one that is accepted this close to a rejection settles nothing. */
const overlapMs = 1_000;
/** Any client needs this long to replace a valid token that a service has forgotten. */
const replaceMs = 3_000;

/**
 * Tells a failed login from a failing service, for one stream: a public path of the same host proves nothing about the
 * token. Rejections are the service's if they end, and a token that is known to be good was among those rejected.
 */
export function watchRejections(session: Session, clock: Clock): RejectionWatch {
  let past: ReturnType<RejectionWatch["problem"]>;
  let streak: Streak | undefined;
  let unansweredSinceMs = Infinity;

  function isRejected(): boolean {
    if (!streak || clock.now() - unansweredSinceMs > silentMs) return false;
    const { fromMs, toMs, acceptedMs } = streak;
    // If only some replicas reject it, the token is good.
    return acceptedMs < toMs && (acceptedMs < fromMs + overlapMs || acceptedMs < toMs - overlapMs);
  }

  function accepted(current: Streak, sent: LoginHeaders): void {
    const { first, status, fromMs, toMs, isGeneral } = current;
    current.acceptedMs = clock.now();
    if (current.acceptedMs - toMs > overlapMs) streak = undefined;
    if (sent === first || isGeneral) return;
    streak = undefined;
    if (!session.grantOf(first)!.isStated || toMs - fromMs > replaceMs)
      past = { why: `it answered ${status} until the token was replaced, so that had probably expired`, atMs: toMs };
  }

  return {
    headers() {
      const headers = session.valid?.headers;
      if (!headers && session.failure !== undefined) past = { why: session.failure, atMs: clock.now() };
      if (streak) unansweredSinceMs = Math.min(unansweredSinceMs, clock.now());
      return headers;
    },
    answered(status, sent) {
      if (!rejections.includes(status)) {
        if (streak && status < 500) accepted(streak, sent);
        return true;
      }
      const nowMs = clock.now();
      const { expiresMs, doubtfulMs = 0 } = session.grantOf(sent)!;
      if (nowMs >= expiresMs - doubtfulMs || (!streak && session.isSuperseded(sent))) return false;
      streak ??= { first: sent, status, fromMs: nowMs, toMs: nowMs, isGeneral: false, acceptedMs: -Infinity };
      streak.toMs = nowMs;
      streak.isGeneral ||= sent !== streak.first;
      unansweredSinceMs = Infinity;
      session.renewEarly();
      return true;
    },
    isRejected,
    problem: () =>
      isRejected() && session.valid ? { why: `it answered ${streak!.status} until the end`, atMs: clock.now() } : past,
  };
}
