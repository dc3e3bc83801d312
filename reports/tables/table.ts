/** A part of a run's report, which every format renders in its own way. It is omitted if it is empty. */
export interface Table {
  readonly title: string;
  /** Each cell under the heading of its column. */
  readonly rows: readonly Readonly<Record<string, string>>[];
  /** Sentences that follow the rows. */
  readonly notes?: readonly string[];
  /** The columns that hold identifiers, which are set as code. */
  readonly code?: readonly string[];
  /** The columns that a terminal has no room for. */
  readonly filesOnly?: readonly string[];
}

/** The headings of the columns that have a value in at least one row. */
export function headsOf({ rows }: Table): string[] {
  return Object.keys(rows[0] ?? {}).filter((head) => rows.some((row) => row[head] !== ""));
}
