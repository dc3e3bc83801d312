import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

interface Built {
  readonly text: string;
  /** Relative to the checkout. */
  readonly inputs: readonly string[];
}

/** Returns the text of the last build in this checkout, unless one of its inputs has changed. */
export async function cached(root: string, name: string, build: () => Promise<Built>): Promise<string> {
  const file = join(root, "node_modules/.cache", `firedrill-${name}.json`);
  const timesOf = ({ inputs }: Built): number[] =>
    inputs.map((input) => statSync(join(root, input), { throwIfNoEntry: false })?.mtimeMs ?? 0);
  if (existsSync(file)) {
    const last = JSON.parse(readFileSync(file, "utf8")) as Built & { times: number[] };
    if (timesOf(last).join() === last.times.join()) return last.text;
  }
  const startedMs = Date.now();
  const built = await build();
  const times = timesOf(built);
  // The build may have missed an edit that was made while it ran.
  if (times.every((timeMs) => timeMs < startedMs)) save(file, JSON.stringify({ ...built, times }));
  return built.text;
}

function save(file: string, content: string): void {
  const partial = `${file}.${randomUUID()}`;
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(partial, content, { flush: true, mode: 0o644 });
    renameSync(partial, file);
  } catch (error) {
    // A checkout that is read-only, or someone else's, builds each time.
    if (!["EROFS", "EACCES", "EPERM", "ENOSPC"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  }
}
