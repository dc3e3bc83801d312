/** Runs and measures whole processes, as a user starts them. */
import { execFileSync, spawn, type SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { median } from "../runner/history/statistics.ts";
import type { Figure } from "./figures.ts";
import { eventually, patiently } from "../test/eventually.ts";

export const root = join(import.meta.dirname, "..");
export const main = join(root, "cli/main.js");

/** A temporary folder, removed when the benchmark ends. */
export const scratch = mkdtempSync(join(tmpdir(), "firedrill-bench-"));
process.once("exit", () => rmSync(scratch, { recursive: true, force: true }));

/** Writes a file into {@link scratch}, objects as JSON, and returns its path. */
export function scratchFile(name: string, content: string | object): string {
  writeFileSync(join(scratch, name), typeof content === "string" ? content : JSON.stringify(content));
  return join(scratch, name);
}

/** Builds the package in the checkout, unless it is newer than its sources. Returns the path of its command. */
export function buildPackage(): string {
  const changedMs = (path: string): number => statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  // The build writes this file last.
  const builtMs = changedMs("dist/sbom.cdx.json");
  const sources = globSync(["*.json", "{cli,lab,reports,runner,scenarios,scripts}/**"], { cwd: root });
  if (sources.some((path) => changedMs(path) > builtMs))
    execFileSync("npm", ["run", "-s", "build"], { cwd: root, stdio: "inherit" });
  return join(root, "dist/cli/main.js");
}

/** Starts a program. `ended` rejects unless it exits with one of the `codes`. */
export function start(
  command: string,
  args: readonly string[],
  { codes = [0], ...options }: SpawnOptions & { readonly codes?: readonly number[] } = {},
) {
  const startMs = performance.now();
  const child = spawn(command, args, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]).then(
    ([stdout, stderr, [code]]) => {
      if (codes.includes(code as number)) return { seconds: (performance.now() - startMs) / 1e3, stdout, stderr };
      throw new Error(`${command} ${args.join(" ")} exited with ${String(code)}\n${stdout.slice(-2_000)}${stderr}`);
    },
  );
  return { child, ended };
}

const printsUsage = scratchFile(
  "usage.cjs",
  `const fs = require("fs");
  process.on("exit", () => {
    const { user, system } = process.cpuUsage();
    fs.writeSync(2, "\\nCPU: " + (user + system) + "\\n" + fs.readFileSync("/proc/self/status"));
  });`,
);

/** Not `maxRSS`, which a process inherits from its parent. */
const peakMegabytes = (status: string): number => Number(/VmHWM:\s+(\d+) kB/.exec(status)?.[1]) / 1e3;

export type Taken = Readonly<Record<"seconds" | "cpuSeconds" | "megabytes", number>>;

/** Runs Node to its end. @throws unless it exits with `code`, and prints `says` */
export async function node(args: readonly string[], { code = 0, says = "" } = {}): Promise<Taken> {
  const { seconds, stdout, stderr } = await start(process.execPath, ["-r", printsUsage, ...args], { codes: [code] })
    .ended;
  if (!stdout.includes(says)) throw new Error(`${args.join(" ")} did not print ${says}, but ${stdout.slice(0, 2_000)}`);
  return { seconds, cpuSeconds: Number(/^CPU: (\d+)$/m.exec(stderr)?.[1]) / 1e6, megabytes: peakMegabytes(stderr) };
}

/** Peak memory, beside that of a Node process that does nothing. */
export async function memoryFigure(what: string, megabytes: number, maxRatio: number): Promise<Figure> {
  const beside = { what: "node -e 0", measured: (await node(["-e", "0"])).megabytes };
  return { what, measured: megabytes, unit: "MB", beside, maxRatio };
}

/** Fetches all pods with `kubectl`, without parsing them. Its memory isn't measured. */
export async function fetchPods(kubeconfig: string): Promise<Omit<Taken, "cpuSeconds">> {
  const fetches = 'kubectl --kubeconfig "$0" get --raw /api/v1/pods > /dev/null';
  return { seconds: (await start("sh", ["-c", fetches, kubeconfig]).ended).seconds, megabytes: Number.NaN };
}

