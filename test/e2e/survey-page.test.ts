import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { gatePage } from "../../reports/gate/page.ts";
import { surveyPage } from "../../reports/survey/page.ts";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { hostileTexts } from "../reports/any-run.ts";
import { largeSurvey, preStopFix, smallSurvey, surveyFullOf } from "../reports/survey/sample.ts";
import { mixedGate } from "../runner/campaigns/gate/sample-gate.ts";
import { put, tempFolder } from "../scratch.ts";
import { launchBrowser } from "./browser.ts";

describe("the page of a survey or a gate in a real browser", () => {
  let browser: Browser;
  let page: Page;
  const complaints: string[] = [];

  before(async () => {
    browser = await launchBrowser();
    page = await browser.newPage({ permissions: ["clipboard-read", "clipboard-write"] });
    page.on("console", (message) => complaints.push(message.text()));
    page.on("pageerror", (error) => complaints.push(error.message));
    page.on("request", (request) => request.isNavigationRequest() || complaints.push(request.url()));
  });
  afterEach(() => assert.deepEqual(complaints.splice(0), []));
  after(() => browser?.close());

  async function open(result: SurveyResult, width = 1280): Promise<string> {
    const folder = tempFolder();
    await page.setViewportSize({ width, height: 900 });
    await page.goto(pathToFileURL(put(folder, "survey.html", surveyPage(result))).href);
    return folder;
  }

  const shown = (selector: string): Promise<string[]> => page.locator(`${selector}:visible`).allTextContents();

  it("searches, filters what broke, and opens a cell's report, all by keyboard", async () => {
    put(await open(smallSurvey), "runs/reviews-rollout/report.html", "<title>its report</title>");
    await page.keyboard.type("/prestop");
    assert.deepEqual(await shown(".grid th > :first-child"), ["checkout"]);
    assert.equal((await shown(".finding")).length, 1);
    for (const key of ["Escape", "Tab", "Space"]) await page.keyboard.press(key);
    assert.deepEqual(await shown(".grid th > :first-child"), ["checkout", "reviews"]);
    await page.locator(".grid a.outcome").first().focus();
    for (const key of ["ArrowRight", "ArrowDown", "Enter"]) await page.keyboard.press(key);
    await page.waitForURL(/report\.html$/);
    assert.equal(await page.title(), "its report");
  });

  it("searches a gate's 60 drills and their times, opens a retried run, and fits a phone", async () => {
    const folder = tempFolder();
    put(folder, "spoiled/report.html", "<title>its report</title>");
    await page.setViewportSize({ width: 360, height: 900 });
    await page.goto(pathToFileURL(put(folder, "gate/report.html", gatePage(mixedGate(60)))).href);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 360);
    const names = ":is(.grid tbody th > :first-child, .times b)";
    await page.getByLabel("only broken").check();
    assert.deepEqual(await shown(names), ["ledger", "ledger"]);
    assert.equal((await shown(".times circle")).length, 20);
    await page.getByLabel("only broken").uncheck();
    await page.keyboard.type("/PAYM");
    assert.deepEqual(await shown(names), ["payments", "payments"]);
    await page.getByRole("link", { name: "↻ 3" }).click();
    await page.waitForURL(/spoiled/);
    assert.equal(await page.title(), "its report");
  });

  it("lists a survey's retries", async () => {
    await open({ ...smallSurvey, retried: [{ cell: "checkout/rollout", run: "spoiled", why: "No data." }] });
    await page.getByText("1 retry because firedrill itself stalled: checkout/rollout").waitFor();
    assert.equal(await page.getByRole("link", { name: "↻" }).getAttribute("href"), "../spoiled/report.html");
  });

  it("copies a fix as it stands", async () => {
    await open(smallSurvey);
    await page.locator(".copy").first().click();
    await page.getByRole("button", { name: "copied" }).waitFor();
    assert.equal(await page.evaluate("navigator.clipboard.readText()"), preStopFix("checkout"));
  });

  it("leads from one of 300 services to its fix and its dependencies", async () => {
    await open(largeSurvey());
    assert.deepEqual(await shown(".neighbourhood h3"), ["auth-api"]);
    const row = page.locator(".grid tr[data-search^='cart-api']");
    await row.locator("th a").click();
    await page.getByText(preStopFix("cart-api")).waitFor();
    await row.locator(".chip a").first().click();
    assert.deepEqual(await shown(".neighbourhood h3"), ["cart-api"]);
    assert.match(
      (await shown(".side.to"))[0]!,
      /auth-api.*slowest request: 310\sms · recovered: by itself · new pod starts: yes/,
    );
  });

  it("fits a phone, also with long and hostile names", async () => {
    for (const result of [largeSurvey(30), surveyFullOf("x".repeat(200)), surveyFullOf(hostileTexts.join(""))]) {
      await open(result, 360);
      assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 360);
    }
  });

  it("has no serious axe-core findings, light or dark", async () => {
    await open(smallSurvey);
    await page.locator(".graph a", { hasText: "payments" }).click();
    await page.evaluate(await readFile(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
    for (const colorScheme of ["light", "dark"] as const) {
      await page.emulateMedia({ colorScheme });
      const found = await page.evaluate(`axe.run(document, { resultTypes: ['violations'] }).then(({ violations }) =>
        violations.filter(({ impact }) => impact === 'serious' || impact === 'critical').map(({ id, nodes }) => id + ': ' + nodes[0].html))`);
      assert.deepEqual(found, [], colorScheme);
    }
  });
});
