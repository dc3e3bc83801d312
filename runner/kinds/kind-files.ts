import { readdirSync } from "node:fs";
import { join, sep } from "node:path";
import { fileURLToPath } from "node:url";

/** The kind that a file is, by its path from the root: `runner/faults/aws/instance-stop/instance-stop.ts`. */
export function kindAt(path: string): string | undefined {
  return /^runner\/(?:faults|probes)\/[\w-]+\/([\w-]+)\/\1\.[jt]s$/.exec(path)?.[1];
}

/** The built-in kinds, sorted by name, with their paths from the root. Loads none of them. */
export function kindFiles(room: "faults" | "probes"): { name: string; path: string }[] {
  const root = fileURLToPath(new URL(".", import.meta.resolve("#own/package.json")));
  // Without file types, Node would stat every file to find the folders.
  return readdirSync(join(root, "runner", room), { recursive: true, withFileTypes: true })
    .flatMap((file) => {
      const path = `${file.parentPath.slice(root.length).replaceAll(sep, "/")}/${file.name}`;
      const name = kindAt(path);
      return name === undefined ? [] : [{ name, path }];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
