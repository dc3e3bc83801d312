import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { installation } from "../version.js";

/** The installed copy matches this version, and needs no network. The package keeps `docs` beside `dist`. */
export function manualPath(page: string): string {
  const top = installation().from === "package" ? "../.." : "..";
  return fileURLToPath(new URL(`${top}/docs/${page}.md`, import.meta.resolve("#own/cli/version.js")));
}

/** A page's text, followed by its path; undefined if there is no such page. */
export function manualPage(page: string): string | undefined {
  if (!/^[a-z-]+$/.test(page)) return undefined;
  const path = manualPath(page);
  return existsSync(path) ? `${readFileSync(path, "utf8")}\n${path}\n` : undefined;
}
