import type { EndedRun, GateDrill, GateResult } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { html, name } from "../page/markup.ts";
import { anchorOf } from "../survey/controls.ts";
import { findingsMarkup, retryFinding, type Finding } from "../survey/findings.ts";
import { framedPage, type Frame } from "../survey/frame.ts";
import { gridMarkup, type GridCell, type GridRow, type Tone } from "../survey/grid.ts";
import { grownInWords } from "../words/differences.ts";
import { baselineWords, comparedInWords, gatePageWords, gateLook, tallyOf, verdictOf, whyOf } from "../words/gate.ts";
import { healthCaveats } from "../words/health.ts";
import { retryWords } from "../words/retries.ts";
import { utcOf } from "../words/times.ts";
import { exitLabel, plainWords } from "../words/verdicts.ts";
import { nameOfRun, slowerTimes, worstOf } from "./text.ts";
import { seriesOf, timesMarkup } from "./times.ts";
import { lookOf, type Look } from "../words/looks.ts";

/** A gate as one page. It belongs in the gate's folder, since it links to its runs' reports. */
export function gatePage(result: GateResult): string {
  const { exitCode, notWhole, retried, comparison, environments = [] } = result;
  const where = environments.map((one) => `environment ${one} · `).join("");
  const drills = [...new Set([...result.runs, ...result.notRun].map(({ drill }) => drill))];
  const byId = new Map(drills.map((drill) => [drill.id, drill]));
  const keywords = (id: string): string[] => [byId.get(id)?.title ?? "", ...(byId.get(id)?.tags ?? [])];
  const ids = new Set([...byId.keys(), ...(comparison?.missing ?? []).map(({ drill }) => drill)]);
  const findings = new Map([...ids].map((id) => [id, findingsOf(partOf(result, id), id, keywords(id))]));
  const rows = [...findings]
    .map(([id, own]) => rowOf(partOf(result, id), id, byId.get(id), own))
    .sort((a, b) => Number(b.isBroken) - Number(a.isBroken) || Number(!a.href) - Number(!b.href));
  const found = rows.flatMap((row) => findings.get(row.name)!);
  const series = seriesOf(result);
  const columns = comparison ? ["result", "baseline"] : ["result"];
  const retries = retried.map((run) => retryFinding(nameOfRun(run), run.run, whyOf(run), keywords(run.drill.id)));
  return framedPage({
    kind: "gate",
    title: result.suite,
    subtitle: `${where}${count(drills.length, "drill")} · ${utcOf(result.startedAt).replace(/:\d\d\.\d+/, "")} · ${roughTime(result.tookMs)}`,
    alarm: notWhole.length > 0 ? { title: plainWords.unhealthy, lines: notWhole } : undefined,
    verdict: pageLook(result),
    headline: result.headline,
    warnings: [...result.notes, ...healthCaveats(result)],
    exitCode,
    figures: keyFigures(result),
    sections: [
      {
        id: "drills",
        title: "Drills",
        content: [
          gridMarkup({ title: "drill", columns, notesTitle: "runs", rows }),
          html`<p class="more">${gatePageWords.runs}</p>`,
        ],
      },
      found.length > 0 && { id: "findings", title: "Findings", content: findingsMarkup(found), isFiltered: true },
      series.length > 0 && { id: "times", title: "Times", content: timesMarkup(series, keywords), isFiltered: true },
      retries.length > 0 && { id: "retries", title: "Retries", content: findingsMarkup(retries), isFiltered: true },
    ],
    footer: html`firedrill ${name(result.firedrillVersion)} · <code>${result.gate}</code>${comparison && html` · baseline ${name(comparison.baseline)}`}`,
  });
}

/** A page counts whatever neither held nor broke as having no verdict. */
function pageLook(ended: EndedRun | GateResult): Look {
  if (ended.exitCode === 0) return gateLook(ended);
  return lookOf({ value: ended.exitCode === 1 || ended.exitCode === 6 ? "broken" : "inconclusive" });
}

/** What concerns one drill. */
function partOf(result: GateResult, id: string): GateResult {
  const own = <T extends { drill: GateDrill | string }>(all: readonly T[]): T[] =>
    all.filter(({ drill }) => (typeof drill === "string" ? drill : drill.id) === id);
  const { runs, retried, notRun, comparison } = result;
  return {
    ...result,
    runs: own(runs),
    retried: own(retried),
    notRun: own(notRun),
    comparison: comparison && {
      ...comparison,
      times: own(comparison.times),
      grown: own(comparison.grown),
      missing: own(comparison.missing),
    },
  };
}

