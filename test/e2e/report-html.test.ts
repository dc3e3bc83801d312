import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { dayHtml } from "../../reports/gameday/html.ts";
import html from "../../reports/html.ts";
import { judgeDay } from "../judged.ts";
import { hostileTexts, runFullOf } from "../reports/any-run.ts";
import { sampleDay } from "../reports/gameday/sample-day.ts";
import { pastPages } from "../reports/sample/past-pages.ts";
import { nodesRun } from "../reports/sample/requests.ts";
import { sampleRuns } from "../reports/sample-runs.ts";
import { tempFolder } from "../scratch.ts";
import { launchBrowser } from "./browser.ts";

const widths = [360, 768, 1440];

// Evaluated in the page. It is a string because this project has no browser types.
const scrollsSideways = "document.documentElement.scrollWidth > document.documentElement.clientWidth";
const ground = "getComputedStyle(document.documentElement).backgroundColor";
// All buffered entries have arrived two frames later.
const layoutShift = `new Promise((done) => {
  let sum = 0;
  new PerformanceObserver((list) => { for (const entry of list.getEntries()) sum += entry.value; })
    .observe({ type: 'layout-shift', buffered: true });
  requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(() => done(sum), 0)));
})`;

// Each row of an axis is read left to right; hidden labels have no width.
const overlappingTimes = `[...document.querySelectorAll('.axis svg')].flatMap((axis) => ['text:not(.faint)', 'text.faint'].flatMap((row) => {
  const texts = [...axis.querySelectorAll(row)].map((text) => ({ text: text.textContent, box: text.getBoundingClientRect() })).filter(({ box }) => box.width > 0);
  return texts.slice(1).filter(({ box }, index) => box.left < texts[index].box.right).map(({ text }) => text);
}))`;

const unfold = (page: Page): Promise<unknown> =>
  page.evaluate("document.querySelectorAll('details').forEach((details) => { details.open = true; })");

const pages: Readonly<Record<string, string>> = {
  ...Object.fromEntries(Object.entries(sampleRuns).map(([name, run]) => [name, html.render(run)])),
  ...Object.fromEntries(hostileTexts.map((text) => [`full of ${JSON.stringify(text)}`, html.render(runFullOf(text))])),
  "several nodes": html.render(nodesRun),
  "a game day": dayHtml(judgeDay(sampleDay("/srv/platform/game-days/drills/lose-the-leader.yaml · seed 3093350482"))),
  ...pastPages,
  "long names": html.render(runFullOf("a-very-long-name-without-a-place-to-break-".repeat(12))),
};

/** The instant of the crosshair, in seconds since the first fault. */
async function pointedAtSeconds(page: Page): Promise<number> {
  const named = await page.locator("#readout-instant").textContent();
  return Number(named!.replace("−", "-").replace(/^t/, "").replace(" s", ""));
}

