import { createHash, randomBytes, type Hash } from "node:crypto";
import { mkdir, open, readFile, type FileHandle } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  appendHere,
  exitCodes,
  ExpectedError,
  messageOf,
  privateFile,
  privateFolder,
  rounded,
  writeRecord,
  type Clock,
  type Mask,
} from "../core/index.ts";
import type { Change, World } from "../platform/index.ts";
import type { Entry, EntryBodies, EntryType } from "./entries.ts";
import { journalFileName, parseEntry } from "./read-journal.ts";

/** The journal can't be written, as on a full disk: no more faults may be injected. */
export class JournalFailed extends ExpectedError {
  override readonly name = "JournalFailed";
  constructor(path: string, cause: unknown) {
    super(`${path} can't be written: ${messageOf(cause)}`, exitCodes.inconclusive, { cause });
  }
}

export interface Journal {
  readonly folder: string;
  /** Converts clock time to milliseconds since the journal began. */
  runTime(clockMs: number): number;
  /** Queues an entry; see {@link commit}. Never throws. */
  append<T extends EntryType>(type: T, body: EntryBodies[T]): void;
  /** Calls `listener` with each entry from now on. Returns a function that stops it. */
  listen(listener: (entry: Entry) => void): () => void;
  /** Resolves when all entries so far are in the file, or among {@link unwritten}. Never rejects. */
  written(): Promise<void>;
  /**
   * Resolves when all entries so far are on the disk itself (fsync).
   *
   * @throws JournalFailed
   */
  commit(): Promise<void>;
  /** Aborted with a {@link JournalFailed} when an entry could not be written. */
  readonly failed: AbortSignal;
  /** Entries that could not be written, kept so that a verdict can still be given. */
  readonly unwritten: readonly Entry[];
  /** Creates a file next to the journal; throws if it exists. */
  openBeside(name: string): Promise<JournalSink>;
  close(): Promise<void>;
}

/** Tests substitute a file in memory, or one on a full disk. */
export interface JournalSink {
  write(text: string): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
  /** The hash of its existing contents. */
  readonly before?: Hash;
}

export interface JournalOptions {
  readonly folder: string;
  readonly clock: Clock;
  /** Applied to each entry before it is written or shown. */
  readonly mask: Mask;
  /** For live output. */
  readonly onEntry?: ((entry: Entry) => void) | undefined;
  readonly openSink?: ((path: string) => Promise<JournalSink>) | undefined;
  /** To continue an existing journal: its last entry. */
  readonly after?: Pick<Entry, "seq" | "t">;
}

