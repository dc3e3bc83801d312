import { existsSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { installation } from "../version.js";

/** A topic with both a how-to and a reference page means the how-to; `reference/<topic>` means the other. */
const folders = ["", "start/", "how-to/", "reference/", "background/"];

const aliases = new Map([
  ["manual", "README"],
  ["ci", "gate"],
  ["drills", "drill-files"],
  ["faults", "fault-behaviour"],
  ["probes", "probe-behaviour"],
]);

/** The installed copy matches this version, and needs no network. The package keeps `docs` beside `dist`. */
function pathOf(page: string): string {
  const top = installation().from === "package" ? "../.." : "..";
  return fileURLToPath(new URL(`${top}/docs/${page}.md`, import.meta.resolve("#own/cli/version.js")));
}

export function findPage(topic: string): string | undefined {
  if (!/^(?:[a-z-]+\/)?[a-z-]+$/.test(topic)) return undefined;
  return folders.map((folder) => pathOf(folder + (aliases.get(topic) ?? topic))).find((path) => existsSync(path));
}

export function manualTopics(): string[] {
  const files = folders.flatMap((folder) => readdirSync(dirname(pathOf(`${folder}README`))));
  return files.map((file) => basename(file, ".md")).filter((topic) => findPage(topic));
}

/** The path of a topic's page, or else of the index. */
export function manualPath(topic: string): string {
  return findPage(topic) ?? pathOf("README");
}

/** A page's text, followed by its path; undefined if there is no such page. */
export function manualPage(topic: string): string | undefined {
  const path = findPage(topic);
  return path && `${readFileSync(path, "utf8")}\n${path}\n`;
}
