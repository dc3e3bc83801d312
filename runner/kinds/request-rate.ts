import { ExpectedError } from "../core/index.ts";

/**
 * @param each how the requests are split, such as ` for each of 3 nodes`
 * @throws ExpectedError when some windows would have no request
 */
export function requireRequests(probe: string, perSecond: number, everyMs: number, each = ""): void {
  if (perSecond * everyMs >= 1_000) return;
  const reason = `every is ${everyMs}ms, and ${Number(perSecond.toPrecision(3))}/s${each} is less than one request per window; set every to ${Math.ceil(1_000 / perSecond)}ms or more, or raise the rate`;
  throw ExpectedError.ofProbe(probe, reason);
}
