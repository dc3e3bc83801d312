/** In the lab: what 12 observers cost at rest, and how evenly a load arrives from four, beside the same from one. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "yaml";
import { printFigures, type Reference } from "./figures.ts";
import { byTurns, costOf, drillIn, main, scratch, start } from "./measure.ts";
import { eventually } from "../test/eventually.ts";

/** With the lab, its network and the server, this fills two cores. */
const rate = 20_000;
const serverNice = -20;
const name = `bench-${process.pid}`;
const lab = async (verb: string, ...args: readonly string[]): Promise<string> =>
  (await start(process.execPath, [main, "lab", verb, "--lab", name, ...args], { cwd: scratch }).ended).stdout;

/** Counts requests by tenths of a second, and tells whoever asks for /counts. */
const server = `const counts = new Map();
require("net").createServer({ noDelay: true }, (socket) => socket.on("error", () => {}).on("data", (data) => {
  if (data.includes("/counts")) return socket.end("HTTP/1.0 200 OK\\r\\n\\r\\n" + JSON.stringify([...counts]));
  const tenth = Math.floor(performance.now() / 100);
  counts.set(tenth, (counts.get(tenth) ?? 0) + 1);
  socket.write("HTTP/1.1 200 OK\\r\\ncontent-length: 0\\r\\n\\r\\n");
})).listen({ port: 8080, backlog: 65535 })`;

const running = (command: string): number[] =>
  execFileSync("pgrep", ["-f", `^node ${command}`], { encoding: "utf8" })
    .trim()
    .split("\n")
    .map(Number);

/** Stands in for a node of its own: nine etcd members and three control planes would take turns with it. Needs root. */
function setNice(pid: number, nice: number): void {
  setPriority(pid, nice);
  // Where Linux shares the cores among sessions, a process's own priority only counts within its session.
  if (existsSync(`/proc/${pid}/autogroup`)) writeFileSync(`/proc/${pid}/autogroup`, String(nice));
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

await lab("up", "--kubernetes");
try {
  await lab("exec", "--", "kubectl", "run", "count", "--image=node", "--command", "--", "node", "-e", server);
  await lab("exec", "--", "kubectl", "wait", "--for=condition=Ready", "pod/count");
  setNice(running("-e const counts")[0]!, serverNice);
  const host = await lab("exec", "--", "kubectl", "get", "pod/count", "-o", "jsonpath={.status.podIP}");
  const whole = parse(readFileSync(join(scratch, `environments/lab-${name}.yaml`), "utf8")) as Record<string, unknown>;
  // Watching AWS and etcd would take another tenth of a core.
  const environment = Object.fromEntries(["kubernetes", "observers", "enter"].map((key) => [key, whole[key]]));
  const traffic = { hosts: [host], maxRate: `${rate}/s`, maxRequests: 1e8 };

  const measure = async (pods: number, perSecond: number) => {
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
    const pids = running("/program/observer.cjs");
    // Linux gives each step of nice a quarter more: together, any number of them weigh as much as the server.
    for (const pid of pids) setNice(pid, Math.round(serverNice + Math.log(pods) / Math.log(1.25)));
    await reached("inject");
    await sleep(10_000);
    const costs = await Promise.all(pids.map((pid) => costOf(pid, 10)));
    const counts = new Map(
      JSON.parse(await lab("exec", "--", "curl", "-s", `${host}:8080/counts`)) as [number, number][],
    );
    await ended;
    const last = [...counts.keys()].at(-1)!;
    const tenths = Array.from({ length: 100 }, (_, index) => counts.get(last - 10 - index) ?? 0);
    const found = {
      cpuPercent: costs.reduce((sum, { cpuPercent }) => sum + cpuPercent, 0),
      arrivedPercent: (10 * tenths.reduce((sum, count) => sum + count, 0)) / perSecond,
      offPercent: (10 * tenths.reduce((sum, count) => sum + Math.abs(count - perSecond / 10), 0)) / perSecond,
    };
    if (perSecond === rate)
      process.stdout.write(
        `from ${pods}: ${found.arrivedPercent.toFixed(1)}% arrived, deviation ${found.offPercent.toFixed(1)}%\n`,
      );
    return found;
  };
  const { cpuPercent } = await measure(12, 12);
  const timer = await bareTimer();
  const of = await byTurns(3, { one: () => measure(1, rate), four: () => measure(4, rate) }, { warmUp: false });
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
    // Against the schedule: one observer has a core to itself when the machine is quiet, and four never do.
    { what: "… mean deviation of a tenth of a second", ...beside("offPercent"), unit: "% of requests", limit: 15 },
  ]);
} finally {
  await lab("down");
}
