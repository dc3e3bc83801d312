// Builds the manual's site in site/dist. If the site isn't served at the top of its host, set SITE_BASE, as in `/firedrill/`.
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { sidebarOf, sitePages } from "./site/pages.ts";

const site = join(import.meta.dirname, "../site");
const pages = join(site, "pages");

const files = sitePages();
rmSync(pages, { recursive: true, force: true });
for (const [place, content] of [...files, ["sidebar.json", JSON.stringify(sidebarOf(files))] as const]) {
  mkdirSync(dirname(join(pages, place)), { recursive: true });
  writeFileSync(join(pages, place), content);
}

const inSite = { cwd: site, stdio: "inherit" } as const;
execFileSync("npm", ["install", "--no-save", "--ignore-scripts", "--no-audit", "--prefer-offline", "--silent"], inSite);
execFileSync(process.execPath, ["node_modules/.bin/rspress", "build"], inSite);
