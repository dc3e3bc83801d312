import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { labReset, labSabotage } from "../../lab/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import type { Failure } from "../../scenarios/schema.ts";
import {
  catalogueSeed,
  expectReasons,
  patienceFor,
  setAll,
  undecidedOf,
  type SabotagedDrill,
} from "./catalogue-drills.ts";
import { witnessed } from "../witness/beside-witness.ts";
import { expectEnded, firedrill, type Ended, type RunsFolder } from "./firedrill.ts";

interface JudgedDrill {
  readonly lab: string;
  readonly runs: RunsFolder;
  readonly drill: string;
  readonly sabotage?: readonly string[];
  /** What the sabotage must break. */
  readonly failures?: readonly Failure[];
  readonly set?: readonly string[];
  readonly options?: readonly string[];
}

const inconclusive = 4;

const mostTries = 3;

/**
 * A proxy lets one request at a time wait for a hanging endpoint. Without retries that request fails, and it is usually
 * the witness's, which asks more often than the drill.
 */
const hiddenByWitness = "mesh-no-retries";

function doubtOf({ code }: Ended, runs: RunsFolder, failures: readonly Failure[]): string | undefined {
  if (code === inconclusive) return runs.report().verdict.headline;
  return code === exitCodes.broken ? undecidedOf(runs.report(), failures) : undefined;
}

/**
 * Runs a drill next to a witness, and checks its verdict. An inconclusive run is retried and logged, since a stalled
 * machine can cause it; so is one in which the SLO that must break is inconclusive. A wrong verdict is never retried.
 */
export async function runToVerdict(
  exit: number,
  { lab, runs, drill, sabotage = [], failures = [], set = [], options = [] }: JudgedDrill,
): Promise<Ended> {
  const args = [
    "run",
    drill,
    "--lab",
    lab,
    "--out",
    runs.path,
    "--seed",
    String(catalogueSeed),
    ...set.flatMap((one) => ["--set", one]),
    ...options,
  ];
  for (let tries = 1; ; tries += 1) {
    for (const one of sabotage) await labSabotage(lab, one, true);
    const run = (): Promise<Ended> => firedrill(...args);
    const ended = await (sabotage.includes(hiddenByWitness) ? run() : witnessed({ lab, runs, drill }, run));
    const doubt = doubtOf(ended, runs, failures);
    if (doubt === undefined || tries === mostTries) return expectEnded(exit, args, ended);
    process.stdout.write(`      ${drill} could not tell, and is run again: ${doubt}\n`);
    await labReset(lab);
  }
}

/** Expects a drill to fail on a sabotaged platform, for the reasons that it names itself. */
export async function expectToFail(
  { drill, sabotage, failures }: SabotagedDrill,
  { lab, runs }: { readonly lab: string; readonly runs: RunsFolder },
): Promise<void> {
  const { limit, timeoutMs, undoTimeoutMs } = patienceFor(failures);
  const set = [...setAll(drill, "-after", "2s"), ...setAll(drill, "-within", limit)];
  const options = [
    "--recovery-timeout",
    formatDuration(timeoutMs),
    ...(undoTimeoutMs === undefined ? [] : ["--undo-timeout", formatDuration(undoTimeoutMs)]),
  ];
  const { stdout } = await runToVerdict(undoTimeoutMs === undefined ? 1 : 6, {
    lab,
    runs,
    drill: drill.name,
    sabotage,
    failures,
    set,
    options,
  });
  expectReasons(runs.report(), failures);
  for (const { undo } of failures)
    if (undo !== undefined)
      assert.match(stdout, new RegExp(`fault ${undo}: .*by hand: `), "what a human must do is on the terminal");
  if (undoTimeoutMs === undefined) return;
  // Once the platform is healthy, the command that the human is given confirms it, between two attempts of the
  // watchdog.
  await labReset(lab);
  while ((await firedrill("recover", runs.newest(), "--out", runs.path)).code !== exitCodes.held) await wait(200);
}
