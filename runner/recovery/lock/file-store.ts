import { randomUUID } from "node:crypto";
import { lstatSync } from "node:fs";
import { readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { ExpectedError, messageOf, privateFile, readPlain, replaceFile, type Clock } from "../../core/index.ts";
import { holdIn } from "./hold.ts";
import { lockRecord, type Hold, type LockRecord, type LockStore } from "./record.ts";

/** How long a change to the lock may take: a process that takes longer has died in the middle of it. */
export const changeMs = 5_000;
const tryAgainMs = 20;
/** The start of a record, or the zeros that a power loss leaves in its place. */
const halfWritten = /^(\{"run":|\0*$)/;

/**
 * A lock in a file. It works while the platform is down, and on a folder that several machines share.
 *
 * @param path its file; `<path>.changing` exists while it is being changed, and `<path>.hold` while the environment is
 *   on hold
 */
export function fileStore(path: string, clock: Clock): LockStore {
  return {
    where: `lock ${path}`,
    lookEveryMs: 500,
    read: () => readRecord(path),
    change: (decide) =>
      alone(path, clock, async (write) => {
        const held = await readRecord(path);
        const next = decide(held);
        if (next !== held) await write(next);
        return next;
      }),
    readHold: () => readHoldFile(`${path}.hold`),
    setHold: (hold) => writeHoldFile(`${path}.hold`, hold),
  };
}

/**
 * Any file at this path is a hold, even one this user can't read. @throws ExpectedError if it is unclear whether there
 * is one
 */
export async function readHoldFile(path: string): Promise<Hold | undefined> {
  try {
    const found = lstatSync(path, { throwIfNoEntry: false });
    return (
      found &&
      holdIn((await readPlain(path)) ?? `${path} exists`, {
        by: `the user with uid ${found.uid}`,
        since: found.mtime.toISOString(),
      })
    );
  } catch (error) {
    throw new ExpectedError(`the hold ${path} can't be read: ${messageOf(error)}`, undefined, { cause: error });
  }
}

/** Readable by other users, so that they can see why nothing starts. @throws ExpectedError */
export function writeHoldFile(path: string, hold: Hold | undefined): Promise<void> {
  return orSay(path, async () =>
    hold ? replaceFile(path, `${JSON.stringify(hold)}\n`, { mode: 0o644 }) : rm(path, { force: true }),
  );
}

/**
 * Gives `work` exclusive access to a lock file.
 *
 * @param work gets a function that writes or removes the record
 * @throws ExpectedError when that can't be done, and what `work` throws
 */
export async function alone<T>(
  path: string,
  clock: Clock,
  work: (write: (next: LockRecord | undefined) => Promise<void>) => Promise<T>,
): Promise<T> {
  const token = await begin(path, clock);
  const isOurTurn = async (): Promise<boolean> => (await textOf(`${path}.changing`)) === token;
  try {
    return await work((next) =>
      orSay(path, async () => {
        if (!next) return rm(path, { force: true });
        const fresh = `${path}.${token}`;
        await writeFile(fresh, JSON.stringify(next), { flag: "wx", ...privateFile });
        // Another process may have assumed we were dead and taken over in the meantime.
        await ((await isOurTurn()) ? rename(fresh, path) : rm(fresh));
      }),
    );
  } finally {
    if (await isOurTurn()) await rm(`${path}.changing`, { force: true });
  }
}

/** In a shared folder, other users' files can't be replaced or removed. */
async function orSay<T>(path: string, change: () => Promise<T>): Promise<T> {
  try {
    return await change();
  } catch (error) {
    if (error instanceof ExpectedError) throw error;
    throw new ExpectedError(`the lock ${path} can't be changed: ${messageOf(error)}`, undefined, { cause: error });
  }
}

/** Blocks all other changes until `.changing` is removed. */
async function begin(path: string, clock: Clock): Promise<string> {
  const guard = `${path}.changing`;
  const token = randomUUID();
  const untilMs = clock.now() + 2 * changeMs;
  for (;;) {
    try {
      await writeFile(guard, token, { flag: "wx", ...privateFile });
      return token;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST")
        throw new ExpectedError(`the lock ${path} can't be taken: ${messageOf(error)}`, undefined, { cause: error });
    }
    if (clock.now() > untilMs)
      throw new ExpectedError(
        `the lock ${path} can't be taken: ${guard} is not going away; delete it when firedrill is not running`,
      );
    if (clock.wall() - (await changedAt(guard)) > changeMs) await orSay(path, () => rm(guard, { force: true }));
    await clock.sleep(tryAgainMs);
  }
}

async function readRecord(path: string): Promise<LockRecord | undefined> {
  return recordIn(await textOf(path), path);
}

/**
 * A record left half-written by a crash is ignored. Any other file that isn't a lock is left alone: it may be somebody
 * else's.
 *
 * @param text of the file; undefined if it doesn't exist
 * @throws ExpectedError
 */
export function recordIn(text: string | undefined, path: string): LockRecord | undefined {
  if (text === undefined) return undefined;
  try {
    return lockRecord.parse(JSON.parse(text));
  } catch (error) {
    if (error instanceof SyntaxError && halfWritten.test(text)) return undefined;
    throw new ExpectedError(
      `${path} is not a firedrill lock file: use another file as the lock, or delete this one when firedrill is not running`,
      undefined,
      { cause: error },
    );
  }
}

async function textOf(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw new ExpectedError(`the lock ${path} can't be read: ${messageOf(error)}`, undefined, { cause: error });
  }
}

/** Milliseconds since 1970; infinity if the file is gone. */
async function changedAt(path: string): Promise<number> {
  try {
    return (await stat(path)).mtimeMs;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return Number.POSITIVE_INFINITY;
    throw error;
  }
}
