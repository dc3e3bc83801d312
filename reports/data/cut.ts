/** A shortened list, and how many items were left out. */
export interface Cut<T> {
  readonly shown: readonly T[];
  readonly more: number;
}

export function cut<T>(items: readonly T[], most: number): Cut<T> {
  return { shown: items.slice(0, most), more: Math.max(0, items.length - most) };
}
