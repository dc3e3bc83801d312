import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ZodError } from "zod";
import { inWords } from "../../reports/words/report.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { judgeRun, reportSchema, type JudgedRun } from "../../runner/judging/index.ts";

/** Judges the run in a folder and puts it into words; see {@link judgeRun}. */
export async function reportOf(
  ...where: Parameters<typeof judgeRun>
): Promise<{ run: JudgedRun; problems: readonly string[] }> {
  const { run, problems } = await judgeRun(...where);
  return { run: inWords(run), problems };
}

/** A run by its folder; undefined if it left no usable journal: it was refused, or died at once. */
export async function judgedRun(folder: string): Promise<JudgedRun | undefined> {
  try {
    return (await reportOf(folder)).run;
  } catch (error) {
    if (error instanceof ExpectedError) return undefined;
    throw error;
  }
}

/** The same for a run that this firedrill has just started: its own process judged it, so its report is read. */
export async function judgedJustNow(folder: string): Promise<JudgedRun | undefined> {
  try {
    return parseReport(await readFile(join(folder, "report.json"), "utf8"));
  } catch (error) {
    // None was written: it died, was refused, or the disk is full.
    if (isNoReport(error) || (error as NodeJS.ErrnoException).code === "ENOENT") return judgedRun(folder);
    throw error;
  }
}

/**
 * @param text of a `report.json`
 * @throws errors that {@link isNoReport} recognises
 */
export function parseReport(text: string): JudgedRun {
  return reportSchema.parse(JSON.parse(text));
}

export function isNoReport(error: unknown): boolean {
  return error instanceof SyntaxError || error instanceof ZodError;
}