export const sum = (all: readonly number[]): number => all.reduce((total, one) => total + one, 0);
export const mean = (all: readonly number[]): number => sum(all) / all.length;
export const max = (all: readonly number[]): number => Math.max(...all);

/**
 * Runs the candidates in turn, so that other load on the machine hits them alike. `warmUp` adds a first round that
 * fills caches, and doesn't count.
 *
 * @returns a function that gives a candidate's figure, by default the median of its rounds
 */
export async function byTurns<Name extends string, Key extends string>(
  rounds: number,
  candidates: Record<Name, (round: number) => Promise<Record<Key, number>>>,
  { warmUp = true } = {},
): Promise<(name: Name, key: Key, summarize?: (all: number[]) => number) => number> {
  const taken: [Name, Record<Key, number>][] = [];
  for (let round = warmUp ? -1 : 0; round < rounds; round += 1)
    for (const name of Object.keys(candidates) as Name[]) {
      const one = await candidates[name](Math.max(0, round));
      if (round >= 0) taken.push([name, one]);
    }
  return (name, key, summarize = median) => summarize(taken.flatMap(([own, one]) => (own === name ? [one[key]] : [])));
}

export type Cost = Readonly<Record<"cpuPercent" | "megabytes", number>>;

/** The share of a core that a running process uses over the next `seconds`, and its peak memory. */
export async function costOf(pid: number, seconds: number): Promise<Cost> {
  // The kernel counts in hundredths of a second.
  const ticks = (): number => {
    const [user, system] = readFileSync(`/proc/${pid}/stat`, "utf8")
      .replace(/^.*\) /, "")
      .split(" ")
      .slice(11);
    return Number(user) + Number(system);
  };
  const [before, startMs] = [ticks(), performance.now()];
  await sleep(seconds * 1e3);
  return {
    cpuPercent: ((ticks() - before) * 1e3) / (performance.now() - startMs),
    megabytes: peakMegabytes(readFileSync(`/proc/${pid}/status`, "utf8")),
  };
}

/** Writes a drill and an environment, and returns the arguments that name them. */
export function drillIn(environment: object, drill: object): string[] {
  const usual = { baseline: { for: "1s" }, faults: [], recovery: { timeout: "1m", stableFor: "1s" } };
  return [
    scratchFile("drill.yaml", { name: "bench", title: "A benchmark", why: "To measure", ...usual, ...drill }),
    "--env",
    scratchFile("environment.yaml", { name: "bench", ...environment }),
  ];
}

/**
 * What `firedrill run` costs while it does nothing but run one probe; with the run's folder. A checkout's first such run
 * takes about 50 MB more, for Node's type stripper, so it shouldn't be the only one.
 */
export async function probing(environment: object, probe: object, seconds: number): Promise<Cost & { run: string }> {
  const settleSeconds = 4;
  const out = mkdtempSync(join(scratch, "runs-"));
  const drill = drillIn(environment, {
    probes: { probe },
    observe: `${settleSeconds + seconds}s`,
    slos: [{ name: "it answers", probe: "probe", availability: "90%" }],
  });
  // A busy machine may make it inconclusive.
  const { child, ended } = start(process.execPath, [main, "run", ...drill, "--out", out, "--yes"], { codes: [0, 4] });
  const journals = (): string[] => globSync(join(out, "*/journal.ndjson"));
  const hasBegun = (): boolean => journals().some((path) => readFileSync(path, "utf8").includes('"observations"'));
  await Promise.race([
    eventually("the first observations", () => hasBegun() || child.exitCode !== null, { ...patiently, everyMs: 200 }),
    ended,
  ]);
  await Promise.race([sleep(settleSeconds * 1e3), ended]);
  const [cost] = await Promise.all([costOf(child.pid!, seconds), ended]);
  return { ...cost, run: join(journals()[0]!, "..") };
}
