import { closeSync, openSync, readSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { ExpectedError, hasCode, ignoreError, keepHeapSmall, messageOf, type Clock } from "../core/index.ts";
import { flawOf, journalVersion, type Entry } from "./entries.ts";
import { parseLine } from "./parse-line.ts";

export const journalFileName = "journal.ndjson";

interface ReadJournal {
  /** Streamed, so a long journal is never in memory as a whole. Can be iterated once. */
  readonly entries: Iterable<Entry>;
  /** What was wrong, one line each. Complete when all entries have been read. */
  readonly problems: readonly string[];
}

const chunkBytes = 1 << 20;
/** How many problems of each kind are listed; the rest are counted. */
const mostTold = 5;

/**
 * Reads as much of a journal as it can; invalid lines are skipped and reported, as are missing entries. A truncated
 * last line is not damage: the process died while writing it.
 *
 * @param folder a run's folder, or the path of its journal
 * @throws ExpectedError when it is missing, empty or not a journal; also during iteration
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
      // If the first line isn't an entry, this isn't a journal.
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

/** A last line without a line break is torn. */
export function* linesOf(path: string): Generator<{ line: string; torn: boolean }> {
  const file = reading(path, () => openSync(path, "r"));
  try {
    // Larger strings are only freed by full garbage collections.
    const chunk = Buffer.allocUnsafe(1 << 16);
    const decoder = new StringDecoder("utf8");
    let rest = "";
    const next = (): number => reading(path, () => readSync(file, chunk));
    for (let read = next(); read > 0; read = next()) {
      const text = decoder.write(chunk.subarray(0, read));
      let from = 0;
      for (let end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n", from)) {
        yield { line: rest + text.slice(from, end), torn: false };
        rest = "";
        from = end + 1;
      }
      rest += text.slice(from);
    }
    rest += decoder.end();
    if (rest !== "") yield { line: rest, torn: true };
  } finally {
    closeSync(file);
  }
}

function reading(path: string, call: () => number): number {
  try {
    return call();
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

/** Undefined if the line isn't an entry. Keys aren't checked: an undo has to use whatever is left. */
export function parseEntry(line: string): Entry | undefined {
  let value: unknown;
  try {
    value = parseLine(line);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
  const isEntry = typeof value === "object" && value !== null && "type" in value && "t" in value;
  return isEntry ? (value as Entry) : undefined;
}

interface Missing {
  readonly from: number;
  readonly to: number;
}

/**
 * Checks entry numbers as they come. A duplicate, as after a retried write
 * or files that were joined, must not be counted twice; one that was missing may come later.
 *
 * @returns a function that takes the next entry's number: `afterGap` is the number before the gap that it ends
 */
export function entryOrder(): (seq: number) => { readonly isRepeated: boolean; readonly afterGap?: number } {
  let highest: number | undefined;
  let missing: Missing[] = [];
  return (seq) => {
    const last = highest;
    if (last === undefined || seq > last) {
      highest = seq;
      if (last === undefined || seq === last + 1) return { isRepeated: false };
      missing.push({ from: last + 1, to: seq - 1 });
      return { isRepeated: false, afterGap: last };
    }
    const gap = missing.find(({ from, to }) => seq >= from && seq <= to);
    if (!gap) return { isRepeated: true };
    const left = [
      { from: gap.from, to: seq - 1 },
      { from: seq + 1, to: gap.to },
    ].filter(({ from, to }) => from <= to);
    missing = [...missing.filter((one) => one !== gap), ...left];
    return { isRepeated: false };
  };
}

/** A synchronized clock drifts by less during a run. */
const setBackMs = 1_000;

interface Timed {
  /** UTC, by the wall clock. */
  readonly at: string;
  /** Elapsed milliseconds. */
  readonly t: number;
}

/**
 * When an entry was written, in UTC. The wall clock may be changed during a run; elapsed time can't.
 *
 * @param wasSet whether the run noticed such a change; otherwise a clock that is ahead means that the journal was
 * resumed later
 */
export function timeOf({ at, t }: Timed, first: Timed, wasSet = false): string {
  const leastMs = Date.parse(first.at) + t - first.t;
  if (wasSet) return new Date(leastMs).toISOString();
  return leastMs - Date.parse(at) > setBackMs ? new Date(leastMs).toISOString() : at;
}

export interface Followed {
  readonly entries: readonly Entry[];
  /** The file was replaced or truncated: these are its first entries, and all earlier ones are void. */
  readonly again: boolean;
}

interface FollowOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly everyMs?: number;
  /** Also reads what had been written when `signal` aborted. */
  readonly toEnd?: boolean;
}

/**
 * Tails a journal from its beginning until `signal` aborts. Waits for a missing file and for the end of a partial line,
 * and skips lines that aren't entries. Throws if the file can't be read.
 */
export async function* followJournal(
  path: string,
  { clock, signal, everyMs = 100, toEnd = false }: FollowOptions,
): AsyncGenerator<Followed> {
  let seen = 0;
  let inode: number | undefined;
  let rest = Buffer.alloc(0);
  for (let isLast = false; toEnd ? !isLast : !signal.aborted;) {
    isLast = signal.aborted;
    const file = await ignoreError((error) => hasCode(error, "ENOENT"), open(path, "r"));
    if (file) {
      try {
        const { size, ino } = await file.stat();
        let again = inode !== undefined && (ino !== inode || size < seen);
        inode = ino;
        if (again) [seen, rest] = [0, Buffer.alloc(0)];
        while ((toEnd || !signal.aborted) && seen < size) {
          const most = Math.min(chunkBytes, size - seen);
          const { bytesRead, buffer } = await file.read(Buffer.allocUnsafe(most), 0, most, seen);
          if (bytesRead === 0) break;
          seen += bytesRead;
          const text = Buffer.concat([rest, buffer.subarray(0, bytesRead)]);
          // Bytes, not characters: a character may be cut as well.
          const end = text.lastIndexOf(0x0a) + 1;
          rest = text.subarray(end);
          const entries = text
            .subarray(0, end)
            .toString("utf8")
            .split("\n")
            .flatMap((line) => (line === "" ? [] : (parseEntry(line) ?? [])));
          if (entries.length > 0 || again) yield { entries, again };
          again = false;
        }
        if (again) yield { entries: [], again };
      } finally {
        await file.close();
      }
    }
    await clock.sleep(everyMs, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }
}
