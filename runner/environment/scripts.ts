import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { open, stat } from "node:fs/promises";
import { isAbsolute, resolve } from "node:path";
import { FileRefused, readWhole } from "../../scenarios/read-file.ts";

const limitBytes = 256 * 1024 * 1024;
const scriptEnding = /\.(?:(?:ba|z)?sh|py|rb|pl|[cm]?[jt]s)$/;

/** A file's SHA-256, or why an existing one has none; null for a word that names no script. */
export type ScriptDigest = string | { readonly unhashed: string } | null;

/**
 * The digests of the files that belong to a command: its program and any script arguments, if they are given as
 * relative paths. Other files are either data, which may change at any time, or part of the machine. A file that can't
 * be hashed is no error here, as it must not block an undo.
 *
 * @param words as they are written
 * @param from the base folders for the program's path and for its arguments' paths
 */
export async function scriptDigests(
  [program = "", ...args]: readonly string[],
  from: { readonly program: string; readonly args: string },
): Promise<ScriptDigest[]> {
  const own = program.includes("/") && !isAbsolute(program) ? await digestOf(program, from.program) : null;
  const scripts = args.map(async (word) =>
    !isAbsolute(word) && (scriptEnding.test(word) || (await hasShebang(resolve(from.args, word))))
      ? digestOf(word, from.args)
      : null,
  );
  return [own, ...(await Promise.all(scripts))];
}

/** Why nobody can approve or agree to a command with these scripts, one line for each that can't be hashed. */
export function unhashedAmong(digests: readonly ScriptDigest[]): string[] {
  return [...new Set(digests.flatMap((one) => (one === null || typeof one === "string" ? [] : one.unhashed)))];
}

async function digestOf(word: string, folder: string): Promise<ScriptDigest> {
  const path = resolve(folder, word);
  const found = await stat(path).catch(asMissing);
  if (!found || found.isDirectory()) return null;
  try {
    return createHash("sha256")
      .update(await readWhole(path, limitBytes))
      .digest("hex");
  } catch (error) {
    if (error instanceof FileRefused)
      return { unhashed: `${word} can't be hashed, so changes to it would go unnoticed: it ${error.message}` };
    throw error;
  }
}

async function hasShebang(path: string): Promise<boolean> {
  if (!(await stat(path).catch(asMissing))?.isFile()) return false;
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(asMissing);
  try {
    return (await file?.read(Buffer.alloc(2), 0, 2, 0))?.buffer.toString("latin1") === "#!";
  } finally {
    await file?.close();
  }
}

/** Most words of a command are not paths at all. */
function asMissing(error: unknown): undefined {
  if (error instanceof Error && "code" in error) return undefined;
  throw error;
}
