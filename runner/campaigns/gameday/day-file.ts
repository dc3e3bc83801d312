import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { exitCodes, ExpectedError, messageOf, type Clock, type Mask } from "../../core/index.ts";
import { hashedLines, openAgain, openFile, parseJournal, type JournalSink } from "../../journal/index.ts";
import { dayFileName, type DayBodies, type DayEntry, type DayEntryType } from "./day.ts";

/** A day's journal, append-only, with one writer. Its lines have hashes as those of a run's. */
export interface DayJournal {
  readonly folder: string;
  /** All that was written so far, what was there before included. */
  readonly entries: readonly DayEntry[];
  /**
   * Adds an entry, and resolves when it is on the disk itself: entries are few.
   *
   * @throws ExpectedError when it can't be written
   */
  append<T extends DayEntryType>(type: T, body: DayBodies[T]): Promise<void>;
  close(): Promise<void>;
}

export interface DayJournalOptions {
  readonly folder: string;
  readonly clock: Clock;
  /** Takes the secrets out of each entry. */
  readonly mask: Pick<Mask, "data">;
  /** Continues the existing journal. */
  readonly again?: boolean;
}

/** @throws ExpectedError when the folder or the file can't be made or read */
export async function openDay({ folder, clock, mask, again = false }: DayJournalOptions): Promise<DayJournal> {
  const path = join(folder, dayFileName);
  let entries: DayEntry[] = [];
  let sink: JournalSink;
  try {
    if (again) entries = await readDay(folder);
    sink = await (again ? openAgain : openFile)(path);
  } catch (error) {
    if (error instanceof ExpectedError) throw error;
    throw new ExpectedError(`${path} can't be ${again ? "resumed" : "made"}: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
  const last = entries.at(-1);
  const beganMs = clock.now() - (last ? last.t + Math.max(0, clock.wall() - Date.parse(last.at)) : 0);
  const lineOf = hashedLines(sink.before);
  const write = async (entry: DayEntry): Promise<void> => {
    try {
      await sink.write(lineOf(entry));
      await sink.sync();
    } catch (error) {
      throw new ExpectedError(
        `${path} can't be written: ${messageOf(error)}; the day goes no further`,
        exitCodes.inconclusive,
        { cause: error },
      );
    }
  };
  let writing: Promise<void> = Promise.resolve();
  return {
    folder,
    entries,
    append(type, body) {
      const entry = {
        seq: (entries.at(-1)?.seq ?? -1) + 1,
        at: new Date(clock.wall()).toISOString(),
        t: Math.round(clock.now() - beganMs),
        type,
        ...mask.data(body),
      } as unknown as DayEntry;
      entries.push(entry);
      writing = writing.then(() => write(entry));
      return writing;
    },
    close: () => sink.close(),
  };
}

/**
 * Reads a day's journal. Skips a truncated last line, and duplicate lines.
 *
 * @param folder the day's folder
 * @throws ExpectedError when there is none, or it doesn't begin as a day's journal does
 */
export async function readDay(folder: string): Promise<DayEntry[]> {
  const path = join(folder, dayFileName);
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    throw new ExpectedError(`${path} can't be read: ${messageOf(error)}; give the folder of a game day`);
  }
  return parseDay(text, path);
}

function parseDay(text: string, path: string): DayEntry[] {
  const once = new Map(parseJournal(text, path).map((entry) => [JSON.stringify(entry), entry]));
  const entries = [...once.values()] as unknown as DayEntry[];
  if (entries[0]?.type !== "day.started")
    throw new ExpectedError(`${path} does not begin with day.started: there is nothing to report`);
  return entries;
}
