import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { exitCodes, messageOf } from "../../runner/core/index.ts";
import { childEnd } from "./child.ts";

/** How many of a failed process's last lines are quoted. */
const mostSaid = 8;

export interface EndedProgram {
  readonly code: number | null;
  readonly signal: string | null;
  /** Its last lines on standard error. */
  readonly said: readonly string[];
}

/** Runs a program to its end, line by line. When `stop` aborts, it is signalled once and still waited for. */
export async function followProgram(
  [file = "", ...args]: readonly string[],
  { onOutput, onError }: { onOutput(line: string): void; onError(line: string): void },
  stop: AbortSignal,
): Promise<EndedProgram> {
  const child = spawn(file, args, { stdio: ["ignore", "pipe", "pipe"] });
  const said: string[] = [];
  createInterface({ input: child.stdout }).on("line", onOutput);
  createInterface({ input: child.stderr }).on("line", (line) => {
    said.push(line);
    if (said.length > mostSaid) said.shift();
    onError(line);
  });
  try {
    const { code, killedBy } = await childEnd(child, stop, "SIGINT");
    return { code, signal: killedBy, said: said.filter((line) => line.trim() !== "") };
  } catch (error) {
    return { code: exitCodes.inconclusive, signal: null, said: [messageOf(error)] };
  }
}
