import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * The folder that holds a program and all the packages it imports. Package managers put those beside the program, or
 * further up, so it is the outermost one in which Node would look for them; the file system's own root is visible
 * everywhere.
 */
export function installRoot(program: string, exists: (path: string) => boolean = existsSync): string {
  let root = program;
  for (let folder = program; dirname(folder) !== folder; folder = dirname(folder)) {
    if (["node_modules", "package.json"].some((name) => exists(join(folder, name)))) root = folder;
  }
  return root;
}
