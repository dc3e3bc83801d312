/** A host's `allow`: the requests that may carry its login. */
import { unescape } from "node:querystring";
import { matchesPattern } from "../../core/index.ts";
import type { SignableRequest } from "./login.ts";

/** With these, frameworks and gateways serve another method or path than that of the request line. */
const overridingHeader = /method|^x-(?:(?:envoy-)?(?:original|rewrite|forwarded)-(?:ur[il]|path|prefix))$/;
const overridingParameter = "_method";
/** Some servers ignore spaces and further dots. */
const dotSegment = /^\s*\.[.\s]*$/;

/** Servers and the proxies before them disagree on what a path means, so it has to match however it is read. */
const readings: readonly ((path: string) => string[])[] = [
  (path) => path.split("/").map((segment) => unescape(segment)),
  (path) => fullyDecoded(path).split(/[/\\]/),
  (path) =>
    fullyDecoded(path)
      .replace(/[?#\0].*/s, "")
      .split(/[/\\]/)
      .map((segment) => segment.replace(/;.*/s, "")),
];

/** Under `allow`: whatever a drill sends, even if it doesn't say what that is. */
export const anyRequest = "* /**";

/**
 * @param allow such as `GET /orders/*`. Without it, only the environment's own requests are sent, such as its health
 *   checks, since the guard refuses those of drills.
 */
export function isAllowed(request: SignableRequest, allow: readonly string[] | undefined): boolean {
  if (!allow || allow.includes(anyRequest)) return true;
  const [path = ""] = request.path.split("?");
  if (overrideIn(request) !== undefined) return false;
  if (readings.some((read) => read(path).some((segment) => dotSegment.test(segment)))) return false;
  return allow.some((rule) => {
    const [method, pattern = ""] = rule.split(" ");
    return (
      (method === "*" || method === request.method) && readings.every((read) => matches(read(path), read(pattern)))
    );
  });
}

/** The header or query parameter with which a request may stand for another. */
export function overrideIn({ path, headers = {} }: SignableRequest): string | undefined {
  const header = Object.keys(headers).find((given) => {
    const name = given.toLowerCase().replaceAll("_", "-");
    return name !== "access-control-request-method" && overridingHeader.test(name);
  });
  if (header !== undefined) return `header ${header}`;
  const query = new URLSearchParams(/\?.*/s.exec(path)?.[0]);
  return query.has(overridingParameter) ? `parameter ${overridingParameter}` : undefined;
}

function matches(segments: readonly string[], pattern: readonly string[]): boolean {
  const isOpen = pattern.at(-1) === "**";
  const fixed = isOpen ? pattern.slice(0, -1) : pattern;
  if (isOpen ? segments.length < fixed.length : segments.length !== fixed.length) return false;
  // Servers merge slashes, so `*` can't stand for an empty segment.
  return fixed.every((part, at) => (segments[at] === "" ? part === "" : matchesPattern(segments[at]!, part)));
}

function fullyDecoded(text: string): string {
  const decoded = unescape(text);
  return decoded === text ? text : fullyDecoded(decoded);
}
