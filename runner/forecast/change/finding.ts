import type { Risk } from "../risk.ts";
import type { Action, Edit, Source } from "./overlay.ts";

export interface Cause {
  readonly source: Source;
  /** Follows the address in a sentence. */
  readonly description: string;
}

/** One consequence of a change. */
export interface ChangeFinding
  extends
    Pick<Risk, "id" | "kind" | "severity" | "service" | "says" | "open" | "accepted">,
    Partial<Pick<Risk, "leads" | "fix">> {
  /** Empty if it can't be traced to particular resources. */
  readonly causes: readonly Cause[];
  /** Those of its causes. Only a finding that counts against the change has these three. */
  readonly actions?: readonly Action[];
  readonly digest?: string;
  /** The entry that accepts it for this change alone. */
  readonly acceptAs?: string;
}

export function finding(
  id: string,
  says: string,
  causes: readonly Cause[],
  rest: Partial<Pick<ChangeFinding, "severity" | "service" | "leads" | "fix">> = {},
): ChangeFinding {
  return {
    id,
    kind: id.split(" ", 1)[0]!,
    severity: "medium",
    says,
    ...rest,
    causes: causes.map(({ source, description }) => ({ source, description })),
    open: true,
  };
}

/** Like `Map.groupBy`, for items with several keys. */
export function indexBy<T, Key>(items: readonly T[], keysOf: (item: T) => Iterable<Key>): Map<Key, T[]> {
  const index = new Map<Key, T[]>();
  for (const item of items) {
    for (const key of keysOf(item)) {
      const known = index.get(key);
      if (!known) index.set(key, [item]);
      else if (known.at(-1) !== item) known.push(item);
    }
  }
  return index;
}

/** The edits that bear on the first of these services or resources that has any. */
export type EditsOf = (...subjects: readonly (string | undefined)[]) => readonly Edit[];

export function editsBySubject(edits: readonly Edit[]): EditsOf {
  const index = indexBy(edits, ({ services, resources }) => [...services, ...resources]);
  return (...subjects) => subjects.map((subject) => index.get(subject ?? "")).find(Boolean) ?? [];
}
