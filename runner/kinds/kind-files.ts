import { readdirSync } from "node:fs";
import { sep } from "node:path";

/** The kind that a file is, by its path from the root: `runner/faults/aws/instance-stop/instance-stop.ts`. */
export function kindAt(path: string): string | undefined {
  return /^runner\/(?:faults|probes)\/[\w-]+\/([\w-]+)\/\1\.[jt]s$/.exec(path)?.[1];
}

/** The built-in kinds, sorted by name, with their paths from the root. Loads none of them. */
export function kindFiles(room: "faults" | "probes"): { name: string; path: string }[] {
  const folder = new URL(`runner/${room}/`, import.meta.resolve("#own/package.json"));
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .flatMap((file) => {
      const path = `runner/${room}/${file.replaceAll(sep, "/")}`;
      const name = kindAt(path);
      return name === undefined ? [] : [{ name, path }];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
