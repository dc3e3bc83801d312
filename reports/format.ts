import { readdir } from "node:fs/promises";
import { basename, extname } from "node:path";
import type { JudgedRun } from "../runner/judging/index.ts";

/**
 * A report format. Every other file directly in `reports/` is one: its default export is made with {@link
 * defineFormat}, and its name is the format's name. Shared code lives in the folders.
 *
 * To add a format, add its file: `test/contracts/formats.test.ts` covers it, and the command line writes it as
 * `report.<extension>`.
 */
export interface Format {
  /** One sentence, for the list of formats. */
  readonly summary: string;
  /** Of the file written next to the journal; null if the format is only printed. */
  readonly extension: string | null;
  /**
   * Holds observations rather than results. Such a file may be huge, so it is written only on request, from a run that
   * has its observations.
   */
  readonly timeSeries?: true;
  /**
   * Pure: no I/O and no clock. Ends in exactly one newline. Handles every run that the judge can produce: unfinished,
   * without a fault, with empty lists, with infinite error bars. Escapes all text from the platform or the drill.
   *
   * @param style for printed formats; plain by default
   */
  render(run: JudgedRun, style?: Style): string;
  /** The same text in pieces, for output that may not fit in memory. */
  lines?(run: JudgedRun): Iterable<string>;
}

/** Highlights words on a terminal; each takes a text without line breaks and returns it with the same visible width. */
export interface Style {
  held(text: string): string;
  broken(text: string): string;
  inconclusive(text: string): string;
  strong(text: string): string;
  faint(text: string): string;
  /** The terminal's width; without it, tables are not wrapped. */
  readonly columns?: number;
}

const same = (text: string): string => text;

export const plainStyle: Style = { held: same, broken: same, inconclusive: same, strong: same, faint: same };

export function defineFormat(format: Format): Format {
  return format;
}

/** All formats by name: the files next to this one. */
export async function loadFormats(): Promise<Record<string, Format>> {
  const own = import.meta.resolve("#own/reports/format.ts");
  const files = (await readdir(new URL("./", own)))
    .filter((file) => /(?<!\.d)\.[jt]s$/.test(file) && basename(file, extname(file)) !== "format")
    .sort();
  const modules = await Promise.all(
    files.map((file) => import(new URL(file, own).href) as Promise<{ default: Format }>),
  );
  return Object.fromEntries(files.map((file, index) => [basename(file, extname(file)), modules[index]!.default]));
}
