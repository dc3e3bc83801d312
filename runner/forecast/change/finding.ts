import type { Identity, Risk } from "../risk.ts";
import type { Action, Edit, Revealed } from "./overlay.ts";

export type Cause = Pick<Edit, "source" | "description" | "zoneMove">;

type Details = Partial<Pick<Revealed, "severity" | "service" | "leads" | "fix" | "lostZone" | "restatesCause">>;

/** One consequence of a change. */
export interface ChangeFinding extends Identity, Details, Pick<Risk, "says" | "open" | "accepted"> {
  readonly severity: Risk["severity"];
  /** Empty if it can't be traced to particular resources. */
  readonly causes: readonly Cause[];
  /** Those of its causes. Only a finding that counts against the change has these three. */
  readonly actions?: readonly Action[];
  readonly digest?: string;
  /** The entry that accepts it for this change alone. */
  readonly acceptAs?: string;
}

export function finding(
  { id, kind, subject }: Identity,
  says: string,
  causes: readonly Cause[],
  rest: Details = {},
): ChangeFinding {
  return {
    id,
    kind,
    subject,
    severity: "medium",
    says,
    ...rest,
    causes: causes.map(({ source, description, zoneMove }) => ({ source, description, ...(zoneMove && { zoneMove }) })),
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
