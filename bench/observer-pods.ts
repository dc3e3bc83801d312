/**
 * In the lab: what 12 observers cost at rest, and how evenly a load arrives at nginx from four, beside the same from
 * one. Needs root.
 */
import "../test/isolation/script.ts";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "yaml";
import { printFigures, type Reference } from "./figures.ts";
import { byTurns, costOf, drillIn, main, scratch, start, sum } from "./measure.ts";
import { nginxConfig } from "./nginx.ts";
import { eventually } from "../test/eventually.ts";
import { fetchKubernetes } from "../test/isolation/kubernetes.ts";

const rate = 20_000;
const measuredSeconds = 10;
const serverNice = -20;
const name = `bench-${process.pid}`;
const lab = async (verb: string, ...args: readonly string[]): Promise<string> =>
  (await start(process.execPath, [main, "lab", verb, "--lab", name, ...args], { cwd: scratch }).ended).stdout;

const config = nginxConfig(`keepalive_requests 100000000;
  log_format times '$msec';
  access_log arrivals.log times buffer=64k flush=200ms;
  server { listen 8080 backlog=65535; return 204; }`);
const nginx = "/usr/sbin/nginx -e stderr -p /tmp -c nginx.conf";

const running = (command: string): number[] =>
  execFileSync("pgrep", ["-f", `^${command}`], { encoding: "utf8" })
    .trim()
    .split("\n")
    .map(Number);

/** Gives precedence over nine etcd members and three control planes, without starving them. */
function setNice(pid: number, nice: number): void {
  setPriority(pid, nice);
  // Where Linux shares the cores among sessions, a process's own priority only counts within its session.
  if (existsSync(`/proc/${pid}/autogroup`)) writeFileSync(`/proc/${pid}/autogroup`, String(nice));
}

/**
 * Stands in for nodes of their own: with any nice value, the lab still takes its turns, and four observers get about
 * one core. It is kept short, as processes that fill both cores in real time starve the API servers.
 */
async function inRealTime<T>(pids: readonly number[], measure: () => Promise<T>): Promise<T> {
  const setPolicy = (policy: string, priority: number): void => {
    for (const pid of pids) execFileSync("chrt", ["--all-tasks", policy, "--pid", String(priority), String(pid)]);
  };
  setPolicy("--rr", 1);
  try {
    return await measure();
  } finally {
    setPolicy("--other", 0);
  }
}

/** The requests in nginx's log for each tenth of a second that is measured. */
function countByTenth(log: string, fromEpochMs: number): number[] {
  const counts = Array.from({ length: measuredSeconds * 10 }, () => 0);
  for (const line of log.split("\n")) {
    const tenth = Math.floor((Number(line) * 1e3 - fromEpochMs) / 100);
    if (tenth >= 0 && tenth < counts.length) counts[tenth]! += 1;
  }
  return counts;
}

/** What waking up costs on this machine, which is most of what an observer does at rest. */
async function bareTimer(): Promise<Reference> {
  const { child, ended } = start(process.execPath, [
    "-e",
    "setInterval(() => {}, 1); setTimeout(process.exit, 13_000)",
  ]);
  const [{ cpuPercent }] = await Promise.all([sleep(2_000).then(() => costOf(child.pid!, 10)), ended]);
  return { what: "a bare timer of 1 ms", measured: cpuPercent };
}

