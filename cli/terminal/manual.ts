import { fileURLToPath } from "node:url";
import { installation } from "../version.js";

/** The installed copy matches this version, and needs no network. The package keeps `docs` beside `dist`. */
export function manualPath(page: string): string {
  const top = installation().from === "package" ? "../.." : "..";
  return fileURLToPath(new URL(`${top}/docs/${page}.md`, import.meta.resolve("#own/cli/version.js")));
}
