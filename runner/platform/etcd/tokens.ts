import { messageOf, withDeadline, type Clock } from "../../core/index.ts";
import { failureOf, isUnanswered } from "./failure.ts";

/** @param token undefined if there is none, or none is needed */
type Question<T> = (timeoutMs: number, token: string | undefined) => Promise<T>;

/**
 * Sends requests with the token that etcd requires from password users. If a member rejects it, it is renewed and the
 * request is sent once more, as etcd's own client does.
 */
export interface Tokens {
  always<T>(timeoutMs: number, question: Question<T>): Promise<T>;
  /** Uses this connection's token, if it has one; gets one only if the member demands it. */
  whereWanted<T>(timeoutMs: number, question: Question<T>): Promise<T>;
  /** When a login that the member demanded was last under way: now if it still is, -Infinity if there was none. */
  loginMs(): number;
}

/** Shared by all connections to a cluster: any member accepts a token issued by another. */
export interface Login {
  given?: string | undefined;
  /** The newest request for a token; rejects if it fails. */
  asked?: Promise<string> | undefined;
}

interface Member {
  authenticate(timeoutMs: number): Promise<string>;
  /** A request that has no effect and needs no quorum, but for which the member checks the token. */
  read: Question<unknown>;
}

/**
 * Checking a password costs etcd a tenth of a second of CPU time, so the other connections wait this long for the first
 * to log in.
 */
const turnMs = 300;
/** A login outlasts the request that needed it: on a busy member, none might ever fit into a probe's timeout. */
const minLoginTimeoutMs = 5_000;
/** A token is in doubt if it delays a read by this much. */
const stalledAfterMs = 50;

// A request that fails with either of these was refused before it had any effect.
const badToken = /invalid auth token|revision of auth store is old|user name is empty/;
/** Without a token, etcd takes the name in the client certificate for the user. */
const badUser = /permission denied|user name not found/;

const wantsLogin = (error: unknown, token: string | undefined): boolean =>
  badToken.test(messageOf(error)) || (token === undefined && badUser.test(messageOf(error)));

/** The tokens of one connection; without a `username`, none is ever requested. */
export function tokensOf(username: string | undefined, clock: Clock, login: Login, member: Member): Tokens {
  if (username === undefined) {
    const bare = <T>(timeoutMs: number, question: Question<T>): Promise<T> => question(timeoutMs, undefined);
    return { always: bare, whereWanted: bare, loginMs: () => -Infinity };
  }
  /** This connection's newest request for a token, which several calls may be waiting for. */
  let asked: Promise<string> | undefined;
  /** The token that this member knows: if it is cut off from the others, it never learns of a newer one. */
  let own: string | undefined;
  const demanded = { open: 0, endedMs: -Infinity };

  const logIn = (waitMs: number): Promise<string> =>
    withDeadline(clock, waitMs, "login", async () => {
      login.given = await member.authenticate(Math.max(waitMs, minLoginTimeoutMs));
      return login.given;
    }).catch((error: unknown) => Promise.reject(failureOf(error)));
  /** A token other than `stale`. */
  const renewed = async (untilMs: number, stale: string | undefined): Promise<string> => {
    if (login.given === stale && asked === undefined && login.asked !== undefined) {
      // The other connection may be waiting for a dead member.
      await Promise.race([
        login.asked.catch(() => undefined),
        clock.sleep(Math.min(turnMs, (untilMs - clock.now()) / 2)),
      ]);
    }
    if (login.given !== undefined && login.given !== stale) return login.given;
    const mine = (asked ??= logIn(untilMs - clock.now()));
    login.asked = mine;
    try {
      return await mine;
    } finally {
      if (login.asked === mine) login.asked = undefined;
      if (asked === mine) asked = undefined;
    }
  };
  const accepts = (untilMs: number, token: string | undefined): Promise<boolean> =>
    member.read(untilMs - clock.now(), token).then(
      () => true,
      (error: unknown) => {
        if (isUnanswered(error)) throw error;
        return !wantsLogin(error, token);
      },
    );
  /**
   * Another connection's token, if it works here, or else a new one. etcd's default tokens name a raft index, and a
   * member holds a request until it has reached that index. A restore resets the index, so older tokens hang instead of
   * being rejected. Always logging in is no way out, as that needs a quorum.
   */
  const checked = async (untilMs: number, token: string): Promise<string> => {
    const accepted = accepts(untilMs, token);
    // A member that answers nothing gets no logins: it would have to work through them all when it resumes.
    const stalled = accepts(untilMs, undefined).then(() => clock.sleep(stalledAfterMs));
    if (await Promise.race([accepted, stalled])) return token;
    const fresh = renewed(untilMs, token);
    // The member may only be catching up.
    return Promise.any([fresh, accepted.then((is) => (is ? token : fresh))]).catch(() => fresh);
  };
  const obtained = async (untilMs: number, rejected?: string): Promise<string> => {
    const { given } = login;
    own ??= await (given === undefined || given === rejected ? renewed(untilMs, given) : checked(untilMs, given));
    return own;
  };
  const send = async <T>(question: Question<T>, untilMs: number, first: string | undefined): Promise<T> => {
    try {
      return await question(untilMs - clock.now(), first);
    } catch (error) {
      if (!wantsLogin(error, first)) throw error;
    }
    // Another call may have renewed it meanwhile.
    if (own === first) own = undefined;
    demanded.open += 1;
    const token = await obtained(untilMs, first).finally(() => {
      demanded.open -= 1;
      demanded.endedMs = clock.now();
    });
    return question(untilMs - clock.now(), token);
  };
  return {
    async always(timeoutMs, question) {
      const untilMs = clock.now() + timeoutMs;
      return send(question, untilMs, own ?? (await obtained(untilMs)));
    },
    whereWanted: (timeoutMs, question) => send(question, clock.now() + timeoutMs, own),
    loginMs: () => (demanded.open > 0 ? clock.now() : demanded.endedMs),
  };
}
