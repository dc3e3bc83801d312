// The report page's script embeds these functions, so this file imports nothing and exports everything.

type Rounding = "near" | "up" | "down";

export const nothing = "–";

/** A duration for people: `64 ms`, `1.24 s`, `2 min 5 s`. Infinity is one that hasn't ended. */
export function time(ms: number, rounding: Rounding = "near"): string {
  if (ms === Infinity) return "no end";
  if (!Number.isFinite(ms)) return nothing;
  if (ms < 0) return `−${time(-ms, rounding)}`;
  if (ms < 10) return `${rounded(ms, 1, rounding)} ms`;
  if (ms < 999.5) return `${rounded(ms, 0, rounding)} ms`;
  if (ms < 119_950) return `${rounded(ms / 1_000, ms < 99_995 ? 2 : 1, rounding)} s`;
  const whole = rounded(ms / 1_000, 0, rounding);
  const parts = [
    [Math.floor(whole / 86_400), "d"],
    [Math.floor(whole / 3_600) % 24, "h"],
    [Math.floor(whole / 60) % 60, "min"],
    [whole % 60, "s"],
  ] as const;
  return parts
    .filter(([value]) => value > 0)
    .slice(0, 2)
    .map(([value, unit]) => `${value} ${unit}`)
    .join(" ");
}

/** The same to two significant digits, as people say it aloud: `2.3 s`, `13 s`, `3 min`. */
export function roughTime(ms: number, rounding: Rounding = "near"): string {
  if (!(ms > 0 && ms < Infinity)) return time(ms);
  const stepMs = ms < 100_000 ? 10 ** Math.max(0, Math.floor(Math.log10(ms)) - 1) : ms < 600_000 ? 10_000 : 60_000;
  return time(rounded(ms / stepMs, 0, rounding) * stepMs);
}

/** The same in whole minutes, for an estimate: `6 min`. Less than half a minute is left as it is. */
export function inMinutes(ms: number): string {
  return time(Math.round(ms / 60_000) * 60_000 || ms);
}

/** A duration as a stopwatch or a countdown shows it: `12:05`, `1:00:00`. */
export function clockTime(durationMs: number): string {
  const seconds = Math.ceil(durationMs / 1_000);
  const two = (value: number): string => String(value).padStart(2, "0");
  const minutes = Math.floor(seconds / 60);
  return minutes < 60
    ? `${minutes}:${two(seconds % 60)}`
    : `${Math.floor(minutes / 60)}:${two(minutes % 60)}:${two(seconds % 60)}`;
}

export function rounded(value: number, digits: number, rounding: Rounding = "near"): number {
  const scale = 10 ** digits;
  // Floating-point noise must not round up: 0.02 × 100 is slightly more than 2.
  const scaled = value * scale + (rounding === "up" ? -1e-6 : 1e-6);
  return (
    (rounding === "up" ? Math.ceil(scaled) : rounding === "down" ? Math.floor(scaled) : Math.round(scaled)) / scale
  );
}
