import { ExpectedError } from "../../runner/core/index.ts";
import type { Part } from "./part.ts";

/** `during` asks each URL ten times a second, for up to six hours. */
const perUrl = { rate: 20, requests: 250_000 };

/**
 * Allows requests to these URLs, and makes them what `during` watches. It sends none.
 * @param allowed what the other parts of the platform allow
 */
export function urlsPart(given: readonly string[], allowed: Part["says"]["traffic"]): Part {
  const urls = [...new Set(given)].map(parseUrl);
  const hosts = new Set(
    urls.map(({ hostname, port, protocol }) => `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`),
  );
  const traffic = {
    maxRate: `${perUrl.rate * urls.length}/s`,
    maxRequests: perUrl.requests * urls.length,
    ...allowed,
    hosts: [...(allowed?.hosts ?? []), ...hosts],
    urls: urls.map(({ href }) => href),
  };
  return {
    name: `web-${urls[0]!.host}`
      .replaceAll(/[^a-z\d]+/g, "-")
      .slice(0, 40)
      .replace(/-$/, ""),
    saw: [],
    allows: [`requests to ${[...hosts].join(", ")}, up to ${traffic.maxRate}`],
    says: { traffic },
  };
}

function parseUrl(text: string): URL {
  if (/^(?:\w+:\/\/)?[^/?#]*@/.test(text))
    throw new ExpectedError("--url has a login in it; leave that out, and see firedrill help credentials");
  const url = URL.parse(text);
  // In `traffic.hosts`, a star would allow other hosts.
  if (!url || !/^https?:$/.test(url.protocol) || url.host.includes("*"))
    throw new ExpectedError(`--url is "${text}"; give an http or https URL, such as http://localhost:8080/health`);
  return url;
}
