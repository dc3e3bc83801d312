import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { labCatchUp, labExec } from "../../lab/index.ts";
import { collect, type Ended } from "./firedrill.ts";

/** Like `firedrill lab exec`, without starting firedrill. Changes made with `aws` are visible at once, without lag. */
export async function insideLab(lab: string, ...argv: string[]): Promise<Ended> {
  const isAws = argv[0] === "aws";
  const { program, args, env } = await labExec(lab, argv);
  if (isAws) await labCatchUp(lab);
  const ended = await collect(spawn(program, args, { stdio: ["ignore", "pipe", "pipe"], env })).ended;
  if (isAws) await labCatchUp(lab);
  return ended;
}

export async function expectInside(lab: string, ...argv: string[]): Promise<Ended> {
  const ended = await insideLab(lab, ...argv);
  assert.equal(ended.code, 0, `${argv.join(" ")} in lab ${lab}\n${ended.stdout}\n${ended.stderr}`);
  return ended;
}
