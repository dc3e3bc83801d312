import { time } from "../../../runner/core/durations.ts";
import { moment } from "../../words/lengths.ts";
import {
  chartBox,
  chartOf,
  listenToWaterfall,
  need,
  sayInstant,
  showCrosshair,
  showWindow,
  waterfallOf,
  type Chart,
  type Explorer,
} from "./charts.ts";
import {
  closeUp,
  fitted,
  following,
  isFound,
  linkedTime,
  spanMs,
  timeLink,
  zoomed,
  type Readings,
  type Window,
} from "./time.ts";

/** The page is readable without a script, so the controls stay hidden until this runs. */
export function start(): void {
  document.documentElement.classList.add("scripted");
  document.addEventListener("DOMContentLoaded", explore);
}

export function explore(): void {
  listenToSearch();
  const charts = [...document.querySelectorAll<HTMLElement>(".lanes")].map(chartOf);
  const whole = { fromMs: charts[0]!.fromMs, toMs: charts[0]!.toMs };
  const readings = JSON.parse(need("#readings").textContent) as Readings;
  const waterfalls = [...document.querySelectorAll<HTMLElement>(".recovery")].map(waterfallOf);
  const explorer: Explorer = { charts, waterfalls, whole, readings, window: whole, atMs: null };
  const does: Readonly<Record<string, () => void>> = {
    in: () => zoom(explorer, 1.5),
    out: () => zoom(explorer, 1 / 1.5),
    whole: () => look(explorer, whole),
    keys: openHelp,
  };
  for (const button of document.querySelectorAll<HTMLButtonElement>("[data-does]")) {
    button.addEventListener("click", does[button.dataset["does"]!]!);
  }
  for (const chart of charts) {
    listenToPointer(explorer, chart);
    // Also for the selected chart: clicking it resets the zoom.
    chart.choice?.addEventListener("click", () => look(explorer, { fromMs: chart.fromMs, toMs: chart.toMs }));
  }
  for (const waterfall of waterfalls) listenToWaterfall(waterfall, (atMs) => point(explorer, atMs));
  listenToKeys(explorer);
  look(explorer, chosenView(explorer));
  // A different width has room for different ticks.
  globalThis.addEventListener("resize", () => look(explorer, explorer.window));
  globalThis.addEventListener("hashchange", () => followLink(explorer, location.hash));
  followLink(explorer, location.hash);
}

/** Browsers remember the selected view across a reload. */
export function chosenView({ charts, whole }: Explorer): Explorer["whole"] {
  const chosen = charts.find(({ choice }) => choice?.checked);
  return chosen ? { fromMs: chosen.fromMs, toMs: chosen.toMs } : whole;
}

export function look(explorer: Explorer, window: Window): void {
  explorer.window = window;
  showWindow(explorer);
  showCrosshair(explorer);
  const isWhole = spanMs(window) > 0.999 * spanMs(explorer.whole);
  need("#shown").textContent = isWhole
    ? `the whole run, ${time(spanMs(window))}`
    : `${moment(window.fromMs)} to ${moment(window.toMs)}, ${time(spanMs(window))}`;
  need<HTMLButtonElement>('[data-does="whole"]').disabled = isWhole;
  need<HTMLButtonElement>('[data-does="out"]').disabled = isWhole;
}

/** Moves the crosshair, and pans if necessary. */
export function point(explorer: Explorer, atMs: number | null): void {
  explorer.atMs = atMs === null ? null : Math.min(Math.max(atMs, explorer.whole.fromMs), explorer.whole.toMs);
  const window = explorer.atMs === null ? explorer.window : following(explorer.window, explorer.whole, explorer.atMs);
  if (window === explorer.window) showCrosshair(explorer);
  else look(explorer, window);
}

/** Moves the crosshair to the right; the window is 200 steps wide. */
export function step(explorer: Explorer, steps: number): void {
  const { window, atMs } = explorer;
  const from = atMs ?? (window.fromMs + window.toMs) / 2;
  point(explorer, from + (steps * spanMs(window)) / 200);
  sayInstant(explorer);
}

export function zoom(explorer: Explorer, factor: number): void {
  const { window, whole, atMs } = explorer;
  look(explorer, zoomed(window, whole, factor, atMs ?? (window.fromMs + window.toMs) / 2));
}

/** The link may be to an instant, a time range, or a target, whose details it opens. */
export function followLink(explorer: Explorer, hash: string): void {
  const time = linkedTime(hash);
  if (!time) {
    if (hash.startsWith("#target-"))
      document.querySelector(`#${CSS.escape(hash.slice(1))} details`)?.setAttribute("open", "");
    return;
  }
  const { whole, window } = explorer;
  if (time.fromMs === time.toMs) {
    const atMs = Math.min(Math.max(time.fromMs, whole.fromMs), whole.toMs);
    explorer.atMs = atMs;
    look(explorer, closeUp(window, whole, atMs));
    sayInstant(explorer);
  } else look(explorer, fitted(time, whole));
  need("#timeline").scrollIntoView();
}

