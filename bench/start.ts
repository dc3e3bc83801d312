/**
 * The cost of the package, and of a checkout: the quick commands as whole processes, medians, alternating with `node -e
 * 0` as the lower bound, and the installed size.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { globSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { median } from "../runner/campaigns/statistics.ts";
import { printFigures } from "./figures.ts";

const root = join(import.meta.dirname, "..");
const rounds = 11;

interface Taken {
  readonly ms: number;
  readonly megabytes: number;
}

/** The process reports its own peak memory on exit. */
const peak = `data:text/javascript,${encodeURIComponent("process.on('exit', () => process.stderr.write(`\\npeak ${process.resourceUsage().maxRSS}`));")}`;

function once(args: readonly string[]): Taken {
  const startMs = performance.now();
  const { status, stderr: said } = spawnSync(process.execPath, args, { encoding: "utf8" });
  const ms = performance.now() - startMs;
  if (status !== 0) throw new Error(`node ${args.join(" ")} exited with ${status}: ${said}`);
  const { stderr } = spawnSync(process.execPath, ["--import", peak, ...args], { encoding: "utf8" });
  return { ms, megabytes: Number(/peak (\d+)$/.exec(stderr)?.[1]) / 1024 };
}

const folder = mkdtempSync(join(tmpdir(), "firedrill-start-"));
try {
  execFileSync("npm", ["pack", "--silent", "--pack-destination", folder], { cwd: root, stdio: "inherit" });
  const [archive = ""] = globSync("*.tgz", { cwd: folder });
  execFileSync("npm", ["install", "--silent", "--prefix", folder, join(folder, archive)], {
    cwd: folder,
    stdio: "inherit",
  });
  const main = join(folder, "node_modules/firedrill/dist/cli/main.js");
  const calls = {
    bare: ["-e", "0"],
    version: [main, "--version"],
    one: [main, "validate", "pod-kill"],
    all: [main, "validate"],
    checkout: [join(root, "cli/main.js"), "validate", "pod-kill"],
  };
  const names = Object.keys(calls) as (keyof typeof calls)[];
  // The first run of each fills the compile cache.
  for (const name of names) once(calls[name]);
  const taken = Array.from(
    { length: rounds },
    () => Object.fromEntries(names.map((name) => [name, once(calls[name])])) as Record<keyof typeof calls, Taken>,
  );
  const usual = (name: keyof typeof calls, what: keyof Taken): number =>
    median(taken.map((round) => round[name][what]));
  /** In milliseconds: this multiple of what Node itself takes on this machine. */
  const timesNode = (times: number): number => Math.round(times * usual("bare", "ms"));
  const beside = (what: keyof Taken) => ({ what: "node -e 0", measured: usual("bare", what) });
  const installed = globSync("node_modules/**/*", { cwd: folder, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  printFigures([
    {
      what: "firedrill --version",
      measured: usual("version", "ms"),
      limit: timesNode(1.5),
      unit: "ms",
      beside: beside("ms"),
    },
    {
      what: "firedrill validate, one drill",
      measured: usual("one", "ms"),
      limit: timesNode(4),
      unit: "ms",
      beside: beside("ms"),
    },
    { what: "… memory", measured: usual("one", "megabytes"), limit: 75, unit: "MB", beside: beside("megabytes") },
    {
      what: "… in a checkout",
      measured: usual("checkout", "ms"),
      limit: timesNode(5),
      unit: "ms",
      beside: beside("ms"),
    },
    {
      what: "firedrill validate, the whole catalogue",
      measured: usual("all", "ms"),
      limit: timesNode(9),
      unit: "ms",
      beside: beside("ms"),
    },
    {
      what: "the package, installed",
      measured: installed.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0) / 1e6,
      limit: 15,
      unit: "MB",
    },
  ]);
} finally {
  rmSync(folder, { recursive: true });
}
