/** Some issuers return the same token, with the time that it has left, and a new one only once it has expired. */
import type { Clock } from "../../core/index.ts";
import type { Token } from "../token.ts";

type NextToken = (signal: AbortSignal) => Promise<Token & { readonly doubtfulMs?: number }>;

/** Issuers round to whole seconds, up or down. */
const roundingMs = 1_000;
/** Such a token is sent past its end, until its successor has arrived. That takes longest for an observer. */
const graceMs = 2_000;
const maxAtZeroMs = 5_000;

/** Gives such tokens a lifetime that lasts until they can be replaced. Any others pass unchanged. */
export function followingCountdown(next: NextToken, clock: Clock): NextToken {
  let last: (Token & { readonly isCounting: boolean }) | undefined;
  let zeroSinceMs = Infinity;
  return async (signal) => {
    let token = await next(signal);
    // From other issuers, 0 means that a token never expires. Only they still say so a second later.
    if (!last && token.lastsMs === 0) {
      await clock.sleep(roundingMs, signal);
      token = await next(signal);
    }
    // Some leave out a lifetime of 0.
    const { value, lastsMs = 0 } = token;
    const isCounting = value === last?.value && (last.isCounting || lastsMs < (last.lastsMs ?? 0));
    last = { value, lastsMs, isCounting };
    zeroSinceMs = isCounting && lastsMs === 0 ? Math.min(zeroSinceMs, clock.now()) : Infinity;
    if (clock.now() - zeroSinceMs > maxAtZeroMs)
      throw new Error("the issuer keeps returning a token that has no time left");
    if (!isCounting) return { value, lastsMs: lastsMs || undefined };
    return { value, lastsMs: lastsMs + graceMs, doubtfulMs: graceMs + roundingMs };
  };
}
