import assert from "node:assert/strict";
import { labReset, labSabotage } from "../../lab/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { catalogueDrill, catalogueSeed, expectReasons, patienceFor, sabotaged, setAll } from "./catalogue-drills.ts";
import { labWitness } from "../witness/beside-witness.ts";
import { witnessed } from "../witness/witnessed.ts";
import { expectEnded, firedrill, type Ended, type RunsFolder } from "./firedrill.ts";
import { retryAfterStall } from "./retry.ts";

interface JudgedDrill {
  readonly lab: string;
  readonly runs: RunsFolder;
  readonly drill: string;
  readonly sabotage?: readonly string[];
  readonly set?: readonly string[];
  readonly options?: readonly string[];
}

/** Runs a drill next to a witness, and checks its exit code. */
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
  const run = async (): Promise<Ended> => {
    for (const one of sabotage) await labSabotage(lab, one, true);
    return (await witnessed(await labWitness(lab, drill), runs, () => firedrill(...args))).ended;
  };
  return expectEnded(exit, args, await retryAfterStall(runs.path, run, () => labReset(lab)));
}

/** Expects a drill of the catalogue to break under a sabotage, for the reasons in its `failsWhen`. */
export async function expectBroken(
  drill: string,
  sabotage: string,
  { lab, runs }: Pick<JudgedDrill, "lab" | "runs">,
): Promise<void> {
  const scenario = await catalogueDrill(drill);
  const failures = sabotaged([scenario]).find((one) => one.sabotage.join() === sabotage)?.failures;
  assert.ok(failures, `${drill} has no failsWhen for ${sabotage}`);
  const { limit, timeoutMs } = patienceFor(failures);
  const set = [...setAll(scenario, "-after", "2s"), ...setAll(scenario, "-within", limit)];
  const options = ["--recovery-timeout", formatDuration(timeoutMs)];
  await runToVerdict(exitCodes.broken, { lab, runs, drill, sabotage: [sabotage], set, options });
  expectReasons(runs.report(), failures);
}
