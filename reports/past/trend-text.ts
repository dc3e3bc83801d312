import type { Trend, TrendPoint, TrendSeries } from "../../runner/history/index.ts";
import { count } from "../../runner/core/counts.ts";
import { plainStyle, type Style } from "../format.ts";
import { paragraphs, sentenceLines, tableLines, titleLines } from "../terminal/columns.ts";
import { utcOf } from "../words/times.ts";
import { trendWords, trendChange, summedTime } from "../words/differences.ts";
import { visible } from "../escaping/untrusted.ts";
import { lookOfRow } from "../words/looks.ts";

const usualWidth = 40;
const leastWidth = 10;
const besideBar = 23;
const eighths = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"] as const;
const mostRuns = 30;

/** A bar chart for each time, one run per line, oldest first. */
export function trendText({ drill, series, leftOut }: Trend, style: Style = plainStyle): string {
  return paragraphs([
    ...series.map((one) => chart(one, style)),
    ...(series.length === 0 ? [[trendWords.noTimes(visible(drill))]] : []),
    ...(leftOut > 0 ? [[trendWords.leftOut(leftOut)]] : []),
  ]);
}

function chart({ name, of, subject, points, change }: TrendSeries, style: Style): string[] {
  const { columns } = style;
  const shown = points.slice(-mostRuns);
  const longest = Math.max(...shown.map(({ ms, plusMs }) => ms + plusMs).filter(Number.isFinite), 0);
  const times = shown.map(summedTime);
  const room = (columns ?? Infinity) - besideBar - Math.max(0, ...times.map((time) => time.length));
  const width = Math.max(leastWidth, Math.min(usualWidth, room));
  const rows = tableLines(
    {
      rows: shown.map((point, index) => [
        utcOf(point.startedAt).slice(0, 16),
        lookOfRow(point).sign,
        bar(point, longest, width),
        times[index]!,
      ]),
    },
    columns,
  );
  const earlier = points.length - shown.length;
  return [
    ...(subject === undefined ? [] : sentenceLines(visible(subject), columns).map(style.faint)),
    ...titleLines(visible(name), `(${of}${limitInWords(shown.at(-1)?.limitMs ?? null, longest)})`, style),
    ...rows.flatMap((lines, index) => lines.map(style[lookOfRow(shown[index]!).colour])),
    ...(earlier > 0 ? [style.faint(`and ${count(earlier, "run")} before`)] : []),
    ...(change ? sentenceLines(trendChange(change), columns) : []),
  ];
}

/** Bars are scaled to the times: against a limit of minutes, nine times slower would be a small bump. */
function limitInWords(limitMs: number | null, longest: number): string {
  return limitMs === null ? "" : trendWords.limit(limitMs, limitMs <= longest);
}

function bar({ ms, limitMs }: TrendPoint, longest: number, width: number): string {
  const whole = Number.isFinite(ms) ? (longest > 0 ? (ms / longest) * width : 0) : width;
  const full = "█".repeat(Math.floor(whole));
  const drawn = `${full}${eighths[Math.floor((whole - Math.floor(whole)) * 8)]!}`.padEnd(width);
  if (limitMs === null || longest === 0 || limitMs > longest) return drawn;
  const at = Math.min(width - 1, Math.max(0, Math.round((limitMs / longest) * width) - 1));
  return `${drawn.slice(0, at)}│${drawn.slice(at + 1)}`;
}
