import { z } from "zod";
import { jsonOf, whyNotMaskable } from "../core/index.ts";

export interface Token {
  readonly value: string;
  /** 0 may mean that it is about to expire, or that it never does. */
  readonly lastsMs?: number | undefined;
}

const seconds = z
  .union([z.number(), z.string().min(1)])
  .transform(Number)
  .pipe(z.number())
  .optional()
  .catch(undefined);
const text = z.string().optional().catch(undefined);
const responseSchema = z.object({
  access_token: text,
  accessToken: text,
  token: text,
  expires_in: seconds,
  expiresIn: seconds,
});

/**
 * Reads a bare token, or JSON like OAuth's.
 *
 * @param from its source, for errors; they never quote the text
 */
export function parseToken(given: string, from: string): Token {
  const json = responseSchema.safeParse(jsonOf(given)).data;
  const value = json ? (json.access_token ?? json.accessToken ?? json.token) : given.trim().replace(/^Bearer +/i, "");
  if (value === undefined) throw new Error(`${from} gave JSON without access_token or token`);
  if (value === "") throw new Error(`${from} gave no token`);
  if (!/^[!#-;=?-~]+$/.test(value))
    throw new Error(`${from} gave more than a token: it has spaces, quotes, markup or several lines`);
  const why = whyNotMaskable(value);
  if (why !== undefined) throw new Error(`the token from ${from} ${why}`);
  const lifetime = json?.expires_in ?? json?.expiresIn;
  return { value, lastsMs: lifetime && Math.max(0, lifetime) * 1_000 };
}

/** @returns milliseconds since 1970; infinity if it isn't a JWT or has no expiry */
export function endOfToken(token: string): number {
  const [, claims, ...more] = token.split(".");
  if (claims === undefined || more.length !== 1) return Infinity;
  try {
    const { exp } = JSON.parse(Buffer.from(claims, "base64url").toString()) as { exp?: unknown };
    return typeof exp === "number" ? exp * 1_000 : Infinity;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return Infinity;
    throw error;
  }
}
