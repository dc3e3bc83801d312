import { constants, existsSync, globSync } from "node:fs";
import { open, realpath, type FileHandle } from "node:fs/promises";
import { basename, dirname, extname, join, relative, resolve, sep } from "node:path";
import { nearest } from "./nearest.ts";

/** A file that can't be used. The message follows the file's name: `is a folder; give a file`. */
export class FileRefused extends Error {
  override readonly name = "FileRefused";
  /** Node's error code, such as `ENOENT`; undefined if we refused the file ourselves. */
  readonly code: string | undefined;
  constructor(message: string, options?: ErrorOptions & { code?: string | undefined }) {
    super(message, options);
    this.code = options?.code;
  }
}

const chunkBytes = 64 * 1024;

/**
 * Reads an untrusted file. Never blocks: pipes and devices, which could hang or never end, are refused unread.
 *
 * @throws FileRefused
 */
export async function* readChunks(path: string, maxChunkBytes = chunkBytes): AsyncGenerator<Buffer> {
  let file: FileHandle;
  try {
    // Without the flag, opening a named pipe blocks until there is a writer.
    file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  } catch (error) {
    throw unreadable(error);
  }
  try {
    const stat = await file.stat();
    if (stat.isDirectory()) throw new FileRefused("is a folder; give a file");
    if (!stat.isFile()) throw new FileRefused("is a pipe or a device; give a file");
    // Don't trust the reported size: files in /proc report zero, and a log may grow while it is read.
    for (let position = 0; ;) {
      const wanted = Math.max(chunkBytes, Math.min(stat.size - position, maxChunkBytes));
      // By position, as on macOS everything that opens /dev/stdin shares one offset.
      const { bytesRead, buffer } = await file.read(Buffer.alloc(wanted), 0, wanted, position);
      if (bytesRead === 0) return;
      position += bytesRead;
      yield buffer.subarray(0, bytesRead);
    }
  } catch (error) {
    throw error instanceof FileRefused ? error : unreadable(error);
  } finally {
    await file.close();
  }
}

/**
 * {@link readChunks} in one piece.
 * @throws FileRefused
 */
export async function readWhole(path: string, limitBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of readChunks(path, limitBytes)) {
    sizeBytes += chunk.length;
    if (sizeBytes > limitBytes) throw new FileRefused(`has more than ${limitBytes} bytes; give a smaller one`);
    chunks.push(chunk);
  }
  return joinChunks(chunks);
}

/** Doesn't copy a large file that was read in one piece. */
export const joinChunks = (chunks: readonly Buffer[]): Buffer =>
  chunks.length === 1 && chunks[0]!.length >= chunkBytes ? chunks[0]! : Buffer.concat(chunks);

/**
 * {@link readWhole} as text.
 * @throws FileRefused, also if it is not UTF-8
 */
export async function readText(path: string, limitBytes: number): Promise<string> {
  return textOf(await readWhole(path, limitBytes));
}

/** {@link readText}, where a file that is missing or refused counts as empty. */
export async function textOrEmpty(path: string, limitBytes: number): Promise<string> {
  try {
    return await readText(path, limitBytes);
  } catch (error) {
    if (error instanceof FileRefused) return "";
    throw error;
  }
}

/**
 * Turns each lone CR into LF: parsers don't treat it as a line break, so a comment would hide the next line.
 *
 * @throws FileRefused if it is not UTF-8
 */
export function textOf(bytes: Buffer): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes).replaceAll(/\r(?!\n)/g, "\n");
  } catch (error) {
    throw new FileRefused("is not UTF-8 text; save it as UTF-8", { cause: error });
  }
}

/**
 * Checks that no symbolic link in a path leads out of the project: the working folder for files below it, and otherwise
 * the file's own folder.
 *
 * @throws FileRefused if a link leads out; a missing file is not an error here
 */
export async function refuseWayOut(path: string): Promise<void> {
  const named = resolve(path);
  const below = (folder: string, file: string): boolean =>
    file.startsWith(folder.endsWith(sep) ? folder : `${folder}${sep}`);
  const project = below(resolve("."), named) ? resolve(".") : dirname(named);
  try {
    const [home, real] = [await realpath(project), await realpath(named)];
    if (below(home, real)) return;
  } catch (error) {
    if (error instanceof Error && "code" in error) return;
    throw error;
  }
  throw new FileRefused(
    `is a link that leads out of ${relative(".", project) || basename(project)}; give the file itself`,
  );
}

/**
 * The existing path that somebody most likely meant by one that doesn't exist.
 *
 * @param folders where else to look for a bare name
 */
export function nearestPath(path: string, ...folders: readonly string[]): string | undefined {
  const [own, name] = [dirname(path), basename(path)];
  const folder = existsSync(own) || own === path ? own : nearestPath(own);
  if (folder === undefined) return undefined;
  const paths = [...(name === path ? folders : []), folder]
    .flatMap((cwd) => globSync("*", { cwd }).map((entry) => join(cwd, entry)))
    .filter(
      (one) => resolve(one) !== resolve(path) && (extname(name) === "" || nearest(extname(name), [extname(one)])),
    );
  // A shared extension doesn't make two names alike.
  const stem = (one: string): string => basename(one).replace(/\.[a-z]+$/, "");
  const near = nearest(stem(name), paths.map(stem));
  return paths.find((one) => stem(one) === near);
}

function unreadable(error: unknown): FileRefused {
  const code = error instanceof Error && "code" in error ? String(error.code) : undefined;
  const words: Readonly<Record<string, string>> = {
    ENOENT: "no such file",
    EACCES: "no permission",
    ELOOP: "a loop of symbolic links",
    ENXIO: "it is a socket",
  };
  const why = (code !== undefined && words[code]) || (error instanceof Error ? error.message : String(error));
  return new FileRefused(`can't be read: ${code === undefined ? "" : `${code}: `}${why}`, { cause: error, code });
}
