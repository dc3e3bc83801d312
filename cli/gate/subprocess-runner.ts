import { spawn } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { howToRecover } from "../../reports/words/endings.ts";
import {
  withoutOthersReleases,
  type EndedRun,
  type GateDrill,
  type GateRunner,
  type Lack,
  type PlannedRun,
} from "../../runner/campaigns/index.ts";
import {
  exitCodes,
  ExpectedError,
  messageOf,
  privateFile,
  realClock,
  seeded,
  withDeadline,
  type Inventory,
} from "../../runner/core/index.ts";
import { runId } from "../../runner/journal/index.ts";
import { leftRuns } from "../../runner/recovery/index.ts";
import { childEnd, outputOf, runExitCode, thisProgram, type ChildEnd } from "../terminal/processes.ts";
import { drillWords, shellWords } from "../terminal/arguments.ts";
import { mask } from "../terminal/output.ts";
import { healthCheck } from "../status/health.ts";
import { steppedInto } from "../inside.ts";
import { judgedJustNow } from "../results/judged-run.ts";
import { withoutPointer } from "../run/troubleshooting.ts";
import type { Platform, Platforms } from "./platforms.ts";
import type { LoadedDrill } from "./suite.ts";

interface SubprocessRunnerInput {
  readonly drills: readonly LoadedDrill[];
  readonly platforms: Platforms;
  readonly out: string;
  /** Gets a log file for each run. */
  readonly folder: string;
  /** The targets of all runs are drawn from it. */
  readonly seed: number;
  readonly allowProtected?: string | undefined;
}

/**
 * Each run is a `firedrill run` process of its own: its crash can't hurt other runs, and it carries on and undoes its
 * faults if the gate is killed.
 */
export function subprocessRunner(input: SubprocessRunnerInput): GateRunner {
  const { platforms, out } = input;
  const rng = seeded(input.seed);
  const seeds = new Map<GateDrill, number>();
  const firstSeen = new Map<Platform, Inventory>();
  return {
    clock: realClock,
    run(planned, signal) {
      // A retry keeps its seed: it must not draw an easier target, nor shift those of later runs.
      if (!planned.retry) seeds.set(planned.drill, Math.floor(rng.next() * 2 ** 32));
      return runOnce(planned, signal, input, seeds.get(planned.drill)!);
    },
    look: async (environment, signal) => look(platforms.get(environment)!, out, firstSeen, signal),
    left: async (environment) => (await leftRuns(out, platforms.get(environment)!.environment)).map(howToRecover),
  };
}

async function runOnce(
  planned: PlannedRun,
  signal: AbortSignal,
  { drills, platforms, out, folder, allowProtected }: SubprocessRunnerInput,
  seed: number,
): Promise<EndedRun> {
  const { drill } = planned;
  const { source, set, undoEarly } = drills.find((one) => one.drill === drill)!;
  const wallMs = realClock.wall();
  const startMs = realClock.now();
  const run = runId(drill.name, wallMs);
  const words = drillWords(
    { drill: source, set, seed, undoEarly },
    platforms.get(drill.environment)!.flags,
    allowProtected,
  );
  const path = join(folder, `${run}.log`);
  // A file, not a pipe, so that the run survives the gate.
  const log = openSync(path, "wx", privateFile.mode);
  const [node, ...program] = thisProgram();
  const child = spawn(node!, [...program, "run", ...words, "--out", out, "--id", run, "--yes"], {
    stdio: ["ignore", log, log],
    // The gate writes the step's summary itself, one for all runs.
    env: { ...process.env, GITHUB_STEP_SUMMARY: "" },
  });
  closeSync(log);
  const ended = await childEnd(child, signal, "SIGINT");
  return {
    ...planned,
    run,
    exitCode: runExitCode(ended),
    startedAt: new Date(wallMs).toISOString(),
    tookMs: realClock.now() - startMs,
    judged: (await judgedJustNow(join(out, run))) ?? null,
    lastWords: lastWordsOf(path, ended),
  };
}

function lastWordsOf(path: string, { code, killedBy }: ChildEnd): string {
  if (killedBy !== null) return `killed by ${killedBy}`;
  // A here-document wouldn't work on one line.
  const log = readFileSync(path, "utf8").replace(/:\n.*<<'EOF'\n[^]*?\nEOF$/gm, () => ` the command in ${path}`);
  const lines = withoutPointer(log).trim().split("\n");
  // Hints may follow the reasons. Bad input ends a run before it has printed anything but warnings.
  const first = lines.findIndex((line) =>
    code === exitCodes.badInput ? !line.startsWith("warning: ") : line.startsWith("refused: "),
  );
  return lines
    .slice(first)
    .map((line) => line.trim())
    .join("; ");
}

/** A hung check must not hold up a gate for ever. */
const healthCheckWithinMs = 300_000;

async function look(
  platform: Platform,
  out: string,
  firstSeen: Map<Platform, Inventory>,
  signal: AbortSignal,
): Promise<readonly Lack[]> {
  const { environment, flags } = platform;
  if (environment.enter && steppedInto() === undefined) return lookInLab([...flags, "--out", out], signal);
  const check = (stop: AbortSignal) => healthCheck(environment, { out, platform: shellWords(flags), stop });
  // What it finds goes into the gate's files, and may quote a server.
  try {
    const { lacks, inventory: now } = await withDeadline(
      realClock,
      healthCheckWithinMs,
      "the health check",
      check,
      signal,
    );
    const first = firstSeen.get(platform) ?? now;
    firstSeen.set(platform, first);
    return withoutOthersReleases(lacks, { first, now }, environment).map((lack) => ({
      ...lack,
      what: mask.text(lack.what),
      why: mask.text(lack.why),
    }));
  } catch (error) {
    throw new ExpectedError(mask.text(messageOf(error)));
  }
}

/** Only a process of its own can enter a lab's network. */
async function lookInLab(flags: readonly string[], signal: AbortSignal): Promise<readonly Lack[]> {
  const { code, stdout, stderr } = await outputOf(
    [...thisProgram(), "status", "--health", "--json", ...flags],
    signal,
    "SIGKILL",
  );
  const told: readonly (number | null)[] = [exitCodes.held, exitCodes.inconclusive];
  if (stdout === "" || !told.includes(code))
    throw new ExpectedError(stderr.trim().split("\n").at(-1) || `firedrill status --health exited with code ${code}`);
  return (JSON.parse(stdout) as { lacks: readonly Lack[] }).lacks;
}
