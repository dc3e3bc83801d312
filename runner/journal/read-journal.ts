import { closeSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { ExpectedError, keepHeapSmall, messageOf } from "../core/index.ts";
import { flawOf } from "./entries.ts";
import { entryOrder } from "./entry-order.ts";
import { journalVersion, type Entry } from "./journal.ts";

export const journalFileName = "journal.ndjson";

/** A journal that is read as far as it goes, whatever happened to it. */
export interface ReadJournal {
  /** Read from the file as they are asked for, so that a long journal is never in memory as a whole. For one reader. */
  readonly entries: Iterable<Entry>;
  /** What was wrong, one line each. Complete when all entries have been read. */
  readonly problems: readonly string[];
}

const chunkBytes = 1 << 20;
/** How many problems of each kind are listed; the rest are counted. */
const mostTold = 5;

/**
 * Reads as much of a journal as it can: lines that aren't entries, or don't fit their schema, are skipped and reported,
 * and so are entries that are missing. A last line that is cut short is no damage: the process died while it wrote it.
 *
 * @param folder the folder of a run, or the path of the journal itself
 * @throws ExpectedError when there is none, it is empty, or it is not a journal at all; also while it is read
 */
export function readJournal(folder: string): ReadJournal {
  const path = journalPath(folder);
  const problems: string[] = [];
  keepHeapSmall();
  return { entries: entriesOf(path, problems), problems };
}

/** @param folder the folder of a run, or the path of the journal itself */
export function journalPath(folder: string): string {
  return folder.endsWith(".ndjson") ? folder : join(folder, journalFileName);
}

/** All entries of a run; none if the folder isn't a run, or the run never wrote its first entry. */
export function entriesIfAny(folder: string): Entry[] {
  try {
    return [...readJournal(folder).entries];
  } catch (error) {
    if (error instanceof ExpectedError) return [];
    throw error;
  }
}

function* entriesOf(path: string, problems: string[]): Generator<Entry> {
  const garbage = toldOf(problems, (count) => `${path} has ${count} more lines that are not entries`);
  const missing = toldOf(problems, (count) => `${path} has ${count} more gaps`);
  let number = 0;
  let before: Entry | undefined;
  const inOrder = entryOrder();
  for (const { line, torn } of linesOf(path)) {
    number += 1;
    if (line === "") continue;
    const entry = parseEntry(line);
    if (!entry) {
      if (torn) continue;
      // What is not a journal from its first line on is somebody else's file.
      if (!before)
        throw new ExpectedError(
          `${path} is not a journal of a run: line ${number} is ${JSON.stringify(line.slice(0, 60))}; give the folder of a run`,
        );
      garbage.tell(`${path}:${number} is not a journal entry, and was left out: ${line.slice(0, 60)}`);
      continue;
    }
    if (!before && entry.type !== "run.started")
      throw new ExpectedError(
        `${path} does not begin with run.started, but with ${JSON.stringify(entry.type)}: it is not a journal of a run, or has lost its beginning`,
      );
    const flaw = flawOf(entry);
    if (flaw !== undefined) {
      if (!before) throw new ExpectedError(unreadableStart(entry, `${path}:${number}`, flaw));
      garbage.tell(`${path}:${number} is a damaged ${entry.type} entry, and was left out (${flaw})`);
      continue;
    }
    if (!before && entry.type === "run.started" && entry.version > journalVersion) {
      problems.push(
        `${path} has format ${entry.version}, and this firedrill knows up to ${journalVersion}: what it doesn't know is left out; use a newer firedrill to see everything`,
      );
    }
    const { afterGap } = inOrder(entry.seq);
    if (afterGap !== undefined)
      missing.tell(
        `${path}:${number} is entry ${entry.seq}, and the one before was ${afterGap}: the journal has a gap`,
      );
    before = entry;
    yield entry;
  }
  garbage.end();
  missing.end();
  if (!before) throw new ExpectedError(`${path} has no entry: this run never started`);
}

function unreadableStart(entry: Entry, place: string, flaw: string): string {
  return entry.type === "run.started" && entry.version > journalVersion
    ? `${place} has format ${entry.version}, and this firedrill only reads up to ${journalVersion} (${flaw}); use the firedrill that recorded it, or a newer one`
    : `${place} is damaged, or wasn't written by firedrill (${flaw}); give the folder of a run`;
}

function toldOf(problems: string[], rest: (count: number) => string): { tell(problem: string): void; end(): void } {
  let count = 0;
  return {
    tell(problem) {
      count += 1;
      if (count <= mostTold) problems.push(problem);
    },
    end() {
      if (count > mostTold) problems.push(rest(count - mostTold));
    },
  };
}

/** The lines of a file, without their ends; the last one is torn when it has none. */
export function* linesOf(path: string): Generator<{ line: string; torn: boolean }> {
  let file: number;
  try {
    file = openSync(path, "r");
  } catch (error) {
    throw new ExpectedError(`${path} can't be read: ${messageOf(error)}; give the folder of a run`, undefined, {
      cause: error,
    });
  }
  try {
    const chunk = Buffer.allocUnsafe(chunkBytes);
    const decoder = new StringDecoder("utf8");
    let rest = "";
    for (let read = readChunk(file, chunk, path); read > 0; read = readChunk(file, chunk, path)) {
      const text = rest + decoder.write(chunk.subarray(0, read));
      let from = 0;
      for (let end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n", from)) {
        yield { line: text.slice(from, end), torn: false };
        from = end + 1;
      }
      rest = text.slice(from);
    }
    rest += decoder.end();
    if (rest !== "") yield { line: rest, torn: true };
  } finally {
    closeSync(file);
  }
}

function readChunk(file: number, chunk: Buffer, path: string): number {
  try {
    return readSync(file, chunk);
  } catch (error) {
    throw new ExpectedError(`${path} can't be read: ${messageOf(error)}; give the folder of a run`, undefined, {
      cause: error,
    });
  }
}

/**
 * The entries of a whole text, for callers that need every one.
 *
 * @param path for error messages
 * @throws ExpectedError when a line before the last is not an entry
 */
export function parseJournal(text: string, path: string): Entry[] {
  const lines = text.split("\n");
  const entries: Entry[] = [];
  for (const [index, line] of lines.entries()) {
    if (line === "") continue;
    const entry = parseEntry(line);
    if (entry) entries.push(entry);
    else if (index < lines.length - 1) {
      throw new ExpectedError(`${path}:${index + 1} is not a journal entry: ${line.slice(0, 60)}`);
    }
  }
  return entries;
}

/**
 * One line of a journal; undefined when it is not an entry. Its keys aren't checked: an undo has to make use of
 * whatever is left.
 */
export function parseEntry(line: string): Entry | undefined {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
  const isEntry = typeof value === "object" && value !== null && "type" in value && "t" in value;
  return isEntry ? (value as Entry) : undefined;
}
