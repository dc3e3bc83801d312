export type Attributes = Readonly<Record<string, string | number | boolean | string[]>>;

/** A span before an SDK makes it one. Times are UTC, in milliseconds since 1970, with fractions. */
export interface SpanOf {
  readonly name: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly attributes: Attributes;
  readonly events: readonly { readonly name: string; readonly atMs: number; readonly attributes: Attributes }[];
  readonly failed?: string;
  readonly children: readonly SpanOf[];
}

/** A metric before an SDK makes it one. */
export interface Figure {
  readonly name: string;
  readonly of: string;
  /** In UCUM: `s`, `1`, `{answer}`. */
  readonly unit: string;
  /** Whether it is a counter or a gauge. */
  readonly kind: "counter" | "gauge";
  readonly points: readonly { readonly value: number; readonly attributes: Attributes }[];
}
