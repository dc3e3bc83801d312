import { existsSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { sentenceLines, tableLines } from "../../reports/terminal/columns.ts";
import { baselineWords, objectionsInWords } from "../../reports/words/gate.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import { entryOf, objectionsTo } from "../../runner/campaigns/index.ts";
import { drillBaseline, median, otherPlatform, printBaseline, type Baseline } from "../../runner/history/index.ts";
import { advice, count, exitCodes, ExpectedError, measuredTime, realClock, time } from "../../runner/core/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { OptionsOf } from "../options.ts";
import { reportOf } from "../results/judged-run.ts";
import { findRun } from "../store/download.ts";
import { print, terminalColumns, warn } from "../terminal/output.ts";
import { readBaseline, readBaselineAt, updateBaseline } from "./baseline-file.ts";
import type { update } from "./command.ts";
import { readRecord, type GateRecord } from "../results/gate-record.ts";

/**
 * Saves a gate's measurements as the baseline. Accepts only runs that held, were no slower than the previous baseline,
 * and are enough to compare with.
 * @returns 4 if none held, 3 if a drill was rejected
 */
export async function updateCommand(
  gate: string | undefined,
  { out, env, baseline: path, acceptRegression: why }: OptionsOf<typeof update>,
): Promise<number> {
  if (why?.trim() === "")
    throw new ExpectedError("--accept-regression is empty; give a reason, which is saved in the file");
  const folder = gate === undefined ? undefined : await findRun(gate, out, { env });
  const runsFolder = folder === undefined ? out : dirname(folder);
  const record = readRecord(runsFolder, folder && basename(folder));
  const target = path ?? (relative(out, runsFolder) === "" ? record.baselinePath : localBaselinePath(record));
  const before = existsSync(target) ? readBaselineAt(target).drills : {};
  const drills: Baseline["drills"] = {};
  const refused: string[] = [];
  for (const id of new Set(record.runs.map(({ drill }) => drill))) {
    const runs = record.runs.filter(({ drill }) => drill === id);
    const held = await heldRuns(runs, runsFolder);
    if (held.length === 0) {
      print(baselineWords.noneHeld(id));
      continue;
    }
    const next = drillBaseline(held, runs[0]!.measure);
    const earlier = entryOf(before, record.drills.find((drill) => drill.id === id) ?? { id });
    if (earlier && (earlier.measure !== next.measure || otherPlatform(earlier, next)))
      print(baselineWords.unchecked(id));
    const reasons = objectionsInWords(objectionsTo(next, runs.length, earlier), next.runs);
    for (const reason of reasons) print(`${id}: ${reason}`);
    if (reasons.length > 0 && why === undefined) refused.push(id);
    else drills[id] = { ...next, ...accepted(earlier, reasons, why) };
  }
  const ids = Object.keys(drills);
  if (ids.length === 0 && refused.length === 0) {
    warn(baselineWords.unchanged(record.gate));
    return exitCodes.inconclusive;
  }
  const renamed = record.drills.flatMap(({ id, formerly }) => (ids.includes(id) ? (formerly ?? []) : []));
  if (ids.length > 0)
    for (const file of await updateBaseline(target, drills, renamed))
      print(baselineWords.saved(file, ids, record.gate));
  if (refused.length === 0) return exitCodes.held;
  warn(baselineWords.refused(refused));
  return exitCodes.refused;
}

/** A record from another machine must not choose just any file to be written. */
function localBaselinePath({ gate, baselinePath }: GateRecord): string {
  if (baselinePath.endsWith(".baseline.json") && !relative(".", baselinePath).startsWith("..")) return baselinePath;
  throw new ExpectedError(
    `gate ${gate} ran elsewhere, with its baseline at ${baselinePath}; name the file to write here with --baseline`,
  );
}

/** Reasons stay in the file, earlier ones included, so that readers know what went into the baseline. */
function accepted(
  before: Baseline["drills"][string] | undefined,
  what: readonly string[],
  why: string | undefined,
): { accepted?: NonNullable<Baseline["drills"][string]["accepted"]> } {
  const now =
    what.length > 0 && why !== undefined
      ? [{ on: new Date(realClock.wall()).toISOString().slice(0, 10), what: what.join("; "), why }]
      : [];
  const all = [...(before?.accepted ?? []), ...now];
  return all.length === 0 ? {} : { accepted: all };
}

async function heldRuns(runs: GateRecord["runs"], out: string): Promise<JudgedRun[]> {
  const held = runs.filter(({ exitCode }) => exitCode === exitCodes.held);
  const judged = await Promise.all(held.map(async ({ run }) => (await reportOf(join(out, run))).run));
  return judged.filter(({ verdict }) => verdict.exitCode === exitCodes.held);
}

/** @param source a file, a folder of files, or `main` for the file on that branch */
export async function showCommand(source: string, { json = false }: { readonly json?: boolean }): Promise<number> {
  const { baseline } = await readBaseline(source, "firedrill.baseline.json");
  if (json) {
    process.stdout.write(printBaseline(baseline));
    return exitCodes.held;
  }
  const text = baselineText(baseline, terminalColumns(process.stdout));
  if (text === "") throw new ExpectedError(`${source} has no times in it; make one with: ${advice("baseline update")}`);
  process.stdout.write(text);
  return exitCodes.held;
}

/** Empty if the baseline has no times. */
export function baselineText({ drills }: Baseline, columns?: number): string {
  const rows = Object.entries(drills).flatMap(([id, { times, runs, environment }]) =>
    Object.entries(times).flatMap(([slo, parts]) =>
      Object.entries(parts).map(([of, { ms, plusMinusMs }]) => [
        visible(id),
        visible(`${slo} (${of})`),
        measuredTime({ min: median(ms) - plusMinusMs, max: median(ms) + plusMinusMs }),
        `${time(ms[0]!)} to ${time(ms.at(-1)!)}`,
        visible(`${count(runs, "run")} in ${environment}`),
      ]),
    ),
  );
  if (rows.length === 0) return "";
  const reasons = Object.entries(drills).flatMap(([id, { accepted = [] }]) =>
    accepted.map((one) => visible(baselineWords.accepted(id, one))),
  );
  const table = {
    heads: ["drill", "SLO", "median", "from", "of"],
    rows,
    spare: [
      [4, "of"],
      [3, "from"],
    ],
  } as const;
  return [...tableLines(table, columns).flat(), ...reasons.flatMap((reason) => sentenceLines(reason, columns))]
    .map((line) => `${line}\n`)
    .join("");
}