export async function openJournal({
  folder,
  clock,
  mask,
  onEntry,
  after,
  openSink: given,
}: JournalOptions): Promise<Journal> {
  const openSink = given ?? (after ? openAgain : openFile);
  const path = join(folder, journalFileName);
  let sink: JournalSink;
  try {
    sink = await openSink(path);
  } catch (error) {
    throw new ExpectedError(`${path} can't be made: ${messageOf(error)}`, exitCodes.badInput, { cause: error });
  }
  // The run's clock stopped while none of its processes was running.
  const origin = clock.now() - (after?.t ?? 0);
  const lineOf = hashedLines(sink.before);
  const failure = new AbortController();
  const unwritten: Entry[] = [];
  const listeners = new Set(onEntry ? [onEntry] : []);
  let seq = (after?.seq ?? -1) + 1;
  let queued: Entry[] = [];
  let writing: Promise<void> = Promise.resolve();
  let isClosed = false;

  // Entries may still come while a run's connections close. A sink would take the error for a failure of its disk.
  const requireOpen = (): void => {
    if (isClosed) throw new Error("it is closed");
  };

  const drain = async (): Promise<void> => {
    const batch = queued;
    queued = [];
    if (batch.length === 0) return;
    if (!failure.signal.aborted) {
      try {
        requireOpen();
        await sink.write(batch.map(lineOf).join(""));
        return;
      } catch (error) {
        failure.abort(new JournalFailed(path, error));
      }
    }
    unwritten.push(...batch);
  };

  const enqueue = (entry: Entry): Entry => {
    queued.push(entry);
    writing = writing.then(drain);
    return entry;
  };

  const runTime = (clockMs: number): number => rounded(clockMs - origin, 3);
  return {
    folder,
    runTime,
    failed: failure.signal,
    unwritten,
    append(type, body) {
      const head = { seq: seq++, at: new Date(clock.wall()).toISOString(), t: runTime(clock.now()), type };
      const entry = writeRecord(body, mask, (safe) => enqueue({ ...head, ...safe } as unknown as Entry));
      const holder =
        entry.type === "fault.intent" || entry.type === "fault.amended"
          ? `fault ${entry.fault}`
          : entry.type === "probe.leaves"
            ? `probe ${entry.probe}`
            : undefined;
      if (holder !== undefined && "undo" in entry && entry.undo !== (body as EntryBodies["fault.intent"]).undo)
        failure.abort(new JournalFailed(path, cannotBeUndone(holder)));
      for (const listener of listeners) listener(entry);
    },
    listen(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    async written() {
      await writing;
    },
    async commit() {
      await writing;
      failure.signal.throwIfAborted();
      try {
        requireOpen();
        await sink.sync();
      } catch (error) {
        const failed = new JournalFailed(path, error);
        failure.abort(failed);
        throw failed;
      }
    },
    openBeside: (name) => (given ?? openFile)(join(folder, name)),
    async close() {
      await writing;
      isClosed = true;
      if (!failure.signal.aborted) await sink.sync();
      await sink.close();
    },
  };
}

/** Masked, the undo would restore three asterisks; unmasked, the record would leak the secret. */
function cannotBeUndone(holder: string): Error {
  return new Error(
    `the undo record of ${holder} holds a secret of this environment, or a name that has it in it; no fault is injected without its undo on disk`,
  );
}

/** Throws if the file exists. */
export async function openFile(path: string): Promise<JournalSink> {
  await mkdir(dirname(path), privateFolder);
  return sinkOn(await open(path, "wx", privateFile.mode));
}

/** Opens an existing file, to append after its last complete line. */
export async function openAgain(path: string): Promise<JournalSink> {
  const bytes = await readFile(path);
  const { keptBytes, text } = continued(bytes);
  const file = await open(path, appendHere, privateFile.mode);
  if (keptBytes < bytes.length) await file.truncate(keptBytes);
  if (text !== "") await file.appendFile(text);
  return { ...sinkOn(file), before: createHash("sha256").update(bytes.subarray(0, keptBytes)).update(text) };
}

/**
 * A dead run's journal continues after its last complete line, so that a truncated one can't corrupt the next.
 *
 * @returns how many bytes to keep, and what to write before the next entry
 */
export function continued(bytes: Buffer): { readonly keptBytes: number; readonly text: string } {
  const end = bytes.lastIndexOf("\n") + 1;
  const isWhole = parseEntry(bytes.subarray(end).toString("utf8")) !== undefined;
  return isWhole ? { keptBytes: bytes.length, text: "\n" } : { keptBytes: end, text: "" };
}

function sinkOn(file: FileHandle): JournalSink {
  return {
    write: async (text) => void (await file.appendFile(text)),
    sync: () => file.sync(),
    close: () => file.close(),
  };
}

/**
 * Returns a function that turns entries into lines. Each line ends with a hash of itself and all lines before it, so an
 * edit, removal or insertion shows in those that follow.
 */
export function hashedLines(before: Hash = createHash("sha256")): (entry: object) => string {
  return (entry) => {
    const text = JSON.stringify(entry);
    const line = `${text.slice(0, -1)},"hash":"${lineHash(before, text)}"}\n`;
    before.update(line);
    return line;
  };
}

/** SHA-256, as base64, of all earlier lines and of `text`: this line without its hash and line break. */
export function lineHash(before: Hash, text: string): string {
  return before.copy().update(`${text}\n`).digest("base64");
}

export function splitHash(line: string): { readonly text: string; readonly hash: string } | undefined {
  const [end, hash] = /,"hash":"([\w+/]{43}=)"\}$/.exec(line.slice(-60)) ?? [];
  return end === undefined ? undefined : { text: `${line.slice(0, -end.length)}}`, hash: hash! };
}

/**
 * Journals every call that changes something, starting with those made during planning. The returned list keeps
 * growing.
 */
export function recordChanges(world: World, journal: Journal): readonly Change[] {
  const { aws, kubernetes } = world.environment;
  const recorded: Change[] = [];
  if (!aws && !kubernetes) return recorded;
  world.onChange((change) => {
    recorded.push(change);
    const { sentMs, endedMs: _, act, ...body } = change;
    journal.append("change", { ...body, from: journal.runTime(sentMs), ...act });
  });
  return recorded;
}

/** Undefined for a run that was named by hand. */
export function partsOfRunName(name: string): { readonly stamp: string; readonly drill: string } | undefined {
  const [, stamp, drill] = /^(\d{8}T\d{6}Z)-(.+)-[0-9a-f]{4}$/.exec(name) ?? [];
  return stamp === undefined || drill === undefined ? undefined : { stamp, drill };
}

/** The prefix of a run's name, which makes names sort chronologically. */
export function runStamp(wallMs: number): string {
  return new Date(wallMs).toISOString().replaceAll(/[-:]|\.\d+/g, "");
}

/** A unique name for a run of a drill; names sort chronologically. */
export function runId(drill: string, wallMs: number): string {
  return `${runStamp(wallMs)}-${drill}-${randomBytes(2).toString("hex")}`;
}

/** Whether a text is one that {@link runId} could have made. */
export function isRunId(text: string): boolean {
  return /^\d{8}T\d{6}Z-[a-z][a-z0-9-]*-[0-9a-f]{4}$/.test(text);
}
