import { createHash, type Hash } from "node:crypto";
import { createReadStream, lstatSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { ExpectedError } from "../core/index.ts";
import type { Entry } from "./journal.ts";
import { lineHash, splitHash } from "./line-hash.ts";
import { journalPath, linesOf, parseEntry } from "./read-journal.ts";

/** What the hashes in a journal say of it, and of the files that it names. */
export interface JournalCheck {
  /** What the run, or the game day, is called; null when the journal has lost its beginning. */
  readonly run: string | null;
  /** Complete lines only. */
  readonly lines: number;
  /** The first line that has a hash; null if none has, as in journals of early versions. */
  readonly hashedFrom: number | null;
  /** The first line that doesn't fit those before it. */
  readonly misfit: { readonly line: number; readonly why: string } | null;
  /** The last line is half-written: the run was killed. */
  readonly torn: boolean;
  /** It has an entry that ends the run, or the day. */
  readonly ended: boolean;
  /** When its last entry was written, UTC. */
  readonly lastAt: string | null;
  /** SHA-256 of the whole file, in hexadecimal. */
  readonly sha256: string;
  readonly files: readonly NamedFile[];
}

/** A file beside the journal that an entry names. */
export interface NamedFile {
  readonly file: string;
  /** What is wrong with it; null when it is as it was written. */
  readonly why: string | null;
  /** Whether the entry has its hash; those of early versions of firedrill lack it. */
  readonly hashed: boolean;
}

/**
 * Checks each line of a journal against its hash. Hashes can't reveal that whole lines were cut off the end:
 * that takes a signature.
 *
 * @param folder the folder of a run, or the path of its journal
 * @throws ExpectedError when it is not a journal, or can't be read
 */
export async function checkJournal(folder: string): Promise<JournalCheck> {
  const path = journalPath(folder);
  const before = createHash("sha256");
  const named: Extract<Entry, { type: "history" }>[] = [];
  let [run, lines, entries, hashedFrom, torn, ended]: [string | null, number, number, number | null, boolean, boolean] =
    [null, 0, 0, null, false, false];
  let misfit: JournalCheck["misfit"] = null;
  let last: Entry | undefined;
  for (const { line, torn: open } of linesOf(path)) {
    const entry = parseEntry(line);
    torn = open && !entry;
    if (!torn) {
      lines += 1;
      if (hashedFrom === null && splitHash(line)) hashedFrom = lines;
      const why: string | undefined = hashedFrom === null || misfit ? undefined : whyMisfit(line, entry, last, before);
      if (why !== undefined) misfit = { line: lines, why };
    }
    before.update(open ? line : `${line}\n`);
    if (!entry) continue;
    entries += 1;
    last = entry;
    run = nameIn(entry) ?? run;
    ended = ends.get(entry.type) ?? ended;
    if (entry.type === "history") named.push(entry);
  }
  if (entries === 0 || (run === null && hashedFrom === null))
    throw new ExpectedError(`${path} is not a journal of a run; give the folder of a run, or of a game day`);
  const files = await Promise.all(named.map((entry) => checkFile(dirname(path), entry)));
  return { run, lines, hashedFrom, misfit, torn, ended, lastAt: last?.at ?? null, sha256: before.digest("hex"), files };
}

/** Whether an entry of this type shows that a run or game day has ended; undefined for types that don't say. */
const ends: ReadonlyMap<string, boolean> = new Map([
  ["run.ended", true],
  ["day.ended", true],
  ["day.resumed", false],
]);

/** What an entry calls the run, or the game day, that begins with it. */
function nameIn(entry: { readonly type: string; readonly run?: string; readonly day?: string }): string | undefined {
  return { "run.started": entry.run, "day.started": entry.day }[entry.type];
}

/**
 * All earlier lines are intact, so either this one was edited, or something was removed or inserted right before it.
 */
function whyMisfit(line: string, entry: Entry | undefined, last: Entry | undefined, before: Hash): string | undefined {
  if (!entry) return "is not an entry: it was changed or added";
  const split = splitHash(line);
  if (!split) return "has no hash: it was changed or added, or an early version of firedrill wrote it";
  if (lineHash(before, split.text) === split.hash) return undefined;
  const expected = (last?.seq ?? -1) + 1;
  if (entry.seq > expected)
    return `is entry ${entry.seq}, and entry ${expected} should be there: something was cut out before it`;
  if (entry.seq < expected)
    return `is entry ${entry.seq}, and entry ${expected} should be there: it was added or moved`;
  return "was changed or added";
}

async function checkFile(folder: string, { file, sha256 }: Extract<Entry, { type: "history" }>): Promise<NamedFile> {
  const hashed = sha256 !== undefined;
  // A journal may come from anybody: paths outside its folder aren't treated as its files.
  if (basename(file) !== file) return { file, hashed, why: "is not beside the journal" };
  const path = join(folder, file);
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found?.isFile()) return { file, hashed, why: found ? "is a link, or no file" : "is gone" };
  return { file, hashed, why: hashed && (await fileHash(path)) !== sha256 ? "was changed" : null };
}

/** SHA-256 of a file, in hexadecimal. */
export async function fileHash(path: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(path), hash);
  return hash.digest("hex");
}
