import { tickName } from "../../words/lengths.ts";
import {
  finest,
  holds,
  instantNames,
  readAll,
  roundTicks,
  spanMs,
  timeOfDay,
  type GroupReading,
  type Readings,
  type Window,
} from "./time.ts";

/** The page's state: every interaction changes it and then redraws. */
export interface Explorer {
  readonly charts: readonly Chart[];
  readonly waterfalls: readonly Waterfall[];
  readonly whole: Window;
  readonly readings: Readings;
  window: Window;
  atMs: number | null;
}

export function need<T extends Element = HTMLElement>(selector: string, within: ParentNode = document): T {
  const found = within.querySelector<T>(selector);
  if (!found) throw new Error(`the page has no ${selector}`);
  return found;
}

/** The text is never parsed as HTML. */
export function made(tag: string, look: string, text = ""): HTMLElement {
  const element = document.createElement(tag);
  element.className = look;
  element.textContent = text;
  return element;
}

/** One drawing of the time axis with all its lanes. */
export interface Chart extends Window {
  readonly element: HTMLElement;
  /** The radio button that shows it; null if it is the only chart. */
  readonly choice: HTMLInputElement | null;
  /** One per lane; zooming moves and widens them. */
  readonly frames: readonly SVGElement[];
  /** With their original ticks. */
  readonly axes: readonly { readonly drawing: SVGElement; readonly ticks: readonly Node[] }[];
  readonly grid: SVGElement;
  readonly gridTicks: readonly Node[];
  readonly line: HTMLElement;
  readonly selection: HTMLElement;
}

/** The recovery of one target. It uses the run's time, so it shows the crosshair too. */
export interface Waterfall extends Window {
  readonly table: HTMLElement;
  /** Above its steps, as wide as they are drawn. */
  readonly scale: Element;
  readonly line: HTMLElement;
}

export function svg(tag: string, attributes: Readonly<Record<string, string>>, text = ""): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.textContent = text;
  return element;
}

/**
 * Wraps a drawing's content in a frame. Percentages inside are relative to it, so one number pans or zooms everything
 * but the scale's labels.
 */
export function framed(drawing: SVGElement): SVGElement {
  const frame = svg("svg", { width: "100%", height: "100%", overflow: "visible" });
  const scale = drawing.querySelectorAll(":scope > .scale");
  frame.append(...drawing.childNodes);
  drawing.append(frame, ...scale);
  return frame;
}

export function chartOf(element: HTMLElement, index: number): Chart {
  const grid = element.querySelector<SVGElement>("symbol")!;
  const line = document.createElement("div");
  line.className = "crosshair";
  line.hidden = true;
  const selection = document.createElement("div");
  selection.className = "selection";
  selection.hidden = true;
  element.append(selection, line);
  return {
    element,
    grid,
    line,
    selection,
    fromMs: Number(element.dataset["from"]),
    toMs: Number(element.dataset["to"]),
    choice: document.querySelector<HTMLInputElement>(`#view-${index}`),
    frames: [...element.querySelectorAll<SVGElement>(".lane:not(.axis) > .lane-chart")].map(framed),
    axes: [...element.querySelectorAll<SVGElement>(".axis > .lane-chart")].map((drawing) => ({
      drawing,
      ticks: [...drawing.childNodes],
    })),
    gridTicks: [...grid.querySelectorAll(".tick")],
  };
}

export function shownChart({ charts, window }: Explorer): Chart {
  return charts[finest(charts, window)]!;
}

/** In screen pixels. */
export function chartBox({ axes }: Chart): { readonly left: number; readonly width: number } {
  return axes[0]!.drawing.getBoundingClientRect();
}

