// Builds the manual's site in site/dist. If the site isn't served at the top of its host, set SITE_BASE, as in `/firedrill/`.
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { manualSections } from "../cli/terminal/manual-search.ts";
import { sidebarOf, sitePages } from "./site/pages.ts";

const site = join(import.meta.dirname, "../site");
const pages = join(site, "pages");

const files = sitePages();
const data = { "sidebar.json": sidebarOf(files), "sections.json": manualSections() };
for (const [name, value] of Object.entries(data)) files.set(name, JSON.stringify(value));
rmSync(pages, { recursive: true, force: true });
for (const [place, content] of files) {
  mkdirSync(dirname(join(pages, place)), { recursive: true });
  writeFileSync(join(pages, place), content);
}

execFileSync(process.execPath, ["node_modules/.bin/rspress", "build"], { cwd: site, stdio: "inherit" });
