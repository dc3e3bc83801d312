import type { EndedRun, GateResult, Place } from "../../runner/campaigns/index.ts";
import { time } from "../../runner/core/durations.ts";
import { grownInWords } from "../words/differences.ts";
import { code, escaped, fitting } from "../escaping/markdown.ts";
import { visibleMessage } from "../escaping/untrusted.ts";
import { baselineWords, gateLine, comparedInWords, gateLook, verdictOf, whyOf } from "../words/gate.ts";
import { healthCaveats } from "../words/health.ts";
import { trackedName } from "../data/slos.ts";
import { retryWords } from "../words/retries.ts";
import { exitLabel, plainWords, reasonOf } from "../words/verdicts.ts";
import { sentenceLines } from "../terminal/columns.ts";
import { explainedRuns, nameOfRun, retriedLine, signOfTime, slowerTimes } from "./text.ts";
import { fieldLines, fieldMarkdown } from "../fields/render.ts";

/** GitHub's limit per step. */
export const mostAnnotations = 10;
const mostRows = 200;
/** Leaves room for the table in a pull request comment, which may have 65,536 characters. */
const mostVerdictBytes = 30_000;

/** Workflow commands that annotate each SLO that didn't hold at its line in the drill, once for all its runs. */
export function annotations(result: GateResult): string[] {
  const lines = new Set([
    ...ofRuns(result),
    ...slowerOnes(result),
    ...omissions(result),
    ...result.notWhole.map((line) => command("error", undefined, plainWords.unhealthy, line)),
  ]);
  if (lines.size === 0 && result.exitCode !== 0) lines.add(command("error", undefined, result.suite, result.headline));
  for (const run of result.retried) lines.add(command("notice", run.drill.place, run.drill.id, retriedLine(run)));
  return [...lines].slice(0, mostAnnotations);
}

/** The first annotation of a drill's verdict has its fields. */
function ofRuns(result: GateResult): string[] {
  const explained = new Set(explainedRuns(result));
  const lines = new Map<string, string>();
  for (const run of result.runs)
    for (const [index, line] of ofRun(run).entries()) {
      const fields = index === 0 && explained.has(run) ? fieldLines(verdictOf(run).fields) : [];
      if (!lines.has(line)) lines.set(line, [line, ...fields.map(data)].join("%0A"));
    }
  return [...lines.values()];
}

function ofRun(ended: EndedRun): string[] {
  const { judged, exitCode, drill } = ended;
  if (exitCode === 0) return [];
  const ofSlos = judged?.slos.flatMap((slo, index) => {
    if (slo.verdict === "held") return [];
    const why = slo.verdict === "broken" ? slo.cause : reasonOf(slo);
    const level = slo.verdict === "broken" ? "error" : "warning";
    return [
      command(
        level,
        drill.slos[index] ?? drill.place,
        `${drill.id}: ${slo.name}`,
        `${slo.verdict}: ${slo.objective}, measured: ${slo.measured}${why === undefined ? "" : `; ${why}`}`,
      ),
    ];
  });
  return ofSlos && ofSlos.length > 0
    ? ofSlos
    : [command("error", drill.place, drill.id, `${exitLabel(exitCode)}: ${verdictOf(ended).summary}`)];
}

function slowerOnes(result: GateResult): string[] {
  return slowerTimes(result).map((time) => {
    const run = result.runs.find(({ drill }) => drill.id === time.drill);
    const index = run?.judged?.slos.findIndex((slo) => trackedName(slo) === time.slo) ?? -1;
    const step = result.comparison?.grown.find(({ drill }) => drill === time.drill);
    return command(
      "error",
      run?.drill.slos[index] ?? run?.drill.place,
      `${time.drill}: ${time.slo}`,
      `slower than the baseline: ${comparedInWords(time)}${step ? `; ${grownInWords(step)}` : ""}`,
    );
  });
}

