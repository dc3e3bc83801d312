import type { Caller, Cloud } from "../cloud.ts";
import { findable } from "../replica.ts";
import { AwsError, invalidParameterValue } from "./errors.ts";
import type { ListLimits } from "./list-limits.ts";
import type { Params } from "./params.ts";
import type { XmlObject } from "./xml.ts";

/**
 * Unlisted parameters are refused: ignoring one would silently differ from AWS. `accepted` are those that AWS acts on
 * but that change nothing here.
 */
export interface Action {
  readonly parameters: readonly string[];
  readonly accepted?: readonly string[];
  readonly limits?: ListLimits;
  /**
   * The rights that a call needs on top of the one with its own name, such as `iam:PassRole` for an instance profile.
   */
  needs?(cloud: Cloud, params: Params): readonly string[];
  run(cloud: Cloud, params: Params, caller: Caller): XmlObject | Promise<XmlObject>;
}

export type Actions = Readonly<Record<string, Action>>;

interface Page<Item> {
  readonly items: readonly Item[];
  readonly nextToken: string | undefined;
}

/**
 * The token names the last item returned, not a position, so changes between pages shift nothing. `keyOf` must increase
 * along the list.
 */
export function pageOf<Item>(
  items: readonly Item[],
  keyOf: (item: Item) => number | string,
  limit: number,
  token: string | undefined,
): Page<Item> {
  const after = token === undefined || token === "" ? undefined : readToken(token);
  const rest = after === undefined ? items : items.filter((item) => keyOf(item) > after);
  const page = rest.slice(0, limit);
  const last = page.at(-1);
  return { items: page, nextToken: rest.length > limit && last !== undefined ? writeToken(keyOf(last)) : undefined };
}

function writeToken(key: number | string): string {
  return Buffer.from(JSON.stringify({ after: key })).toString("base64");
}

function readToken(token: string): number | string {
  try {
    const { after } = JSON.parse(Buffer.from(token, "base64").toString("utf8")) as { after?: unknown };
    if (typeof after === "number" || typeof after === "string") return after;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new AwsError("InvalidNextToken", `The token '${token}' is invalid`);
}

export function ec2Page<Item>(
  params: Params,
  items: readonly Item[],
  keyOf: (item: Item) => number | string,
): Page<Item> {
  return pageOf(items, keyOf, params.integer("MaxResults", { min: 5, max: 1000 }) ?? 1000, params.string("NextToken"));
}

export type FilterTable<Item> = Readonly<Record<string, (item: Item) => readonly (string | undefined)[]>>;

const mostFilters = 50;
const mostValues = 200;

/** All filters must match, each with one of its values. `*` and `?` are wildcards unless escaped with a backslash. */
export function ec2Filter<Item>(
  params: Params,
  table: FilterTable<Item>,
  tagsOf?: (item: Item) => ReadonlyMap<string, string>,
): (item: Item) => boolean {
  const filters = params.list("Filter");
  if (filters.length > mostFilters)
    throw new AwsError(
      "FilterLimitExceeded",
      `The maximum number of filters specified on a single call is ${mostFilters}`,
    );
  if (filters.reduce((sum, filter) => sum + filter.strings("Value").length, 0) > mostValues) {
    throw new AwsError(
      "FilterLimitExceeded",
      `The maximum number of filter values specified on a single call is ${mostValues}`,
    );
  }
  const tests = filters.map((filter) => {
    const name = filter.required("Name");
    const patterns = filter.strings("Value").map(wildcard);
    const valuesOf = Object.hasOwn(table, name) ? table[name] : tagFilter(name, tagsOf);
    if (valuesOf === undefined) throw invalidParameterValue(`The filter '${name}' is invalid`);
    return (item: Item) =>
      valuesOf(item).some((value) => value !== undefined && patterns.some((pattern) => pattern.test(value)));
  });
  return (item) => tests.every((test) => test(item));
}

function tagFilter<Item>(
  name: string,
  tagsOf: ((item: Item) => ReadonlyMap<string, string>) | undefined,
): ((item: Item) => readonly (string | undefined)[]) | undefined {
  if (tagsOf === undefined) return undefined;
  if (name === "tag-key") return (item) => [...findable(tagsOf(item)).keys()];
  if (name === "tag-value") return (item) => [...findable(tagsOf(item)).values()];
  if (name.startsWith("tag:")) return (item) => [findable(tagsOf(item)).get(name.slice("tag:".length))];
  return undefined;
}

/** Case-sensitive, and matches the whole value. */
function wildcard(pattern: string): RegExp {
  const source = pattern.replace(/\\[\s\S]|[\s\S]/g, (token) => {
    if (token === "*") return "[\\s\\S]*";
    if (token === "?") return "[\\s\\S]";
    const literal = token.length > 1 ? token.slice(1) : token;
    return literal.replace(/[.*+?^${}()|[\]\\/-]/, "\\$&");
  });
  return new RegExp(`^${source}$`);
}
