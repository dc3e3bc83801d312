import { moment } from "../../words/lengths.ts";

/** The part of the run that is shown, or all of it. Milliseconds, as all instants of a report. */
export interface Window {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Nothing shorter than this is shown, as nothing was measured more finely. */
export function leastMs(whole: Window): number {
  return Math.min(spanMs(whole), 10);
}

export function spanMs({ fromMs, toMs }: Window): number {
  return toMs - fromMs;
}

export function holds({ fromMs, toMs }: Window, atMs: number): boolean {
  return atMs >= fromMs && atMs <= toMs;
}

/** A window that lies within the whole: moved in where it sticks out, and neither too long nor too short. */
export function fitted({ fromMs, toMs }: Window, whole: Window): Window {
  const span = Math.min(spanMs(whole), Math.max(leastMs(whole), toMs - fromMs));
  const from = Math.min(Math.max(fromMs, whole.fromMs), whole.toMs - span);
  return { fromMs: from, toMs: from + span };
}

/** Closer or farther, around an instant that stays where it is on the screen. @param factor above 1 is closer */
export function zoomed(window: Window, whole: Window, factor: number, aroundMs: number): Window {
  const centre = Math.min(Math.max(aroundMs, window.fromMs), window.toMs);
  const span = Math.min(spanMs(whole), Math.max(leastMs(whole), spanMs(window) / factor));
  const from = centre - ((centre - window.fromMs) / spanMs(window)) * span;
  return fitted({ fromMs: from, toMs: from + span }, whole);
}

/** Moved along so that an instant is in it; the same window when it is already. */
export function following(window: Window, whole: Window, atMs: number): Window {
  if (holds(window, atMs)) return window;
  const shift = atMs < window.fromMs ? atMs - window.fromMs : atMs - window.toMs;
  return fitted({ fromMs: window.fromMs + shift, toMs: window.toMs + shift }, whole);
}

/** What a link to an instant shows: the window there is, moved, or from the whole run a close-up. */
export function closeUp(window: Window, whole: Window, atMs: number): Window {
  const isWhole = spanMs(window) > 0.99 * spanMs(whole);
  if (!isWhole && holds(window, atMs)) return window;
  const span = isWhole ? Math.max(spanMs(whole) / 6, 1_000) : spanMs(window);
  return fitted({ fromMs: atMs - span / 2, toMs: atMs + span / 2 }, whole);
}

/**
 * Which of the charts to magnify: the one that shows the least of the run but all of the window. The first shows the
 * whole.
 */
export function finest(charts: readonly Window[], window: Window): number {
  const slackMs = 1e-6 * spanMs(window);
  let best = 0;
  charts.forEach((chart, index) => {
    const covers = chart.fromMs <= window.fromMs + slackMs && chart.toMs >= window.toMs - slackMs;
    if (covers && spanMs(chart) < spanMs(charts[best]!)) best = index;
  });
  return best;
}

/** Round moments of a window, and how far apart they are, in milliseconds. */
export function roundTicks(
  fromMs: number,
  toMs: number,
  most: number,
): { readonly stepMs: number; readonly ticks: readonly number[] } {
  const seconds = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600].map((one) => one * 1_000);
  const rounds = [1, 2, 5, 10, 20, 50, 100, 200, 500, ...seconds];
  const stepMs =
    rounds.find((step) => (toMs - fromMs) / step <= most) ?? Math.ceil((toMs - fromMs) / most / 3_600_000) * 3_600_000;
  const ticks = [];
  for (let tick = Math.ceil(fromMs / stepMs) * stepMs; tick <= toMs; tick += stepMs) ticks.push(tick);
  return { stepMs, ticks };
}

/**
 * An instant in both of its names: `t+1.240 s` and `10:21:39.752 UTC`, without the second when the run's times can't be
 * read.
 */
export function instantNames(atMs: number, zeroMs: number | null): readonly [offset: string, utc: string] {
  return [moment(atMs), zeroMs === null ? "" : `${timeOfDay(atMs, zeroMs)} UTC`];
}

/** `10:21:39.752`; empty for a moment that no calendar has. */
export function timeOfDay(atMs: number, zeroMs: number | null): string {
  if (zeroMs === null) return "";
  const time = new Date(zeroMs + Math.round(atMs));
  return Number.isNaN(time.getTime()) ? "" : time.toISOString().slice(11, 23);
}

/**
 * What a link into the report asks for: an instant (`#t=12.5`), or a part of the run (`#t=10,20`). Null when it is
 * neither.
 */
export function linkedTime(hash: string): { readonly fromMs: number; readonly toMs: number } | null {
  const found = /^#t=(-?\d+(?:\.\d+)?)(?:,(-?\d+(?:\.\d+)?))?$/.exec(hash.replace("−", "-").replace("%E2%88%92", "-"));
  if (!found) return null;
  const fromMs = Math.round(Number(found[1]) * 1_000);
  const toMs = Math.round(Number(found[2] ?? found[1]) * 1_000);
  return toMs < fromMs ? { fromMs: toMs, toMs: fromMs } : { fromMs, toMs };
}

/** The link to an instant or to a part of the run, in seconds. */
export function timeLink(fromMs: number, toMs = fromMs): string {
  const written = (atMs: number): string => String(Number((atMs / 1_000).toFixed(3)));
  return toMs === fromMs ? `#t=${written(fromMs)}` : `#t=${written(fromMs)},${written(toMs)}`;
}

/**
 * What the lanes say over time: the page's script reads it from a block of JSON, so that the crosshair can name what is
 * below it as exactly as the judge knows it, however coarse the drawing is. Instants are milliseconds as everywhere.
 */
export interface Readings {
  /** UTC of `t+0`, in milliseconds since 1970; null when the run's times can't be read. */
  readonly zeroMs: number | null;
  /** Texts that spans name by their place: most are said very often. */
  readonly texts: readonly string[];
  readonly lanes: readonly LaneReading[];
}

/** One lane. */
export interface LaneReading {
  /** Lanes of one group are told together, such as all members. */
  readonly group: string;
  readonly name: string;
  /** Three numbers each: from, how long, and which text; in order of time, and none within another. */
  readonly spans: readonly number[];
}

/** What a group says at an instant: those of its lanes that say the same are told at once. */
export interface GroupReading {
  readonly group: string;
  readonly said: readonly { readonly text: string; readonly lanes: readonly string[] }[];
}

/** The text of a lane at an instant; null where it says nothing. */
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

/** What all groups say at an instant, in the order of their lanes; those that say nothing are left out. */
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

/** Whether a text has every word of what is looked for, in any order; capital letters don't matter. */
export function isFound(text: string, lookedFor: string): boolean {
  const lower = text.toLowerCase();
  return lookedFor
    .toLowerCase()
    .split(/\s+/)
    .every((word) => lower.includes(word));
}
