export interface Span {
  readonly fromMs: number;
  toMs: number;
}

/** Opens or closes a span as a condition changes. The last span may be open. */
export function note(spans: Span[], isSo: boolean, nowMs: number): void {
  const last = spans.at(-1);
  const wasSo = last?.toMs === Infinity;
  if (isSo && !wasSo) spans.push({ fromMs: nowMs, toMs: Infinity });
  if (!isSo && wasSo) last.toMs = nowMs;
}

/** When something was certainly down, and when it may have seemed so to a client. */
export interface Truth {
  readonly fails: Span[];
  readonly mayFail: Span[];
}

/** It ends with its answer, or when its sender gives up. */
export interface SentRequest extends Span {
  /** `ok`, or how it failed; undefined without an answer. */
  readonly outcome?: string;
}
