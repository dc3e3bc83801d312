import type { ListedRun, Listing, RunSummary } from "../../runner/history/index.ts";
import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { plainStyle, type Style } from "../format.ts";
import { indentedTable, paragraphs, sentenceLines, tableLines } from "../terminal/columns.ts";
import { scoreLegend, scoreText } from "../words/verdicts.ts";
import { nothing, utcOf } from "../words/times.ts";
import { summedTime } from "../words/differences.ts";
import { visible } from "../escaping/untrusted.ts";
import { lookOfRow } from "../words/looks.ts";

const runningWord = "… running";
/** The columns that move below each run on a narrow terminal. */
const spare = [
  [9, "run"],
  [8, "label"],
  [2, "in"],
  [4, "exit"],
  [5, "took"],
  [6, "recovered after"],
  [7, "score"],
] as const;

/** One line per run, newest first. */
export function historyText({ runs, areas, campaigns, odd }: Listing, style: Style = plainStyle): string {
  const rows = runs.map(({ summary, label }) => [
    utcOf(summary.startedAt).slice(0, 16),
    visible(summary.drill),
    visible(summary.environment),
    ...(summary.running ? [runningWord, nothing, time(summary.tookMs), nothing, nothing] : outcomeCells(summary)),
    visible(label) || nothing,
    visible(summary.run),
  ]);
  const [head, ...lines] = tableLines(
    {
      heads: ["began (UTC)", "drill", "in", "verdict", "exit", "took", "recovered after", "score", "label", "run"],
      rows,
      spare,
    },
    style.columns,
    60,
  );
  return paragraphs([
    runs.length === 0
      ? ["no runs found"]
      : [
          ...head!.map(style.faint),
          ...lines.flatMap(([line, ...more], index) => [coloured(line!, runs[index]!, style), ...more]),
          ...sentenceLines(scoreLegend, style.columns).map(style.faint),
        ],
    areas.length === 0
      ? []
      : [
          ...sentenceLines("Score by area: the worst of its drills, by the newest run of each", style.columns).map(
            style.strong,
          ),
          ...indentedTable(
            {
              rows: areas.map(({ area, value, drill, drills }) => [
                visible(area),
                scoreText(value),
                `${visible(drill)}${drills > 1 ? `, of ${count(drills, "drill")}` : ""}`,
              ]),
            },
            style.columns,
          ),
        ],
    runs.flatMap(({ problems }) =>
      problems.flatMap((problem) => sentenceLines(visible(problem), style.columns).map(style.inconclusive)),
    ),
    campaigns.length === 0
      ? []
      : [
          style.strong("Gates, surveys and game days"),
          ...indentedTable(
            { rows: campaigns.map(({ kind, folder, says }) => [kind, visible(folder), visible(says)]) },
            style.columns,
          ),
        ],
    odd.length === 0
      ? []
      : [
          style.strong("Not listed"),
          ...indentedTable(
            { rows: odd.map(({ folder, why }) => [`${visible(folder)}: ${visible(why)}`]) },
            style.columns,
          ),
        ],
  ]);
}

function outcomeCells(summary: RunSummary): string[] {
  const { exitCode, tookMs, score } = summary;
  const { sign, label } = lookOfRow(summary);
  return [`${sign} ${label}`, String(exitCode), time(tookMs), backAfter(summary), scoreText(score.value)];
}

function coloured(line: string, { summary }: ListedRun, style: Style): string {
  if (summary.running) return line;
  const { sign, value, colour } = lookOfRow(summary);
  const word = `${sign} ${value}`;
  const at = line.indexOf(word);
  return `${line.slice(0, at)}${style[colour](word)}${line.slice(at + word.length)}`;
}

/**
 * The recovery time as the run's report shows it: from the recovery SLO closest to its limit, or else from the last
 * target.
 */
export function backAfter({ slos, recovery, hits }: RunSummary): string {
  const timed = slos.flatMap(({ used, times }) =>
    times.flatMap((time) => (time.of === "recovery" && time.ms > 0 ? [{ time, used: used ?? Infinity }] : [])),
  );
  const [last] = timed.toSorted((a, b) => (b.used > a.used ? 1 : -1));
  // A fault without targets, such as a command, has no recovery of its own.
  const outages = slos.flatMap(({ times }) => times.filter(({ of, ms }) => of === "longest outage" && ms > 0));
  const outage = hits.every(({ targets }) => targets === 0) ? outages.toSorted((a, b) => b.ms - a.ms)[0] : undefined;
  const time = last?.time ?? recovery ?? outage;
  return time ? summedTime(time) : nothing;
}