function omissions({ comparison, runs }: GateResult): string[] {
  return (comparison?.missing ?? []).flatMap(({ drill, why, remedy }) => {
    const place = runs.find((run) => run.drill.id === drill)?.drill.place;
    return remedy ? command("error", place, drill, baselineWords.notCompared(drill, why, remedy)) : [];
  });
}

export function command(
  level: "error" | "warning" | "notice",
  place: Place | undefined,
  title: string,
  message: string,
): string {
  const where = place ? `file=${property(place.file)},line=${place.line},` : "";
  return `::${level} ${where}title=${property(title)}::${data(message)}`;
}

function data(text: string): string {
  return sentenceLines(visibleMessage(text), undefined).join("\n").replaceAll("%", "%25").replaceAll("\n", "%0A");
}

function property(text: string): string {
  return data(text).replaceAll(":", "%3A").replaceAll(",", "%2C");
}

/** The gate in Markdown, for a step's summary. */
export function stepSummary(result: GateResult): string {
  const { headline, comparison, notWhole, runs, retried, notRun } = result;
  const rows = [
    ...[...runs, ...retried].map((run) => [
      retried.includes(run) ? "↻ retried" : `${gateLook(run).sign} ${gateLook(run).label}`,
      run.drill.id,
      retryWords.name(String(run.round), run.retry),
      time(run.tookMs),
      retried.includes(run) ? whyOf(run) : verdictOf(run).summary,
      linkTo(run),
    ]),
    ...notRun.map(({ drill, round, why }) => ["– not run", drill.id, String(round), "", why, ""]),
  ];
  const times = (comparison?.times ?? []).map((time) => [
    time.slower ? `${signOfTime(time)} slower` : signOfTime(time),
    time.drill,
    `${time.slo} (${time.of})`,
    comparedInWords(time),
  ]);
  const parts = [
    `## ${gateLook(result).sign} ${whole(headline)}`,
    gateLine(result, code),
    ...[...result.notes, ...healthCaveats(result)].map(whole),
    table(["", "drill", "round", "took", "why", "report"], rows),
    ...notHeld(result),
    ...(notWhole.length > 0
      ? [`### ${plainWords.unhealthy}`, notWhole.map((line) => `- ${whole(line)}`).join("\n")]
      : []),
    ...(comparison
      ? [
          `### Beside the baseline`,
          table(["", "drill", "SLO", "took"], times),
          comparison.grown.map((step) => `- ${code(step.drill)}: ${whole(grownInWords(step))}`).join("\n"),
          comparison.missing
            .map(
              ({ drill, why, remedy }) =>
                `- ${baselineWords.notCompared(code(drill), whole(why), remedy && whole(remedy))}`,
            )
            .join("\n"),
        ]
      : []),
  ];
  return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
}

function notHeld(result: GateResult): string[] {
  const sections = explainedRuns(result).map((run) => {
    const { summary, fields } = verdictOf(run);
    return `### ${gateLook(run).sign} ${whole(nameOfRun(run))}: ${whole(summary)}\n\n${fieldMarkdown(fields)}`;
  });
  const { shown, more } = fitting(sections, mostVerdictBytes);
  return [...shown, ...(more > 0 ? [`… and ${more} more`] : [])];
}

/** Its URL if it was published, else its folder's name. */
function linkTo({ judged, run }: EndedRun): string | Markdown {
  const url = judged?.run.reportUrl;
  return url
    ? { markdown: `[report](${url.replaceAll(/[()|]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`)})` }
    : run;
}

/** Text that is already escaped. */
interface Markdown {
  readonly markdown: string;
}

function table(head: readonly string[], rows: readonly (readonly (string | Markdown)[])[]): string {
  if (rows.length === 0) return "";
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  const more = rows.length - mostRows;
  return [
    line(head),
    line(head.map(() => "---")),
    ...rows
      .slice(0, mostRows)
      .map((row) => line(row.map((cell) => (typeof cell === "string" ? whole(cell) : cell.markdown)))),
    ...(more > 0 ? ["", `… and ${more} more`] : []),
  ].join("\n");
}

/** Not truncated: there is room. */
function whole(text: string): string {
  return escaped(text, Infinity);
}
