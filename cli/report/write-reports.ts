import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { loadFormats, type Style } from "../../reports/format.ts";
import { messageOf, privateFolder, replaceFile } from "../../runner/core/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { terminalColumns } from "../terminal/terminal-columns.ts";

export interface WrittenReports {
  readonly paths: readonly string[];
  /** Why a file could not be written, one line each. */
  readonly failures: readonly string[];
}

/**
 * Writes a report of every format but time series, `report.<extension>` each. A file that can't be written doesn't stop
 * the others.
 *
 * @param folder created if it is missing
 */
export async function writeReports(folder: string, run: JudgedRun): Promise<WrittenReports> {
  const paths: string[] = [];
  const failures: string[] = [];
  await mkdir(folder, privateFolder);
  for (const { extension, timeSeries, render } of Object.values(await loadFormats())) {
    if (extension === null || timeSeries) continue;
    const path = join(folder, `report.${extension}`);
    try {
      replaceFile(path, render(run));
      paths.push(path);
    } catch (error) {
      failures.push(`${path} could not be written: ${messageOf(error)}`);
    }
  }
  return { paths, failures };
}

/**
 * The short text that a run ends with, and where the rest is.
 *
 * @param out where it will be printed: only a terminal gets colours
 */
export async function closingText(run: JudgedRun, out: NodeJS.WriteStream, paths: readonly string[]): Promise<string> {
  const formats = await loadFormats();
  return `\n${formats["text"]!.render(run, await styleFor(out))}\n${paths.map((path) => `${path}\n`).join("")}`;
}

/** Colours on a terminal; undefined elsewhere. */
export async function styleFor(out: NodeJS.WriteStream): Promise<Style | undefined> {
  if (!out.isTTY) return undefined;
  const columns = terminalColumns(out);
  const { default: chalk } = await import("chalk");
  return {
    held: (text) => chalk.green(text),
    broken: (text) => chalk.red(text),
    inconclusive: (text) => chalk.yellow(text),
    strong: (text) => chalk.bold(text),
    faint: (text) => chalk.dim(text),
    ...(columns === undefined ? {} : { columns }),
  };
}
