import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { readWhole, textOrEmpty } from "./read-file.ts";

const digestsFile = "digests.json";
const privateFolder = { recursive: true, mode: 0o700 } as const;

/** Where a saved snapshot keeps a file. Files keep their places relative to each other, so a script finds its neighbours. */
export function pathInSnapshot(folder: string, original: string): string {
  return join(folder, "files", resolve(original));
}

/**
 * The configuration of a run or campaign: its environment file, drills and scripts, as they were when it first read
 * them. It is saved to a folder for the processes that it launches, and for whoever has to undo its faults.
 *
 * It can't have a file whose name a script computes. It also can't protect a running shell script that is overwritten
 * in place, because the shell may continue with the new text.
 */
export class ConfigSnapshot {
  /** The folder that it was loaded from, if any. */
  readonly loadedFrom: string | undefined;
  readonly #files = new Map<string, { readonly bytes: Buffer; readonly mode: number }>();
  readonly #digests = new Map<string, string>();

  /** @param folder a saved snapshot. It is read at once, because it may be deleted later. */
  constructor(folder?: string) {
    this.loadedFrom = folder;
    if (folder === undefined) return;
    const root = pathInSnapshot(folder, sep);
    for (const path of readdirSync(root, { recursive: true, encoding: "utf8" })) {
      const stat = statSync(join(root, path));
      if (stat.isFile()) this.#files.set(join(sep, path), { bytes: readFileSync(join(root, path)), mode: stat.mode });
    }
    const digests = join(folder, digestsFile);
    if (existsSync(digests)) this.#digests = new Map(JSON.parse(readFileSync(digests, "utf8")) as [string, string][]);
  }

  /** The recorded content of a file, or undefined if the file is not part of the snapshot. */
  get(path: string): Buffer | undefined {
    return this.#files.get(resolve(path))?.bytes;
  }

  /** Whether it has all files of the other snapshot, with the same content. */
  includes(other: ConfigSnapshot): boolean {
    return [...other.#files].every(([path, { bytes }]) => this.get(path)?.equals(bytes));
  }

  /** The recorded files that are directly in a folder. */
  filesIn(folder: string): string[] {
    return [...this.#files.keys()].filter((path) => dirname(path) === resolve(folder));
  }

  /**
   * Returns the recorded content of a file. The first call for a file reads it from disk and records it.
   * @throws FileRefused
   */
  async read(path: string, limitBytes: number): Promise<Buffer> {
    if (!this.get(path)) {
      const bytes = await readWhole(path, limitBytes);
      const mode = statSync(path, { throwIfNoEntry: false })?.mode ?? 0o600;
      // Another call may have recorded it meanwhile. The copy frees the rest of the buffer that it was read into.
      if (!this.get(path)) this.#files.set(resolve(path), { bytes: Buffer.from(bytes), mode });
    }
    return this.get(path)!;
  }

  /**
   * For code that is too large to copy, such as a plugin with its packages. The first call for a name records the digest.
   * @returns whether the digest is the recorded one
   */
  matches(name: string, digest: string): boolean {
    return this.remember(name, digest) === digest;
  }

  /** For a fact that isn't a file. Returns the value of the first call for this name. */
  remember(name: string, value: string): string {
    return this.#digests.getOrInsert(name, value);
  }

  /** Writes the files that the folder doesn't have yet. Only their owner may read them, as they may hold secrets. */
  save(folder: string): void {
    mkdirSync(pathInSnapshot(folder, sep), privateFolder);
    for (const [path, { bytes, mode }] of this.#files) {
      const copy = pathInSnapshot(folder, path);
      if (existsSync(copy)) continue;
      mkdirSync(dirname(copy), privateFolder);
      writeWhole(folder, copy, bytes, mode & 0o111 ? 0o700 : 0o600);
    }
    if (this.#digests.size > 0)
      writeWhole(folder, join(folder, digestsFile), JSON.stringify([...this.#digests]), 0o600);
  }
}

/** Another process may be loading the folder, and must not see half of a file. */
function writeWhole(folder: string, path: string, content: string | Buffer, mode: number): void {
  const temporary = join(folder, ".writing");
  writeFileSync(temporary, content, { mode });
  renameSync(temporary, path);
}

let active: ConfigSnapshot | undefined;

/** The snapshot of the run or campaign that this process is carrying out. Other commands have none. */
export function activeSnapshot(): ConfigSnapshot | undefined {
  return active;
}

/** Makes `work` read its configuration through this snapshot. Calls may be nested, but must not overlap otherwise. */
export async function withSnapshot<T>(snapshot: ConfigSnapshot, work: () => Promise<T>): Promise<T> {
  const outer = active;
  active = snapshot;
  try {
    return await work();
  } finally {
    active = outer;
  }
}

/**
 * Reads a configuration file, through the active snapshot if there is one.
 * @throws FileRefused
 */
export function readConfig(path: string, limitBytes: number): Promise<Buffer> {
  return active ? active.read(path, limitBytes) : readWhole(path, limitBytes);
}

/** {@link readConfig} as text, where a file that is missing or refused counts as empty. */
export async function configOrEmpty(path: string, limitBytes: number): Promise<string> {
  return active?.get(path)?.toString() ?? textOrEmpty(path, limitBytes);
}
