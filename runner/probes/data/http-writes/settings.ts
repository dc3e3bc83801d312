import { z } from "zod";
import { goesThroughProxy, isReadOnly, notThroughProxy, requestShape } from "../../../../scenarios/traffic.ts";
import type { RequestSpec } from "../../../platform/index.ts";

type Texts = Pick<RequestSpec, "url" | "headers" | "body">;

export function mentions({ url, headers, body = "" }: Texts, ...names: readonly ("id" | "uuid")[]): boolean {
  return [url, body, ...Object.values(headers)].some((text) => names.some((name) => text.includes(`{{${name}}}`)));
}

/** Fills in placeholders, in one pass, as a value may come from the server. */
export function fill(request: Texts, values: Readonly<Record<string, string>>): Texts {
  const inText = (text: string, encode = (value: string) => value): string =>
    text.replaceAll(/\{\{(id|uuid)\}\}/g, (all, name: string) => (name in values ? encode(values[name]!) : all));
  return {
    url: inText(request.url, encodeURIComponent),
    headers: Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, inText(value)])),
    body: inText(request.body ?? ""),
  };
}

const path = z.string().min(1);
const canUseProxy = ({ url, proxy }: Pick<RequestSpec, "url" | "proxy">) =>
  proxy === undefined || goesThroughProxy(url);
const badProxy = { error: `${notThroughProxy}: use http, or leave proxy out`, path: ["proxy"] };
const hasFixedHost = ({ headers }: Texts): boolean =>
  Object.entries(headers).every(([name, value]) => !/^host$/i.test(name) || !value.includes("{{"));
const badHost = { error: "leave placeholders out of the host header", path: ["headers"] };

const write = z
  .strictObject({
    ...requestShape,
    method: requestShape.method
      .unwrap()
      .refine((method) => !isReadOnly(method), { error: "give a method that writes, such as POST or PUT" })
      .default("POST")
      .describe("The HTTP method, such as POST or PUT"),
    body: requestShape.body.describe(
      "The request body. In the body, `url` and `headers`, `{{uuid}}` is the write's id and `{{n}}` its number",
    ),
    expect: requestShape.expect.describe("The response that acknowledges a write"),
    id: z
      .union(
        [path, z.strictObject({ header: path.describe("The header's name. Of a URL, the last segment counts") })],
        {
          error: "give a JSON path such as data.id, or { header: location }",
        },
      )
      .optional()
      .describe("Where the response has the server's own id for the write: a JSON path, or `{ header: location }`"),
  })
  .refine((request) => mentions(request, "uuid", "id"), {
    error: "put {{uuid}} into its body or url, so that each write can be found again",
  })
  .refine(canUseProxy, badProxy)
  .refine(hasFixedHost, badHost);

const read = z
  .strictObject({
    ...requestShape,
    url: requestShape.url.describe(
      "The address from which to read one write back. Use `{{uuid}}` for the write's id, or `{{id}}` for the id that the server gave it. If the request contains neither, the address has to list all writes",
    ),
    method: requestShape.method.describe("The HTTP method, such as GET, or POST for a search"),
    body: requestShape.body.describe("The request body, with the same placeholders as `url`"),
    expect: requestShape.expect.describe(
      "The response to a successful read. For one write, 404 and 410 mean that it is missing",
    ),
    items: path
      .optional()
      .describe(
        "The JSON path of the list, unless the body itself is one. Each item that contains a write's id counts as one copy of that write",
      ),
    count: path.optional().describe("For a read by `{{uuid}}`: the JSON path of the number of copies"),
    next: path
      .optional()
      .describe(
        "The JSON path of the next page's URL or cursor. By default, a `Link` header with `rel=next` is followed",
      ),
    cursor: path.optional().describe("The query parameter that takes the value of `next`, if that is not a URL"),
  })
  .refine((request) => request.count === undefined || mentions(request, "uuid", "id"), {
    error: "it counts the copies of one write, so put {{uuid}} into the request",
    path: ["count"],
  })
  .refine(({ count, items }) => count === undefined || items === undefined, {
    error: "give either count or items",
    path: ["count"],
  })
  .refine(({ cursor, next }) => cursor === undefined || next !== undefined, {
    error: "give next as well: the JSON path of the cursor",
    path: ["cursor"],
  })
  .refine(canUseProxy, badProxy)
  .refine(hasFixedHost, badHost);

export const schema = z.strictObject({
  write: write.describe("The request that writes, with `{{uuid}}` in it"),
  read: read.describe("The request that reads one write back, or lists them all"),
});
export type Settings = z.output<typeof schema>;

/** Whether a write is read by the id that the server gave it. */
export const readsByServerId = (spec: Settings): boolean => spec.write.id !== undefined && mentions(spec.read, "id");
