import { constants, lstatSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { dayHtml } from "../../reports/gameday/html.ts";
import { dayMarkdown } from "../../reports/gameday/markdown.ts";
import { closingLines } from "../../reports/words/day-lines.ts";
import { dayInWords, keptFrom } from "../../reports/words/day.ts";
import {
  dayRunOf,
  judgeDay,
  readDay,
  restoredSince,
  type DayEntry,
  type DayRun,
  type JudgedDay,
} from "../../runner/campaigns/index.ts";
import { judgedRun, writeFiles } from "../results/judged-run.ts";
import { shellWords } from "../terminal/arguments.ts";
import { visibleLines } from "../terminal/output.ts";
import { isRunId } from "../../runner/journal/index.ts";

/** Prints a day's result from its journal, rewrites its reports, and returns its exit code. */
export async function gamedayReportCommand(folder: string): Promise<number> {
  const judged = judgedIn(dirname(resolve(folder)));
  const entries = await Promise.all((await readDay(folder)).map((entry) => withFields(entry, judged)));
  const last = entries.at(-1)!;
  const restored = await restoredSince(entries, judged);
  // Only the process that leads the day writes its journal: anything new is shown here, but not recorded.
  const day = dayInWords(
    judgeDay([...entries, ...restored.map((one) => ({ ...last, type: "drill.restored" as const, ...one }))]),
  );
  const { paths, failures } = await writeDay(folder, day);
  process.stdout.write(closingText(day, folder, paths));
  for (const failure of failures) process.stderr.write(`${failure}\n`);
  return day.exitCode;
}

/** Earlier versions recorded no fields. They come from the run's journal, unless that has changed its exit code since. */
async function withFields(entry: DayEntry, judged: ReturnType<typeof judgedIn>): Promise<DayEntry> {
  if (!("run" in entry) || typeof entry.run !== "object" || !entry.run || entry.run.verdict.fields) return entry;
  const { id, verdict } = entry.run;
  const now = isRunId(id) ? (await judged(id))?.verdict : undefined;
  if (now?.exitCode !== verdict.exitCode) return entry;
  return {
    ...entry,
    run: { ...entry.run, verdict: { ...verdict, headline: now.headline, fields: now.fields } },
  } as DayEntry;
}

/** The closing summary, and where the reports are. */
export function closingText(day: JudgedDay, folder: string, paths: readonly string[]): string {
  const lines = ["", ...closingLines(day, shellWords(["firedrill", "gameday", "run", "--resume", folder])), ...paths];
  return `${visibleLines(lines.join("\n"))}\n`;
}

/** Writes `report.html` and `report.md`, keeping what people have filled in. */
export function writeDay(folder: string, day: JudgedDay): ReturnType<typeof writeFiles> {
  return writeFiles(folder, [
    ["report.html", () => dayHtml(day)],
    ["report.md", async () => dayMarkdown(day, await filledIn(join(folder, "report.md")))],
  ]);
}

/** What people have written below the marker line; undefined if there is no report yet. */
async function filledIn(path: string): Promise<string | undefined> {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isFile()) return undefined;
  const text = await readFile(path, { encoding: "utf8", flag: constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0) });
  const at = text.indexOf(keptFrom);
  // An editor may have changed the line's end.
  return at === -1 ? undefined : text.slice(at + keptFrom.length).replace(/^[ \t]*\r?\n/, "");
}

/** Judges runs by name, from their journals as they are now; null without one. */
export function judgedIn(out: string): (run: string) => Promise<DayRun | null> {
  return async (run) => {
    const judged = await judgedRun(join(out, run));
    return judged ? dayRunOf(judged) : null;
  };
}
