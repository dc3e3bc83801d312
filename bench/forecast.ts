/**
 * `forecast cost`: the cost of a forecast of 10,000 pods on 500 nodes, including the smallest failures. `forecast
 * calibration`: how often forecasts are right, on simulated platforms with random weaknesses. `forecast labs 10`: the
 * same ten times in a real lab.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { median } from "../runner/campaigns/statistics.ts";
import type { Forecast } from "../runner/forecast/index.ts";
import { startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { printFigures, type Figure } from "./figures.ts";
import { calibrate } from "./forecast/calibration.ts";
import { figuresOf, newTally, tallyText } from "./forecast/tally.ts";
import { fillCluster } from "./kubernetes-scale/cluster.ts";
import { peakMb } from "./kubernetes-scale/probe.ts";

const main = join(import.meta.dirname, "../cli/main.js");
const size = { nodes: 500, deployments: 1_000, podsOfEach: 10 };
const runs = 7;
const platforms = 50;

const [part, many = "1"] = process.argv.slice(2);
const partsByName: Readonly<Record<string, () => Promise<Figure[]>>> = {
  cost,
  calibration,
  labs: async () => (await import("./forecast/labs.ts")).calibrateLabs(Number(many)),
};
if (part !== undefined && (!Object.hasOwn(partsByName, part) || !/^[1-9]\d*$/.test(many))) {
  process.stderr.write(
    `there is no part ${process.argv.slice(2).join(" ")}; choose cost, calibration, or labs <count>\n`,
  );
  process.exit(2);
}
printFigures(part === undefined ? [...(await cost()), ...(await calibration())] : await partsByName[part]!());

async function cost(): Promise<Figure[]> {
  const server = await startLocalApiServer();
  const folder = mkdtempSync(join(tmpdir(), "firedrill-bench-"));
  try {
    await fillCluster(server.store, size);
    const [seconds, megabytes]: [number[], number[]] = [[], []];
    // The first run fills the compile cache.
    for (let run = 0; run <= runs; run += 1) {
      const took = await forecastOnce(server.kubeconfig, join(folder, "forecast.json"), run === 0 || run === runs);
      if (run === 0 || run === runs) megabytes.push(took.megabytes);
      else seconds.push(took.seconds);
    }
    process.stdout.write(
      `forecasts took ${seconds.map((each) => each.toFixed(2)).join(", ")} s, with the API server and etcd on the same processors\n`,
    );
    const pods = size.deployments * size.podsOfEach;
    return [
      {
        what: `forecast of ${pods} pods on ${size.nodes} nodes, command to answer`,
        measured: median(seconds),
        limit: 3,
        unit: "s",
      },
      { what: "forecast, memory", measured: Math.max(...megabytes), limit: 300, unit: "MB" },
    ];
  } finally {
    await server.close();
    rmSync(folder, { recursive: true });
  }
}

/** The command line as a user starts it. Sampling its memory takes CPU time from it. */
async function forecastOnce(
  kubeconfig: string,
  file: string,
  looks: boolean,
): Promise<{ seconds: number; megabytes: number }> {
  const startMs = performance.now();
  const child = spawn(
    process.execPath,
    [main, "forecast", "--kubeconfig", kubeconfig, "--context", "local", "--out", "none", "--save", file],
    { stdio: ["ignore", "pipe", "inherit"] },
  );
  let said = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (said += text));
  let megabytes = 0;
  const sampling = looks
    ? setInterval(() => void (child.exitCode === null && (megabytes = Math.max(megabytes, peakMb(child.pid!)))), 10)
    : undefined;
  const [code] = (await once(child, "close")) as [number | null];
  clearInterval(sampling);
  const saved = JSON.parse(readFileSync(file, "utf8")) as { pods: unknown[]; unread: Forecast["unread"] };
  if (code !== 0 || saved.pods.length !== size.deployments * size.podsOfEach || Object.keys(saved.unread).length > 0)
    throw new Error(`the forecast exited with ${code}, after reading ${saved.pods.length} pods: ${said.slice(0, 500)}`);
  return { seconds: (performance.now() - startMs) / 1e3, megabytes };
}

async function calibration(): Promise<Figure[]> {
  const tally = newTally();
  for (let seed = 1; seed <= platforms; seed += 1) await calibrate(seed, tally);
  process.stdout.write(`${platforms} simulated platforms; cells that were right: ${tallyText(tally)}\n`);
  return figuresOf(tally, "on simulated platforms");
}
