import { rounded } from "./durations.ts";

/** `1 member`, `3 members`. */
export function count(n: number, one: string, many = `${one}s`): string {
  return `${n} ${n === 1 ? one : many}`;
}

/**
 * A ratio as a percentage, with enough digits to show the gap to 100%: `99.95%`. Never rounded up: 99.999% is not 100%.
 */
export function percent(ratio: number): string {
  const missing = 1 - ratio;
  return `${rounded(Math.min(1, ratio) * 100, missing > 0 && missing < 0.000_5 ? 4 : 2, "down")}%`;
}
