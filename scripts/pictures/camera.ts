import { execFileSync } from "node:child_process";
import { globSync, writeFileSync } from "node:fs";
import { homedir, hostname, tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { root } from "../../test/e2e/firedrill.ts";

/** A strip of a page across its whole width, in pixels from the top of the page. */
interface Strip {
  readonly top: number;
  readonly bottom: number;
}

export interface Camera {
  open(url: string, viewport: { width: number; height: number }): Promise<Page>;
  /** Writes docs/images/<name>.png, if that picture is wanted. */
  take(name: string, page: Page, strip: Strip): Promise<void>;
}

export function cameraOf(browser: Browser, wanted: readonly string[]): Camera {
  return {
    async open(url, viewport) {
      const page = await browser.newPage({ viewport, deviceScaleFactor: 1.5, colorScheme: "light" });
      await page.goto(url);
      return page;
    },
    async take(name, page, { top, bottom }) {
      if (!wanted.includes(name)) return;
      await refusePrivateText(name, page, { top, bottom });
      const path = join("docs/images", `${name}.png`);
      const clip = { x: 0, y: top, width: page.viewportSize()!.width, height: bottom - top };
      const input = await page.screenshot({ clip, fullPage: true, animations: "disabled" });
      // A palette makes the file a third of the size, and these pages have few colours.
      const picture = execFileSync("pngquant", ["--nofs", "--strip", "-"], { input });
      writeFileSync(join(root, path), picture);
      console.log(`wrote ${path} (${Math.round(picture.length / 1_000)} kB)`);
    },
  };
}

/** The strip that the first element with this selector takes up. */
export async function stripOf(page: Page, selector: string): Promise<Strip> {
  const box = (await page.locator(selector).first().boundingBox())!;
  const top = box.y + (await page.evaluate<number>("scrollY"));
  return { top: Math.floor(top), bottom: Math.ceil(top + box.height) };
}

/** The URL of the one report that matches the pattern. */
export function reportUrl(folder: string, pattern: string): string {
  const [path] = globSync(pattern, { cwd: folder });
  if (path === undefined) throw new Error(`There is no ${pattern} in ${folder}.`);
  return pathToFileURL(join(folder, path)).href;
}

async function refusePrivateText(name: string, page: Page, { top, bottom }: Strip): Promise<void> {
  const scrolled = await page.evaluate<number>("scrollY");
  for (const text of [root, `${homedir()}/`, `${tmpdir()}/`, `${userInfo().username}@`, hostname()]) {
    for (const element of await page.getByText(text).filter({ visible: true }).all()) {
      const box = (await element.boundingBox())!;
      if (box.y + scrolled < bottom && box.y + scrolled + box.height > top)
        throw new Error(`The picture ${name} would show "${text}" of this machine: ${await element.textContent()}`);
    }
  }
}

export const terminalSize = { cols: 110, rows: 22 };

/** Opens a page that shows a terminal's screen after this output, as xterm.js draws it. */
export async function openTerminal(camera: Camera, output: string): Promise<Page> {
  const page = await camera.open("about:blank", { width: 970, height: 800 });
  const theme = { background: "#16181d", foreground: "#e3e5e8", red: "#ff7b72", green: "#56d364", yellow: "#e3b341" };
  const options = {
    ...terminalSize,
    theme,
    scrollback: 0,
    fontFamily: "DejaVu Sans Mono, monospace",
    fontSize: 14,
    lineHeight: 1.1,
  };
  const pathOf = (file: string): string => fileURLToPath(import.meta.resolve(`@xterm/xterm/${file}`));
  await page.setContent(`<body style="margin: 0; background: ${theme.background}"><main style="padding: 20px"></main>`);
  await page.addStyleTag({ path: pathOf("css/xterm.css") });
  await page.addStyleTag({ content: ".xterm .xterm-viewport { background: none }" });
  await page.addScriptTag({ path: pathOf("lib/xterm.js") });
  await page.evaluate(`new Promise((resolve) => {
    const terminal = new Terminal(${JSON.stringify(options)});
    terminal.open(document.querySelector("main"));
    terminal.write(${JSON.stringify(output)}, () => requestAnimationFrame(() => requestAnimationFrame(resolve)));
  })`);
  return page;
}
