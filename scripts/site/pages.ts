// Arranges the manual for the site's generator. The site has every file that the manual links to, so it needs no repository.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { extname, join, posix } from "node:path";

const root = join(import.meta.dirname, "../..");
const index = "docs/README.md";
/** A link to another file of the project, outside of code. */
const localLink = /^(`{3,}).*?^\1|`[^`\n]*`|\]\((?!https?:|#)([^)#\s]+)(#[^)\s]+)?\)/gms;

const isImage = (path: string): boolean => [".png", ".svg"].includes(extname(path));

/** The manual is at the top of the site, and the project's other files are under `project/`. */
function placeOf(path: string): string {
  const place = path.startsWith("docs/") ? path.slice("docs/".length) : `project/${path}`;
  if (isImage(path)) return place;
  // The generator would take the dot of `gate.yaml` for the start of an extension.
  return path.endsWith(".md") ? place.replace(/README\.md$/, "index.md") : `${place.replaceAll(".", "-")}.md`;
}

/** The content of each file of the site, by its place. The pages are in the order in which the index leads to them. */
export function sitePages(): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>();
  const paths = new Set([index]);
  for (const path of paths) {
    const content = isImage(path) ? readFileSync(join(root, path)) : withSiteLinks(path, markdownOf(path), paths);
    files.set(placeOf(path), content);
  }
  return files;
}

/** @param linked gets the files that the page links to */
function withSiteLinks(path: string, markdown: string, linked: Set<string>): string {
  return markdown
    .replace(/^<!--.*?-->\n+/, "")
    .replaceAll(localLink, (whole, _fence, to: string | undefined, anchor: string | undefined) => {
      if (to === undefined) return whole;
      const target = posix.join(posix.dirname(path), to);
      linked.add(target);
      return `](./${posix.relative(posix.dirname(placeOf(path)), placeOf(target))}${anchor ?? ""})`;
    });
}

/** A folder becomes a list of links, and a file such as a drill or a CI template becomes a block of code. */
function markdownOf(path: string): string {
  const file = join(root, path);
  if (path.endsWith(".md")) return readFileSync(file, "utf8");
  const fence = "`".repeat(5);
  const body = statSync(file).isDirectory()
    ? readdirSync(file).map((name) => `- [${name}](${posix.basename(path)}/${name})`)
    : [fence + extname(path).slice(1), readFileSync(file, "utf8") + fence];
  return ["---", "search: false", "---", "", `# \`${path}\``, "", ...body, ""].join("\n");
}

const groups = { Start: "start/", "How-to guides": "how-to/", Reference: "reference/", Background: "background/" };

export function sidebarOf(files: ReadonlyMap<string, string | Buffer>): object[] {
  return Object.entries(groups).map(([text, folder]) => ({
    text,
    collapsed: folder !== "start/",
    items: [...files].flatMap(([place, content]) => {
      const title = place.startsWith(folder) && /^# (.+)/.exec(String(content))?.[1];
      return title ? { text: title, link: `/${place.replace(/\.md$/, "")}` } : [];
    }),
  }));
}
