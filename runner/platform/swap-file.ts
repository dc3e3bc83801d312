// The conditional write of files, which every lock, hold and store on a file system uses.
import { randomUUID } from "node:crypto";
import type { Stats } from "node:fs";
import { lstat, mkdir, readdir, rename, rm, rmdir, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ExpectedError, hasCode, ignoreError, privateFile, privateFolder, type Clock } from "../core/index.ts";

/** A writer that keeps its turn for this long loses it. That is safe even if it was only slow. */
const maxTurnMs = 3_000;
/** Up to version 0.3 a lock's turn is a file, whose writer counts on this much time. */
const maxFileTurnMs = 5_000;
const retryMs = 20;
const maxTries = 750;

export const notEmpty = ["ENOTEMPTY", "EEXIST"];
const gone = ["ENOENT", "ENOTDIR"];

interface Swap {
  readonly clock: Clock;
  /** Called during the turn: whether the file is still as the caller read it. */
  isUnchanged(): Promise<boolean>;
  /** Makes the new file survive a power cut. */
  readonly flush?: boolean;
  /** Gives other users access to the new file, and to the folder that it is staged in. */
  share?(file: string, folder: string): Promise<void>;
  readonly signal?: AbortSignal;
}

/**
 * Replaces or deletes a file, if it is unchanged. A writer has its turn while its entry is in `<path>.changing/`, and
 * ends it with one rename that needs the entry. Taking a turn away deletes the entry, so a writer that wakes up late
 * changes nothing, and learns of it.
 *
 * @param body undefined deletes the file
 * @returns false if it has changed, or the turn was lost
 */
export async function swapFile(path: string, body: string | Buffer | undefined, swap: Swap): Promise<boolean> {
  const id = randomUUID();
  const [staged, turn] = [`${path}.${id}`, `${path}.changing`];
  const entry = join(turn, id);
  await mkdir(staged, { mode: privateFolder.mode });
  try {
    if (body === undefined) await mkdir(join(staged, id), { mode: privateFolder.mode });
    else await writeFile(join(staged, id), body, { flag: "wx", flush: swap.flush ?? false, ...privateFile });
    await swap.share?.(join(staged, id), staged);
    await takeTurn(staged, turn, swap);
    if (!(await swap.isUnchanged())) return false;
    if (body !== undefined) return await moved(entry, path, gone);
    return (await moved(path, join(entry, "deleted"), gone)) || !(await unless(gone, lstat(path)));
  } finally {
    await rm(staged, { recursive: true, force: true });
    // The turn may be another user's by now.
    await unless([...gone, "EACCES"], rm(entry, { recursive: true }));
    await unless([...gone, ...notEmpty, "EPERM"], rmdir(turn));
  }
}

/** A folder can be renamed onto another only while that is empty. */
async function takeTurn(staged: string, turn: string, { clock, signal }: Swap): Promise<void> {
  let seen = { writer: "", sinceMs: 0 };
  // EPERM: it is another user's, in a sticky folder.
  for (let tries = 1; !(await moved(staged, turn, [...notEmpty, "ENOTDIR", "EPERM"])); tries += 1) {
    if (tries === maxTries)
      throw new ExpectedError(`${turn} is not going away; delete it when firedrill is not running`);
    const found = await unless(gone, lstat(turn));
    const writer = `${found?.ino} ${found?.ctimeMs}`;
    if (writer !== seen.writer) seen = { writer, sinceMs: clock.now() };
    if (found) await endIfOverdue(turn, found, clock.now() - seen.sinceMs);
    await clock.sleep(retryMs, signal);
  }
}

async function endIfOverdue(turn: string, found: Stats, heldMs: number): Promise<void> {
  if (heldMs <= (found.isDirectory() ? maxTurnMs : maxFileTurnMs)) return;
  if (!found.isDirectory()) return unless([...gone, "EISDIR"], unlink(turn));
  for (const name of (await unless(gone, readdir(turn))) ?? [])
    if (/^[0-9a-f-]{36}$/.test(name)) await unless([...gone, ...notEmpty], rm(join(turn, name), { recursive: true }));
}

export async function moved(from: string, to: string, refusals: readonly string[]): Promise<boolean> {
  const moving = rename(from, to).then(() => true);
  return (await unless(refusals, moving)) ?? false;
}

/** The result of a call; undefined if it fails with one of these codes. */
export function unless<T>(codes: readonly string[], call: Promise<T>): Promise<T | undefined> {
  return ignoreError((error) => hasCode(error, ...codes), call);
}
