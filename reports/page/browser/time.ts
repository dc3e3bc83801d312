import { moment } from "../../words/lengths.ts";

/** The visible part of the run, in milliseconds. */
export interface Window {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The zoom limit: nothing was measured more finely. */
export function leastMs(whole: Window): number {
  return Math.min(spanMs(whole), 10);
}

export function spanMs({ fromMs, toMs }: Window): number {
  return toMs - fromMs;
}

export function holds({ fromMs, toMs }: Window, atMs: number): boolean {
  return atMs >= fromMs && atMs <= toMs;
}

/** Clamps a window's position and length to the whole run. */
export function fitted({ fromMs, toMs }: Window, whole: Window): Window {
  const span = Math.min(spanMs(whole), Math.max(leastMs(whole), toMs - fromMs));
  const from = Math.min(Math.max(fromMs, whole.fromMs), whole.toMs - span);
  return { fromMs: from, toMs: from + span };
}

/**
 * Keeps `aroundMs` in place on the screen.
 * @param factor above 1 zooms in
 */
export function zoomed(window: Window, whole: Window, factor: number, aroundMs: number): Window {
  const centre = Math.min(Math.max(aroundMs, window.fromMs), window.toMs);
  const span = Math.min(spanMs(whole), Math.max(leastMs(whole), spanMs(window) / factor));
  const from = centre - ((centre - window.fromMs) / spanMs(window)) * span;
  return fitted({ fromMs: from, toMs: from + span }, whole);
}

/** Pans just enough to include the instant. */
export function following(window: Window, whole: Window, atMs: number): Window {
  if (holds(window, atMs)) return window;
  const shift = atMs < window.fromMs ? atMs - window.fromMs : atMs - window.toMs;
  return fitted({ fromMs: window.fromMs + shift, toMs: window.toMs + shift }, whole);
}

/** What a link to an instant shows: the current window, panned, or a close-up if the whole run was visible. */
export function closeUp(window: Window, whole: Window, atMs: number): Window {
  const isWhole = spanMs(window) > 0.99 * spanMs(whole);
  if (!isWhole && holds(window, atMs)) return window;
  const span = isWhole ? Math.max(spanMs(whole) / 6, 1_000) : spanMs(window);
  return fitted({ fromMs: atMs - span / 2, toMs: atMs + span / 2 }, whole);
}

/** The index of the narrowest chart that covers the window. The first chart shows the whole run. */
export function finest(charts: readonly Window[], window: Window): number {
  const slackMs = 1e-6 * spanMs(window);
  let best = 0;
  charts.forEach((chart, index) => {
    const covers = chart.fromMs <= window.fromMs + slackMs && chart.toMs >= window.toMs - slackMs;
    if (covers && spanMs(chart) < spanMs(charts[best]!)) best = index;
  });
  return best;
}

/** In milliseconds. */
export function roundTicks(fromMs: number, toMs: number, most: number): number[] {
  const seconds = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600].map((one) => one * 1_000);
  const rounds = [1, 2, 5, 10, 20, 50, 100, 200, 500, ...seconds];
  const stepMs =
    rounds.find((step) => (toMs - fromMs) / step <= most) ?? Math.ceil((toMs - fromMs) / most / 3_600_000) * 3_600_000;
  const ticks = [];
  for (let tick = Math.ceil(fromMs / stepMs) * stepMs; tick <= toMs; tick += stepMs) ticks.push(tick);
  return ticks;
}

/** `t+1.240 s` and `10:21:39.752 UTC`; the latter is empty if the run's times can't be read. */
export function instantNames(atMs: number, zeroMs: number | null): readonly [offset: string, utc: string] {
  return [moment(atMs), zeroMs === null ? "" : `${timeOfDay(atMs, zeroMs)} UTC`];
}

/** `10:21:39.752`; empty for an invalid date. */
export function timeOfDay(atMs: number, zeroMs: number | null): string {
  if (zeroMs === null) return "";
  const time = new Date(zeroMs + Math.round(atMs));
  return Number.isNaN(time.getTime()) ? "" : time.toISOString().slice(11, 23);
}

/** Parses an instant (`#t=12.5`) or a range (`#t=10,20`); null for anything else. */
export function linkedTime(hash: string): { readonly fromMs: number; readonly toMs: number } | null {
  const found = /^#t=(-?\d+(?:\.\d+)?)(?:,(-?\d+(?:\.\d+)?))?$/.exec(hash.replace("−", "-").replace("%E2%88%92", "-"));
  if (!found) return null;
  const fromMs = Math.round(Number(found[1]) * 1_000);
  const toMs = Math.round(Number(found[2] ?? found[1]) * 1_000);
  return toMs < fromMs ? { fromMs: toMs, toMs: fromMs } : { fromMs, toMs };
}

export function timeLink(fromMs: number, toMs = fromMs): string {
  const written = (atMs: number): string => String(Number((atMs / 1_000).toFixed(3)));
  return toMs === fromMs ? `#t=${written(fromMs)}` : `#t=${written(fromMs)},${written(toMs)}`;
}

/** The lanes' values over time, embedded as JSON so that the crosshair is exact however coarse the drawing is. */
export interface Readings {
  /** UTC of `t+0`, in milliseconds since 1970; null when the run's times can't be read. */
  readonly zeroMs: number | null;
  /** Spans refer to these by index, as most repeat often. */
  readonly texts: readonly string[];
  /** The indexes of the texts that are highlighted. */
  readonly unusual: readonly number[];
  readonly lanes: readonly LaneReading[];
}

export interface LaneReading {
  /** Lanes of one group, such as all members, are summarized together. */
  readonly group: string;
  readonly name: string;
  /** Triples of start, length and text index; sorted, without overlap. */
  readonly spans: readonly number[];
}

/** A group at one instant, with lanes of the same value merged. */
export interface GroupReading {
  readonly group: string;
  readonly said: readonly { readonly text: string; readonly lanes: readonly string[] }[];
}

/** Null where the lane has no value. */
export function readAt({ spans }: LaneReading, atMs: number, texts: readonly string[]): string | null {
  let low = 0;
  let high = spans.length / 3;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (spans[3 * middle]! <= atMs) low = middle + 1;
    else high = middle;
  }
  const at = 3 * (low - 1);
  if (low === 0 || atMs > spans[at]! + spans[at + 1]!) return null;
  return texts[spans[at + 2]!] ?? null;
}

/** In the order of the lanes; groups without a value are left out. */
export function readAll({ lanes, texts }: Readings, atMs: number): GroupReading[] {
  const groups = new Map<string, Map<string, string[]>>();
  for (const lane of lanes) {
    const text = readAt(lane, atMs, texts);
    if (text === null) continue;
    const said = groups.get(lane.group) ?? new Map<string, string[]>();
    groups.set(lane.group, said.set(text, [...(said.get(text) ?? []), lane.name]));
  }
  return [...groups].map(([group, said]) => ({
    group,
    said: [...said].map(([text, names]) => ({ text, lanes: names })),
  }));
}

export function isFound(text: string, lookedFor: string): boolean {
  const lower = text.toLowerCase();
  return lookedFor
    .toLowerCase()
    .split(/\s+/)
    .every((word) => lower.includes(word));
}
