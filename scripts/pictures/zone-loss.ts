// The README's drill: its live board and wall display while it runs, and its report afterwards.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { expectEnded, livePage, main, root, startFiredrill } from "../../test/e2e/firedrill.ts";
import { commandOnTerminal, type OnTerminal } from "../../test/e2e/terminal.ts";
import { openTerminal, reportUrl, stripOf, terminalSize, type Camera } from "./camera.ts";

const mostRuns = 12;

export async function loseZone(camera: Camera, folder: string): Promise<void> {
  const [drill] = /^name: zone-loss\n.*?(?=^```)/ms.exec(readFileSync(join(root, "README.md"), "utf8"))!;
  writeFileSync(join(folder, "zone-loss.yaml"), drill);
  // Writes only fail if the zone has the leader, as it does in one run of three. The other runs have little to show.
  for (let runs = 0; runs < mostRuns; runs++) {
    rmSync(join(folder, "runs"), { recursive: true, force: true });
    const output = await runWatched(camera, folder);
    if (!output.includes("DOWN: writes")) continue;
    await takeBoard(camera, output);
    return takeReport(camera, folder);
  }
  throw new Error(`No write failed in ${mostRuns} runs.`);
}

/** Runs the drill in a terminal, and returns what it wrote there. */
async function runWatched(camera: Camera, folder: string): Promise<string> {
  // The members are back within seconds, which leaves no time to open a page during the run.
  const display = await camera.open("about:blank", { width: 1600, height: 1100 });
  const args = ["run", "zone-loss.yaml"];
  const sized = `cd "$0" && stty cols ${terminalSize.cols} rows ${terminalSize.rows} && exec "$@"`;
  const colourful = { ...process.env, TERM: "xterm-256color", CI: undefined, NO_COLOR: undefined };
  const terminal = commandOnTerminal(["sh", "-c", sized, folder, process.execPath, main, ...args], colourful);
  try {
    await takeDisplay(camera, display, folder, terminal);
  } finally {
    // The run removes its lab when it ends.
    await terminal.ended;
  }
  return expectEnded(0, args, await terminal.ended).stdout;
}

/** Takes the page of `firedrill watch --serve` while the members are being replaced. */
async function takeDisplay(camera: Camera, page: Page, folder: string, terminal: OnTerminal): Promise<void> {
  await terminal.sees(/run \S+-zone-loss-/);
  const watching = startFiredrill(["watch", "--serve", "0"], { cwd: folder });
  try {
    const { url } = (await watching.says(livePage)).groups as { url: string };
    await page.goto(url);
    await page.locator("#charts", { hasText: "instance-terminate" }).waitFor({ timeout: 60_000 });
    await page.locator("#time", { hasText: /^0:(?:0[2-9]|[1-5]\d)$/ }).waitFor();
    await camera.take("watch", page, { top: 0, bottom: page.viewportSize()!.height });
    await page.close();
  } finally {
    watching.child.kill("SIGTERM");
    await watching.ended;
  }
}

/** The escape sequence that ends each redraw of the board. */
const frameEnd = "\u001B[?2026l";

/** Replays the terminal's output up to the last moment at which all three members were down. */
async function takeBoard(camera: Camera, output: string): Promise<void> {
  const frames = output.split(frameEnd);
  const last = frames.findLastIndex((frame) => /bad.*down: peer-\d, peer-\d, peer-\d/.test(frame));
  if (last < 0) throw new Error("The board never showed three members as down.");
  const board = await openTerminal(camera, frames.slice(0, last + 1).join(frameEnd) + frameEnd);
  await camera.take("board", board, await stripOf(board, "main"));
}

async function takeReport(camera: Camera, folder: string): Promise<void> {
  const report = await camera.open(reportUrl(folder, "runs/*/report.html"), { width: 1240, height: 1400 });
  await camera.take("report", report, {
    top: 0,
    bottom: (await stripOf(report, '.lanes:visible :text-is("instances")')).top - 4,
  });

  await report.evaluate("location.hash = 't=-1,3'");
  await report.locator("#shown", { hasText: "to t+3.000 s" }).waitFor();
  const chart = report.locator(".view:visible .lane-chart").nth(1);
  await chart.hover({ position: { x: (await chart.boundingBox())!.width * 0.4, y: 5 } });
  await camera.take("report-charts", report, {
    top: (await stripOf(report, ".lanes:visible")).top - 4,
    bottom: (await stripOf(report, ".readout")).bottom,
  });
}
