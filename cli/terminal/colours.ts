import type { ChalkInstance } from "chalk";

/** chalk detects what the terminal can show, but ignores `NO_COLOR`. */
export async function loadColours(variables: NodeJS.ProcessEnv = process.env): Promise<ChalkInstance> {
  const { default: chalk, Chalk } = await import("chalk");
  return variables["NO_COLOR"] ? new Chalk({ level: 0 }) : chalk;
}
