import { isSecretHeader } from "../../../scenarios/headers.ts";
import { isSecretName } from "../../../scenarios/passwords.ts";
import { readsBody } from "../../../scenarios/traffic.ts";
import { jsonOf, masked, quoteFor, type Mask } from "../../core/index.ts";
import type { Login } from "../credentials/index.ts";
import type { Patterns } from "../patterns.ts";
import { bodyOf, tooLarge } from "./body.ts";
import { excerpt, explainStatus } from "./errors.ts";
import { fieldOf, keysOf } from "./json-path.ts";
import type { Outcome, RequestDetails, RequestSpec } from "./request.ts";
import { headerOf, type HttpResponse } from "./transport.ts";

export interface Checked extends RequestDetails {
  /** Asynchronous if a regular expression must be evaluated, and unknown if that takes too long. */
  readonly outcome: Outcome | Promise<Outcome>;
}

interface Expectation {
  allows(status: number): boolean;
  check(response: HttpResponse): Checked;
}

const ok: Checked = { outcome: "ok" };
const wrong = (explain: () => string): Checked => ({ outcome: "wrong answer", explain });
const unreadable = (error: string): Checked => ({ outcome: "unknown", why: "unreadable body", explain: () => error });

/** Compares responses with a drill's `expect`. An unexpected 5xx is distinguished from other unexpected statuses. */
export function expectationOf(
  { expect }: Pick<RequestSpec, "expect">,
  patterns: Pick<Patterns, "matches">,
  mask: Pick<Mask, "text">,
  login: Pick<Login, "redact" | "isPrivate">,
): Expectation {
  const statuses = [expect.status].flat();
  const headers = Object.entries(expect.headers ?? {});
  const fields = Object.entries(expect.json ?? {}).map(([path, value]) => ({ path, keys: keysOf(path), value }));
  const checksBody = readsBody(expect);
  const allowed = setOf(statuses);
  const steady = setOf(expect.orSteady ?? []);
  const allows = (status: number): boolean => allowed.has(status) || steady.has(status);
  const quote = quoteFor(login);
  const expected = (name: string, value: unknown): string =>
    isSecretName(name) ? masked : excerpt(JSON.stringify(value), mask);
  const shown = (name: string, value: unknown): string => {
    if (value === undefined) return "missing";
    if (typeof value === "object" && value !== null) return Array.isArray(value) ? "a list" : "an object";
    return quote(expected(name, value));
  };
  const explainHeader = (name: string, found: string | undefined, value: string | null): string => {
    if (!isSecretHeader(name, `${found ?? ""}${value ?? ""}`))
      return `the header ${name} is ${shown(name, found)}, expected ${value === null ? "none" : expected(name, value)}`;
    if (found === undefined) return `the header ${name} is missing`;
    return `the header ${name} ${value === null ? "is present, expected none" : "doesn't have the expected value"}`;
  };

  function checkBody(response: HttpResponse): Checked {
    const body = bodyOf(response);
    if ("error" in body) return body.isCorrupt ? wrong(() => body.error) : unreadable(body.error);
    const { isTruncated } = body;
    const text = login.redact(body.text);
    const instead = (problem: string): string =>
      `${isTruncated ? "the first MiB of the body, which is all that is read," : "the body"} ${problem}; it was “${quote(excerpt(text, mask))}”`;
    if (expect.body !== undefined && !text.includes(expect.body))
      return wrong(() => instead("does not contain expect.body"));
    if (fields.length > 0) {
      if (isTruncated) return unreadable(tooLarge);
      const json = jsonOf(text.replace(/^\uFEFF/, ""));
      if (json === undefined) return wrong(() => instead("is not JSON"));
      for (const { path, keys, value } of fields) {
        const found = keys.reduce<unknown>(fieldOf, json);
        if (found === value) continue;
        const wanted =
          typeof value === "string" ? "which is not the expected text" : `expected ${expected(path, value)}`;
        return wrong(() => `the JSON field ${path} is ${shown(path, found)}, ${wanted}`);
      }
    }
    if (expect.bodyMatches === undefined) return ok;
    return {
      outcome: patterns
        .matches(expect.bodyMatches, text)
        .then((matches) => (matches === undefined ? "unknown" : matches ? "ok" : "wrong answer")),
      explain: () => instead("does not match expect.bodyMatches"),
    };
  }

  return {
    allows,
    check(response) {
      const { status } = response;
      // A path that has worked is known to exist, so a 404 is a failure from then on.
      if (steady.size > 0 && allowed.has(status)) steady.clear();
      if (!allows(status))
        return {
          outcome: status >= 500 ? "5xx" : `${status}, expected ${statuses.join(" or ")}`,
          explain: () => explainStatus(response, mask, quote),
        };
      for (const [name, value] of headers) {
        const found = headerOf({ head: login.redact(response.head) }, name);
        if (!headerMatches(found, value)) return wrong(() => explainHeader(name, found, value));
      }
      return checksBody ? checkBody(response) : ok;
    },
  };
}

function setOf(statuses: readonly (number | string)[]): Set<number> {
  return new Set(
    statuses.flatMap((one) =>
      typeof one === "number" ? [one] : Array.from({ length: 100 }, (_, rest) => Number(one[0]) * 100 + rest),
    ),
  );
}

/** By whole items, so that `application/json` allows a charset, and `healthy` doesn't match `unhealthy`. */
function headerMatches(found: string | undefined, expected: string | null): boolean {
  if (found === undefined) return expected === null;
  return found === expected || found.split(/[,;]/).some((item) => item.trim() === expected);
}