await fetchKubernetes();
await lab("up", "--kubernetes");
try {
  const command = ["sh", "-c", `echo "$0" > /tmp/nginx.conf; exec ${nginx}`, config];
  await lab("exec", "--", "kubectl", "run", "count", "--image=node", "--command", "--", ...command);
  await lab("exec", "--", "kubectl", "wait", "--for=condition=Ready", "pod/count");
  const server = running(nginx)[0]!;
  const log = `/proc/${server}/root/tmp/arrivals.log`;
  setNice(server, serverNice);
  const host = await lab("exec", "--", "kubectl", "get", "pod/count", "-o", "jsonpath={.status.podIP}");
  const whole = parse(readFileSync(join(scratch, `environments/lab-${name}.yaml`), "utf8")) as Record<string, unknown>;
  // Watching AWS and etcd would take another tenth of a core.
  const environment = Object.fromEntries(["kubernetes", "observers", "enter"].map((key) => [key, whole[key]]));
  const traffic = { hosts: [host], maxRate: `${rate}/s`, maxRequests: 1e8 };

  /** Runs a drill with these observers, and measures once they have warmed up. */
  const withObservers = async <T>(pods: number, perSecond: number, measure: (pids: number[]) => Promise<T>) => {
    const web = {
      kind: "http",
      connection: "keep-alive",
      url: `http://${host}:8080/`,
      rate: `${perSecond}/s`,
      every: "1s",
      observers: { pods },
    };
    const slos = [{ name: "it answers", probe: "web", availability: "90%" }];
    const drill = drillIn(
      { ...environment, traffic },
      { probes: { web }, baseline: { for: "1s", within: "1m" }, observe: "24s", slos },
    );
    const { child, ended } = start(process.execPath, [main, "run", ...drill, "--yes"], { cwd: scratch, codes: [0, 4] });
    let said = "";
    child.stdout.on("data", (part: Buffer) => (said += part.toString()));
    const reached = (phase: string) =>
      eventually(phase, () => said.includes(`phase: ${phase}`) || child.exitCode !== null, {
        withinMs: 600_000,
        everyMs: 200,
      });
    await reached("baseline");
    const pids = running("node /program/observer.cjs");
    // Linux gives each step of nice a quarter more: together, any number of them weigh as much as the server.
    for (const pid of pids) setNice(pid, Math.round(serverNice + Math.log(pods) / Math.log(1.25)));
    await reached("inject");
    await sleep(10_000);
    const measured = await measure(pids);
    await ended;
    return measured;
  };

  const loadFrom = async (pods: number) => {
    truncateSync(log);
    const fromEpochMs = await withObservers(pods, rate, (pids) =>
      inRealTime([server, ...pids], async () => {
        await sleep(1_000);
        const epochMs = performance.timeOrigin + performance.now();
        await sleep(measuredSeconds * 1e3);
        return epochMs;
      }),
    );
    const counts = countByTenth(readFileSync(log, "utf8"), fromEpochMs);
    const percentOfDue = (requests: number): number => (100 * requests) / (rate * measuredSeconds);
    const arrivedPercent = percentOfDue(sum(counts));
    const offPercent = percentOfDue(sum(counts.map((count) => Math.abs(count - rate / 10))));
    process.stdout.write(`from ${pods}: ${arrivedPercent.toFixed(1)}% arrived, deviation ${offPercent.toFixed(1)}%\n`);
    return { arrivedPercent, offPercent };
  };

  const costs = await withObservers(12, 12, (pids) => Promise.all(pids.map((pid) => costOf(pid, measuredSeconds))));
  const cpuPercent = sum(costs.map((cost) => cost.cpuPercent));
  const timer = await bareTimer();
  const of = await byTurns(3, { one: () => loadFrom(1), four: () => loadFrom(4) }, { warmUp: false });
  const beside = (key: "arrivedPercent" | "offPercent") => ({
    measured: of("four", key),
    beside: { what: "from one", measured: of("one", key) },
  });
  printFigures([
    { what: "12 observers at rest, CPU", measured: cpuPercent, unit: "% of a core", beside: timer, maxRatio: 10 },
    {
      what: `${rate} requests a second from four: arrived`,
      ...beside("arrivedPercent"),
      unit: "% of requests",
      limit: 90,
      atLeast: true,
    },
    // Against the schedule: one observer has a core to itself, and four never do.
    { what: "… mean deviation of a tenth of a second", ...beside("offPercent"), unit: "% of requests", limit: 15 },
  ]);
} finally {
  await lab("down");
}