describe("the HTML report in a real browser", () => {
  let browser: Browser;
  /** Shared by all tests: a new page costs more than most of them. */
  let usual: Page;
  let folder: string;

  before(async () => {
    folder = tempFolder();
    await Promise.all(Object.keys(pages).map((name) => writeFile(fileOf(name), pages[name]!)));
    browser = await launchBrowser();
    usual = await browser.newPage();
  });

  const fileOf = (name: string): string => join(folder, `${Object.keys(pages).indexOf(name)}.html`);

  after(() => browser?.close());

  interface Opened {
    readonly page: Page;
    readonly complaints: readonly string[];
  }

  /** Opens a page, and records its console output and any other requests. */
  async function opened(
    name: string,
    width: number,
    colorScheme: "light" | "dark",
    { hash = "", javaScriptEnabled = true } = {},
  ): Promise<Opened> {
    const page = javaScriptEnabled ? usual : await browser.newPage({ javaScriptEnabled });
    page.removeAllListeners();
    await page.goto("about:blank");
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ media: "screen", colorScheme });
    const complaints: string[] = [];
    const address = pathToFileURL(fileOf(name)).href;
    page.on("console", (message) => complaints.push(`console ${message.type()}: ${message.text()}`));
    page.on("pageerror", (error) => complaints.push(`error: ${error.message}`));
    page.on("request", (request) => {
      if (request.url() !== address + hash && request.url() !== address) complaints.push(`request: ${request.url()}`);
    });
    await page.goto(address + hash);
    return { page, complaints };
  }

  for (const name of Object.keys(pages)) {
    it(`loads nothing, logs no error and fits the window: ${name}`, async () => {
      const { page, complaints } = await opened(name, widths[0]!, "light");
      for (const width of name in sampleRuns ? [...widths, 1001, 1100, 1200] : widths) {
        await page.setViewportSize({ width, height: 900 });
        assert.equal(await page.evaluate(scrollsSideways), false, `the page can be scrolled sideways at ${width} px`);
        if (name in sampleRuns)
          assert.deepEqual(await page.evaluate(overlappingTimes), [], `times overlap at ${width} px`);
      }
      assert.deepEqual(complaints, []);
    });
  }

  it("keeps what a game day lists in its own column", async () => {
    const { page } = await opened("a game day", 1280, "light");
    assert.deepEqual(
      await page.evaluate(
        "[...document.querySelectorAll('.slos th, .slos td')].filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.textContent)",
      ),
      [],
    );
  });

  it("has no layout shift while it loads, even if it arrives in pieces", async () => {
    // Each piece ends with a tag in the verdict's banner, whose parts are centred on each other.
    const [start, ...rest] = pages["held"]!.split(/(?=<div class="word")/);
    const tags = rest.join("").split(/(?<=<\/\w+>)/);
    const pieces = [start, ...tags.slice(0, 20), tags.slice(20).join("")];
    const server = createServer((_request, response) => {
      const slowly = Readable.from(pieces).map((piece) => sleep(40, piece));
      slowly.pipe(response.setHeader("content-type", "text/html").setHeader("connection", "close"));
    });
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    for (const width of widths) {
      await usual.setViewportSize({ width, height: 900 });
      await usual.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
      assert.equal(await usual.evaluate(layoutShift), 0);
    }
    server.close();
  });

  it("applies its style sheet, so the policy names the right hash", async () => {
    const { page } = await opened("held", 1440, "light");
    const colour = await page.evaluate("getComputedStyle(document.querySelector('.hero')).backgroundColor");
    assert.equal(colour, "rgb(11, 107, 93)");
  });

  it("follows dark mode", async () => {
    const { page } = await opened("held", 768, "light");
    assert.equal(await page.evaluate(ground), "rgb(244, 245, 247)");
    await page.emulateMedia({ colorScheme: "dark" });
    assert.equal(await page.evaluate(ground), "rgb(13, 17, 23)");
  });

  it("shows the verdict without scrolling, on every width", async () => {
    const { page } = await opened("broken", widths[0]!, "light");
    for (const width of widths) {
      await page.setViewportSize({ width, height: 900 });
      const box = await page.getByRole("heading", { name: "Verdict: broken" }).boundingBox();
      assert.ok(box && box.y + box.height < 900, `the verdict ends at ${box && box.y + box.height} px`);
    }
  });

  it("switches to the close-ups by keyboard", async () => {
    const { page } = await opened("held", 1440, "light");
    const shown = (): Promise<string[]> =>
      page
        .locator(".view")
        .evaluateAll((views) => views.filter((view) => view.checkVisibility()).map((view) => view.className));
    assert.deepEqual(await shown(), ["view view-0"]);
    await page.getByLabel("whole run").focus();
    await page.keyboard.press("ArrowRight");
    assert.deepEqual(await shown(), ["view view-1"]);
  });

  it("has headings, tables and charts that a screen reader can read", async () => {
    const { page } = await opened("held", 1440, "light");
    assert.equal(await page.getByRole("heading", { level: 1 }).count(), 1);
    for (const title of [
      "Verdict: held",
      "SLOs",
      "What happened",
      "Recovery of each target",
      "Faults",
      "Run it again",
    ]) {
      assert.equal(await page.getByRole("heading", { name: title, exact: true }).count(), 1, title);
    }
    const unnamed = await page
      .locator("svg:not([aria-hidden]):not(svg svg)")
      .evaluateAll((charts) => charts.filter((chart) => !chart.getAttribute("aria-label")).length);
    assert.equal(unnamed, 0);
    assert.ok((await page.getByRole("row", { name: /leader elected/ }).count()) > 0);

    const label = await page
      .getByRole("img", { name: /^writes: / })
      .first()
      .getAttribute("aria-label");
    assert.equal(label, "writes: 1109 good, 62 bad, 1 unknown; 2 outages, the longest 1.24 s ± 0.02 s");
  });

  it("describes its request chart in words", async () => {
    const { page } = await opened("requests", 1440, "light");
    const labelOf = (named: RegExp): Promise<string | null> =>
      page.getByRole("img", { name: named }).first().getAttribute("aria-label");
    assert.match(
      (await labelOf(/^pay requests: /))!,
      /^pay requests: 1340 due, 50 a second at most; 1191 answered, 187 failed; the fewest 0 of 10 around t\+0\.\d+ s$/,
    );
    assert.match(
      (await labelOf(/^pay failures: /))!,
      /^pay failures: 65 × refused, 12 × reset, 53 × timeout, .*; up to 100% of the requests$/,
    );
    assert.match(
      (await labelOf(/^pay latency: /))!,
      /^pay latency: p50 usually [\d.]+ ms, .*; limit p50 ≤ 10 ms; limit p99 ≤ 250 ms; limit max ≤ 1 s$/,
    );
  });

  it("has no serious axe-core findings, light or dark, fully expanded", async () => {
    const axe = await readFile(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
    for (const [name, scheme] of [
      ["held", "light"],
      ["requests", "dark"],
      ["aborted", "dark"],
    ] as const) {
      const { page } = await opened(name, 1440, scheme);
      await unfold(page);
      await page.keyboard.press("ArrowRight");
      await page.evaluate(axe);
      const found = await page.evaluate(`axe.run(document, { resultTypes: ['violations'] }).then(({ violations }) =>
        violations.filter(({ impact }) => impact === 'serious' || impact === 'critical').map(({ id, nodes }) => id + ': ' + nodes.map(({ html }) => html.slice(0, 200)).slice(0, 3).join(' ')))`);
      assert.deepEqual(found, [], `${name}, ${scheme}`);
    }
  });

  it("moves the crosshair by keyboard, and announces the instant and its values", async () => {
    const { page } = await opened("held", 1440, "light", { hash: "#t=1.1" });
    assert.equal(await page.locator("#readout-instant").textContent(), "t+1.100 s");
    assert.equal(await page.locator("#readout-utc").textContent(), "10:21:39.612 UTC");
    assert.match(
      await page.locator("#readout-values").innerText(),
      /writes\s+bad: etcdserver: request timed out\s[^]*members\s+peer-0, .*: good · peer-1, .*: bad: connection refused/,
    );
    await page.keyboard.press("ArrowRight");
    const near = await pointedAtSeconds(page);
    assert.ok(near > 1.1 && near < 1.2, String(near));
    await page.keyboard.press("Shift+ArrowLeft");
    assert.ok((await pointedAtSeconds(page)) < 1);
    assert.match((await page.locator("#spoken").textContent())!, /^t\+0\.\d{3} s, 10:21:39\.\d{3} UTC\. phase /);
    await page.keyboard.press("Escape");
    assert.equal(await page.locator("#readout").isVisible(), false);
  });

  it("zooms by keys, buttons and dragging, and back to the whole run", async () => {
    const { page, complaints } = await opened("held", 1440, "light");
    const shown = async (): Promise<string> => (await page.locator("#shown").textContent())!;
    const whole = await shown();
    assert.match(whole, /^the whole run, /);
    await page.keyboard.press("+");
    assert.match(await shown(), /^t\+?.* to t\+/);
    await page.keyboard.press("0");
    assert.equal(await shown(), whole);
    await page.getByRole("button", { name: "zoom in" }).click();
    assert.notEqual(await shown(), whole);
    await page.getByRole("button", { name: "whole run" }).click();
    assert.equal(await shown(), whole);
    await page.locator("#timeline").scrollIntoViewIfNeeded();
    const box = (await page.locator(".view-0 .lane-chart").nth(1).boundingBox())!;
    await page.mouse.move(box.x + box.width * 0.2, box.y + 10);
    await page.mouse.down();
    await page.mouse.move(box.x + box.width * 0.3, box.y + 10, { steps: 3 });
    await page.mouse.up();
    assert.match(await shown(), /^t−0\.5\d+ s to t\+1\.8\d+ s, 2\.3\d s$/);
    // The block of the outage of writes is as wide on the screen as it lasted.
    const outage = (await page.locator('.view:visible svg[aria-label^="writes: "] rect.bad').first().boundingBox())!;
    assert.ok(Math.abs(outage.width / box.width - 1.242 / 2.345) < 0.02, `${outage.width} of ${box.width}`);
    assert.deepEqual(complaints, []);
  });

  it("shows an outage's full length at any zoom, and returns to the chosen view", async () => {
    const { page, complaints } = await opened("held", 1440, "light");
    const lengths = page.locator('.view:visible text[data-from][visibility="visible"]');
    const whole = await lengths.allTextContents();
    for (const [fromS, toS, says] of [
      [0.5, 3, "t+0.500 s to t+3.000 s"],
      [-1, 1, "t−1.000 s to t+1.000 s"],
      [5, 5.3, "t+5.000 s to t+5.300 s"],
    ]) {
      await page.evaluate(`location.hash = 't=${fromS},${toS}'`);
      await page.locator("#shown", { hasText: `${says}` }).waitFor();
      const cut = await lengths.evaluateAll((texts) =>
        texts
          .filter((text) => {
            const [own, view] = [text, text.closest(".lane-chart")!].map((one) => one.getBoundingClientRect());
            return own!.left < view!.left - 1 || own!.right > view!.right + 1;
          })
          .map((text) => text.textContent),
      );
      assert.deepEqual(cut, [], `from ${fromS} s to ${toS} s`);
      assert.ok((await lengths.count()) > 0);
    }
    await page.getByText("whole run", { exact: false }).and(page.locator("label")).click();
    assert.match((await page.locator("#shown").textContent())!, /^the whole run, /);
    assert.deepEqual(await lengths.allTextContents(), whole);
    assert.deepEqual(complaints, []);
  });

  it("jumps to a linked instant, and puts a clicked one in the URL", async () => {
    const { page } = await opened("held", 1440, "light", { hash: "#t=4.9" });
    assert.ok((await page.locator("#timeline").boundingBox())!.y < 100);
    assert.match((await page.locator("#shown").textContent())!, /^t\+2\.\d+ s to t\+6\.\d+ s/);
    const line = (await page.locator(".lanes .crosshair:visible").boundingBox())!;
    const chart = (await page.locator(".view:visible .lane-chart").nth(1).boundingBox())!;
    assert.ok(Math.abs(line.x - (chart.x + chart.width / 2)) < 3, `${line.x}`);
    await page.mouse.click(chart.x + chart.width * 0.25, chart.y + 10);
    assert.match(await page.evaluate<string>("location.hash"), /^#t=3\.\d+$/);
  });

  it("expands each node's requests on a click, without selecting an instant", async () => {
    const { page } = await opened("several nodes", 1280, "light");
    const before = page.url();
    await page.locator("details.single > summary").first().click();
    assert.equal(await page.locator("details.single").first().getAttribute("open"), "");
    assert.equal(page.url(), before);
  });

  it("has one crosshair for the charts and the waterfalls", async () => {
    const { page, complaints } = await opened("held", 1440, "light", { hash: "#t=3" });
    const lines = page.locator(".recoveries .crosshair:visible");
    const tables = page.locator(".recovery");
    assert.equal(await lines.count(), await tables.count());
    const scale = (await page.locator(".recovery thead svg").first().boundingBox())!;
    const [fromMs, toMs] = (
      await Promise.all(["from", "to"].map((end) => tables.first().getAttribute(`data-${end}`)))
    ).map(Number) as [number, number];
    const place = (ms: number): number => scale.x + ((ms - fromMs) / (toMs - fromMs)) * scale.width;
    assert.ok(Math.abs((await lines.first().boundingBox())!.x - place(3_000)) < 3);
    await page.locator(".recovery").first().scrollIntoViewIfNeeded();
    const row = (await page.locator(".recovery tbody td.chart").first().boundingBox())!;
    const now = (await page.locator(".recovery thead svg").first().boundingBox())!;
    await page.mouse.move(now.x + now.width * 0.5, row.y + 5);
    const instant = (await pointedAtSeconds(page)) * 1_000;
    assert.ok(Math.abs(instant - (fromMs + toMs) / 2) < (toMs - fromMs) / 100, `${instant}`);
    assert.deepEqual(complaints, []);
  });

  it("finds events by keyboard and by kind, and jumps to their instant", async () => {
    const { page } = await opened("held", 1440, "light");
    await page.keyboard.press("/");
    assert.equal(await page.evaluate("document.activeElement.id"), "search");
    const rows = page.locator("#event-list tbody tr:visible");
    const all = await rows.count();
    await page.keyboard.type("INJECTED zone");
    assert.ok((await rows.count()) > 0 && (await rows.count()) < all);
    assert.match(await rows.last().innerText(), /zone injected: instance-terminate on peer-1/);
    assert.match((await page.locator("#found").textContent())!, new RegExp(`^\\d of ${all}$`));
    await page.keyboard.press("Escape");
    await page.locator("#event-kind").selectOption("outage");
    assert.ok(
      (await page.locator("#event-list tbody tr:visible td:nth-child(3)").allTextContents()).every(
        (kind) => kind === "outage",
      ),
    );
    await page.locator("#event-list tbody tr:visible a").first().click();
    // The page follows a link on "hashchange", which may come after the click has returned.
    await page.locator(".lanes .crosshair:visible").waitFor();
    assert.equal(await page.locator(".lanes .crosshair:visible").count(), 1);
  });

  it("lists its shortcuts, and lets single keys be switched off", async () => {
    const { page } = await opened("held", 768, "dark");
    await page.keyboard.press("?");
    assert.equal(await page.getByRole("dialog", { name: "Keys" }).isVisible(), true);
    await page.getByLabel("enable single-key shortcuts").uncheck();
    await page.keyboard.press("Escape");
    const before = await page.locator("#shown").textContent();
    await page.keyboard.press("+");
    assert.equal(await page.locator("#shown").textContent(), before);
  });

  it("opens the details of a target that a link names", async () => {
    const { page } = await opened("held", 1440, "light", { hash: "#target-peer-4" });
    const target = page.locator("#target-peer-4");
    assert.equal(await target.getByRole("table", { name: "" }).nth(1).isVisible(), true);
    assert.match(await target.innerText(), /not before\s+not after/);
  });

  it("is readable without JavaScript, and then shows no dead buttons", async () => {
    const { page, complaints } = await opened("held", 1440, "light", { javaScriptEnabled: false });
    assert.equal(await page.locator("button:visible, #search:visible, #readout:visible").count(), 0);
    assert.ok((await page.locator(".lane-chart:visible").count()) > 20);
    for (const summary of ["the charts as tables", "details of peer-1", /^\d+ events/]) {
      const details = page
        .locator("details")
        .filter({ has: page.getByText(summary) })
        .first();
      await details.locator("summary").first().click();
      assert.ok((await details.getByRole("row").count()) > 5, String(summary));
      assert.ok(await details.getByRole("row").nth(3).isVisible());
    }
    await page.getByText("first moments").click();
    assert.equal(await page.locator(".view-2").isVisible(), true);
    assert.deepEqual(complaints, []);
  });

  it("prints whole charts, and no screen-only controls", async () => {
    const { page } = await opened("held", 700, "light", { hash: "#t=1.1" });
    await page.emulateMedia({ media: "print" });
    const cut = await page.locator(".lane-chart:visible, .recovery svg:visible").evaluateAll(
      (charts) =>
        charts.filter((chart) => {
          const { left, right } = chart.getBoundingClientRect();
          return left < 0 || right > 701;
        }).length,
    );
    assert.equal(cut, 0);
    assert.equal(
      await page
        .locator(".tools:visible, .search:visible, .readout:visible, .crosshair:visible, dialog:visible")
        .count(),
      0,
    );
  });

  it("prints, in light colours and with its content", async () => {
    const { page } = await opened("held", 1440, "dark");
    await page.emulateMedia({ media: "print", colorScheme: "dark" });
    assert.equal(await page.evaluate(ground), "rgb(255, 255, 255)");
    assert.equal(await page.evaluate(scrollsSideways), false);
    assert.match(await page.locator("body").innerText(), /firedrill run etcd-zone-plus-one/);
    const pdf = await page.pdf({ format: "A4" });
    assert.ok(pdf.byteLength > 20_000, `${pdf.byteLength} bytes`);
  });
});
