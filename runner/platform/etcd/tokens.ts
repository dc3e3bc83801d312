import { messageOf, type Clock } from "../../core/index.ts";

/** @param token undefined if there is none, or none is needed */
type Question<T> = (timeoutMs: number, token: string | undefined) => Promise<T>;

/**
 * Sends requests with the token that etcd requires from password users. If a member rejects it, it is renewed and the
 * request is sent once more, as etcd's own client does.
 */
export interface Tokens {
  always<T>(timeoutMs: number, question: Question<T>): Promise<T>;
  /** Uses the existing token, if any; requests a new one only if the member demands it. */
  whereWanted<T>(timeoutMs: number, question: Question<T>): Promise<T>;
}

/** Shared by all connections to a cluster: any member accepts a token issued by another. */
export interface Login {
  /** The newest token received. */
  given?: string | undefined;
  /** The newest request for a token; rejects if it fails. */
  asked?: Promise<string> | undefined;
}

/**
 * Checking a password costs etcd a tenth of a second of CPU time, so the other connections wait this long for the first
 * to log in.
 */
const turnMs = 300;

/** A request that fails like this was refused before it had any effect. */
const wantsNewToken = /invalid auth token|revision of auth store is old|user name is empty/;

/**
 * The tokens of one connection.
 *
 * @param username undefined: no token is ever asked for
 * @param authenticate asks for a new one
 */
export function tokensOf(
  username: string | undefined,
  clock: Clock,
  login: Login,
  authenticate: (timeoutMs: number) => Promise<string>,
): Tokens {
  if (username === undefined) {
    const bare = <T>(timeoutMs: number, question: Question<T>): Promise<T> => question(timeoutMs, undefined);
    return { always: bare, whereWanted: bare };
  }
  /** This connection's newest request for a token, which several calls may be waiting for. */
  let asked: Promise<string> | undefined;
  /** The last token that this member accepted: if it is cut off from the others, it never learns of a newer one. */
  let own: string | undefined;

  const renewed = async (timeoutMs: number): Promise<string> => {
    const untilMs = clock.now() + timeoutMs;
    if (asked === undefined && login.asked !== undefined) {
      // The other connection may be waiting for a dead member.
      const theirs = await Promise.race([
        login.asked.catch(() => undefined),
        clock.sleep(Math.min(turnMs, timeoutMs / 2)),
      ]);
      if (theirs !== undefined) return theirs;
    }
    const mine = (asked ??= authenticate(untilMs - clock.now()));
    login.asked = mine;
    try {
      return (login.given = await mine);
    } finally {
      if (login.asked === mine) login.asked = undefined;
      if (asked === mine) asked = undefined;
    }
  };
  const put = async <T>(question: Question<T>, timeoutMs: number, first: string | undefined): Promise<T> => {
    const untilMs = clock.now() + timeoutMs;
    const ask = async (token: string | undefined): Promise<T> => {
      const answer = await question(untilMs - clock.now(), token);
      own = token;
      return answer;
    };
    try {
      return await ask(first);
    } catch (error) {
      if (!wantsNewToken.test(messageOf(error))) throw error;
      // Somebody else may have renewed it meanwhile.
      if (own === first) own = undefined;
      if (login.given === first) login.given = undefined;
      return ask(own ?? login.given ?? (await renewed(untilMs - clock.now())));
    }
  };
  return {
    async always(timeoutMs, question) {
      const untilMs = clock.now() + timeoutMs;
      const token = own ?? login.given ?? (await renewed(timeoutMs));
      return put(question, untilMs - clock.now(), token);
    },
    whereWanted: (timeoutMs, question) => put(question, timeoutMs, own ?? login.given),
  };
}
