import assert from "node:assert/strict";
import type { Browser } from "playwright-core";
import { pastPages } from "../reports/sample/past-pages.ts";
import { launchBrowser } from "./browser.ts";

const width = 390;

// A table that scrolls inside its box doesn't widen the page, so each cell is checked.
const hiddenCells = `[...document.querySelectorAll('tbody td, tbody th')]
  .filter((cell) => cell.offsetWidth === 0 || cell.getBoundingClientRect().right > ${width}).map((cell) => cell.textContent)`;

describe("the pages of history on a phone", () => {
  let browser: Browser;
  before(async () => void (browser = await launchBrowser()));
  after(() => browser?.close());

  for (const [name, text] of Object.entries(pastPages)) {
    it(`show every column without scrolling: ${name}`, async () => {
      const page = await browser.newPage({ viewport: { width, height: 900 } });
      await page.setContent(text);
      await page.evaluate("document.querySelectorAll('details').forEach((details) => { details.open = true; })");
      assert.ok((await page.locator("tbody td").count()) > 0);
      assert.deepEqual(await page.evaluate(hiddenCells), []);
    });
  }
});
