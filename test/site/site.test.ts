import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, globSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname, join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { launchBrowser } from "../e2e/browser.ts";
import { manualTasks } from "../manual-tasks.ts";
import { root, textAt } from "../scratch.ts";

const dist = join(root, "site/dist");
/** GitHub Pages serves a project's site below its name. */
const base = "/firedrill/";
const types: Readonly<Record<string, string>> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
};

/** The file that a static host would serve at this address. */
function fileAt({ pathname }: URL): string | undefined {
  const file = join(dist, decodeURIComponent(pathname.slice(base.length)), pathname.endsWith("/") ? "index.html" : "");
  return pathname.startsWith(base) && existsSync(file) ? file : undefined;
}

describe("the manual's site", function () {
  this.timeout("10m");

  const server = createServer((request, response) => {
    const file = fileAt(new URL(request.url!, "http://site"));
    if (file === undefined) response.writeHead(404).end();
    else response.writeHead(200, { "content-type": types[extname(file)] ?? "text/plain" }).end(readFileSync(file));
  });
  let browser: Browser;
  let home: string;
  let pages: string[];

  before(async () => {
    const env = { ...process.env, SITE_BASE: base };
    execFileSync(process.execPath, ["scripts/site.ts"], { cwd: root, env, stdio: "pipe" });
    pages = globSync("**/*.html", { cwd: dist });
    await once(server.listen(0, "127.0.0.1"), "listening");
    home = `http://127.0.0.1:${(server.address() as AddressInfo).port}${base}`;
    browser = await launchBrowser();
  });

  after(async () => {
    await browser.close();
    server.close();
  });

  it("has every page of the manual", () => {
    const written = globSync("{start,how-to,reference,background}/*.md", { cwd: join(root, "docs") });
    assert.deepEqual(
      written.filter((page) => !pages.includes(page.replace(/md$/, "html"))),
      [],
    );
  });

  it("has no broken link, picture or anchor, and loads nothing from other hosts", () => {
    const broken = pages.flatMap((page) =>
      [...textAt(dist, page).matchAll(/<(a|img|script|link) [^>]*?(?:href|src)="([^"]+)"/g)].flatMap(([, tag, to]) => {
        const url = new URL(to!, home + page);
        if (url.protocol === "data:" || (tag === "a" && !url.href.startsWith(new URL(home).origin))) return [];
        const file = fileAt(url);
        const anchor = decodeURIComponent(url.hash.slice(1));
        return file && (anchor === "" || readFileSync(file, "utf8").includes(`id="${anchor}"`)) ? [] : `${page}: ${to}`;
      }),
    );
    assert.deepEqual(broken, []);
  });

  async function open(width: number, path = ""): Promise<Page> {
    const page = await browser.newPage({ viewport: { width, height: 844 } });
    await page.goto(home + path, { waitUntil: "networkidle" });
    return page;
  }

  for (const width of [1280, 390])
    it(`finds each task with its search, at ${width} px`, async () => {
      const page = await open(width);
      await page.locator(".rp-search-button:visible, .rp-search-button--mobile:visible").click();
      for (const [words, topic] of Object.entries(manualTasks)) {
        const [input, results] = [page.getByLabel("SearchPanelInput"), page.locator(".rp-suggest-item a")];
        await input.fill("");
        await results.first().waitFor({ state: "detached" });
        await input.fill(words);
        await results.first().waitFor();
        const links = await Promise.all((await results.all()).map((link) => link.getAttribute("href")));
        const found = [...new Set(links.map((link) => link!.slice(base.length).replace(/\.html.*|#.*/, "")))];
        assert.ok(found.slice(0, 3).includes(topic), `“${words}” finds ${found.join(", ")}`);
      }
      await page.close();
    });

  it("fits every page into 390 px", async () => {
    const context = await browser.newContext({ viewport: { width: 390, height: 844 } });
    // The pages are rendered beforehand, so they have their layout without their scripts.
    await context.route("**/*.js", (route) => route.abort());
    const page = await context.newPage();
    const tooWide = [];
    for (const path of pages) {
      await page.goto(home + path);
      if ((await page.evaluate<number>("document.documentElement.scrollWidth")) > 390) tooWide.push(path);
    }
    assert.deepEqual(tooWide, []);
  });
});
