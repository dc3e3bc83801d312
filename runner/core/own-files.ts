import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
  type Stats,
} from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { hasCode } from "./errors.ts";
import { hashOf } from "./hash.ts";
import { ownFolder } from "./own-folder.js";

/**
 * A run's files are for their owner only, whatever the umask: pass these whenever creating a file or folder. An
 * existing one keeps its mode.
 */
export const privateFile = { mode: 0o600 } as const;
export const privateFolder = { recursive: true, mode: 0o700 } as const;
export const privateScript = { mode: 0o700 } as const;

/** Flags for `open` that append to a file or create it, and fail on a symlink. */
export const appendHere = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | (constants.O_NOFOLLOW ?? 0);

type Content = string | Iterable<string | Uint8Array>;

/**
 * Writes a temporary file and renames it: readers never see a partial file, and a symlink is replaced, not followed.
 */
export function replaceFile(path: string, content: Content, { mode }: { readonly mode: number } = privateFile): void {
  const { randomBytes } = process.getBuiltinModule("node:crypto");
  const beside = join(dirname(path), `.${basename(path).slice(0, 100)}.${randomBytes(6).toString("hex")}`);
  try {
    writeInto(openSync(beside, "wx", mode), content);
    renameSync(beside, path);
  } catch (error) {
    if (existsSync(beside)) rmSync(beside);
    // The temporary name would mean nothing to the reader.
    if (error instanceof Error) error.message = error.message.replace(` -> '${path}'`, "").replace(beside, () => path);
    throw error;
  }
}

/**
 * The same for a path that the user named. What they or root put there is intentional: a pipe or device, such as
 * `/dev/stdout`, is written to, and a file keeps its mode. Other symlinks are replaced, since those from a checkout
 * also belong to the user.
 */
export function writeNamedFile(
  path: string,
  content: Content,
  { mode }: { readonly mode: number } = privateFile,
): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  const isMeant =
    found !== undefined &&
    (!found.isSymbolicLink() || /^\/(?:dev|proc)\//.test(resolve(path))) &&
    (!process.getuid || [0, process.getuid()].includes(found.uid));
  if (isMeant && !found.isFile()) return writeInto(openSync(path, "w", mode), content);
  // It may have to be written twice.
  const parts = found && typeof content !== "string" ? [...content] : content;
  try {
    replaceFile(path, parts, isMeant ? { mode: found.mode & 0o777 } : { mode });
  } catch (error) {
    // The file is bind-mounted, or in a folder that isn't writable.
    if (!found?.isFile() || !hasCode(error, "EBUSY", "EACCES", "EROFS")) throw error;
    writeInto(openSync(path, appendHere | constants.O_TRUNC, mode), parts);
  }
}

function writeInto(file: number, content: Content): void {
  try {
    for (const part of typeof content === "string" ? [content] : content) writeFileSync(file, part);
  } finally {
    closeSync(file);
  }
}

export interface NotOurs {
  /** As in `/tmp/x belongs to another user (uid 1000)`. */
  readonly why: string;
  /** Milliseconds since 1970. */
  readonly changedMs: number;
}

/** Undefined if a path can be trusted: it is this user's own file, or doesn't exist. Symlinks are not followed. */
export function notOurs(path: string): NotOurs | undefined {
  const found = lstatSync(path, { throwIfNoEntry: false });
  const why = found && whyNotOurs(found);
  return why === undefined ? undefined : { why, changedMs: found!.mtimeMs };
}

/** Reads a file in a folder that others can write to; undefined if it is missing or not this user's own. */
export function readOwn(path: string): Promise<string | undefined> {
  return readPlain(path, (found) => whyNotOurs(found) === undefined);
}

/** The same for any owner: undefined if it is missing, a symlink, not a regular file, or not readable. */
export async function readPlain(
  path: string,
  isWanted = (found: Stats) => found.isFile(),
): Promise<string | undefined> {
  let file: FileHandle;
  try {
    // Don't follow a symlink, or block on a pipe without a writer.
    file = await open(path, constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0) | (constants.O_NONBLOCK ?? 0));
  } catch (error) {
    if (hasCode(error, "ENOENT", "ELOOP", "EACCES", "EPERM", "ENXIO")) return undefined;
    throw error;
  }
  try {
    return isWanted(await file.stat()) ? await file.readFile("utf8") : undefined;
  } finally {
    await file.close();
  }
}

function whyNotOurs(found: Stats): string | undefined {
  // Windows has no uids.
  if (process.getuid && found.uid !== process.getuid()) return `belongs to another user (uid ${found.uid})`;
  if (found.isSymbolicLink()) return "is a link, and links are not followed";
  return found.isFile() ? undefined : "is not a file";
}

/** The root of the branch copy made by `--env-from`, if the path is in one. */
export function branchCopyAround(path: string): string | undefined {
  // Without a usable home, as in many CI containers, the cache is `.cache` in the runtime folder.
  return /^.*[/\\](?:firedrill|\.cache)[/\\]branches[/\\][0-9a-f]{40,64}(?=[/\\]|$)/.exec(path)?.[0];
}

/** Holds copies of what must outlive a folder of runs; undefined if this user has no state folder. */
export function copiesFolder(variables: NodeJS.ProcessEnv): string | undefined {
  const state = ownFolder("state", variables);
  return state && join(state, "runs");
}

/** Where the copy of a file or folder in a folder of runs goes. */
export function copyPathOf(original: string, variables: NodeJS.ProcessEnv): string | undefined {
  const copies = copiesFolder(variables);
  return copies && join(copies, `${hashOf(dirname(resolve(original))).slice(0, 12)}-${basename(original)}`);
}

export function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    // It is gone, read-only or somebody else's.
    return false;
  }
}
