import { z } from "zod";
import { placeholdersIn } from "./placeholders.ts";
import { identifier, positiveDuration, rate } from "./values.ts";

const statusHelp = "give a status such as 200, or a class of them: 2xx, 3xx, 4xx, 5xx";
const status = z.union([z.int().min(200).max(599), z.enum(["2xx", "3xx", "4xx", "5xx"])], { error: statusHelp });

function isPattern(text: string): boolean {
  try {
    return new RegExp(text, "u") instanceof RegExp;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

const fixedHost = "leave placeholders out of the host: it must be one that the environment allows";

const url = z
  .url({ protocol: /^https?$/, error: "give an address such as http://payments:8080/health" })
  .refine((text) => !URL.canParse(text) || (new URL(text).username === "" && new URL(text).password === ""), {
    error: "leave out the user and password: the URL appears in every report",
  })
  .refine((text) => !URL.canParse(text) || !new URL(text).host.includes("{{"), { error: fixedHost });

export const pattern = z.string().min(1).refine(isPattern, { error: "give a JavaScript regular expression" });

const headerName = z
  .string()
  .regex(/^[!#$%&'*+.^_`|~\dA-Za-z-]+$/, { error: "give the name of a header, such as content-type" });

/** Reads `host: shop.example.com, accept: text/html`, or one header on each line. Names are in lower case. */
export function parseHeaders(text: string): Record<string, string> {
  const lines = text.trim().split(/\s*\n\s*|,\s*(?=[\w-]+:(?!\/\/))/);
  return Object.fromEntries(
    lines.map((line) => {
      // A line without a colon gets no name, which no schema accepts.
      const [, name = "", value = line] = /^([^:]*):\s*(.*)$/.exec(line) ?? [];
      return [name.toLowerCase(), value];
    }),
  );
}

/** Any other method may change something. */
export const isReadOnly = (method: string): boolean => method === "GET" || method === "HEAD" || method === "OPTIONS";

export const requestShape = {
  url: url.describe("The address, such as `http://payments:8080/health`. Redirects are not followed"),
  method: z
    .string()
    .regex(/^[A-Z][A-Z_-]*$/, { error: "give a method in capitals, such as GET, HEAD, POST, PUT, PATCH or DELETE" })
    .refine((method) => method !== "CONNECT", { error: "CONNECT opens a tunnel, and has no response to check" })
    .default("GET")
    .describe(
      "The HTTP method. Methods other than GET, HEAD and OPTIONS can change data, so the environment's approvals and allowed hours apply to them as to a fault",
    ),
  headers: z
    .record(headerName, z.string().regex(/^[\t\u0020-\u007e]*$/, { error: "give printable ASCII" }))
    .refine(
      (all) =>
        Object.entries(all).every(([name, value]) => !/^host$/i.test(name) || placeholdersIn(value).length === 0),
      { error: fixedHost },
    )
    .default({})
    .describe(
      "Request headers. Their values, and the drill's parameters that supply them, are masked in all that firedrill stores. Standard headers such as `host` and `content-type` are not masked",
    ),
  body: z
    .string()
    .optional()
    .describe(
      "The request body, which is not recorded. In the body, `url` and `headers`, `{{uuid}}` becomes a unique id for each request, and `{{n}}` its number",
    ),
  expect: z
    .strictObject({
      status: z
        .union([status, z.array(status).min(1)], { error: statusHelp })
        .default("2xx")
        .describe("The expected status, a status class, or a list"),
      orSteady: z
        .array(status)
        .optional()
        .describe(
          "Fallback statuses, such as `[401, 404]`, for a service that may have no page at this URL. They count as good until the probe has received one response with the expected `status`",
        ),
      body: z.string().min(1).optional().describe("Text that the response must contain"),
      bodyMatches: pattern.optional().describe("A regular expression that the response must match"),
      json: z
        .record(
          z.string().min(1),
          z.union([z.string(), z.number(), z.boolean(), z.null()], {
            error: "give a text, a number, true, false or null; name a nested field by its path, such as db.status",
          }),
        )
        .optional()
        .describe("The values that JSON fields must have, by path, such as `{ status: UP, checks.0.ok: true }`"),
      headers: z
        .record(headerName, z.string().nullable())
        .optional()
        .describe("The values that response headers must have; `null` for one that must be absent"),
    })
    .prefault({})
    .describe("The expected response"),
  connection: z
    .enum(["mixed", "keep-alive", "close"])
    .default("mixed")
    .describe(
      "`keep-alive` always reuses connections, and `close` opens a new one for each request. `mixed` reuses connections, but also keeps opening new ones. If those fail, it stops using the old connections, so that they can't hide the outage",
    ),
  http2: z
    .boolean()
    .optional()
    .describe("Whether to use HTTP/2 instead of HTTP/1.1: over TLS for https, and h2c for http"),
  serverName: z
    .string()
    .min(1)
    .optional()
    .describe("For https: the name on the certificate, if it is not the host of the URL"),
  proxy: z
    .string()
    .regex(/^(?:\[[\da-fA-F:]+\]|[\w.-]+):\d{1,5}$/, { error: "give a host and a port, such as 10.200.1.20:4140" })
    .optional()
    .describe("`host:port` of an HTTP forward proxy, such as linkerd 1.x"),
};

/** https can't go through the forward proxy. */
export const goesThroughProxy = (url: string): boolean => !url.startsWith("https:");
export const notThroughProxy = "https cannot go through a forward proxy";

export const requestSchema = z.strictObject(requestShape);

export const readsBody = ({ body, bodyMatches, json = {} }: z.output<typeof requestShape.expect>): boolean =>
  body !== undefined || bodyMatches !== undefined || Object.keys(json).length > 0;
export const headHasNoBody = "the response to HEAD has no body to check; use GET";

const endpoint = z
  .strictObject({
    ...requestShape,
    weight: z.number().positive().default(1).describe("Its share of the load, relative to the other endpoints"),
  })
  .refine(({ url, proxy }) => proxy === undefined || goesThroughProxy(url), {
    error: `${notThroughProxy}: use http, or leave proxy out`,
    path: ["proxy"],
  })
  .refine(({ method, expect }) => method !== "HEAD" || !readsBody(expect), { error: headHasNoBody, path: ["method"] });

/** Sends a copy of a load's read-only requests to a second target, and compares the answers. */
const shadow = z.strictObject({
  to: url
    .refine((text) => !URL.canParse(text) || (new URL(text).search === "" && new URL(text).hash === ""), {
      error: "give it without ? and #: path and query are those of each endpoint",
    })
    .describe("Where the copies go, such as `http://shop-next:8080`; path and query are those of the endpoint"),
  of: z
    .array(identifier)
    .min(1)
    .describe("The endpoints whose requests are copied. Only GET, HEAD and OPTIONS: copies must not change anything"),
  normalise: z
    .array(pattern)
    .default([])
    .describe("Regular expressions; what they match is removed from both bodies before they are compared"),
});

/** A background load: requests that are sent for the whole drill and not judged. */
export const loadSchema = z
  .strictObject({
    rate: rate.describe("How many requests are sent to all endpoints together, such as `200/s`"),
    ramp: positiveDuration
      .optional()
      .describe("How long to ramp up evenly from zero; by default it starts at the full rate"),
    timeout: positiveDuration.default(5_000).describe("How long a request may take"),
    endpoints: z
      .record(identifier, endpoint)
      .refine((all) => Object.keys(all).length > 0, { error: "give at least one" })
      .describe("The mix of requests, by name"),
    shadow: shadow.optional().describe("Sends copies of some requests to a second target, and compares the answers"),
  })
  .superRefine(checkShadow);

export type Load = z.output<typeof loadSchema>;

/** A copy of a request that changes something would change it twice. */
function checkShadow(
  {
    endpoints,
    shadow: copies,
  }: { endpoints: Record<string, z.output<typeof endpoint>>; shadow?: z.output<typeof shadow> | undefined },
  context: z.RefinementCtx,
): void {
  for (const [index, name] of (copies?.of ?? []).entries()) {
    const one = Object.hasOwn(endpoints, name) ? endpoints[name] : undefined;
    const fail = (message: string): void =>
      context.addIssue({ code: "custom", path: ["shadow", "of", index], message });
    if (!one) fail(`give the name of an endpoint: ${Object.keys(endpoints).join(", ")}`);
    else if (!isReadOnly(one.method))
      fail(`it sends ${one.method}, which may change something: give endpoints that send GET`);
    else if (one.proxy !== undefined && !goesThroughProxy(copies!.to))
      fail(`it goes through a proxy, and ${notThroughProxy}: give shadow.to with http, or leave it out`);
  }
}
