/**
 * The commands that read earlier runs, in a folder of 2,000 with one new one. Median CPU time of whole processes,
 * alternating with an empty folder for the start-up cost.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { median } from "../runner/campaigns/statistics.ts";
import { runStamp } from "../runner/journal/journal-file.ts";
import { printFigures, type Figure } from "./figures.ts";

const root = join(import.meta.dirname, "..");
const runs = 2_000;
const rounds = 5;

const folder = mkdtempSync(join(tmpdir(), "firedrill-past-"));
const [full, empty] = [join(folder, "full"), join(folder, "empty")];
let added = 0;

function add(): void {
  added += 1;
  const run = `${runStamp(Date.UTC(2026, 0, 1) + added * 3_600_000)}-etcd-zone-plus-one-${added.toString(16).padStart(4, "0")}`;
  cpSync(join(root, "test/released/stored/etcd-zone-plus-one"), join(full, run), { recursive: true });
}

/** The process reports its own CPU time on exit. */
const processor = `data:text/javascript,${encodeURIComponent("process.on('exit', () => { const { user, system } = process.cpuUsage(); process.stderr.write(`\\nprocessor ${user + system}`); });")}`;

function secondsOf(words: readonly string[], out: string): number {
  const { status, stderr } = spawnSync(
    process.execPath,
    ["--import", processor, join(root, "cli/main.js"), ...words, "--out", out],
    { encoding: "utf8", maxBuffer: 1 << 26 },
  );
  if (status !== 0) throw new Error(`firedrill ${words.join(" ")} exited with ${status}: ${stderr}`);
  return Number(/processor (\d+)$/.exec(stderr)?.[1]) / 1e6;
}

try {
  mkdirSync(empty);
  while (added < runs) add();
  // A plan that calls no platform, so that what is left is firedrill's own.
  writeFileSync(
    join(folder, "here.yaml"),
    "{ name: here, traffic: { hosts: [127.0.0.1], maxRate: 10/s, maxRequests: 10000 } }",
  );
  writeFileSync(
    join(folder, "look.yaml"),
    `{ name: etcd-zone-plus-one, title: Look, why: To see., observe: 1s, faults: [], baseline: { for: 1s }, recovery: { timeout: 1m, stableFor: 1s },
    probes: { web: { kind: http, url: 'http://127.0.0.1:9/', every: 1s, timeout: 500ms } }, slos: [ { name: up, probe: web, always: true } ] }`,
  );
  const commands = {
    history: ["history"],
    trend: ["history", "--trend", "etcd-zone-plus-one"],
    plan: ["plan", join(folder, "look.yaml"), "--env", join(folder, "here.yaml")],
  };
  const figures: Figure[] = [];
  for (const [name, words] of Object.entries(commands)) {
    process.stdout.write(`${name}, the first time: ${secondsOf(words, full).toFixed(1)} s\n`);
    const taken = Array.from({ length: rounds }, () => {
      add();
      return { full: secondsOf(words, full), empty: secondsOf(name === "trend" ? ["history"] : words, empty) };
    });
    figures.push({
      what: `firedrill ${name}, ${runs} runs: CPU`,
      measured: median(taken.map((one) => one.full)),
      limit: 1,
      unit: "s",
      beside: { what: "no runs", measured: median(taken.map((one) => one.empty)) },
    });
  }
  printFigures(figures);
} finally {
  rmSync(folder, { recursive: true });
}