function keyFigures(result: GateResult): Frame["figures"] {
  const { runs, notRun, retried, comparison } = result;
  const detail = `of ${count(runs.length + notRun.length, "run")}`;
  const counted = (value: Look["value"]): number => runs.filter((run) => pageLook(run).value === value).length;
  return [
    { label: "held", value: counted("held"), detail },
    { label: "broken", value: counted("broken"), detail },
    { label: "no verdict", value: counted("inconclusive") + notRun.length, detail },
    { label: "retries", value: retried.length, detail: "after a stall" },
    ...(comparison
      ? [{ label: "slower", value: slowerTimes(result).length, detail: `of ${count(comparison.times.length, "time")}` }]
      : []),
  ];
}

function runCell(ended: EndedRun): GridCell {
  const { round, retry, judged } = ended;
  const run = encodeURIComponent(ended.run.toWellFormed());
  return {
    tone: pageLook(ended).tone,
    label: `${gateLook(ended).sign} ${round}`,
    description: `${retryWords.name(nameOfRun(ended), retry)}: ${verdictOf(ended).summary}`,
    // A run that was refused or killed may have nothing but its output.
    href: judged?.run.outcome ? `../${run}/report.html` : `./${run}.log`,
  };
}

function rowOf(own: GateResult, id: string, drill: GateDrill | undefined, findings: readonly Finding[]): GridRow {
  const runs = [
    ...own.runs.flatMap((run) => [
      ...own.retried
        .filter(({ round }) => round === run.round)
        .map((spoiled): GridCell => ({ ...runCell(spoiled), tone: "not-run", label: `↻ ${run.round}` })),
      runCell(run),
    ]),
    ...own.notRun.map(({ round, why }): GridCell => ({ tone: "not-run", label: `– ${round}`, description: why })),
  ];
  const tones = [...own.runs.map((run) => pageLook(run).tone), ...own.notRun.map(() => "not-run")];
  const tone = (["broken", "inconclusive", "not-run", "qualified", "held"] as const).find((one) => tones.includes(one));
  const worst = worstOf(own.runs);
  const href = findings[0] && `#${findings[0].anchor}`;
  const result: GridCell = tone
    ? { tone, label: tallyOf({ ...own, retried: [] }) }
    : { tone: "not-run", label: "gone" };
  const cells = [result, ...(own.comparison ? [baselineCell(own.comparison)] : [])];
  return {
    name: id,
    detail: drill?.title ?? "",
    href,
    keywords: [
      drill?.title ?? "",
      ...(drill?.tags ?? []),
      tallyOf(own),
      ...findings.flatMap(({ summary, keywords }) => [summary, ...keywords]),
    ],
    isBroken: cells.some((cell) => cell.tone === "broken"),
    cells,
    runs,
    notes: worst ? [{ text: verdictOf(worst).summary, look: "sentence" }] : [],
  };
}

function baselineCell({ times, missing: [missing] }: NonNullable<GateResult["comparison"]>): GridCell {
  if (times.some(({ slower }) => slower)) return { tone: "broken", label: "✗ slower", href: "#times" };
  if (missing)
    return { tone: missing.remedy ? "inconclusive" : "not-run", label: "not compared", description: missing.why };
  if (times.some(({ finding }) => finding === "too few runs")) return { tone: "inconclusive", label: "? too few runs" };
  return times.length > 0 ? { tone: "held", label: "✓ no slower" } : { tone: "not-run", label: "no times" };
}

function findingsOf(own: GateResult, id: string, keywords: readonly string[]): Finding[] {
  const { runs, notRun, comparison } = own;
  const found: Finding[] = [];
  const add = (tone: Tone, summary: string, more: Partial<Finding>): void => {
    const anchor = anchorOf(`finding${found.length}`, id);
    const { evidence = [], verdicts = [] } = more;
    const words = [...keywords, ...evidence, ...verdicts.map((one) => one.summary)];
    found.push({ anchor, tone, summary, cells: [], evidence, steps: [], keywords: words, ...more });
  };
  for (const [exitCode, some] of Map.groupBy(runs, (run) => run.exitCode))
    if (exitCode !== 0)
      add(pageLook(some[0]!).tone, `${id}: ${some.length} of ${count(runs.length, "run")} ${exitLabel(exitCode)}`, {
        cells: some.map(runCell),
        verdicts: [...Map.groupBy(some.map(verdictOf), (one) => one.summary).values()].map(([first]) => first!),
      });
  const slower = slowerTimes(own).map((time) => `${time.slo} (${time.of}): ${comparedInWords(time)}`);
  if (slower.length > 0)
    add("broken", gatePageWords.slower(id), { evidence: [...slower, ...comparison!.grown.map(grownInWords)] });
  for (const { why, remedy } of comparison?.missing ?? [])
    add(remedy ? "inconclusive" : "not-run", baselineWords.notCompared(id, why), {
      steps: remedy ? [{ label: "fix", advice: remedy, commands: [] }] : [],
    });
  if (notRun[0]) add("not-run", `${id}: ${notRun.length} not run`, { evidence: [notRun[0].why] });
  return found;
}
