import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { labReset, labSabotage } from "../../lab/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { catalogueSeed, expectReasons, patienceFor, setAll, type SabotagedDrill } from "./catalogue-drills.ts";
import { witnessed } from "../witness/beside-witness.ts";
import { expectEnded, firedrill, type Ended, type RunsFolder } from "./firedrill.ts";

export interface JudgedDrill {
  readonly lab: string;
  readonly runs: RunsFolder;
  readonly drill: string;
  /** What is wrong with the lab; nothing when left out. */
  readonly sabotage?: readonly string[];
  /** Values for its parameters, `name=value`. */
  readonly set?: readonly string[];
  readonly options?: readonly string[];
}

/** Exit code of a run without a verdict. */
const inconclusive = 4;

const mostTries = 3;

/**
 * A proxy lets one request at a time wait for an endpoint that hangs. Without retries that request fails, and beside a
 * witness, which asks more often than the drill, it is mostly the witness's.
 */
const hiddenByWitness = "mesh-no-retries";

/**
 * Runs a drill beside a witness, on a lab that is whole but for its sabotage, and expects how it ends. A run that can't
 * tell is asked again, and that is printed: where the machine kept the harness waiting it has to say so, and has judged
 * nothing. A wrong verdict is never asked again.
 */
export async function runToVerdict(
  exit: number,
  { lab, runs, drill, sabotage = [], set = [], options = [] }: JudgedDrill,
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
    if (ended.code !== inconclusive || tries === mostTries) return expectEnded(exit, args, ended);
    process.stdout.write(`      ${drill} could not tell, and is run again: ${runs.report().verdict.headline}\n`);
    await labReset(lab);
  }
}

/** Runs a drill on such a platform, and expects it to fail for the reasons that it names itself. */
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
    set,
    options,
  });
  expectReasons(runs.report(), failures);
  for (const { undo } of failures)
    if (undo !== undefined)
      assert.match(stdout, new RegExp(`fault ${undo}: .*by hand: `), "what a human must do is on the terminal");
  if (undoTimeoutMs === undefined) return;
  // Once the platform is whole again, so says the command that the human is given: between two attempts of the
  // watchdog.
  await labReset(lab);
  while ((await firedrill("recover", runs.newest(), "--out", runs.path)).code !== exitCodes.held) await wait(200);
}
