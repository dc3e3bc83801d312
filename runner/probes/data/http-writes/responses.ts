/** Finds ids, lists and pages in a service's responses. */
import { idPattern } from "../../../kinds/index.ts";
import { fieldAt, type Reply } from "../../../platform/index.ts";
import type { Settings } from "./settings.ts";

/** Keeps the digits of large numbers, as ids and cursors often have 64 bits. Undefined if it isn't JSON. */
export function jsonIn(reply: Reply): unknown {
  try {
    return JSON.parse(reply.text().replace(/^\uFEFF/, ""), (_key, value: unknown, context?: { source?: string }) =>
      typeof value === "number" && !Number.isSafeInteger(value) ? context?.source : value,
    );
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Each once. Some databases return UUIDs in capitals. */
export const idsIn = (text: string): string[] => [...new Set(text.toLowerCase().match(idPattern))];

const textOf = (value: unknown): string | undefined =>
  (typeof value === "string" && value !== "") || typeof value === "number" ? String(value) : undefined;

/** Undefined if there is none, or none that is safe to put into a request. */
export function serverIdIn(reply: Reply, place: NonNullable<Settings["write"]["id"]>): string | undefined {
  const id =
    typeof place === "string"
      ? textOf(fieldAt(jsonIn(reply), place))
      : reply
          .header(place.header)
          ?.replace(/\/?(?:[?#].*)?$/, "")
          .split("/")
          .at(-1);
  return id !== undefined && /^(?!\.+$)[\w.:@=+/|~-]{1,512}$/.test(id) ? id : undefined;
}

/** The items of a list, as JSON texts. @throws if there is no list */
export function itemsIn(reply: Reply, { items }: Settings["read"]): string[] {
  const list = items === undefined ? jsonIn(reply) : fieldAt(jsonIn(reply), items);
  // Go writes an empty slice as null.
  if (list === null) return [];
  if (Array.isArray(list)) return list.map((item) => JSON.stringify(item));
  throw new Error(
    items === undefined
      ? "the response is not a JSON list; give the list's path as read.items, or put {{uuid}} into read.url"
      : `the response has no list at ${items}; check read.items`,
  );
}

/** @throws if there is no such number */
export function countIn(reply: Reply, path: string): number {
  const count = textOf(fieldAt(jsonIn(reply), path)) ?? "";
  if (/^\d{1,6}$/.test(count)) return Number(count);
  throw new Error(`the response has no count at ${path}; check read.count`);
}

/** The URL of the next page. Only its path and query are used: a service behind a proxy often gives its inner name. */
export function nextPage(reply: Reply, url: string, { next, cursor }: Settings["read"]): string | undefined {
  const value =
    next === undefined
      ? /<([^<>]*)>[^<]*?;\s*rel="?next\b/i.exec(reply.header("link") ?? "")?.[1]
      : textOf(fieldAt(jsonIn(reply), next));
  if (value === undefined) return undefined;
  const page = new URL(url);
  if (cursor !== undefined) page.searchParams.set(cursor, value);
  else if (/[/?]/.test(value)) ({ pathname: page.pathname, search: page.search } = new URL(value, url));
  else throw new Error("the next page is not given as a URL; name the query parameter that takes it as read.cursor");
  return page.href;
}

/** By the headers of RFC 9111 and RFC 9211, and those of common proxies and CDNs. */
export function isCached(reply: Reply): boolean {
  const statuses = ["cache-status", "x-cache", "x-cache-status", "cf-cache-status"].map(
    (name) => reply.header(name) ?? "",
  );
  return Number(reply.header("age")) > 0 || statuses.some((status) => /(?<![a-z])hit\b/i.test(status));
}
