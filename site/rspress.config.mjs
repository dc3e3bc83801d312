// `npm run site` writes the pages and the sidebar, and then builds the site with this configuration.
import { readFileSync } from "node:fs";
import { join } from "node:path";

export default {
  title: "firedrill",
  description: "Chaos engineering that proves how your platform recovers",
  root: "pages",
  outDir: "dist",
  base: process.env.SITE_BASE || "/",
  // A link to a page or a heading that doesn't exist fails the build.
  markdown: { link: { checkDeadLinks: true, checkAnchors: true }, shiki: { fallbackLanguage: "text" } },
  search: { searchHooks: join(import.meta.dirname, "search-hooks.mjs") },
  llms: false,
  // Links end in .html, so that any static host can serve the site.
  route: { cleanUrls: false },
  themeConfig: {
    nav: [
      { text: "Tutorial", link: "/start/tutorial" },
      { text: "Concepts", link: "/start/concepts" },
      { text: "Drills", link: "/reference/drills" },
    ],
    sidebar: { "/": JSON.parse(readFileSync("pages/sidebar.json", "utf8")) },
  },
};
