import type { z } from "zod";
import type { requestSchema } from "../../../scenarios/traffic.ts";
import type { Patterns } from "../patterns.ts";
import type { FailureKind, Outcome } from "./outcome.ts";

/** A request as a drill writes it. */
export type RequestSpec = z.output<typeof requestSchema>;

/** What an answer has to be for its request to be ok. */
export interface Expectation {
  /** Whether the body has to be read for it. */
  readonly readsBody: boolean;
  /** The outcome; asynchronous if a regular expression must be evaluated, and unknown if that takes too long. */
  outcomeOf(status: number, body: string): Outcome | Promise<Outcome>;
}

/** An unexpected 5xx is distinguished from other unexpected statuses. */
export function expectationOf(
  { expect }: Pick<RequestSpec, "expect">,
  patterns: Pick<Patterns, "matches">,
): Expectation {
  const statuses = [expect.status].flat();
  const { bodyMatches } = expect;
  const isExpected = (status: number): boolean =>
    statuses.some((one) =>
      typeof one === "number" ? one === status : status >= Number(one[0]) * 100 && status < (Number(one[0]) + 1) * 100,
    );
  const failureOf = (status: number, body: string): FailureKind | undefined => {
    if (!isExpected(status)) return status >= 500 ? "5xx" : `${status}, expected ${statuses.join(" or ")}`;
    return expect.body !== undefined && !body.includes(expect.body) ? "wrong answer" : undefined;
  };
  const matched = async (pattern: string, body: string): Promise<Outcome> => {
    const matches = await patterns.matches(pattern, body);
    if (matches === undefined) return "unknown";
    return matches ? "ok" : "wrong answer";
  };
  return {
    readsBody: expect.body !== undefined || bodyMatches !== undefined,
    outcomeOf: (status, body) =>
      failureOf(status, body) ?? (bodyMatches === undefined ? "ok" : matched(bodyMatches, body)),
  };
}

/** With these headers, a proxy such as linkerd sends a request anywhere, whatever its URL says. */
const routes: ReadonlySet<string> = new Set(["l5d-dtab", "l5d-ctx-dtab", "dtab-local"]);

/**
 * Where a request goes, as `host:port`: its target, and any proxy in between. A proxy may also route by headers: by the
 * Host header, or by a routing header, which is reported by name.
 *
 * @param isProxied also true for a node-local proxy
 */
export function hostsOfRequest(
  { url, proxy, headers }: Pick<RequestSpec, "url" | "proxy" | "headers">,
  isProxied = proxy !== undefined,
): string[] {
  const hostOf = ({ hostname, port, protocol }: URL): string =>
    `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
  const own = hostOf(new URL(url));
  const byHeaders = Object.entries(isProxied ? headers : {}).flatMap(([name, value]) => {
    if (name.toLowerCase() === "host")
      return [URL.canParse(`http://${value}`) ? hostOf(new URL(`http://${value}`)) : value];
    return routes.has(name.toLowerCase()) ? [`wherever ${name} says`] : [];
  });
  return [...new Set([own, ...(proxy === undefined ? [] : [proxy]), ...byHeaders])];
}