/** Picks the most detailed chart that covers the window, and zooms in as needed. */
export function showWindow(explorer: Explorer): void {
  const chart = shownChart(explorer);
  const { window, readings } = explorer;
  if (chart.choice) chart.choice.checked = true;
  const factor = spanMs(chart) / spanMs(window);
  const magnified = factor > 1.001;
  chart.element.classList.toggle("magnified", magnified);
  const offset = ((chart.fromMs - window.fromMs) / spanMs(window)) * 100;
  for (const frame of chart.frames) {
    frame.setAttribute("x", magnified ? `${offset}%` : "0");
    frame.setAttribute("width", magnified ? `${factor * 100}%` : "100%");
  }
  keepTextsInView(chart);
  keepLengthsInView(chart, window, magnified);
  for (const tick of chart.grid.querySelectorAll(".tick")) tick.remove();
  if (!magnified) {
    for (const { drawing, ticks } of chart.axes) drawing.replaceChildren(...ticks);
    chart.grid.prepend(...chart.gridTicks);
    return;
  }
  const { width } = chartBox(chart);
  // Room for one and a half labels, as those at the edges are not centred.
  const ticks = roundTicks(window.fromMs, window.toMs, Math.max(2, Math.floor(width / 120)));
  for (const { drawing } of chart.axes)
    drawing.replaceChildren(...ticks.map((atMs) => axisTick(atMs, window, readings.zeroMs, width)));
  chart.grid.prepend(
    ...ticks.map((atMs) => {
      const x = `${((atMs - chart.fromMs) / spanMs(chart)) * 100}%`;
      return svg("line", { class: "tick", x1: x, x2: x, y1: "0", y2: "100%" });
    }),
  );
}

export function axisTick(atMs: number, window: Window, zeroMs: number | null, width: number): SVGElement {
  const share = (atMs - window.fromMs) / spanMs(window);
  const pixel = share * width;
  const place = { x: `${share * 100}%`, "text-anchor": pixel < 40 ? "start" : pixel > width - 40 ? "end" : "middle" };
  const group = svg("g", {});
  group.append(
    svg("text", { ...place, y: "13" }, tickName(atMs)),
    svg("text", { ...place, y: "28", class: "faint" }, timeOfDay(atMs, zeroMs)),
  );
  return group;
}

/** Moves the label of a block that starts left of the window into view. */
export function keepTextsInView({ frames }: Chart): void {
  for (const frame of frames) {
    const left = frame.parentElement!.getBoundingClientRect().left;
    for (const text of frame.querySelectorAll<SVGElement>("text.in")) {
      const begins = text.parentElement!.getBoundingClientRect().left;
      text.setAttribute("x", String(5 + Math.max(0, left - begins)));
    }
  }
}

/**
 * Half a figure reads as a different figure, so a length that would be clipped moves to the middle of the visible part
 * of its outage.
 */
export function keepLengthsInView({ frames }: Chart, window: Window, magnified: boolean): void {
  for (const frame of frames) {
    const view = frame.parentElement!.getBoundingClientRect();
    for (const text of frame.querySelectorAll<SVGElement>("text[data-from]")) {
      const { from, to = Infinity } = text.dataset;
      const [fromMs, toMs] = [Math.max(Number(from), window.fromMs), Math.min(Number(to), window.toMs)];
      text.setAttribute("visibility", fromMs < toMs ? "visible" : "hidden");
      text.removeAttribute("transform");
      const { left, right, width } = text.getBoundingClientRect();
      if (!magnified || (left >= view.left && right <= view.right)) continue;
      const middle = view.left + (((fromMs + toMs) / 2 - window.fromMs) / spanMs(window)) * view.width;
      const begins = Math.min(Math.max(middle - width / 2, view.left), view.right - width);
      text.setAttribute("transform", `translate(${begins - left})`);
    }
  }
}

export function showCrosshair(explorer: Explorer): void {
  const { atMs, charts, window, readings } = explorer;
  for (const { line } of charts) line.hidden = true;
  showInWaterfalls(explorer);
  need("#readout").hidden = atMs === null;
  if (atMs === null) return;
  const [offset, utc] = instantNames(atMs, readings.zeroMs);
  need("#readout-instant").textContent = offset;
  need("#readout-utc").textContent = utc;
  need("#readout-values").replaceChildren(...readAll(readings, atMs).map((one) => readingRow(one, readings)));
  if (holds(window, atMs)) placeLine(explorer, atMs, offset);
}

