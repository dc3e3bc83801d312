import type { Readings } from "./readings.ts";
import type { Window } from "./window.ts";

/** What the page shows of the run. All that people do changes this and then has it shown again. */
export interface Explorer {
  readonly charts: readonly Chart[];
  readonly waterfalls: readonly Waterfall[];
  readonly whole: Window;
  readonly readings: Readings;
  window: Window;
  /** Where the crosshair is; null while there is none. */
  atMs: number | null;
}

/** An element that the page is known to have. @throws Error when it hasn't */
export function need<T extends Element = HTMLElement>(selector: string, within: ParentNode = document): T {
  const found = within.querySelector<T>(selector);
  if (!found) throw new Error(`the page has no ${selector}`);
  return found;
}

/** An element with a class and a text, which is never read as HTML. */
export function made(tag: string, look: string, text = ""): HTMLElement {
  const element = document.createElement(tag);
  element.className = look;
  element.textContent = text;
  return element;
}

/** One drawing of the time axis with all of its lanes, and what of it moves when it is magnified. */
export interface Chart extends Window {
  readonly element: HTMLElement;
  /** The radio button that shows it; null when there is only one. */
  readonly choice: HTMLInputElement | null;
  /** The drawings of the lanes, each in a frame of its own that is moved and widened. */
  readonly frames: readonly SVGElement[];
  /** Its axes, with the ticks that came with the page. */
  readonly axes: readonly { readonly drawing: SVGElement; readonly ticks: readonly Node[] }[];
  readonly grid: SVGElement;
  readonly gridTicks: readonly Node[];
  readonly line: HTMLElement;
  readonly selection: HTMLElement;
}

/** The way back of one target. Its time is the run's, so the crosshair of the charts stands in it, too. */
export interface Waterfall extends Window {
  readonly table: HTMLElement;
  /** Above its steps, as wide as they are drawn. */
  readonly scale: Element;
  readonly line: HTMLElement;
}
