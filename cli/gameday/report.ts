import { dirname, resolve } from 'node:path';
import { dayInWords } from '../../reports/words/day-minutes.ts';
import { judgeDay, readDay } from '../../runner/campaigns/index.ts';
import { closingText } from './closing-text.ts';
import { judgedIn } from './drill-process.ts';
import { restoredSince } from './restored-since.ts';
import { writeDay } from './write-day.ts';

/**
 * `firedrill gameday report`: tells again what a day came to, from its journal, and writes its reports again.
 *
 * @returns the exit code of the day
 * @throws ExpectedError when it is no folder of a day
 */
export async function gamedayReportCommand(folder: string): Promise<number> {
  const entries = await readDay(folder);
  const last = entries.at(-1)!;
  const restored = await restoredSince(entries, judgedIn(dirname(resolve(folder))));
  // The day's journal has one writer, which is who leads it: what is new is told here, and not written there.
  const day = dayInWords(judgeDay([...entries, ...restored.map((one) => ({ ...last, type: 'drill.restored' as const, ...one }))]));
  const { paths, failures } = await writeDay(folder, day);
  process.stdout.write(closingText(day, folder, paths));
  for (const failure of failures) process.stderr.write(`${failure}\n`);
  return day.exitCode;
}
