import type { EC2Client, ResourceType } from "@aws-sdk/client-ec2";

export type Tags = Readonly<Record<string, string>>;
/** Keyed by EC2's filter names: the values of one filter are alternatives, and all filters must match. */
export type FilterMap = Readonly<Record<string, readonly string[]>>;

/** What the groups of EC2 calls have in common. */
export interface Ec2Connection {
  readonly sdk: typeof import("@aws-sdk/client-ec2");
  readonly client: EC2Client;
  /**
   * Makes a call and explains any failure.
   *
   * @throws ExpectedError for what the user can fix; the signal's reason; other errors of the service unchanged
   */
  call<T>(
    action: string,
    signal: AbortSignal | undefined,
    work: (options: { abortSignal?: AbortSignal }) => Promise<T>,
  ): Promise<T>;
}

/** How many values the filters of one call may have: EC2's own limit. */
const mostValues = 200;

/**
 * All pages of a query, split into as many calls as EC2's limit on filter values requires.
 *
 * @param ask gives the pages of one call
 */
export async function* pagesOf<Page>(
  filters: FilterMap,
  ask: (input: ReturnType<typeof filtersOf>) => AsyncIterable<Page>,
): AsyncGenerator<Page, void> {
  // An empty list of values matches nothing, but would be sent as a filter without values.
  if (Object.values(filters).some(({ length }) => length === 0)) return;
  const all = Object.entries(filters).sort(([, a], [, b]) => b.length - a.length);
  const [[name, values] = ["", []], ...others] = all;
  const most = mostValues - others.reduce((sum, [, more]) => sum + more.length, 0);
  if (values.length <= most) return yield* ask(filtersOf(filters));
  for (let from = 0; from < values.length; from += most)
    yield* ask(filtersOf({ ...filters, [name]: values.slice(from, from + most) }));
}

/**
 * Removes duplicates: if a query took several calls, a resource that matches several values comes back several times.
 */
export function onceEach<T extends { readonly id: string }>(found: readonly T[]): T[] {
  return [...new Map(found.map((one) => [one.id, one])).values()];
}

function filtersOf(filters: FilterMap): { Filters?: { Name: string; Values: string[] }[] } {
  const all = Object.entries(filters).map(([Name, values]) => ({ Name, Values: [...values] }));
  return all.length === 0 ? {} : { Filters: all };
}

export function tagsOf(
  tags: readonly { Key?: string | undefined; Value?: string | undefined }[] = [],
): Record<string, string> {
  return Object.fromEntries(tags.map(({ Key, Value }) => [Key ?? "", Value ?? ""]));
}

export function tagList(tags: Tags): { Key: string; Value: string }[] {
  return Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
}

export function tagSpecification(
  type: ResourceType,
  tags: Tags,
): { ResourceType: ResourceType; Tags: { Key: string; Value: string }[] }[] {
  return [{ ResourceType: type, Tags: tagList(tags) }];
}
