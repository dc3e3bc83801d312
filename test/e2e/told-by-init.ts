import assert from "node:assert/strict";
import { labCatchUp } from "../../lab/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { insideLab } from "./inside-lab.ts";
import { main, type Ended, type RunsFolder } from "./firedrill.ts";
import { retryAfterStall } from "./retry.ts";

/**
 * Treats a lab as a user's platform: runs `init`, then every command it suggests, up to a verdict.
 *
 * @param options for `init`
 * @returns the drill's terminal output
 */
export async function typeWhatInitTells(lab: string, runs: RunsFolder, ...options: string[]): Promise<string> {
  const type = async (line: string): Promise<Ended> => {
    const ended = await insideLab(
      lab,
      "sh",
      "-c",
      `firedrill() { '${process.execPath}' '${main}' "$@"; }\ncd '${runs.drills()}'\n${line}`,
    );
    await labCatchUp(lab);
    return ended;
  };
  const expect = async (line: string): Promise<string> => {
    const ended = await type(line);
    assert.equal(ended.code, exitCodes.held, `${line}\n${ended.stdout}\n${ended.stderr}`);
    return ended.stdout;
  };
  const told = await expect(`firedrill init own.yaml ${options.join(" ")}`);
  const steps = [...told.matchAll(/^(?:allow|next|then) +(.+)$/gm)].map(([, command]) => command!);
  const run = `${steps.pop()} --yes --out '${runs.path}'`;
  assert.match(run, /^firedrill run /, told);
  for (const step of steps) await expect(step);
  const ended = await retryAfterStall(runs.path, () => type(run));
  assert.equal(ended.code, exitCodes.held, `${run}\n${ended.stdout}\n${ended.stderr}`);
  return run;
}
