import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const folders: string[] = [];
process.once("exit", () => folders.forEach((folder) => rmSync(folder, { recursive: true, force: true })));

/** A new, empty folder that is removed when the tests end. */
export function scratchFolder(): string {
  folders.push(mkdtempSync(join(tmpdir(), "firedrill-test-")));
  return folders.at(-1)!;
}
