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
