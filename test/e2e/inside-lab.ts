import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { labCatchUp, labExec } from "../../lab/index.ts";
import { collect, type Ended } from "./firedrill.ts";

/**
 * Runs a program inside a lab to its end, as `firedrill lab exec` does, without starting a firedrill for it. What a
 * test looks up or prepares with `aws` is seen at once, by the test and by the drill that follows.
 */
export async function insideLab(lab: string, ...argv: string[]): Promise<Ended> {
  const isAws = argv[0] === "aws";
  const { program, args, env } = await labExec(lab, argv);
  if (isAws) await labCatchUp(lab);
  const ended = await collect(spawn(program, args, { stdio: ["ignore", "pipe", "pipe"], env })).ended;
  if (isAws) await labCatchUp(lab);
  return ended;
}

/** The same for one that has to end well. */
export async function expectInside(lab: string, ...argv: string[]): Promise<Ended> {
  const ended = await insideLab(lab, ...argv);
  assert.equal(ended.code, 0, `${argv.join(" ")} in lab ${lab}\n${ended.stdout}\n${ended.stderr}`);
  return ended;
}
