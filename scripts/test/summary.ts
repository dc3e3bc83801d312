import type { Note } from "../../test/notes.ts";
import type { Result } from "./reporter.ts";

export interface FinishedStep extends Result {
  readonly title: string;
  readonly tookMs: number;
}

const maxSlowFiles = 12;

export const heading = (title: string): string => `\n${`── ${title} `.padEnd(64, "─")}\n`;

const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? "" : `${heading(title)}${lines.join("\n")}\n`;

const seconds = (ms: number): string => `${(ms / 1000).toFixed(0).padStart(5)} s`;

const counts = (results: readonly Result[]): string =>
  `${results.flatMap(({ passed }) => passed).length} passed, ${results.flatMap(({ failures }) => failures).length} failed`;

/** What `npm test` ends with. Its last line is "N passed, N failed". */
export function summary(steps: readonly FinishedStep[], notes: readonly Note[], tookMs: number): string {
  const noted = (type: Note["type"]): string[] => notes.filter((note) => note.type === type).map(({ text }) => text);
  const slowest = steps
    .flatMap(({ fileMs }) => Object.entries(fileMs))
    .sort(([, a], [, b]) => b - a)
    .slice(0, maxSlowFiles)
    .map(([file, ms]) => `${seconds(ms)}  ${file}`);
  const failures = steps.flatMap((step) => step.failures);
  const rows = steps.map(
    (step) =>
      `${step.failures.length === 0 ? "✔" : "✘"} ${step.title.padEnd(34)}${counts([step]).padEnd(22)}${seconds(step.tookMs)}`,
  );
  return [
    section("Slowest", slowest),
    section("Not tested on this machine", [...new Set(noted("untested"))]),
    section("Retried after a stall", noted("retry")),
    section("Failed", failures),
    section("Summary", rows),
    `\n${(tookMs / 60_000).toFixed(1)} minutes. Retries after a stall: ${noted("retry").length}. Other shards: npm test -- --list\n`,
    counts(steps),
  ].join("");
}
