import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { ExpectedError, exitCodes } from "../runner/core/index.ts";
import { parseEntry, type Entry } from "../runner/journal/index.ts";
import type { JudgedRun } from "../runner/judging/index.ts";
import { drillWords, platformWords } from "./terminal/arguments.ts";
import { followProgram } from "./terminal/processes.ts";
import { judgedJustNow } from "./results/judged-run.ts";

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
 * Runs a drill as `firedrill run` does, in a process of its own, so that a busy or dying test runner harms neither the
 * measurement nor the undoing. Nobody is asked for confirmation.
 *
 * @param drill its name in the catalogue, or the path of its file
 * @returns the run as it was judged, even if its SLOs are broken: the content of its `report.json`
 * @throws ExpectedError when there was no run: bad input, or a refusal; `exitCode` says which, and nothing was touched
 */
export async function runDrill(drill: string, options: DrillOptions = {}): Promise<JudgedRun> {
  const {
    environment,
    lab,
    parameters = {},
    seed,
    undoEarly,
    out = "runs",
    allowProtected,
    signal = new AbortController().signal,
    onEntry,
  } = options;
  const set = Object.entries(parameters).map(([name, value]) => `${name}=${value}`);
  const words = drillWords({ drill, set, seed, undoEarly }, platformWords({ env: environment, lab }), allowProtected);
  let run: string | undefined;
  const onOutput = (line: string): void => {
    const entry = parseEntry(line);
    if (!entry) return;
    if (entry.type === "run.started") run = entry.run;
    onEntry?.(entry);
  };
  const program = [process.execPath, fileURLToPath(import.meta.resolve("#own/cli/main.js"))];
  const {
    code,
    signal: killedBy,
    said,
  } = await followProgram(
    [...program, "run", ...words, "--out", out, "--json", "--yes"],
    { onOutput, onError() {} },
    signal,
  );
  const judged = run === undefined ? undefined : await judgedJustNow(resolve(out, run));
  if (judged) return judged;
  throw new ExpectedError(
    said.join("\n") || `firedrill exited with ${code ?? killedBy}, and printed nothing`,
    exitCodeOf(code),
  );
}

function exitCodeOf(code: number | null): ExpectedError["exitCode"] {
  return Object.values(exitCodes).find((known) => known === code) ?? exitCodes.inconclusive;
}
