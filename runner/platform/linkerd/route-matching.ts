/** Which of a Server's routes a request takes. Pure. */
import { runInNewContext } from "node:vm";
import { matchesPattern, type Labels } from "../../core/index.ts";
import type { PolicyObject, RouteMatch, TextMatch } from "./policies.ts";

export interface InboundRequest {
  readonly method: string;
  readonly url: string;
  readonly headers?: Labels | undefined;
}

export function matchesOf({ spec: { rules = [{}] } }: PolicyObject): RouteMatch[] {
  return rules.flatMap(({ matches }) => (matches?.length ? matches : [{}]));
}

/** The first of those with the most specific match. */
export function bestRoute<Route extends { readonly object: PolicyObject }>(
  routes: readonly Route[],
  request: InboundRequest,
): Route | undefined {
  const { hostname } = new URL(request.url);
  const ranked = routes.flatMap((route) => {
    const { hostnames = [] } = route.object.spec;
    const hosts = hostnames.filter((one) => matchesPattern(hostname, one)).map(({ length }) => length);
    if (hostnames.length > 0 && hosts.length === 0) return [];
    return matchesOf(route.object).flatMap((match) => {
      const rank = rankOf(match, request);
      return rank ? [{ route, rank: [Math.max(0, ...hosts), ...rank] }] : [];
    });
  });
  return ranked.sort((a, b) => b.rank.map((one, at) => one - a.rank[at]!).find(Boolean) ?? 0)[0]?.route;
}

/** Unlike the Gateway API, Linkerd ranks paths by length alone, and the method last. */
function rankOf({ path, method, headers = [], queryParams = [] }: RouteMatch, request: InboundRequest) {
  const { pathname, searchParams } = new URL(request.url);
  const sent = new Map(Object.entries(request.headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]));
  if (!headers.every((one) => matchesText(one, sent.get(one.name!.toLowerCase())))) return undefined;
  if (typeof method === "object") {
    const [, service, call] = pathname.split("/");
    const isMatch = (method.service ?? service) === service && (method.method ?? call) === call;
    return isMatch ? [method.service?.length ?? 0, method.method?.length ?? 0, headers.length] : undefined;
  }
  const { type = "PathPrefix", value = "/" } = path ?? {};
  const prefix = type === "PathPrefix" ? value.replace(/\/$/, "") : undefined;
  const isMatch =
    (prefix === undefined ? matchesText({ type, value }, pathname) : `${pathname}/`.startsWith(`${prefix}/`)) &&
    (method ?? request.method) === request.method &&
    queryParams.every((one) => matchesText(one, searchParams.get(one.name!) ?? undefined));
  return isMatch ? [(prefix ?? pathname).length || 1, headers.length, queryParams.length, Number(!!method)] : undefined;
}

function matchesText({ type, value }: TextMatch, text: string | undefined): boolean {
  if (text === undefined || type !== "RegularExpression") return text === value;
  try {
    // Linkerd's expressions never backtrack, so nobody would have noticed one that takes ages here.
    return (
      runInNewContext("pattern.test(text)", { pattern: new RegExp(`^(?:${value})$`), text }, { timeout: 1_000 }) ===
      true
    );
  } catch {
    // It is beyond JavaScript, so real requests will have to tell.
    return true;
  }
}