export function keyActions(explorer: Explorer): Readonly<Record<string, (event: KeyboardEvent) => void>> {
  const { whole } = explorer;
  const stride = ({ shiftKey }: KeyboardEvent): number => (shiftKey ? 20 : 1);
  return {
    ArrowLeft: (event) => step(explorer, -stride(event)),
    ArrowRight: (event) => step(explorer, stride(event)),
    "+": () => zoom(explorer, 1.5),
    "=": () => zoom(explorer, 1.5),
    "-": () => zoom(explorer, 1 / 1.5),
    "0": () => look(explorer, whole),
    "/": openSearch,
    "?": openHelp,
    Escape: () => point(explorer, null),
  };
}

export function openSearch(): void {
  need<HTMLDetailsElement>("#event-list").open = true;
  need<HTMLInputElement>("#search").focus();
  need("#events").scrollIntoView();
}

export function openHelp(): void {
  need<HTMLDialogElement>("#keys").showModal();
}

/** Ignores keys meant for other controls. Single-key shortcuts can be turned off in the help. */
export function listenToKeys(explorer: Explorer): void {
  const actions = keyActions(explorer);
  document.addEventListener("keydown", (event) => {
    const { target, key } = event;
    if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || !Object.hasOwn(actions, key))
      return;
    if (
      target instanceof Element &&
      target.closest(
        key.startsWith("Arrow") ? "input, select, dialog, .scroll" : 'input:not([type="radio"]), select, dialog',
      )
    )
      return;
    if (key.length === 1 && !need<HTMLInputElement>("#single-keys").checked) return;
    event.preventDefault();
    actions[key]!(event);
  });
}

/** Hovering moves the crosshair, clicking puts the instant in the URL, dragging zooms. */
export function listenToPointer(explorer: Explorer, chart: Chart): void {
  const { element, selection } = chart;
  const timeAt = (clientX: number): number => {
    const { left, width } = chartBox(chart);
    return explorer.window.fromMs + Math.min(Math.max((clientX - left) / width, 0), 1) * spanMs(explorer.window);
  };
  const isOverCharts = (clientX: number): boolean => clientX >= chartBox(chart).left - 4;
  let startX: number | null = null;

  element.addEventListener("pointerdown", (event) => {
    // The toggles between the charts don't select an instant.
    if (event.button !== 0 || !isOverCharts(event.clientX) || (event.target as Element).closest("summary")) return;
    startX = event.clientX;
    if (event.pointerType === "mouse") element.setPointerCapture(event.pointerId);
    point(explorer, timeAt(event.clientX));
  });
  element.addEventListener("pointermove", (event) => {
    if (startX === null && !isOverCharts(event.clientX)) return;
    point(explorer, timeAt(event.clientX));
    if (startX !== null && event.pointerType === "mouse") drawSelection(chart, startX, event.clientX);
  });
  element.addEventListener("pointerup", (event) => {
    if (startX === null) return;
    const [fromMs, toMs] = [timeAt(startX), timeAt(event.clientX)].sort((left, right) => left - right) as [
      number,
      number,
    ];
    const wasDragged = event.pointerType === "mouse" && Math.abs(event.clientX - startX) > 5;
    startX = null;
    selection.hidden = true;
    if (wasDragged) look(explorer, fitted({ fromMs, toMs }, explorer.whole));
    else history.replaceState(null, "", timeLink(Math.round(fromMs)));
  });
  element.addEventListener("pointercancel", () => {
    startX = null;
    selection.hidden = true;
  });
  element.addEventListener("dblclick", () => look(explorer, explorer.whole));
  element.addEventListener(
    "wheel",
    (event) => {
      if (event.ctrlKey || event.metaKey) {
        event.preventDefault();
        look(explorer, zoomed(explorer.window, explorer.whole, Math.exp(-event.deltaY / 300), timeAt(event.clientX)));
      } else if (Math.abs(event.deltaX) > Math.abs(event.deltaY)) {
        event.preventDefault();
        const byMs = (event.deltaX / chartBox(chart).width) * spanMs(explorer.window);
        look(
          explorer,
          fitted({ fromMs: explorer.window.fromMs + byMs, toMs: explorer.window.toMs + byMs }, explorer.whole),
        );
      }
    },
    { passive: false },
  );
}

export function drawSelection(chart: Chart, startX: number, endX: number): void {
  const { left, width } = chartBox(chart);
  const inside = (x: number): number => Math.min(Math.max(x, left), left + width);
  const [from, to] = [inside(Math.min(startX, endX)), inside(Math.max(startX, endX))];
  chart.selection.style.left = `${from - chart.element.getBoundingClientRect().left}px`;
  chart.selection.style.width = `${to - from}px`;
  chart.selection.hidden = to - from < 5;
}

export function listenToSearch(): void {
  const field = need<HTMLInputElement>("#search");
  const kinds = need<HTMLSelectElement>("#event-kind");
  const rows = [...document.querySelectorAll<HTMLTableRowElement>("#event-list tbody tr")].map((row) => ({
    row,
    kind: row.dataset["kind"],
    text: row.textContent,
  }));
  const filter = (): void => {
    let found = 0;
    for (const { row, kind, text } of rows) {
      row.hidden = (kinds.value !== "" && kind !== kinds.value) || !isFound(text, field.value.trim());
      if (!row.hidden) found += 1;
    }
    need("#found").textContent = `${found} of ${rows.length}`;
  };
  field.addEventListener("input", filter);
  kinds.addEventListener("change", filter);
  field.addEventListener("keydown", (event) => {
    if (event.key !== "Escape") return;
    field.value = "";
    filter();
    field.blur();
  });
  filter();
}
