import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { ExpectedError, exitCodes, realClock } from "../runner/core/index.ts";
import { isRunId, runId, type Entry } from "../runner/journal/index.ts";
import type { JudgedRun } from "../runner/judging/index.ts";
import { findDrill } from "../scenarios/find.ts";
import { ScenarioError } from "../scenarios/problem.ts";
import { isMapping, readYaml } from "../scenarios/yaml-tree.ts";
import { logOf, runProcess } from "./campaign/launcher.ts";
import { drillWords, platformWords } from "./terminal/arguments.ts";

export { ExpectedError } from "../runner/core/index.ts";
export type { Entry } from "../runner/journal/index.ts";
export type { JudgedRun, JudgedSlo, VerdictValue } from "../runner/judging/index.ts";

export interface DrillOptions {
  /**
   * The platform: an environment file. With neither this nor `lab`, `environments/default.yaml`, or a temporary lab if
   * there is no such file.
   */
  readonly environment?: string;
  /** The name of a running lab. */
  readonly lab?: string;
  /** Values for the drill's parameters. */
  readonly parameters?: Readonly<Record<string, string | number | boolean>>;
  /** Picks the same targets again on the same platform. */
  readonly seed?: number;
  /** `false` keeps the faults for their full time even once an SLO is broken, like `--no-undo-early`. */
  readonly undoEarly?: false;
  /** Where runs are kept, with their reports: `runs` by default. */
  readonly out?: string;
  /** The environment's name, to break one that is protected. */
  readonly allowProtected?: string;
  /** Ends the run early: everything is undone, and the promise still resolves with its report. */
  readonly signal?: AbortSignal;
  /** Called with each entry of the run's journal, as it happens. */
  onEntry?(entry: Entry): void;
}

/**
 * Runs a drill as `firedrill run` does, in a process of its own, so that a busy test runner doesn't disturb the
 * measurement. If the caller dies, the run ends and undoes its faults. Nobody is asked for confirmation.
 *
 * @param drill its name in the catalogue, or the path of its file
 * @returns the run as it was judged, even if its SLOs are broken: the content of its `report.json`
 * @throws ExpectedError when there was no run: bad input, or a refusal; `exitCode` says which, and nothing was touched
 */
export async function runDrill(drill: string, options: DrillOptions = {}): Promise<JudgedRun> {
  const { environment: env, lab, parameters = {}, seed, undoEarly, out = "runs", allowProtected } = options;
  const { signal = new AbortController().signal, onEntry } = options;
  const set = Object.entries(parameters).map(([name, value]) => `${name}=${value}`);
  const words = drillWords({ drill, set, seed, undoEarly }, platformWords({ env, lab }), allowProtected);
  const program = [process.execPath, fileURLToPath(import.meta.resolve("#own/cli/main.js"))];
  const id = await idFor(drill);
  const logs = await mkdtemp(join(tmpdir(), "firedrill-"));
  try {
    const end = await runProcess({ program, owner: "the process that called runDrill()", out, logs }, words, {
      id,
      signal,
      onEntry,
    });
    if (end.judged) return end.judged;
    // A wrong option and a crash leave nothing but their output.
    const message = end.failure?.message ?? (await readFile(logOf(logs, id), "utf8")).trim();
    throw new ExpectedError(
      message || `firedrill exited with ${end.killedBy ?? end.exitCode}, and printed nothing`,
      Object.values(exitCodes).find((known) => known === end.exitCode) ?? exitCodes.inconclusive,
    );
  } finally {
    await rm(logs, { recursive: true, force: true });
  }
}

/** History finds runs by the drill's name in their ids. What is wrong with a drill is left to its run to report. */
async function idFor(drill: string): Promise<string> {
  try {
    const { value } = readYaml((await findDrill(drill)).text, { quiet: true });
    const id = isMapping(value) && typeof value["name"] === "string" && runId(value["name"], realClock.wall());
    if (id && isRunId(id)) return id;
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
  }
  return runId("drill", realClock.wall());
}
