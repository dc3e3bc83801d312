import { count, listed } from "../../runner/core/counts.ts";
import type { Forecast, ServiceForecast } from "../../runner/forecast/index.ts";
import type { Style } from "../format.ts";
import { aligned, wrapped } from "../terminal/columns.ts";
import { visible } from "../escaping/untrusted.ts";
import { failuresOf, type Failure } from "./failures.ts";
import { footnotes, shortNames, shortServiceNames, smallestText, worstFirst } from "./words.ts";

/** As many as fit a terminal; the page and the JSON have the rest. */
const shownServices = 25;
const usualWidth = 160;
const widestCell = 48;
const gap = 2;
/** Wraps titles onto two lines, so that columns are little wider than their cells. */
const narrowHead = 12;

/** The columns that fit the terminal, each as its title's lines and its cells, and the failures that don't fit. */
function layOut(forecast: Forecast, shown: readonly ServiceForecast[], style: Style, headWidth: number) {
  const [short, called] = [shortNames(forecast), shortServiceNames(forecast)];
  const column = (title: string, textOf: (service: ServiceForecast) => string): string[][] => {
    const cells = shown.map((service) => visible(textOf(service)));
    const width = Math.max(headWidth, ...cells.map(({ length }) => length));
    return [wrapped([[visible(title)]], width).flat(), cells];
  };
  const first = [
    column("service", called),
    column("works", ({ unknown, works, wants }) => (unknown === undefined ? `${works}/${wants}` : "?")),
  ];
  const last = column("down with the loss of", (service) => smallestText(service, short, forecast.places));
  const all = failuresOf(forecast).map((failure) => ({
    failure,
    cells: column(failure.title, (service) => failure.of(service).text),
  }));
  let free = (style.columns ?? usualWidth) - [...first, last].reduce((sum, one) => sum + widthOf(one) + gap, -gap);
  const fits = all.findIndex(({ cells }) => (free -= widthOf(cells) + gap) < 0);
  const beside = fits === -1 ? all : all.slice(0, fits);
  return { columns: [...first, ...beside.map(({ cells }) => cells), last], below: all.slice(beside.length) };
}

export function whatIfTable(forecast: Forecast, style: Style): string[] {
  const { services } = forecast;
  if (services.length === 0) return [];
  const sorted = worstFirst(services);
  const shown = sorted.slice(0, shownServices);
  // Titles are easier to read on one line, so they are only wrapped to make room.
  const wide = layOut(forecast, shown, style, widestCell);
  const { columns, below } = wide.below.length === 0 ? wide : layOut(forecast, shown, style, narrowHead);
  const headHeight = Math.max(...columns.map(([head]) => head!.length));
  const heads = Array.from({ length: headHeight }, (_, line) =>
    columns.map(([head]) => head![line - headHeight + head!.length] ?? ""),
  );
  const lines = aligned([...heads, ...shown.map((_, row) => columns.map(([, cells]) => cells![row]!))], widestCell);
  return [
    ...lines.slice(0, headHeight).map(style.faint),
    ...lines.slice(headHeight),
    ...(sorted.length > shownServices
      ? [`and ${count(sorted.length - shownServices, "service")} at least as robust`]
      : []),
    ...(below.length > 0
      ? [
          "",
          ...linesBelow(
            below.map(({ failure }) => failure),
            sorted,
            shortServiceNames(forecast),
            style,
          ),
        ]
      : []),
    ...footnotes(forecast).map((text) => style.faint(visible(text))),
  ];
}

function widthOf(column: readonly (readonly string[])[]): number {
  return Math.min(widestCell, Math.max(...column.flat().map(({ length }) => length)));
}

const namedAtMost = 3;

function linesBelow(
  failures: readonly Failure[],
  services: readonly ServiceForecast[],
  called: (service: ServiceForecast) => string,
  style: Style,
): string[] {
  const rows = failures.map(({ title, of }) => {
    const told = services.map((service) => ({ name: called(service), ...of(service) }));
    const byWord = Map.groupBy(told, ({ state, text }) =>
      state !== "unknown" ? state : text === "?" ? "not known" : text,
    );
    const parts = ["down", "cut off", "not known", "weaker"].flatMap((word) =>
      byWord.has(word)
        ? [
            `${word}: ${listed(
              byWord.get(word)!.map(({ name }) => name),
              namedAtMost,
            )}`,
          ]
        : [],
    );
    return [visible(title), visible(parts.join("; ") || "nothing is affected")];
  });
  return style.columns === undefined ? aligned(rows) : wrapped(rows, style.columns).flat();
}
