const factors: Readonly<Record<string, number>> = {
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  "": 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** A quantity as Kubernetes writes it, `500m` or `2Gi`, as a number; 0 for none, and for an unknown unit. */
export function amountOf(quantity: string | number | undefined): number {
  const [, number = "0", unit = ""] = /^([+-]?[\d.]+(?:[eE][+-]?\d+)?)([A-Za-z]*)$/.exec(String(quantity ?? 0)) ?? [];
  return Number(number) * (factors[unit] ?? 0);
}

/** A number of pods that is written as `2` or as `25%` of the total. */
export function podCount(written: string, total: number, round: (value: number) => number): number {
  return written.endsWith("%") ? round((Number.parseInt(written) * total) / 100) : Number(written);
}
