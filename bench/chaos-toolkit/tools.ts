/** Each tool watches a URL while it runs a command, and its own output says what was down. */
import assert from "node:assert/strict";
import { existsSync, globSync, mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Outage, RunFacts } from "../../runner/judging/index.ts";
import { buildPackage, root, scratch, scratchFile, start } from "../measure.ts";
import { outside } from "../../test/isolation/network.ts";

export interface Watched {
  readonly outages: readonly Pick<Outage, "length" | "lengthMs">[];
  readonly cpuSeconds: number;
  /** From one check to the next. Chaos Toolkit waits for its interval after each answer. */
  readonly periodMs: number;
}

export interface Task {
  readonly url: string;
  readonly command: readonly string[];
}

export interface Check {
  readonly startMs: number;
  readonly endMs: number;
  readonly isGood: boolean;
}

interface ChaosJournal {
  steady_states: { during: { steady_state_met: boolean; probes: [{ start: string; end: string }] }[] };
}

const built = buildPackage();
const version = "1.19.0";
const venv = join(root, `test/programs/chaostoolkit-${version}`);
const chaos = join(venv, "bin/chaos");

export async function installChaosToolkit(): Promise<void> {
  if (existsSync(chaos)) return;
  process.stdout.write(`installing Chaos Toolkit ${version} from PyPI\n`);
  await start("python3", ["-m", "venv", venv]).ended;
  await start(...outside(join(venv, "bin/pip"), "install", "--disable-pip-version-check", `chaostoolkit==${version}`))
    .ended;
}

/** Chaos Toolkit only reports whether the hypothesis was met, so the lengths come from the times in its journal. */
export async function chaosToolkit({ url, command }: Task, everyMs: number): Promise<Watched> {
  const experiment = scratchFile(`experiment-${everyMs}.json`, {
    title: "Outages of nginx",
    description: "A benchmark",
    "steady-state-hypothesis": {
      title: "It answers",
      probes: [{ type: "probe", name: "page", tolerance: 200, provider: { type: "http", url, timeout: 1 } }],
    },
    method: [
      { type: "action", name: "wait", provider: { type: "process", path: command[0], arguments: command.slice(1) } },
    ],
  });
  const { folder, cpuSeconds } = await run([
    ...[chaos, "--no-version-check", "--no-log-file", "--settings", "settings.yaml", "run", experiment],
    ...["--hypothesis-strategy", "continuously", "--hypothesis-frequency", String(everyMs / 1e3)],
  ]);
  const journal = JSON.parse(readFileSync(join(folder, "journal.json"), "utf8")) as ChaosJournal;
  const checks = journal.steady_states.during.map(({ steady_state_met, probes: [probe] }) => ({
    startMs: Date.parse(probe.start),
    // Date drops the microseconds.
    endMs: Date.parse(probe.end) + 1,
    isGood: steady_state_met,
  }));
  const periodMs = (checks.at(-1)!.startMs - checks[0]!.startMs) / (checks.length - 1);
  return { outages: outagesOf(checks), cpuSeconds, periodMs };
}

export async function firedrill({ url, command }: Task, everyMs: number): Promise<Watched> {
  const rate = `${1e3 / everyMs}/s`;
  const environment = scratchFile(`environment-${everyMs}.yaml`, {
    name: `bench-${process.pid}-${everyMs}`,
    traffic: { hosts: ["127.0.0.1"], maxRate: rate, maxRequests: 1e7 },
  });
  const { folder, cpuSeconds } = await run([
    ...[process.execPath, built, "during", "--env", environment, "--out", "runs"],
    ...["--probe", `http ${url} rate=${rate}`, "--", ...command],
  ]);
  const [report] = globSync(join(folder, "runs/*/report.json"));
  const { probes } = JSON.parse(readFileSync(report!, "utf8")) as RunFacts;
  // Answers that were only late are a busy machine's doing, and neither Chaos Toolkit nor the witness counts them.
  return { outages: probes[0]!.streams[0]!.outages.filter(({ late }) => !late), cpuSeconds, periodMs: everyMs };
}

/** The narrowest bounds that checks in sequence allow, and their midpoint. */
export function outagesOf(checks: readonly Check[]): Watched["outages"] {
  assert.ok(checks[0]?.isGood && checks.at(-1)?.isGood, "the checks did not begin and end with a good one");
  return checks.flatMap((first, index) => {
    if (first.isGood || !checks[index - 1]!.isGood) return [];
    const back = checks.findIndex(({ isGood }, at) => at > index && isGood);
    const min = Math.max(0, checks[back - 1]!.startMs - first.endMs);
    const max = checks[back]!.endMs - checks[index - 1]!.startMs;
    return [{ length: { min, max }, lengthMs: (min + max) / 2 }];
  });
}

/** Runs a command in a new folder. Its CPU time includes start-up, reports, and the children that it waited for. */
async function run(command: readonly string[]): Promise<{ folder: string; cpuSeconds: number }> {
  const folder = mkdtempSync(join(scratch, "tool-"));
  const timed = ["-c", 'LC_ALL=C TIMEFORMAT="CPU: %U %S"; time "$@"', "bash", ...command];
  const { stderr } = await start("bash", timed, { cwd: folder, codes: [0, 1, 4] }).ended;
  const [, user, system] = /^CPU: (\S+) (\S+)$/m.exec(stderr)!;
  return { folder, cpuSeconds: Number(user) + Number(system) };
}
