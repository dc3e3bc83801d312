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

/** @param name a topic, or a page's path as any version has printed it, such as `docs/etcd.md` */
export function findPage(name: string): string | undefined {
  const topic = /^(?:(?:.*\/)?docs\/)?((?:[a-z-]+\/)?[a-z-]+)(?:\.md)?$/.exec(name)?.[1];
  if (topic === undefined) return undefined;
  return folders.map((folder) => pathOf(folder + (aliases.get(topic) ?? topic))).find((path) => existsSync(path));
}

/** Every page but the index. Each topic has its folder, as in `how-to/gate`. */
export function manualPages(): { readonly topic: string; readonly path: string }[] {
  return folders.slice(1).flatMap((folder) =>
    readdirSync(dirname(pathOf(`${folder}README`)))
      .filter((file) => file.endsWith(".md"))
      .map((file) => folder + basename(file, ".md"))
      .map((topic) => ({ topic, path: pathOf(topic) })),
  );
}

export function manualTopics(): string[] {
  return manualPages().map(({ topic }) => basename(topic));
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
