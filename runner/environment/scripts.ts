import { createHash } from 'node:crypto';
import { isAbsolute, resolve } from 'node:path';
import { FileRefused, readWhole } from '../../scenarios/read-file.ts';

const programLimitBytes = 256 * 1024 * 1024;
const scriptLimitBytes = 1024 * 1024;
const scriptEnding = /\.(?:(?:ba|z)?sh|py|rb|pl|[cm]?[jt]s)$/;

/**
 * The SHA-256 of the files that belong to a command: its program and any script arguments, if they are given as relative paths. Other files are
 * either data, which may change at any time, or part of the machine.
 *
 * @param words as they are written
 * @param from the base folders for the program's path and for its arguments' paths
 */
export async function scriptDigests([program = '', ...args]: readonly string[], from: { readonly program: string; readonly args: string }): Promise<(string | null)[]> {
  const own = program.includes('/') ? await relativeFile(program, from.program, programLimitBytes) : undefined;
  const scripts = args.map(async (word) => {
    const bytes = await relativeFile(word, from.args, scriptLimitBytes);
    return scriptEnding.test(word) || bytes?.toString('latin1', 0, 2) === '#!' ? bytes : undefined;
  });
  return [own, ...(await Promise.all(scripts))].map((bytes) => (bytes ? createHash('sha256').update(bytes).digest('hex') : null));
}

async function relativeFile(path: string, folder: string, limitBytes: number): Promise<Buffer | undefined> {
  try {
    return isAbsolute(path) ? undefined : await readWhole(resolve(folder, path), limitBytes);
  } catch (error) {
    if (error instanceof FileRefused) return undefined;
    throw error;
  }
}
