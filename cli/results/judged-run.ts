import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { ZodError } from "zod";
import { loadFormats, type Style } from "../../reports/format.ts";
import { inWords } from "../../reports/words/report.ts";
import {
  ExpectedError,
  hasCode,
  ignoreError,
  messageOf,
  parseFaultId,
  privateFolder,
  realClock,
} from "../../runner/core/index.ts";
import { judgeRun, reportSchema, type JudgedRun, type RunFacts } from "../../runner/judging/index.ts";
import { loadColours } from "../terminal/colours.ts";
import { terminalColumns } from "../terminal/output.ts";
import { saveRecord } from "../terminal/output-file.ts";

export async function reportOf(
  ...where: Parameters<typeof judgeRun>
): Promise<{ run: JudgedRun; problems: readonly string[] }> {
  const { run, problems } = await judgeRun(...where);
  return { run: inWords(withSilence(run, realClock.wall())), problems };
}

/** While its probes run, a run that is alive writes to its journal every few seconds. */
const silentAfterMs = 60_000;

/** The judge only knows the journal, and not how long ago it stopped. */
export function withSilence(facts: RunFacts, nowMs: number): RunFacts {
  const { verdict, run, phases } = facts;
  // Once it has recovered, a run stops its probes, and may take minutes to read their writes back.
  const isProbing = phases.every(({ phase }) => phase !== "recover" && phase !== "done");
  const isSilent = verdict.basis.code === "unfinished" && isProbing && nowMs - Date.parse(run.endedAt) > silentAfterMs;
  return isSilent ? { ...facts, verdict: { ...verdict, basis: { code: "unfinished", isSilent } } } : facts;
}

/** Undefined if it left no usable journal: it was refused, or died at once. */
export async function judgedRun(folder: string): Promise<JudgedRun | undefined> {
  return (await ignoreError((error) => error instanceof ExpectedError, reportOf(folder)))?.run;
}

/**
 * A run's own process has judged it, so this reads its report. An earlier version's report has no fields: that run is
 * judged again if its journal is there.
 */
export async function reportedRun(folder: string): Promise<JudgedRun | undefined> {
  try {
    const report = parseReport(await readFile(join(folder, "report.json"), "utf8"));
    if (report.verdict.fields) return report;
    // The first versions had no summary.
    const summary = report.verdict.summary || report.verdict.headline;
    return (await judgedRun(folder)) ?? { ...report, verdict: { ...report.verdict, summary } };
  } catch (error) {
    // None was written: it died, was refused, or the disk is full.
    if (isNoReport(error) || hasCode(error, "ENOENT")) return judgedRun(folder);
    throw error;
  }
}

/**
 * @param text of a `report.json`
 * @throws errors that {@link isNoReport} recognises
 */
export function parseReport(text: string): JudgedRun {
  const report = reportSchema.parse(JSON.parse(text));
  return { ...report, faults: report.faults.map((fault) => ({ ...fault, ...parseFaultId(fault.id) })) };
}

export function isNoReport(error: unknown): boolean {
  return error instanceof SyntaxError || error instanceof ZodError;
}

interface WrittenReports {
  readonly paths: readonly string[];
  readonly failures: readonly string[];
}

/** A file that can't be rendered or written doesn't stop the others. */
export async function writeFiles(
  folder: string,
  files: Iterable<readonly [name: string, render: () => string | Promise<string>]>,
): Promise<WrittenReports> {
  const paths: string[] = [];
  const failures: string[] = [];
  for (const [name, render] of files) {
    const path = join(folder, name);
    try {
      saveRecord(path, await render());
      paths.push(path);
    } catch (error) {
      failures.push(`${path} could not be written: ${messageOf(error)}`);
    }
  }
  return { paths, failures };
}

/** Writes every format but time series, creating the folder. */
export async function writeReports(folder: string, run: JudgedRun): Promise<WrittenReports> {
  await mkdir(folder, privateFolder);
  const formats = Object.values(await loadFormats()).filter((one) => one.extension !== null && !one.timeSeries);
  const files = formats.map(({ extension, render }) => [`report.${extension}`, () => render(run)] as const);
  return writeFiles(folder, files);
}

/**
 * The result in full, and where all of its files are.
 * @param out only a terminal gets colours
 */
export async function fullText(run: JudgedRun, out: NodeJS.WriteStream, paths: readonly string[]): Promise<string> {
  const formats = await loadFormats();
  return `\n${formats["text"]!.render(run, await styleFor(out))}\n${paths.map((path) => `${path}\n`).join("")}`;
}

export async function styleFor(out: NodeJS.WriteStream): Promise<Style | undefined> {
  if (!out.isTTY) return undefined;
  const columns = terminalColumns(out);
  const chalk = await loadColours();
  return {
    held: (text) => chalk.green(text),
    broken: (text) => chalk.red(text),
    inconclusive: (text) => chalk.yellow(text),
    strong: (text) => chalk.bold(text),
    faint: (text) => chalk.dim(text),
    ...(columns === undefined ? {} : { columns }),
  };
}
