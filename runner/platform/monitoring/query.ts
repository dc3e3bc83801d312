export interface Sample {
  readonly labels: string;
  readonly value: number;
}

/** A sample at a Unix time, in milliseconds. */
export interface Point extends Sample {
  readonly atMs: number;
}

/** From `fromMs` up to, but not including, `toMs`: UTC, milliseconds since 1970. */
export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}
