/**
 * firedrill's own time for each run of a gate, and for each cell of a survey: all wall time outside the drills'
 * baselines, faults and recoveries. It runs on real kubelets, from the laptop, with one namespace's rights, beside the
 * same drill as a command of its own. `npm run bench -- gate checkout` measures the source instead of the package.
 */
import "../test/isolation/script.ts";
import assert from "node:assert/strict";
import { globSync, mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { CoreV1EventList } from "@kubernetes/client-node";
import { clusterSections, api, createNamespace, from, kubectl } from "../test/kubelets/cluster/index.ts";
import { dnsAddress } from "../test/kubelets/cluster/layout.ts";
import { down, isUp, up } from "../test/kubelets/cluster/lifecycle.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, main, max, mean, scratch, scratchFile, start, sum } from "./measure.ts";

const program = process.argv.includes("checkout") ? main : buildPackage();
const drills = ["pod-evict", "pod-kill", "rollout-under-load"];
const repeat = 2;
const gateRuns = drills.length * repeat;
const rounds = 4;
/** The others need more than a namespace's rights. */
const cells = ["evicted", "pod-killed", "rollout"];

/** The seconds before the first run's baseline, between each recovery and the next baseline, and after the last. */
async function gapsOf(command: string, ...args: string[]): Promise<number[]> {
  const out = mkdtempSync(join(scratch, command));
  const [file, ...words] = from("laptop", process.execPath, program, command, ...args, "--out", out, "--yes");
  const startMs = Date.now();
  // A lost request or a stall doesn't change what is measured here.
  await start(file, words, { cwd: scratch, codes: [0, 1, 4] }).ended;
  const endMs = Date.now();
  const phases = globSync(join(out, "*/journal.ndjson"))
    .sort()
    .flatMap((path) => {
      const entries = readFileSync(path, "utf8")
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line) as { phase?: string; at: string });
      assert.ok(
        entries.some(({ phase }) => phase === "recover"),
        `${path} ended early`,
      );
      return ["baseline", "done"].map((name) => Date.parse(entries.find(({ phase }) => phase === name)!.at));
    });
  const times = [startMs, ...phases, endMs];
  return times.flatMap((ms, index) => (index % 2 === 1 ? (ms - times[index - 1]!) / 1e3 : []));
}

async function overheadOf(runs: number, command: string, ...args: string[]) {
  const gaps = await gapsOf(command, ...args);
  assert.equal(gaps.length, runs + 1, `${command} did not make ${runs} runs`);
  const between = gaps.slice(1, -1);
  return { between: mean(between), longest: max(between), around: sum(gaps) - sum(between), perRun: sum(gaps) / runs };
}

async function observersCreated(namespace: string): Promise<number> {
  const selector = "involvedObject.kind=Job,reason=SuccessfulCreate";
  return (await api<CoreV1EventList>(`/api/v1/namespaces/${namespace}/events?fieldSelector=${selector}`)).items.length;
}

const wasUp = isUp();
await up((line) => process.stderr.write(`${line}\n`));
const shop = await createNamespace("bench");
try {
  await shop.deploy("web", { args: ["--drain-ms=2000"] });
  const environment = scratchFile("environment.yaml", {
    name: "bench",
    ...(await clusterSections(await shop.admin(), shop.name)),
    traffic: { hosts: [`*.${shop.name}.svc`], maxRate: "100/s", maxRequests: 1_000_000 },
    observers: {},
    dns: { server: dnsAddress },
    survey: { entryUrls: { home: { url: `http://web.${shop.name}.svc/` } } },
  });
  const set = { namespace: shop.name, workload: "deployment/web" };
  const flags = Object.entries(set).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
  const suite = scratchFile("suite.yaml", { name: "bench", drills: drills.map((drill) => ({ drill, set, repeat })) });

  const only = cells.flatMap((cell) => ["--only", cell]);
  const candidate =
    (runs: number, command: string, ...args: string[]) =>
    async () => {
      const before = await observersCreated(shop.name);
      const overhead = await overheadOf(runs, command, ...args, "--env", environment);
      return { ...overhead, observers: (await observersCreated(shop.name)) - before };
    };
  const candidates = {
    gate: candidate(gateRuns, "gate", suite, "--retries", "0"),
    run: candidate(1, "run", "pod-kill", ...flags),
    survey: candidate(cells.length, "survey", ...only, "--retries", "0"),
  };
  const of = await byTurns(rounds, candidates, { warmUp: false });
  const beside = { what: "firedrill run", measured: of("run", "perRun", mean) };
  printFigures([
    {
      what: "overhead between two runs, on average",
      measured: of("gate", "between", mean),
      unit: "s",
      maxRatio: 0.45,
      beside,
    },
    { what: "… at most", measured: of("gate", "longest", max), unit: "s" },
    { what: "before the first run and after the last", measured: of("gate", "around", mean), unit: "s" },
    { what: `all of it, for each of ${gateRuns} runs`, measured: of("gate", "perRun", mean), unit: "s", beside },
    { what: "observers created", measured: of("gate", "observers", max), unit: "pods", limit: 1 },
    {
      what: "overhead between two cells of a survey, on average",
      measured: of("survey", "between", mean),
      unit: "s a cell",
      limit: 3,
    },
    { what: "… at most", measured: of("survey", "longest", max), unit: "s" },
    { what: "before the first cell and after the last", measured: of("survey", "around", mean), unit: "s" },
  ]);
} finally {
  await (wasUp ? kubectl("delete", "namespace", shop.name, "--wait=false") : down());
}