export function placeLine(explorer: Explorer, atMs: number, named: string): void {
  const chart = shownChart(explorer);
  const { left, width } = chartBox(chart);
  const share = (atMs - explorer.window.fromMs) / spanMs(explorer.window);
  chart.line.style.left = `${left - chart.element.getBoundingClientRect().left + share * width}px`;
  chart.line.dataset["at"] = named;
  chart.line.classList.toggle("late", share > 0.85);
  chart.line.hidden = false;
}

export function readingRow({ group, said }: GroupReading, { texts, unusual }: Readings): HTMLElement {
  const row = made("div", "");
  const values = made("dd", "");
  for (const { text, lanes } of said) {
    const value = made("span", unusual.includes(texts.indexOf(text)) ? "odd" : "");
    if (lanes.length > 1 || lanes[0] !== group)
      lanes.forEach((lane, index) => value.append(index === 0 ? "" : ", ", made("span", "lane-said", lane)));
    value.append(value.hasChildNodes() ? ": " : "", made("b", "", text));
    values.append(values.hasChildNodes() ? " · " : "", value);
  }
  row.append(made("dt", "", group), values);
  return row;
}

/** For screen readers. Only when keys move the crosshair: a pointer moves too often. */
export function sayInstant({ atMs, readings }: Explorer): void {
  if (atMs === null) return;
  const said = readAll(readings, atMs).map(
    ({ group, said: values }) => `${group} ${values.map(({ text }) => text).join(", ")}`,
  );
  need("#spoken").textContent = [instantNames(atMs, readings.zeroMs).filter(Boolean).join(", "), ...said].join(". ");
}

export function waterfallOf(table: HTMLElement): Waterfall {
  const line = document.createElement("div");
  line.className = "crosshair";
  line.hidden = true;
  table.after(line);
  return {
    table,
    line,
    scale: table.querySelector("thead svg")!,
    fromMs: Number(table.dataset["from"]),
    toMs: Number(table.dataset["to"]),
  };
}

/** Measures everything before moving any line, so that the page is laid out only once. */
export function showInWaterfalls({ waterfalls, atMs, readings }: Explorer): void {
  const places = waterfalls.map((waterfall) =>
    atMs === null || !holds(waterfall, atMs) ? null : placeIn(waterfall, atMs),
  );
  waterfalls.forEach(({ line }, index) => {
    const place = places[index] ?? null;
    line.hidden = place === null;
    if (atMs === null || place === null) return;
    line.style.left = `${place.left}px`;
    line.style.top = `${place.top}px`;
    line.style.height = `${place.height}px`;
    line.dataset["at"] = instantNames(atMs, readings.zeroMs)[0];
    line.classList.toggle("late", place.share > 0.6);
  });
}

/** An instant's position in the article around a waterfall, in pixels, and along the scale. */
export function placeIn(
  waterfall: Waterfall,
  atMs: number,
): { readonly left: number; readonly top: number; readonly height: number; readonly share: number } {
  const { scale, table } = waterfall;
  const [drawn, around, steps] = [scale, table.parentElement!, table.querySelector("tbody")!].map((element) =>
    element.getBoundingClientRect(),
  ) as [DOMRect, DOMRect, DOMRect];
  const share = (atMs - waterfall.fromMs) / spanMs(waterfall);
  return {
    left: drawn.left - around.left + share * drawn.width,
    top: steps.top - around.top,
    height: steps.height,
    share,
  };
}

export function listenToWaterfall({ table, scale, fromMs, toMs }: Waterfall, point: (atMs: number) => void): void {
  table.addEventListener("pointermove", ({ clientX, pointerType }) => {
    const { left, width } = scale.getBoundingClientRect();
    const share = (clientX - left) / width;
    if (pointerType === "mouse" && share >= 0 && share <= 1) point(fromMs + share * (toMs - fromMs));
  });
}
