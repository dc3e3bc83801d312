/**
 * How punctually one process sends 5,000 and 20,000 requests a second, and what that costs it, alternating with
 * autocannon and with Node's sockets alone. Its memory must not grow with the run.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { median } from "../runner/campaigns/statistics.ts";
import { printFigures, type Figure } from "./figures.ts";
import type { MeasuredLoop } from "./open-loop/firedrill.ts";
import type { Measured } from "./open-loop/measured.ts";

const seconds = 8;

const file = (name: string): string => join(import.meta.dirname, "open-loop", `${name}.ts`);
const server = spawn(process.execPath, [file("server")], { stdio: ["ignore", "pipe", "inherit"] });
const [port] = (await once(server.stdout, "data")) as [Buffer];
const url = `http://127.0.0.1:${String(port).trim()}/`;

async function run<Result extends Measured>(
  name: "firedrill" | "autocannon" | "sockets",
  perSecond: number,
): Promise<Result> {
  const child = spawn(process.execPath, [file(name), url, String(perSecond), String(seconds)], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let text = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
  const [code] = (await once(child, "close")) as [number | null];
  if (code !== 0) throw new Error(`${name} exited with ${code}`);
  const result = JSON.parse(text) as Result;
  const { answeredPerSecond, cpuPercent } = result;
  process.stdout.write(
    `${name.padEnd(10)} ${answeredPerSecond.toFixed(0)} answers a second, ${cpuPercent.toFixed(1)}% of a core\n`,
  );
  return result;
}

/** The medians of all rounds. */
async function compare(perSecond: number, rounds: number) {
  const ours: MeasuredLoop[] = [];
  const theirs: Measured[] = [];
  const bare: Measured[] = [];
  for (let round = 0; round < rounds; round += 1) {
    ours.push(await run<MeasuredLoop>("firedrill", perSecond));
    theirs.push(await run("autocannon", perSecond));
    bare.push(await run("sockets", perSecond));
  }
  const of = (figure: (one: MeasuredLoop) => number): number => median(ours.map(figure));
  process.stdout.write(
    `at most ${Math.max(...ours.map(({ lateMs }) => lateMs.most)).toFixed(1)} ms late; ${ours.map(({ unsent }) => unsent).join(", ")} not sent\n`,
  );
  const beside = (what: string, runs: readonly Measured[]): Figure["beside"] => ({
    what,
    measured: median(runs.map(cpuPercent)),
  });
  return { of, autocannon: beside("autocannon", theirs), sockets: beside("Node's sockets", bare) };
}

const cpuPercent = ({ cpuPercent: cpu }: Measured): number => cpu;
const perSecond = ({ answeredPerSecond }: Measured): number => answeredPerSecond;
const steady = await compare(5_000, 3);
const most = await compare(20_000, 1);
server.kill();
printFigures([
  {
    what: "5,000 requests a second, answered",
    measured: steady.of(perSecond),
    limit: 4_950,
    unit: "/s",
    atLeast: true,
  },
  {
    what: "5,000 a second, 99% sent within",
    measured: steady.of(({ lateMs }) => lateMs.p99),
    limit: 2,
    unit: "ms of their time",
  },
  {
    what: "5,000 a second, CPU",
    measured: steady.of(cpuPercent),
    limit: 15,
    unit: "% of a core",
    beside: steady.autocannon,
  },
  {
    what: "5,000 a second, CPU",
    measured: steady.of(cpuPercent),
    limit: 15,
    unit: "% of a core",
    beside: steady.sockets,
  },
  {
    what: "5,000 a second, memory grown in the second half",
    measured: steady.of(({ grownMb }) => grownMb),
    limit: 10,
    unit: "MB",
  },
  {
    what: "20,000 requests a second, answered",
    measured: most.of(perSecond),
    limit: 19_800,
    unit: "/s",
    atLeast: true,
  },
  {
    what: "20,000 a second, CPU",
    measured: most.of(cpuPercent),
    limit: 100,
    unit: "% of a core",
    beside: most.autocannon,
  },
  {
    what: "20,000 a second, CPU",
    measured: most.of(cpuPercent),
    limit: 100,
    unit: "% of a core",
    beside: most.sockets,
  },
]);
