import { dirname, resolve } from "node:path";
import { dayInWords } from "../../reports/words/day-minutes.ts";
import { judgeDay, readDay } from "../../runner/campaigns/index.ts";
import { closingText } from "./closing-text.ts";
import { judgedIn } from "./drill-process.ts";
import { restoredSince } from "./restored-since.ts";
import { writeDay } from "./write-day.ts";

/**
 * `firedrill gameday report`: prints a day's result from its journal, and rewrites its reports.
 *
 * @returns the exit code of the day
 * @throws ExpectedError if the folder isn't a game day's
 */
export async function gamedayReportCommand(folder: string): Promise<number> {
  const entries = await readDay(folder);
  const last = entries.at(-1)!;
  const restored = await restoredSince(entries, judgedIn(dirname(resolve(folder))));
  // Only the process that leads the day writes its journal: anything new is shown here, but not recorded.
  const day = dayInWords(
    judgeDay([...entries, ...restored.map((one) => ({ ...last, type: "drill.restored" as const, ...one }))]),
  );
  const { paths, failures } = await writeDay(folder, day);
  process.stdout.write(closingText(day, folder, paths));
  for (const failure of failures) process.stderr.write(`${failure}\n`);
  return day.exitCode;
}
