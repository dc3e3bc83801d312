import { createHash, randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { readOwn, replaceFile } from "../core/index.ts";

/** A cache of results for the runs in a folder, so that each is read once. */
export interface ReadOnce<T> {
  /** The result of `read` for a run's folder, cached while the folder is unchanged. Errors aren't cached. */
  of(run: string, read: (folder: string) => Promise<T>): Promise<T>;
  /** Saves the cache for the next process, if the folder of runs is writable. */
  keep(): Promise<void>;
}

/** Read once: this process runs the same code after its files are replaced. */
let program: string | undefined;

/** JSON has no infinity. */
const endless = "\uFDD0";

/**
 * @param out the folder of runs; `.firedrill-<what>` in it may be deleted at any time
 * @param what names the cached data, which must be plain data
 */
export async function readOnce<T>(out: string, what: string): Promise<ReadOnce<T>> {
  const runs = resolve(out);
  const path = join(runs, `.firedrill-${what}`);
  // Another version may read the same run differently, texts name the folder, and a power failure may leave half a
  // file.
  const sealOf = (text: string): string =>
    createHash("sha256")
      .update(`${(program ??= programNow())}\n${runs}\n`)
      .update(text)
      .digest("hex");
  const before = (await readOwn(path).catch(() => undefined)) ?? "";
  const text = before.slice(0, before.lastIndexOf("\n") + 1);
  const lines = text !== "" && before.slice(text.length) === sealOf(text) ? text.split("\n").filter(Boolean) : [];
  const kept = new Map(lines.map((line) => [line.slice(0, line.indexOf("\t")), line]));
  let hasNews = false;
  return {
    async of(run, read) {
      const folder = join(runs, run);
      const state = stateOf(folder);
      if (state === undefined) return read(folder);
      const name = inAscii(JSON.stringify(run));
      const start = `${name}\t${state}\t`;
      const line = kept.get(name);
      if (line?.startsWith(start)) return JSON.parse(line.slice(start.length)) as T;
      const made = await read(folder);
      const value = JSON.stringify(made, (_, one: unknown) => (one === Infinity ? endless : one)).replaceAll(
        `"${endless}"`,
        "1e999",
      );
      kept.set(name, start + inAscii(value));
      hasNews = true;
      return made;
    },
    async keep() {
      if (!hasNews) return;
      try {
        const there = new Set(await readdir(runs));
        const all = [...kept]
          .flatMap(([name, line]) => (there.has(JSON.parse(name) as string) ? [`${line}\n`] : []))
          .join("");
        replaceFile(path, all + sealOf(all));
      } catch {
        // The cache is optional: the folder may be read-only, full, or someone else's.
        return;
      }
    },
  };
}

/** Long ASCII strings take half the memory, and parse much faster. */
function inAscii(json: string): string {
  return json.replaceAll(/[\u0080-\uffff]/g, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** Changes with the journal of a run and the histories beside it; undefined where there is none. */
function stateOf(folder: string): string | undefined {
  try {
    const files = readdirSync(folder)
      .filter((file) => file.endsWith(".ndjson"))
      .map((file) => {
        const { size, mtimeMs, ctimeMs } = statSync(join(folder, file));
        return [file, size, mtimeMs, ctimeMs];
      });
    return files.length === 0 ? undefined : JSON.stringify(files);
  } catch {
    // The reader reports the error.
    return undefined;
  }
}

/** Identifies this build: the package's files are named by their content, while those of a checkout may be edited. */
function programNow(): string {
  const top = dirname(fileURLToPath(import.meta.resolve("#own/package.json")));
  const folders = import.meta.filename.endsWith(".ts") ? ["cli", "reports", "runner", "scenarios"] : ["shared"];
  try {
    return JSON.stringify(
      folders.flatMap((folder) =>
        readdirSync(join(top, folder), { recursive: true, encoding: "utf8" }).map((file) => {
          const { size, mtimeMs } = statSync(join(top, folder, file));
          return [file, size, mtimeMs];
        }),
      ),
    );
  } catch {
    // Bundled into some other program, which can't be identified: nothing is reused.
    return randomBytes(16).toString("hex");
  }
}
