import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { tempFolder, put } from "../scratch.ts";
import { launchBrowser } from "./browser.ts";
import { livePage, root, startFiredrill, type Running } from "./firedrill.ts";
import { startSmallService } from "./small-service.ts";

const journal = join(root, "test/journals/node-loss.ndjson");
const run = "20260101T000000Z-node-loss-0000";
const scrollsSideways = "document.documentElement.scrollWidth > document.documentElement.clientWidth";

describe("firedrill watch --serve in a real browser", function () {
  this.timeout(300_000);
  let folder: string;
  let browser: Browser;
  let watching: Running;
  let appending: ChildProcess;
  let url: string;
  let token: string;
  const complaints: string[] = [];

  before(async () => {
    folder = tempFolder();
    mkdirSync(join(folder, run));
    const path = join(folder, run, "journal.ndjson");
    writeFileSync(path, "");
    watching = startFiredrill(["watch", "--out", folder, "--serve", "0"]);
    ({ url, token } = (await watching.says(livePage)).groups as { url: string; token: string });
    appending = spawn(process.execPath, [join(import.meta.dirname, "appending-run.ts"), journal, path, "20"], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    browser = await launchBrowser();
  });
  after(async () => {
    await browser?.close();
    appending?.kill();
    watching?.child.kill("SIGTERM");
    assert.equal((await watching?.ended)?.code, 0);
  });

  const open = async (): Promise<Page> => {
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    page.on("console", (message) => complaints.push(`console ${message.type()}: ${message.text()}`));
    page.on("pageerror", (error) => complaints.push(`error: ${error.message}`));
    page.on("request", (request) => {
      if (!request.url().startsWith(url)) complaints.push(`request: ${request.url()}`);
    });
    await page.goto(url);
    return page;
  };

  it("follows a run live: phase, faults, objectives and charts; the stop button needs the token", async () => {
    const page = await open();
    await once(appending.stdout!, "data");
    const word = page.locator("#word");
    await page.locator(".hits em").first().waitFor({ timeout: 60_000 });
    await page.locator(".lanes").waitFor({ timeout: 60_000 });
    assert.match(await word.innerText(), /^(injecting|recovering)$/);
    assert.match(await page.locator("#time").innerText(), /^\d+:\d\d$/);
    assert.equal(await page.locator("#since").innerText(), "since the first fault");
    await page.locator(".standing").first().waitFor({ timeout: 60_000 });
    await page.locator("#charts svg").nth(5).waitFor({ timeout: 60_000 });
    const fontPx = await page.evaluate<number>(
      "Number.parseFloat(getComputedStyle(document.getElementById('word')).fontSize)",
    );
    assert.ok(fontPx >= 96, `the phase is ${fontPx} px high`);
    const shots = process.env["FIREDRILL_SCREENSHOTS"];
    for (const [width, height] of [
      [1920, 1080],
      [400, 800],
    ] as const) {
      await page.setViewportSize({ width, height });
      assert.equal(await page.evaluate(scrollsSideways), false, `${width} px`);
      // Nobody scrolls a wall display, so everything must be visible, including the stop button.
      if (width === 1920)
        assert.equal(
          await page.evaluate("document.documentElement.scrollHeight > document.documentElement.clientHeight"),
          false,
        );
      for (const colorScheme of shots === undefined ? [] : (["light", "dark"] as const)) {
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: join(shots!, `watch-${width}-${colorScheme}.png`), fullPage: true });
      }
    }

    assert.deepEqual(complaints, []);
    await page.getByLabel("token from the terminal").fill("not-the-token");
    await page.getByRole("button", { name: "Stop and undo" }).click();
    const refused = page.getByText("not stopped: wrong token");
    await refused.waitFor();
    // It stays put through updates: the first is the initial state, the second is new.
    await page.evaluate(
      "new Promise((resolve) => { let heard = 0; const news = new EventSource('events'); news.addEventListener('now', () => { if (++heard === 2) { news.close(); resolve(); } }); })",
    );
    assert.equal(await refused.isVisible(), true);
    // Chromium logs every 401 itself.
    assert.match(complaints.splice(0).join("\n"), /^console error: Failed to load resource: .* 401 \(Unauthorized\)$/);
    await page.getByLabel("token from the terminal").fill(token);
    await page.getByRole("button", { name: "Stop and undo" }).click();
    // This run has no lock: it is only a growing file.
    await page.getByText(/run \S+ is not under way here/).waitFor({ timeout: 60_000 });

    appending.stdin!.write("\n");
    await word.filter({ hasText: /^held$/ }).waitFor({ timeout: 60_000 });
    assert.equal(await page.locator("#figure").isVisible(), true);
    await page.setViewportSize({ width: 1920, height: 1080 });
    if (shots !== undefined) await page.screenshot({ path: join(shots, "watch-ended.png") });
    assert.equal(await page.locator("#lost").isVisible(), false);
    assert.equal(await page.getByRole("button", { name: "Stop and undo" }).isDisabled(), true);
    assert.deepEqual(complaints, []);
    await page.close();
  });

  it("moves from drill to drill by itself, and says what they are part of", async () => {
    const page = await open();
    await page.getByText(`in lab · 20261127T071000Z-node-loss-9cc6`).waitFor();
    const gate = join(folder, "20270101T000000Z-gate-cafe");
    mkdirSync(gate);
    put(gate, "progress.json", JSON.stringify({ suite: "before-a-change", all: 4, done: 1, next: "etcd-leader-loss" }));
    await page.getByText("Gate before-a-change: 1 of 4 runs done; next: etcd-leader-loss").waitFor();
    const next = join(folder, "20270101T000001Z-etcd-zone-plus-one-0001");
    mkdirSync(next);
    cpSync(join(root, "test/released/stored/etcd-zone-plus-one/journal.ndjson"), join(next, "journal.ndjson"));
    await page.getByText(/^etcd-zone-plus-one · in lab/).waitFor({ timeout: 60_000 });
    assert.deepEqual(complaints, []);
    await page.close();
  });

  it("also follows on a terminal, up to the verdict", async () => {
    // It is still waiting if the page failed to follow it.
    if (appending.exitCode === null) appending.stdin!.write("\n");
    const { code, stdout } = await startFiredrill(["watch", run, "--out", folder]).ended;
    assert.equal(code, 0);
    assert.match(stdout, /phase: inject\n/);
    assert.match(stdout, /ended \(finished\): /);
    assert.match(stdout, /Lose /);
  });

  it("takes the newest run, and not the game day that began after it", async () => {
    const out = join(folder, "with-a-game-day");
    cpSync(
      join(root, "test/released/stored/etcd-zone-plus-one"),
      join(out, "20270101T000001Z-etcd-zone-plus-one-0001"),
      { recursive: true },
    );
    mkdirSync(join(out, "20270101T000002Z-gameday-cafe"));
    const { code, stdout } = await startFiredrill(["watch", "--out", out]).ended;
    assert.equal(code, 0);
    assert.match(stdout, /ended \(finished\): /);
  });

  it("stops a real run with its button, and tells all watchers", async () => {
    const service = await startSmallService();
    const run = service.start(["run", "long.json", "--env", "env.json", "--yes"]);
    await run.says(/fault away: injected/);
    const watching = service.start(["watch", "--serve", "0"]);
    const { url, token } = (await watching.says(livePage)).groups as { url: string; token: string };
    // A client that never reads must not hold up the run or the other watchers.
    const slow = request(new URL("events", url)).end();
    await once(slow, "response");
    try {
      const [page, another] = await Promise.all([browser.newPage(), browser.newPage()]);
      for (const one of [page, another]) {
        one.on("console", (message) => complaints.push(message.text()));
        one.on("pageerror", (error) => complaints.push(error.message));
        await one.goto(url);
        await one.locator(".hits em").first().waitFor({ timeout: 60_000 });
        assert.match(await one.locator("#word").innerText(), /^(injecting|recovering)$/);
      }
      await page.getByLabel("token from the terminal").fill(token);
      await page.getByRole("button", { name: "Stop and undo" }).click();
      assert.equal((await run.ended).code, 130);
      for (const one of [page, another]) {
        await one.locator("#headline").filter({ hasText: "The run was interrupted" }).waitFor({ timeout: 60_000 });
        assert.match(await one.locator("#word").innerText(), /^(inconclusive|broken)$/);
      }
      assert.deepEqual(complaints, []);
      assert.match(await page.locator("#fields").innerText(), /Fault\s+.*( for .*, starting |it was undone within )/);
      assert.equal(service.isDown(), false);
      await Promise.all([page.close(), another.close()]);
    } finally {
      slow.destroy();
      run.child.kill("SIGTERM");
      watching.child.kill("SIGTERM");
    }
    assert.equal((await watching.ended).code, 0);
    service.close();
  });
});
