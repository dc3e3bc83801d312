import { hash, randomUUID } from "node:crypto";
import { pathAndQuery, placeholdersIn, template } from "../../../scenarios/placeholders.ts";
import { isReadOnly } from "../../../scenarios/traffic.ts";
import type { RequestSpec } from "./request.ts";
import type { HttpRequest } from "./transport.ts";

type Headers = HttpRequest["headers"];

/**
 * Returns a function that builds the n-th request, with a login's headers in place of the drill's own of those names.
 * While nothing changes, it returns the same object.
 *
 * @param seed builders with the same seed give their n-th requests the same UUID
 */
export function requestBuilder(
  { url, method, headers, body = "" }: RequestSpec,
  userAgent: string,
  seed?: string,
): (n: number, login?: Headers, uuid?: string) => HttpRequest {
  const own = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  const used = new Set([url, body, ...Object.values(own)].flatMap(placeholdersIn));
  const hasLength = !isChunked(own) && (body !== "" || !isReadOnly(method));
  const common = {
    host: new URL(url).host,
    "user-agent": userAgent,
    ...(hasLength && { "content-length": "" }),
    ...own,
  };
  const setsLength = hasLength && (own["content-length"] === undefined || placeholdersIn(body).length > 0);
  const fillPath = template(pathAndQuery(url), encodeURI);
  const fillBody = template(Buffer.from(body).toString("latin1"));
  const varying = Object.entries(own).flatMap(([name, value]) =>
    value.includes("{{") ? [{ name, fill: template(value) }] : [],
  );
  let [base, baseLogin]: [Headers, Headers | undefined] = [common, undefined];
  let last: HttpRequest | undefined;
  return (n, login, uuid) => {
    if (login !== baseLogin) [base, baseLogin] = [{ ...common, ...login }, login];
    else if (last && used.size === 0) return last;
    const values = { n, uuid: used.has("uuid") ? (uuid ?? uuidOf(seed, n)) : "" };
    const request = { method, path: fillPath(values), headers: { ...base }, body: fillBody(values) };
    for (const { name, fill } of varying) request.headers[name] = login?.[name] ?? fill(values);
    if (setsLength) request.headers["content-length"] = `${request.body.length}`;
    return (last = request);
  };
}

/** Never from the run's seed: a repeated run must not repeat its idempotency keys. */
export function uuidOf(seed: string | undefined, n: number): string {
  if (seed === undefined) return randomUUID();
  return hash("sha256", `${seed} ${n}`).replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, "$1-$2-4$3-8$4-$5");
}

function isChunked({ "transfer-encoding": encoding }: Headers): boolean {
  return encoding !== undefined && /\bchunked\s*$/i.test(encoding);
}

/**
 * Returns a function that writes a request in HTTP/1.1, a character for each byte. To a proxy, its first line has the
 * whole address (the absolute form of RFC 9112, 3.2.2), by which linkerd 1.x and other HTTP proxies route.
 */
export function serializer({ url, proxy, connection }: RequestSpec): (request: HttpRequest) => string {
  const origin = proxy === undefined ? "" : new URL(url).origin;
  const ending = `connection: ${connection === "close" ? "close" : "keep-alive"}\r\n\r\n`;
  let last: HttpRequest | undefined;
  let text = "";
  return (request) => {
    if (request === last) return text;
    const { method, path, headers, body } = (last = request);
    text = `${method} ${origin}${path} HTTP/1.1\r\n`;
    for (const name in headers) if (name !== "connection") text += `${name}: ${headers[name]}\r\n`;
    text += ending;
    text += isChunked(headers) ? `${body && `${body.length.toString(16)}\r\n${body}\r\n`}0\r\n\r\n` : body;
    return text;
  };
}
