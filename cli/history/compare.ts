import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { comparisonMarkdown, comparisonText } from "../../reports/past/comparison.ts";
import { onOneSide, comparisonNote } from "../../reports/words/differences.ts";
import { compareRuns, type BaselineSide, type RunsComparison, type Side } from "../../runner/history/index.ts";
import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import { readBaseline } from "../gate/baseline-file.ts";
import { readRecord } from "../results/gate-record.ts";
import { findRun } from "../store/download.ts";
import { fileIn, type StoreOptions } from "../store/open.ts";
import { terminalColumns, visibleLines, warn } from "../terminal/output.ts";
import { summedRun } from "../results/summaries.ts";
import type { OptionsOf } from "../options.ts";
import type { history } from "./command.ts";

/**
 * Always returns 0: it reports, and gives no verdict.
 *
 * @param sides each a run, repeats joined by commas, or a gate; without a baseline, the first is the reference
 */
export async function compareCommand(
  sides: readonly string[],
  { out, env, store, baseline: source, json, format = json ? "json" : "text" }: OptionsOf<typeof history>,
): Promise<number> {
  if (sides.length < 2 && source === undefined)
    throw new ExpectedError("one run is not enough to compare: name another run, or a baseline with --baseline");
  const read = await Promise.all(sides.map((side) => sideOf(side, out, { env: fileIn(env), store })));
  const comparisons = compareRuns(read, source === undefined ? undefined : await baselineOf(source));
  const drills = new Set(read.flatMap(({ runs }) => runs.map(({ drill }) => drill)));
  if (comparisons.length === 0)
    throw new ExpectedError(
      `these have no drill in common (${[...drills].join(" and ")}): compare runs of the same drill`,
    );
  const alone = [...drills].filter((drill) => comparisons.every((one) => one.drill !== drill));
  if (alone.length > 0) warn(onOneSide(alone));
  process.stdout.write(printed(comparisons, format));
  return exitCodes.held;
}

function printed(comparisons: readonly RunsComparison[], format: string): string {
  const drills = comparisons.map((one) => ({ ...one, notes: one.notes.map(comparisonNote) }));
  const [first, ...others] = drills;
  if (format === "json")
    return `${visibleLines(JSON.stringify({ schemaVersion: 1, ...(others.length === 0 ? first : { drills }) }, null, 2))}\n`;
  const columns = terminalColumns(process.stdout);
  return comparisons
    .map((one) => (format === "markdown" ? comparisonMarkdown(one) : comparisonText(one, columns)))
    .join("\n");
}

async function baselineOf(source: string): Promise<BaselineSide> {
  const { baseline } = await readBaseline(source, "firedrill.baseline.json");
  return { name: "baseline", drills: Object.values(baseline.drills) };
}

async function sideOf(text: string, out: string, from: StoreOptions): Promise<Side> {
  const names = text.split(",").filter((name) => name !== "");
  if (names.length === 0)
    throw new ExpectedError(`${JSON.stringify(text)} names no run; give the name or the folder of one`);
  const folders = (await Promise.all(names.map((name) => foldersOf(name, out, from)))).flat();
  const runs = await Promise.all(folders.map(summedRun));
  for (const { problems } of runs) for (const problem of problems) warn(problem);
  return {
    name: basename(names[0]!) + (runs.length > 1 ? ` (${runs.length} runs)` : ""),
    runs: runs.map(({ summary }) => summary),
  };
}

async function foldersOf(name: string, out: string, from: StoreOptions): Promise<string[]> {
  const folder = await findRun(name, out, from);
  if (!existsSync(join(folder, "gate.json"))) return [folder];
  const kept = dirname(folder);
  return readRecord(kept, basename(folder)).runs.map(({ run }) => join(kept, run));
}
